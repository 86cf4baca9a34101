import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { isKnownMersenne, LARGEST_EXPONENT } from "../../src/search/exponents.ts";
import { SoloSearch, type SoloInput } from "../../src/search/alone.ts";
import { ScriptedNode } from "./core/scripted-node.ts";
import { times } from "./core/scripted-peers.ts";

type SoloOutput = ReturnType<SoloSearch["handle"]>[number];

/** Drives a search, and keeps track of the running tests. */
class Driver {
	readonly search: SoloSearch;
	readonly running = new Set<number>();
	readonly started: number[] = [];
	readonly ended: SoloOutput[] = [];

	constructor(parallel: number, to: number | null = null) {
		this.search = new SoloSearch({ from: 2, to, testsAtOnce: parallel });
	}

	feed(input: SoloInput): void {
		if (input.type === "tested" || input.type === "test-failed") this.running.delete(input.exponent);
		for (const output of this.search.handle(input)) {
			if (output.type === "test") {
				expect(this.running.has(output.exponent)).toBe(false);
				this.running.add(output.exponent);
				this.started.push(output.exponent);
			} else if (output.type === "cancel") {
				expect(this.running.delete(output.exponent)).toBe(true);
			} else {
				this.ended.push(output);
			}
		}
	}

	tested(exponent: number, isPrime: boolean): void {
		this.feed({ type: "tested", exponent, outcome: { kind: "LL", res64: (isPrime ? "0" : "A").repeat(16), shift: 0 } });
	}

	/** Answers all tests correctly until the search ends. */
	runToEnd(): SoloOutput {
		while (this.ended.length === 0) {
			const [exponent] = this.running;
			this.tested(exponent!, isKnownMersenne(exponent!));
		}
		return this.ended[0]!;
	}
}

