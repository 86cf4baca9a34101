/** @module-tag rounds */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { blockOf } from "../../../src/search/blocks.ts";
import { isPrime, LARGEST_EXPONENT, failsQuickCheck } from "../../../src/search/exponents.ts";
import { Knowledge } from "../../../src/search/knowledge/knowledge.ts";
import type { PackedRecords } from "../../../src/search/knowledge/table.ts";
import { packRecord, type ResultRecord } from "../../../src/search/record.ts";
import { isLong } from "../../helpers/long.ts";
import { primesBetween } from "../primes.ts";
import { Oracle, numbersIn } from "./oracle.ts";
import { packedRecords } from "./records.ts";

const KEYS = 4;
const WIDTH = 160;
/** Ranges to search: at the beginning, where blocks end and where blocks change their width. */
const STARTS = [2, 8_100, 16_300, 130_980, 1_000_000] as const;
const RESIDUES = [
	"0000000000000000",
	"0000000000000001",
	"0000000100000000",
	"00000001FFFFFFFF",
	"FFFFFFFF00000001",
] as const;

type Step =
	| {
			readonly type: "add";
			readonly key: number;
			readonly offset: number;
			readonly kind: ResultRecord["kind"];
			readonly residue: number;
			readonly shift: number;
	  }
	| { readonly type: "trust"; readonly key: number; readonly isTrusted: boolean }
	| { readonly type: "reject"; readonly key: number }
	| { readonly type: "forget"; readonly keys: readonly number[] }
	| { readonly type: "small-result"; readonly offset: number; readonly prime: boolean };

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
	{ arbitrary: fc.record({ type: fc.constant("trust" as const), key, isTrusted: fc.boolean() }), weight: 2 },
	{ arbitrary: fc.record({ type: fc.constant("reject" as const), key }), weight: 1 },
	{
		arbitrary: fc.record({ type: fc.constant("forget" as const), keys: fc.uniqueArray(key, { minLength: 1 }) }),
		weight: 1,
	},
	{ arbitrary: fc.record({ type: fc.constant("small-result" as const), offset, prime: fc.boolean() }), weight: 1 },
);
const ranges = fc.record({
	start: fc.constantFrom(...STARTS),
	from: fc.nat(20),
	to: fc.option(fc.nat(WIDTH - 1)),
	/**
	 * All exponents up to here have a factor from the beginning, so that the frontier is not always
	 * the first exponent.
	 */
	resolvedWidth: fc.nat(WIDTH),
});
type Range = typeof ranges extends fc.Arbitrary<infer Value> ? Value : never;

/**
 * Usually the next prime, so that records concern the same exponents; the others are mostly not
 * prime.
 */
function exponentAt(start: number, at: number): number {
	let exponent = Math.max(3, start + at);
	if (at % 8 !== 0) {
		while (!isPrime(exponent)) exponent++;
	}
	return exponent;
}

function recordAt(start: number, step: Step & { type: "add" }): ResultRecord {
	const exponent = exponentAt(start, step.offset);
	return step.kind === "factor"
		? { kind: "factor", exponent, factor: "7" }
		: {
				kind: step.kind,
				exponent,
				res64: RESIDUES[step.residue]!,
				shift: step.shift,
				...(step.kind === "PRP" && step.shift === 0 && { isByProof: true }),
			};
}

/** A Knowledge and its simple model, which receive the same records. */
class Pair {
	readonly knowledge: Knowledge;
	readonly oracle: Oracle;
	readonly #start: number;

	constructor({ start, from, to, resolvedWidth }: Range) {
		this.#start = start;
		const bounds = { from: start + from, to: to === null ? null : start + to };
		this.knowledge = new Knowledge(bounds);
		this.oracle = new Oracle(bounds.from, bounds.to ?? Infinity);
		this.knowledge.setTrusted(KEYS, true);
		this.oracle.trusted.add(KEYS);

		for (const exponent of numbersIn({ start: Math.max(3, start), end: start + resolvedWidth })) {
			if (!failsQuickCheck(exponent)) this.add(KEYS, { kind: "factor", exponent, factor: "7" });
		}
	}

	add(keyId: number, record: ResultRecord): void {
		this.oracle.entries.push({ key: keyId, record });
		this.knowledge.add(keyId, record);
	}

