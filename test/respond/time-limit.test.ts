// What counts against the time limit of Python code, on a machine whose clocks the test moves.
import { expect, test } from "vitest";
import { TimeLimit } from "../../src/respond/python/time-limit.ts";

const LIMIT_MS = 1_000;

/** The real time after which code is interrupted that gets this share of a processor. */
function interruptedAfterMs(share: number): number {
	let realMs = 0;
	const limit = new TimeLimit({ now: () => realMs, readUsage: () => ({ user: 1_000 * share * realMs, system: 0 }) });
	limit.start(LIMIT_MS, "processor");
	while (limit.signalledBuffer() === undefined) realMs += 5;
	return realMs;
}

test.each([
	["an idle machine", 1, LIMIT_MS],
	["a machine with four other busy programs", 0.2, 5 * LIMIT_MS],
	["no processor, because the code waits", 0, 10 * LIMIT_MS],
])("the limit with %s", (_, share, expectedMs) => {
	expect(interruptedAfterMs(share)).toBe(expectedMs);
});

test.each([
	["slow steps", 1, 400, 25],
	["slow steps on a busy machine", 0.2, 400, 25],
	["suspensions", 0, 60_000, 10],
])("a limit in real time with %s", (_, share, gapMs, polls) => {
	let realMs = 0;
	const limit = new TimeLimit({ now: () => realMs, readUsage: () => ({ user: 1_000 * share * realMs, system: 0 }) });
	limit.start(10 * LIMIT_MS, "real");
	while (limit.signalledBuffer() === undefined) realMs += gapMs;
	expect(realMs / gapMs).toBe(polls);
});

test("a signal waits until Pyodide has cleared it, but does not reach the next call", () => {
	let realMs = 0;
	const limit = new TimeLimit({ now: () => realMs });
	limit.start(LIMIT_MS, "processor");
	while (limit.signalledBuffer() === undefined) realMs += 5;
	expect(limit.signalledBuffer()![0]).toBe(2);

	limit.signalledBuffer()![0] = 0;
	expect(limit.signalledBuffer()).toBeUndefined();

	while (limit.signalledBuffer() === undefined) realMs += 5;
	limit.start(LIMIT_MS, "processor");
	expect(limit.signalledBuffer()).toBeUndefined();
});
