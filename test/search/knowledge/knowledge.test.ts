import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { isPrime, LARGEST_EXPONENT, failsQuickCheck } from "../../../src/search/exponents.ts";
import { Knowledge } from "../../../src/search/knowledge/knowledge.ts";
import type { PackedRecords } from "../../../src/search/knowledge/table.ts";
import { packRecord, type ResultRecord } from "../../../src/search/record.ts";
import { isLong } from "../../long.ts";
import { primesBetween } from "../primes.ts";
import { Oracle, within } from "./oracle.ts";
import { packedRecords } from "./records.ts";

const KEYS = 4;
const WIDTH = 160;
/** Ranges to search: at the beginning, where blocks end and where blocks change their width. */
const STARTS = [2, 8_100, 16_300, 130_980, 1_000_000] as const;
const RESIDUES = ["0000000000000000", "0000000000000001", "0000000100000000", "00000001FFFFFFFF", "FFFFFFFF00000001"] as const;

type Step =
	| {
			readonly type: "add";
			readonly key: number;
			readonly offset: number;
			readonly kind: ResultRecord["kind"];
			readonly residue: number;
			readonly shift: number;
	  }
	| { readonly type: "standing"; readonly key: number; readonly counts: boolean }
	| { readonly type: "refuse"; readonly key: number }
	| { readonly type: "forget"; readonly keys: readonly number[] }
	| { readonly type: "alone"; readonly offset: number; readonly prime: boolean };

const key = fc.nat(KEYS - 1);
/** Often one of a few, so that exponents have several records. */
const offset = fc.oneof(fc.nat(7), fc.nat(WIDTH - 1));
const kind = fc.constantFrom("LL", "LL", "LL", "PRP", "PRP", "factor" as const);
const adds: fc.Arbitrary<Step & { type: "add" }> = fc.record({
	type: fc.constant("add" as const),
	key,
	offset,
	kind,
	residue: fc.nat(RESIDUES.length - 1),
	shift: fc.nat(2),
});
const steps: fc.Arbitrary<Step> = fc.oneof(
	{ arbitrary: adds, weight: 6 },
	{ arbitrary: fc.record({ type: fc.constant("standing" as const), key, counts: fc.boolean() }), weight: 2 },
	{ arbitrary: fc.record({ type: fc.constant("refuse" as const), key }), weight: 1 },
	{ arbitrary: fc.record({ type: fc.constant("forget" as const), keys: fc.uniqueArray(key, { minLength: 1 }) }), weight: 1 },
	{ arbitrary: fc.record({ type: fc.constant("alone" as const), offset, prime: fc.boolean() }), weight: 1 },
);
const ranges = fc.record({
	start: fc.constantFrom(...STARTS),
	from: fc.nat(20),
	to: fc.option(fc.nat(WIDTH - 1)),
	/** All exponents up to here have a factor from the beginning, so that the frontier is not always the first exponent. */
	settled: fc.nat(WIDTH),
});
type Range = typeof ranges extends fc.Arbitrary<infer Value> ? Value : never;

/** Usually the next prime, so that records concern the same exponents; the others are mostly not prime. */
function exponentAt(start: number, at: number): number {
	let exponent = Math.max(3, start + at);
	if (at % 8 !== 0) while (!isPrime(exponent)) exponent++;
	return exponent;
}

function recordAt(start: number, step: Step & { type: "add" }): ResultRecord {
	const exponent = exponentAt(start, step.offset);
	return step.kind === "factor"
		? { kind: "factor", exponent, factor: "7" }
		: { kind: step.kind, exponent, res64: RESIDUES[step.residue]!, shift: step.shift };
}

/** A Knowledge and its simple model, which receive the same records. */
class Pair {
	readonly known: Knowledge;
	readonly oracle: Oracle;
	readonly #start: number;

	constructor({ start, from, to, settled }: Range) {
		this.#start = start;
		const bounds = { from: start + from, to: to === null ? null : start + to };
		this.known = new Knowledge(bounds);
		this.oracle = new Oracle(bounds.from, bounds.to ?? Infinity);
		this.known.setTrusted(KEYS, true);
		this.oracle.trusted.add(KEYS);
		for (const exponent of within({ start: Math.max(3, start), end: start + settled }))
			if (!failsQuickCheck(exponent)) this.add(KEYS, { kind: "factor", exponent, factor: "7" });
	}