	apply(step: Step): void {
		if (step.type === "add") {
			this.add(step.key, recordAt(this.#start, step));
		} else if (step.type === "trust") {
			this.oracle.trusted[step.isTrusted ? "add" : "delete"](step.key);
			this.knowledge.setTrusted(step.key, step.isTrusted);
		} else if (step.type === "reject") {
			this.apply({ type: "trust", key: step.key, isTrusted: false });
			this.oracle.rejected.add(step.key);
			this.knowledge.reject(step.key);
		} else if (step.type === "forget") {
			for (const keyId of step.keys) this.apply({ type: "trust", key: keyId, isTrusted: false });
			this.oracle.entries.splice(0, Infinity, ...this.oracle.entries.filter((entry) => !step.keys.includes(entry.key)));
			for (const keyId of step.keys) this.oracle.rejected.delete(keyId);
			this.knowledge.forget(step.keys);
			for (const keyId of step.keys) expect(this.knowledge.table.countOf(keyId)).toBe(0);
		} else {
			const exponent = exponentAt(this.#start, step.offset);
			this.oracle.ownResults.set(exponent, step.prime);
			this.knowledge.setSmallResult(exponent, step.prime);
		}
	}

	compare(): void {
		const { knowledge, oracle } = this;
		const [start, end] = [this.#start, this.#start + 2 * WIDTH];
		for (const exponent of numbersIn({ start, end })) {
			expect(knowledge.state(exponent), String(exponent)).toBe(oracle.state(exponent));
		}
		expect(knowledge.frontier).toBe(oracle.frontier(end));

		const blocks = oracle.openBlocks(end);
		expect(knowledge.openBlocks(blocks.length, () => false)).toEqual(blocks);
		expect(knowledge.openBlocks(1, (block) => block === blocks[0]?.start)).toEqual(
			knowledge.openBlocks(2, () => false).slice(1),
		);
	}

	/** Compares summaries that are exact only after all exponents have been checked. */
	compareSummaries(): void {
		const { knowledge, oracle } = this;
		const [start, end] = [this.#start, this.#start + WIDTH];
		knowledge.openBlocks(1, (block) => block < end + 1_024);
		expect(knowledge.gaps(Infinity)).toEqual(oracle.gaps(end + WIDTH));
		expect(knowledge.gaps(2)).toEqual(oracle.gaps(end + WIDTH).slice(0, 2));

		const bounds = [Math.max(oracle.from, start), start + 31.5, start + 32, end].sort((a, b) => a - b);
		if (oracle.to < end) return;

		expect(knowledge.states.strip(bounds)).toEqual(
			bounds.slice(1).map((to, index) => oracle.column(Math.ceil(bounds[index]!), Math.ceil(to))),
		);
	}
}

describe("Knowledge", () => {
	it("gives the same answers as the simple model after any sequence of changes", async () => {
		await fc.assert(
			fc.property(ranges, fc.array(steps, { maxLength: 60 }), (range, sequence) => {
				const pair = new Pair(range);
				for (const [index, step] of sequence.entries()) {
					pair.apply(step);
					if (index % 8 === 0) pair.compare();
				}
				pair.compare();
				pair.compareSummaries();
			}),
			{ numRuns: isLong ? 150 : 20 },
		);
	});

	it("has the same state in whatever order the records are added, one by one or packed", { tags: "long" }, async () => {
		const sets = fc.array(adds, { maxLength: 40 }).chain((set) =>
			fc.record({
				set: fc.constant(set),
				other: fc.shuffledSubarray(set, { minLength: set.length, maxLength: set.length }),
			}),
		);
		await fc.assert(
			fc.property(fc.constantFrom(...STARTS), sets, fc.subarray([0, 1, 2, 3]), (start, { set, other }, trustedKeys) => {
				const one = new Knowledge({ from: start });
				for (const keyId of trustedKeys) one.setTrusted(keyId, true);
				for (const step of set) one.add(step.key, recordAt(start, step));

				const two = new Knowledge({ from: start });
				two.setTrusted(0, true);
				for (const step of other) two.add(step.key, recordAt(start, step));
				for (const keyId of [0, 1, 2, 3]) two.setTrusted(keyId, trustedKeys.includes(keyId));

				const three = new Knowledge({ from: start });
				for (const keyId of trustedKeys) three.setTrusted(keyId, true);
				three.addPacked(packedOf(start, other), Uint32Array.of(3, 2, 1, 0));

				const [seen, ...others] = [one, two, three].map((knowledge) => viewOf(knowledge, start));
				for (const view of others) expect(view).toEqual(seen);
			}),
			{ numRuns: 100 },
		);
	});

	it("finds the lowest open exponent above many results", () => {
		const knowledge = new Knowledge({ from: 3 });
		knowledge.setTrusted(1, true);
		for (const exponent of primesBetween(3, 50_000)) {
			knowledge.add(1, { kind: "LL", exponent, res64: RESIDUES[4], shift: 0 });
		}
		expect(knowledge.frontier).toBe(
			numbersIn({ start: 50_000, end: 51_000 }).find((exponent) => !failsQuickCheck(exponent)),
		);
	});

	it("reopens the exponents of a key that loses its trust, and closes them again if it is trusted again", () => {
		const knowledge = new Knowledge({ from: 3 });
		knowledge.setTrusted(1, true);

		for (const exponent of primesBetween(3, 20_000)) {
			knowledge.add(1, { kind: "PRP", exponent, res64: RESIDUES[4], shift: 0 });
		}

		const high = knowledge.frontier!;
		knowledge.setTrusted(1, false);
		expect(knowledge.frontier).toBe(3);

		knowledge.setTrusted(1, true);
		expect(knowledge.frontier).toBe(high);
	});

	it("reports a bounded range as settled only when all of it was checked", () => {
		const knowledge = new Knowledge({ from: 100_000, to: 200_000 });
		expect(knowledge.frontier).not.toBeNull();
		for (const exponent of primesBetween(100_000, 200_001)) {
			if (!failsQuickCheck(exponent)) knowledge.setSmallResult(exponent, false);
		}
		expect(knowledge.frontier).toBeNull();
		expect(knowledge.openBlocks(10, () => false)).toEqual([]);
	});

	it("has no open exponents above the largest one that can be tested", () => {
		const knowledge = new Knowledge({ from: LARGEST_EXPONENT - 100, to: LARGEST_EXPONENT + 1_000 });
		const open = knowledge.openBlocks(100, () => false).flatMap((block) => block.open);
		expect(open).toEqual(
			numbersIn({ start: LARGEST_EXPONENT - 100, end: LARGEST_EXPONENT }).filter(
				(exponent) => !failsQuickCheck(exponent),
			),
		);
	});

	it("estimates the number of open exponents within 3 %", { tags: "long" }, () => {
		for (const start of [500_000, 5_000_000, 100_000_000]) {
			const exact = primesBetween(start, start + 400_000).filter((exponent) => !failsQuickCheck(exponent)).length;
			const { open, ...others } = new Knowledge({}).states.strip([start, start + 400_000])[0]!;
			expect(Math.abs(open - exact) / exact).toBeLessThan(0.03);
			expect(new Set(Object.values(others))).toEqual(new Set([0]));
		}
	});

	it("shows a single gap below a record far above the frontier", () => {
		const knowledge = new Knowledge({ from: 3 });
		knowledge.setTrusted(1, true);
		knowledge.add(1, { kind: "LL", exponent: 136_279_841, res64: RESIDUES[0], shift: 0 });

		// The prime exponents between this gap and the record all give small factors.
		expect(knowledge.gaps(5)).toEqual([{ start: 0, end: 136_279_712 }]);
		expect(knowledge.state(136_279_841)).toBe("prime");
		expect(knowledge.frontier).toBe(3);
	});

	it("shows no gap in a finished range far above the frontier", () => {
		const knowledge = new Knowledge({ from: 4_096 });
		knowledge.setTrusted(1, true);
		const finished = blockOf(21_000).start;
		for (const exponent of primesBetween(finished, 24_500).filter((each) => !failsQuickCheck(each))) {
			knowledge.add(1, { kind: "LL", exponent, res64: RESIDUES[2], shift: 0 });
		}
		expect(knowledge.gaps(5)).toEqual([{ start: 4_096, end: finished }]);
	});

	it("stores the records of many exponents in 64 MB per million", { tags: "long" }, () => {
		const thousands = isLong ? 1_000 : 200;
		const knowledge = new Knowledge({});
		for (let keyId = 0; keyId < 100; keyId++) knowledge.setTrusted(keyId, true);

		// Four of five primes, because about that many pass the quick check.
		const exponents = primesBetween(3, 19_500 * thousands).filter((_, index) => index % 5 !== 0);
		const chunk = packedRecords(Uint32Array.from(exponents.slice(0, 1_000 * thousands)), 1_050 * thousands);
		knowledge.addPacked(
			chunk,
			Uint32Array.from({ length: 100 }, (_, keyId) => keyId),
		);
		expect(knowledge.size.records).toBe(1_050 * thousands);

		knowledge.openBlocks(40 * thousands, () => false);
		expect(knowledge.size.bytes).toBeLessThan(64_000 * thousands);
	});
});

/** The same records as the database returns them, with the keys numbered in reverse. */
function packedOf(start: number, set: readonly (Step & { type: "add" })[]): PackedRecords {
	const rows = set.flatMap((step) => {
		const record = recordAt(start, step);
		const { kind: kindNumber, high, low, shift } = packRecord(record);
		return [KEYS - 1 - step.key, record.exponent, kindNumber, high, low, shift];
	});
	return { rows: Uint32Array.from(rows), finders: [] };
}

/** Everything that Knowledge returns about a range. */
function viewOf(knowledge: Knowledge, start: number): unknown {
	const exponents = numbersIn({ start, end: start + 2 * WIDTH });
	return {
		frontier: knowledge.frontier,
		blocks: knowledge.openBlocks(20, () => false),
		exponents: exponents.map((exponent) => [exponent, knowledge.state(exponent), knowledge.records(exponent)]),
	};
}