describe("the search of one node", () => {
	it("finds the next Mersenne exponent, with one test at a time or several", () => {
		for (const parallel of [1, 3, 16]) {
			for (const [above, next] of [
				[2, 3],
				[7, 13],
				[127, 521],
				[1_279, 2_203],
			] as const) {
				const driver = new Driver(parallel);
				driver.feed({ type: "search", above });
				expect(driver.runToEnd()).toEqual({ type: "found", exponent: next });
				expect(driver.running.size).toBe(0);
				expect(driver.search.above).toBeNull();
			}
		}
	});

	it("reports a prime only when all smaller exponents are done, and then cancels the other tests", () => {
		const driver = new Driver(3);
		driver.feed({ type: "search", above: 61 });

		const [first, second, third] = driver.started as [number, number, number];
		driver.tested(third, true);
		driver.tested(second, true);
		expect(driver.ended).toEqual([]);

		driver.tested(first, false);
		expect(driver.ended).toEqual([{ type: "found", exponent: second }]);
		expect(driver.running.size).toBe(0);
	});

	it("always runs the given number of tests", () => {
		const driver = new Driver(4);
		driver.feed({ type: "search", above: 1_000 });

		for (let step = 0; step < 30; step++) {
			expect(driver.running.size).toBe(4);
			driver.tested([...driver.running][0]!, false);
		}
		expect(driver.started.length).toBe(34);

		driver.feed({ type: "stop-search" });
		expect(driver.running.size).toBe(0);
		expect(driver.search.above).toBeNull();
		expect(driver.ended).toEqual([]);
	});

	it("keeps the tests above the new bound when it is moved up", () => {
		const driver = new Driver(4);
		driver.feed({ type: "search", above: 1_000 });

		const [first, second, third, fourth] = driver.started as [number, number, number, number];
		times(2, () => driver.feed({ type: "search", above: second }));
		expect(driver.running.has(first)).toBe(false);
		expect(driver.started.filter((exponent) => exponent === third || exponent === fourth)).toHaveLength(2);
		expect([...driver.running].slice(0, 2)).toEqual([third, fourth]);

		driver.feed({ type: "search", above: 10 });
		expect(Math.min(...driver.running)).toBe(13);
	});

	it("fails if one of its tests fails, and ignores the results of tests that it did not request", () => {
		const driver = new Driver(3);
		driver.feed({ type: "search", above: 61 });
		driver.feed({ type: "test-failed", exponent: 9_941 });
		driver.tested(9_941, true);
		expect(driver.search.handle({ type: "prime-claimed", exponent: driver.started[0]! })).toEqual([]);
		expect(driver.ended).toEqual([]);

		driver.feed({ type: "test-failed", exponent: driver.started[1]! });
		driver.tested(driver.started[0]!, true);
		expect(driver.ended).toEqual([{ type: "search-ended", above: 61 }]);
		expect(driver.running.size).toBe(0);
	});

	it("keeps the composites that had ended ahead of an interruption, but does not take a prime for one", () => {
		const driver = new Driver(3);
		driver.feed({ type: "search", above: 100 });
		expect(driver.started).toEqual([101, 103, 107]);

		driver.tested(103, false);
		driver.tested(107, true);
		driver.feed({ type: "stop-search" });
		driver.feed({ type: "search", above: 100 });
		expect([...driver.running]).toEqual([101, 107]);
		expect(driver.runToEnd()).toEqual({ type: "found", exponent: 107 });
	});

	it("does not stall if it resumes at a composite that had ended ahead", () => {
		const driver = new Driver(2);
		driver.feed({ type: "search", above: 100 });
		driver.tested(103, false);
		driver.feed({ type: "stop-search" });
		driver.feed({ type: "search", above: 101 });
		expect([...driver.running]).toEqual([107, 109]);
	});

	it("reports how far it has come, and repeats nothing if it is moved there and back", () => {
		const search = new SoloSearch({ from: 101, to: null, testsAtOnce: 1 });
		expect(search.passedUpTo).toBe(100);

		search.handle({ type: "search", above: 102 });
		expect(search.passedUpTo).toBe(102);
		expect(search.hasPassed(100)).toBe(false);
		expect(search.hasPassed(101)).toBe(true);
		expect(search.hasPassed(103)).toBe(false);

		search.handle({ type: "tested", exponent: 103, outcome: { kind: "LL", res64: "A".repeat(16), shift: 0 } });
		expect(search.passedUpTo).toBe(103);

		search.handle({ type: "search", above: 103 });
		expect(search.handle({ type: "search", above: 102 }).at(-1)).toEqual({ type: "test", exponent: 107 });
	});

	it("ends at the largest exponent that can be tested", () => {
		const driver = new Driver(4);
		driver.feed({ type: "search", above: LARGEST_EXPONENT - 500 });
		expect(driver.runToEnd()).toEqual({ type: "search-ended", above: LARGEST_EXPONENT - 500 });

		const final = driver.started.at(-1);
		const again = new Driver(4);
		again.feed({ type: "search", above: LARGEST_EXPONENT - 500 });
		for (const exponent of driver.started) again.tested(exponent, exponent === final);
		expect(again.ended).toEqual([{ type: "found", exponent: final }]);
	});

	it("reports that a bounded range is finished after its last exponent", () => {
		const driver = new Driver(4, 600);
		driver.feed({ type: "search", above: 521 });
		expect(driver.runToEnd()).toEqual({ type: "event", event: "range-settled", facts: { from: 2, to: 600 } });
		expect(Math.max(...driver.started)).toBeLessThanOrEqual(600);
	});

	it("finds the same prime in whatever order the tests end", async () => {
		await fc.assert(
			fc.property(
				fc.integer({ min: 1, max: 8 }),
				fc.iterator(fc.nat(7), { minLength: Number.POSITIVE_INFINITY }),
				(parallel, picks) => {
					const driver = new Driver(parallel);
					driver.feed({ type: "search", above: 127 });
					while (driver.ended.length === 0) {
						const running = [...driver.running];
						const exponent = running[picks.next().value! % running.length]!;
						driver.tested(exponent, isKnownMersenne(exponent));
					}
					expect(driver.ended).toEqual([{ type: "found", exponent: 521 }]);
				},
			),
		);
	});
});

it.for(["a failure", "Sleep"])("a node that searches alone does not repeat finished tests after %s", (cause) => {
	const node = new ScriptedNode({ search: "alone", generateEveryMs: 10_000 });
	node.msUntil(() => node.tests.length > 0);
	const finished = times(100, () => node.finish());

	if (cause === "Sleep") {
		for (const type of ["sleep", "wake-up"] as const) node.feed({ type });
	} else {
		node.fail();
	}

	node.msUntil(() => node.tests.length > 0);
	expect(node.tests[0]).toBeGreaterThan(finished.at(-1));
});

it("a search above a range that is done starts no test, and ends one that runs below", () => {
	const driver = new Driver(1, 102);
	driver.feed({ type: "search", above: 100 });
	driver.runToEnd();
	driver.feed({ type: "search", above: 100 });
	expect(driver.started).toEqual([101]);
	expect(driver.ended).toHaveLength(1);

	for (const above of [61, 100]) driver.feed({ type: "search", above });
	expect(driver.running.has(driver.started[1]!)).toBe(false);
});