	add(by: number, record: ResultRecord): void {
		this.oracle.entries.push({ key: by, record });
		this.known.add(by, record);
	}

	take(step: Step): void {
		if (step.type === "add") this.add(step.key, recordAt(this.#start, step));
		else if (step.type === "standing") {
			this.oracle.trusted[step.counts ? "add" : "delete"](step.key);
			this.known.setTrusted(step.key, step.counts);
		} else if (step.type === "refuse") {
			this.take({ type: "standing", key: step.key, counts: false });
			this.oracle.rejected.add(step.key);
			this.known.reject(step.key);
		} else if (step.type === "forget") {
			for (const by of step.keys) this.take({ type: "standing", key: by, counts: false });
			this.oracle.entries.splice(0, Infinity, ...this.oracle.entries.filter((entry) => !step.keys.includes(entry.key)));
			for (const by of step.keys) this.oracle.rejected.delete(by);
			this.known.forget(step.keys);
			for (const by of step.keys) expect(this.known.table.countOf(by)).toBe(0);
		} else {
			const exponent = exponentAt(this.#start, step.offset);
			this.oracle.ownResults.set(exponent, step.prime);
			this.known.setSmallResult(exponent, step.prime);
		}
	}

	compare(): void {
		const { known, oracle } = this;
		const [start, end] = [this.#start, this.#start + 2 * WIDTH];
		for (const exponent of within({ start, end })) expect(known.state(exponent), String(exponent)).toBe(oracle.state(exponent));
		expect(known.frontier).toBe(oracle.frontier(end));
		const blocks = oracle.openBlocks(end);
		expect(known.openBlocks(blocks.length, () => false)).toEqual(blocks);
		expect(known.openBlocks(1, (block) => block === blocks[0]?.start)).toEqual(known.openBlocks(2, () => false).slice(1));
	}

	/** Compares summaries that are exact only after all exponents have been checked. */
	compareDisplays(): void {
		const { known, oracle } = this;
		const [start, end] = [this.#start, this.#start + WIDTH];
		known.openBlocks(1, (block) => block < end + 1_024);
		expect(known.gaps(Infinity)).toEqual(oracle.gaps(end + WIDTH));
		expect(known.gaps(2)).toEqual(oracle.gaps(end + WIDTH).slice(0, 2));
		const bounds = [Math.max(oracle.from, start), start + 31.5, start + 32, end].sort((a, b) => a - b);
		if (oracle.to < end) return;
		expect(known.states.strip(bounds)).toEqual(bounds.slice(1).map((to, index) => oracle.column(Math.ceil(bounds[index]!), Math.ceil(to))));
	}
}

describe("Knowledge", () => {
	it("gives the same answers as the simple model after any sequence of changes", async () => {
		await fc.assert(
			fc.property(ranges, fc.array(steps, { maxLength: 60 }), (range, taken) => {
				const pair = new Pair(range);
				for (const [index, step] of taken.entries()) {
					pair.take(step);
					if (index % 8 === 0) pair.compare();
				}
				pair.compare();
				pair.compareDisplays();
			}),
			{ numRuns: isLong ? 150 : 60 },
		);
	});

	it("has the same state in whatever order the records are added, one by one or packed", async () => {
		const sets = fc
			.array(adds, { maxLength: 40 })
			.chain((set) =>
				fc.record({ set: fc.constant(set), other: fc.shuffledSubarray(set, { minLength: set.length, maxLength: set.length }) }),
			);
		await fc.assert(
			fc.property(fc.constantFrom(...STARTS), sets, fc.subarray([0, 1, 2, 3]), (start, { set, other }, counting) => {
				const one = new Knowledge({ from: start });
				for (const by of counting) one.setTrusted(by, true);
				for (const step of set) one.add(step.key, recordAt(start, step));
				const two = new Knowledge({ from: start });
				two.setTrusted(0, true);
				for (const step of other) two.add(step.key, recordAt(start, step));
				for (const by of [0, 1, 2, 3]) two.setTrusted(by, counting.includes(by));
				const three = new Knowledge({ from: start });
				for (const by of counting) three.setTrusted(by, true);
				three.addPacked(chunkOf(start, other), Uint32Array.of(3, 2, 1, 0));
				const [seen, ...others] = [one, two, three].map((known) => viewOf(known, start));
				for (const view of others) expect(view).toEqual(seen);
			}),
			{ numRuns: isLong ? 100 : 40 },
		);
	});

	it("finds the lowest open exponent above many results", () => {
		const known = new Knowledge({ from: 3 });
		known.setTrusted(1, true);
		for (const exponent of primesBetween(3, 50_000)) known.add(1, { kind: "LL", exponent, res64: RESIDUES[4], shift: 0 });
		expect(known.frontier).toBe(within({ start: 50_000, end: 51_000 }).find((exponent) => !failsQuickCheck(exponent)));
	});

	it("reopens the exponents of a key that loses its trust, and closes them again if it is trusted again", () => {
		const known = new Knowledge({ from: 3 });
		known.setTrusted(1, true);
		for (const exponent of primesBetween(3, 20_000)) known.add(1, { kind: "PRP", exponent, res64: RESIDUES[4], shift: 0 });
		const high = known.frontier!;
		known.setTrusted(1, false);
		expect(known.frontier).toBe(3);
		known.setTrusted(1, true);
		expect(known.frontier).toBe(high);
	});

	it("reports a bounded range as resolved only when all of it was checked", () => {
		const known = new Knowledge({ from: 100_000, to: 200_000 });
		expect(known.frontier).not.toBeNull();
		for (const exponent of primesBetween(100_000, 200_001)) if (!failsQuickCheck(exponent)) known.setSmallResult(exponent, false);
		expect(known.frontier).toBeNull();
		expect(known.openBlocks(10, () => false)).toEqual([]);
	});

	it("has no open exponents above the largest one that can be tested", () => {
		const known = new Knowledge({ from: LARGEST_EXPONENT - 100 });
		const open = known.openBlocks(100, () => false).flatMap((block) => block.open);
		expect(open).toEqual(within({ start: LARGEST_EXPONENT - 100, end: LARGEST_EXPONENT }).filter((exponent) => !failsQuickCheck(exponent)));
	});

	it("estimates the number of open exponents within 3 %", () => {
		for (const start of [500_000, 5_000_000, 100_000_000]) {
			const exact = primesBetween(start, start + 400_000).filter((exponent) => !failsQuickCheck(exponent)).length;
			const { open, ...others } = new Knowledge({}).states.strip([start, start + 400_000])[0]!;
			expect(Math.abs(open - exact) / exact).toBeLessThan(0.03);
			expect(new Set(Object.values(others))).toEqual(new Set([0]));
		}
	});

	it("shows a single gap below a record far above the frontier", () => {
		const known = new Knowledge({ from: 3 });
		known.setTrusted(1, true);
		known.add(1, { kind: "LL", exponent: 136_279_841, res64: RESIDUES[0], shift: 0 });
		expect(known.gaps(5)).toEqual([{ start: 0, end: 136_279_824 }]);
		expect(known.state(136_279_841)).toBe("prime");
		expect(known.frontier).toBe(3);
	});

	it("stores the records of many exponents in 64 MB per million", () => {
		const thousands = isLong ? 1_000 : 200;
		const known = new Knowledge({});
		for (let by = 0; by < 100; by++) known.setTrusted(by, true);
		// Four of five primes, because about so many pass the quick check.
		const exponents = primesBetween(3, 19_500 * thousands).filter((_, index) => index % 5 !== 0);
		const chunk = packedRecords(Uint32Array.from(exponents.slice(0, 1_000 * thousands)), 1_050 * thousands);
		known.addPacked(
			chunk,
			Uint32Array.from({ length: 100 }, (_, by) => by),
		);
		expect(known.size.records).toBe(1_050 * thousands);
		known.openBlocks(40 * thousands, () => false);
		expect(known.size.bytes).toBeLessThan(64_000 * thousands);
	});
});

/** The same records as the database returns them, with the keys numbered in reverse. */
function chunkOf(start: number, set: readonly (Step & { type: "add" })[]): PackedRecords {
	const rows = set.flatMap((step) => {
		const record = recordAt(start, step);
		const { kind: kindNumber, high, low, shift } = packRecord(record);
		return [KEYS - 1 - step.key, record.exponent, kindNumber, high, low, shift];
	});
	return { rows: Uint32Array.from(rows), finders: [] };
}

/** Everything that Knowledge returns about a range. */
function viewOf(known: Knowledge, start: number): unknown {
	const exponents = within({ start, end: start + 2 * WIDTH });
	return {
		frontier: known.frontier,
		cells: known.openBlocks(20, () => false),
		exponents: exponents.map((exponent) => [exponent, known.state(exponent), known.records(exponent)]),
	};
}
