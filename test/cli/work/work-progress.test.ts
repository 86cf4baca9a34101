// The progress lines of `gimps-node work`, with their estimate of when all lines will be done.
import { describe, expect, it } from "vitest";
import { workProgress } from "../../../src/cli/work/work-progress.ts";
import { type Assignment, parseLine, Refusal } from "../../../src/gimps/assignment.ts";

const LL = {
	exponent: 86243,
	kind: "LL",
	iteration: 21_560,
	iterations: 86_241,
	msPerIteration: 1,
	roundOff: 0.1,
	transformLength: 64,
	errors: 0,
	resumedAt: 0,
} as const;
const TF = { exponent: 61, kind: "TF", bits: 40, done: 0.5, secondsToGo: 7_200 } as const;

function parseAssignment(line: string): Assignment {
	const parsed = parseLine(line);
	if (parsed === undefined || parsed instanceof Refusal) throw new Error(line);
	return parsed;
}

describe("the progress of the workers", () => {
	it("starts with the number of the worker if there are several, also on a terminal", () => {
		const written: string[] = [];
		let now = 0;
		const stream = { isTTY: true, write: (text: string) => written.push(text) };
		const progress = workProgress({ workers: 2, stream, now: () => now });

		now = 6_000;
		progress.show(2, LL);
		progress.show(1, TF);
		progress.show(2, LL);
		progress.log("all of us");
		expect(written).toEqual([
			expect.stringMatching(/^worker 2: M86243 LL 25.00 %.*\n$/),
			"worker 1: M61: 50.00 % of the candidates below 2^40.0\n",
			"all of us\n",
		]);
	});

	it("is a single line that is updated in place if there is one worker", () => {
		const written: string[] = [];
		const stream = { isTTY: true, columns: 25, write: (text: string) => written.push(text) };
		const progress = workProgress({ workers: 1, stream, now: () => 0 });
		progress.show(1, LL);
		progress.log("a word");
		expect(written).toEqual(["\r\u001B[KM86243 LL 25.00 %", "\r\u001B[K", "a word\n"]);
	});

	it.each([
		// This line takes another 65 s, and each further test 100 s. A certificate takes a share of
		// that, according to its squarings.
		[1, ["Test=86249", "Test=86257"], "line 2 of 4, all done in 4 min 25 s"],
		[1, ["Cert=1,2,1279,-1,639"], "line 2 of 3, all done in 1 min 55 s"],
		// The other worker is free and takes the first line; this one takes the second.
		[2, ["Test=86249", "Test=86257"], "line 2 of 4, all done in 2 min 45 s"],
		[1, ["Factor=86249,60,61"], "line 2 of 3, 1.00 ms"],
	])("with %d workers, and %j still to do, contains %s", (workers, waiting, expected) => {
		const written: string[] = [];
		const stream = { isTTY: true, columns: 200, write: (text: string) => written.push(text) };
		let now = 0;
		const progress = workProgress({ workers, stream, now: () => now });
		now = 6_000;

		const running = new Map([[1, { assignment: parseAssignment("Test=86243"), number: 2 }]]);
		progress.track(
			() => ({ started: 2, running, waiting: waiting.map(parseAssignment) }),
			() => 100,
		);
		progress.show(1, LL);
		expect(written.join("")).toContain(`M86243 LL 25.00 %, 1 min 5 s to go, ${expected}`);
	});

	it("never shows an end of all work before the end of this line", () => {
		const written: string[] = [];
		const stream = { write: (text: string) => written.push(text) };
		let now = 0;
		const progress = workProgress({ workers: 2, stream, now: () => now });
		const running = new Map([[1, { assignment: parseAssignment("Test=86243"), number: 1 }]]);
		progress.track(
			() => ({ started: 1, running, waiting: [parseAssignment("Test=13")] }),
			() => 1,
		);

		now = 6_000;
		progress.show(1, { ...LL, msPerIteration: 4 });

		// The machine is faster for a moment. The remaining time follows slowly.
		now = 40_000;
		progress.show(1, LL);

		const [toGo, allDone] = [/([\d a-z]+) to go/, /all done in ([\d a-z]+)/].map(
			(time) => time.exec(written.at(-1) ?? "")?.[1],
		);
		expect(toGo).toMatch(/ min/);
		expect(allDone).toBe(toGo?.trim());
	});

	it.each([
		["P-1", 110],
		["P-1 stage 2", 110],
		["PRP", 10],
		["verify", 10],
	] as const)("counts the whole test only while it is still to come: %s", (kind, expected) => {
		const progress = workProgress({ workers: 1, stream: { write: () => true }, now: () => 0 });
		const running = new Map([[1, { assignment: parseAssignment("PRP=1,2,86243,-1"), number: 1 }]]);
		progress.track(
			() => ({ started: 1, running, waiting: [] }),
			() => 100,
		);
		progress.show(1, { ...LL, kind, iteration: LL.iterations - 10_000 });
		expect(progress.secondsToGo()).toBe(expected);
	});

	it("has no latest progress for a line that has ended without a result", () => {
		const progress = workProgress({ workers: 1, stream: { write: () => true }, now: () => 0 });
		const running = new Map([[1, { assignment: parseAssignment("Test=86243"), number: 1 }]]);
		progress.track(
			() => ({ started: 1, running, waiting: [] }),
			() => 100,
		);
		progress.show(1, LL);
		expect(progress.latest(1)).toEqual(LL);

		running.clear();
		expect(progress.latest(1)).toBeUndefined();

		running.set(1, { assignment: parseAssignment("Test=110503"), number: 2 });
		expect(progress.latest(1)).toBeUndefined();
	});

	it("has no position if there is only one line", () => {
		const written: string[] = [];
		const stream = { isTTY: true, columns: 200, write: (text: string) => written.push(text) };
		const progress = workProgress({ workers: 1, stream, now: () => 0 });
		const running = new Map([[1, { assignment: parseAssignment("Test=86243"), number: 1 }]]);
		progress.track(
			() => ({ started: 1, running, waiting: [] }),
			() => 100,
		);
		progress.show(1, LL);
		expect(written.join("")).toContain("1 min 5 s to go, 1.00 ms each");
	});
});
