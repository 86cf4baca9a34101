// How `judge --network` grades its measurements. A busy machine never makes a level fail.
import { expect, test } from "vitest";
import { gradeLevels, isWorthRepeating, type Measurement } from "../../../src/teaching/judge/network-levels.ts";

const GOOD: Measurement = {
	origin: 1,
	missing: new Set(),
	lastNode: 2,
	latencyMs: 300,
	messages: 250,
	unrelatedPrimes: 0,
	stalledMs: 0,
};
const [MISSED, SLOW, BUSY] = [{ missing: new Set([3]) }, { latencyMs: 900 }, { stalledMs: 2_000 }];

test.each([
	["a good node", [{}, {}, {}], "ok ok ok ok"],
	["a good node on a busy machine", [BUSY, BUSY, BUSY], "ok ok ok ok"],
	["a slow node", [SLOW, SLOW, {}], "ok FAIL ok ok"],
	["a node that is slow only under load", [{ ...SLOW, ...BUSY }, { ...SLOW, ...BUSY }, {}], "ok -- ok ok"],
	["a miss under load", [{ ...MISSED, ...BUSY }, {}, {}], "-- -- -- --"],
	["a miss without load", [MISSED, BUSY, {}], "FAIL FAIL FAIL FAIL"],
	["too many messages", [{ messages: 576 }, { messages: 576, ...BUSY }, { messages: 576 }], "ok ok FAIL ok"],
])("%s", (_, changes, marks) => {
	const measurements = changes.map((change) => ({ ...GOOD, ...change }));
	const levels = gradeLevels(measurements, measurements);
	expect(levels.map(({ passed, judged }) => (passed ? "ok" : judged ? "FAIL" : "--")).join(" ")).toBe(marks);
});

test("only a poor result on a busy machine is repeated", () => {
	const results = [BUSY, MISSED, { ...MISSED, ...BUSY }, { ...SLOW, ...BUSY }];
	expect(results.map((change) => isWorthRepeating({ ...GOOD, ...change }))).toEqual([false, false, true, true]);
});
