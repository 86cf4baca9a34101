import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { isKnownMersenne, LARGEST_EXPONENT } from "../../src/search/exponents.ts";
import { SoloSearch, type SoloInput } from "../../src/search/alone.ts";

type AloneOutput = ReturnType<SoloSearch["handle"]>[number];

/** Drives a search, and keeps track of the running tests. */
class Bench {
	readonly alone: SoloSearch;
	readonly running = new Set<number>();
	readonly begun: number[] = [];
	readonly ended: AloneOutput[] = [];

	constructor(parallel: number, to: number | null = null) {
		this.alone = new SoloSearch({ from: 2, to, testsAtOnce: parallel });
	}

	feed(input: SoloInput): void {
		if (input.type === "tested" || input.type === "test-failed") this.running.delete(input.exponent);
		for (const output of this.alone.handle(input)) {
			if (output.type === "test") {
				expect(this.running.has(output.exponent)).toBe(false);
				this.running.add(output.exponent);
				this.begun.push(output.exponent);
			} else if (output.type === "cancel") expect(this.running.delete(output.exponent)).toBe(true);
			else this.ended.push(output);
		}
	}

	tested(exponent: number, isPrime: boolean): void {
		this.feed({ type: "tested", exponent, outcome: { kind: "LL", res64: (isPrime ? "0" : "A").repeat(16), shift: 0 } });
	}

	/** Answers all tests correctly until the search ends. */
	toTheEnd(): AloneOutput {
		while (this.ended.length === 0) {
			const [exponent] = this.running;
			this.tested(exponent!, isKnownMersenne(exponent!));
		}
		return this.ended[0]!;
	}
}

describe("the search of one node", () => {
	it("finds the next Mersenne exponent, with one test at a time or several", () => {
		for (const parallel of [1, 3, 16])
			for (const [above, next] of [
				[2, 3],
				[7, 13],
				[127, 521],
				[1_279, 2_203],
			] as const) {
				const bench = new Bench(parallel);
				bench.feed({ type: "search", above });
				expect(bench.toTheEnd()).toEqual({ type: "found", exponent: next });
				expect([bench.running.size, bench.alone.above]).toEqual([0, null]);
			}
	});

	it("reports a prime only when all smaller exponents are done, and then cancels the other tests", () => {
		const bench = new Bench(3);
		bench.feed({ type: "search", above: 61 });
		const [first, second, third] = bench.begun as [number, number, number];
		bench.tested(third, true);
		bench.tested(second, true);
		expect(bench.ended).toEqual([]);
		bench.tested(first, false);
		expect(bench.ended).toEqual([{ type: "found", exponent: second }]);
		expect(bench.running.size).toBe(0);
	});

	it("always runs the given number of tests", () => {
		const bench = new Bench(4);
		bench.feed({ type: "search", above: 1_000 });
		for (let step = 0; step < 30; step++) {
			expect(bench.running.size).toBe(4);
			bench.tested([...bench.running][0]!, false);
		}
		expect(bench.begun.length).toBe(34);
		bench.feed({ type: "stop-search" });
		expect([bench.running.size, bench.alone.above, bench.ended]).toEqual([0, null, []]);
	});

	it("keeps the tests above the new bound when it is moved up", () => {
		const bench = new Bench(4);
		bench.feed({ type: "search", above: 1_000 });
		const [first, second, third, fourth] = bench.begun as [number, number, number, number];
		bench.feed({ type: "search", above: second });
		expect(bench.running.has(first)).toBe(false);
		expect(bench.begun.filter((exponent) => exponent === third || exponent === fourth)).toHaveLength(2);
		expect([...bench.running].slice(0, 2)).toEqual([third, fourth]);
		bench.feed({ type: "search", above: 10 });
		expect(Math.min(...bench.running)).toBe(13);
	});

	it("fails if one of its tests fails, and ignores the results of tests that it did not request", () => {
		const bench = new Bench(3);
		bench.feed({ type: "search", above: 61 });
		bench.feed({ type: "test-failed", exponent: 9_941 });
		bench.tested(9_941, true);
		expect(bench.ended).toEqual([]);
		bench.feed({ type: "test-failed", exponent: bench.begun[1]! });
		expect(bench.ended).toEqual([{ type: "search-ended", above: 61 }]);
		expect(bench.running.size).toBe(0);
	});

	it("ends at the largest exponent that can be tested", () => {
		const bench = new Bench(4);
		bench.feed({ type: "search", above: LARGEST_EXPONENT - 500 });
		expect(bench.toTheEnd()).toEqual({ type: "search-ended", above: LARGEST_EXPONENT - 500 });
		const final = bench.begun.at(-1);
		const again = new Bench(4);
		again.feed({ type: "search", above: LARGEST_EXPONENT - 500 });
		for (const exponent of bench.begun) again.tested(exponent, exponent === final);
		expect(again.ended).toEqual([{ type: "found", exponent: final }]);
	});

	it("reports that a bounded range is finished after its last exponent", () => {
		const bench = new Bench(4, 600);
		bench.feed({ type: "search", above: 521 });
		expect(bench.toTheEnd()).toEqual({ type: "event", event: "range-settled", facts: { from: 2, to: 600 } });
		expect(Math.max(...bench.begun)).toBeLessThanOrEqual(600);
	});

	it("finds the same prime in whatever order the tests end", async () => {
		await fc.assert(
			fc.property(fc.integer({ min: 1, max: 8 }), fc.iterator(fc.nat(7), { minLength: Number.POSITIVE_INFINITY }), (parallel, picks) => {
				const bench = new Bench(parallel);
				bench.feed({ type: "search", above: 127 });
				while (bench.ended.length === 0) {
					const running = [...bench.running];
					const exponent = running[picks.next().value! % running.length]!;
					bench.tested(exponent, isKnownMersenne(exponent));
				}
				expect(bench.ended).toEqual([{ type: "found", exponent: 521 }]);
			}),
		);
	});
});
