// A simple and slow model of Knowledge, with which the tests compare it. It keeps all records in a
// list, and computes every answer from that by the rules.
import { isPrime, failsQuickCheck } from "../../../src/search/exponents.ts";
import { type Block, blockOf } from "../../../src/search/blocks.ts";
import type { Column } from "../../../src/search/knowledge/exponent-states.ts";
import type { OpenBlock } from "../../../src/search/knowledge/knowledge.ts";
import { type ResultRecord, claimsPrime } from "../../../src/search/record.ts";

interface Entry {
	readonly key: number;
	readonly record: ResultRecord;
}

const RESOLVED = ["factored", "tested", "double-checked", "prime"];

export class Oracle {
	readonly entries: Entry[] = [];
	readonly trusted = new Set<number>();
	readonly rejected = new Set<number>();
	readonly ownResults = new Map<number, boolean>();

	readonly from: number;
	readonly to: number;

	constructor(from: number, to: number) {
		this.from = from;
		this.to = to;
	}

	state(exponent: number): string {
		if (exponent === 2 || !isPrime(exponent)) return "none";
		const isPrimeHere = this.ownResults.get(exponent);
		const state = isPrimeHere === undefined ? this.#byRecords(exponent) : isPrimeHere ? "prime" : "tested";
		return (state === "prime" || !RESOLVED.includes(state)) && failsQuickCheck(exponent) ? "refuted" : state;
	}

	#byRecords(exponent: number): string {
		const isTrusted = ({ key, record }: Entry): boolean =>
			this.trusted.has(key) || (record.kind === "factor" && !this.rejected.has(key));
		const trusted = this.entries.filter((entry) => entry.record.exponent === exponent && isTrusted(entry));
		if (trusted.some(({ record }) => record.kind === "factor")) return "factored";

		const kinds = (["LL", "PRP"] as const).map((kind) => this.#votes(trusted, kind)).filter((votes) => votes.size > 0);
		if (kinds.length === 0) return "open";

		const winners = kinds.flatMap((votes) => winnerOf(votes));
		const verdicts = new Set(winners.map(({ record }) => claimsPrime(record)));
		if (verdicts.size === 2) return "disputed";
		if (verdicts.size === 1) return verdicts.has(true) ? "prime" : "double-checked";
		if (kinds.some((votes) => votes.size > 1)) return "disputed";

		const single = new Set(trusted.map(({ record }) => claimsPrime(record)));
		if (single.size === 2) return "disputed";

		return single.has(true) ? "prime" : "tested";
	}

	/** The keys that published each residue. Only the two smallest residues of each key count. */
	#votes(trusted: readonly Entry[], kind: "LL" | "PRP"): Map<string, Entry[]> {
		const votes = new Map<string, Entry[]>();
		for (const key of new Set(trusted.map((entry) => entry.key))) {
			const own = new Map<string, Entry>();
			for (const entry of trusted) {
				if (entry.key === key && entry.record.kind === kind) own.set(entry.record.res64, entry);
			}
			for (const res64 of [...own.keys()].sort().slice(0, 2)) {
				votes.set(res64, [...(votes.get(res64) ?? []), own.get(res64)!]);
			}
		}

		return votes;
	}

	#needsTest(exponent: number): boolean {
		return exponent >= this.from && exponent <= this.to && ["open", "disputed"].includes(this.state(exponent));
	}

	/** The lowest exponent that needs a test; null if there is none below the end. */
	frontier(end: number): number | null {
		for (let exponent = this.from; exponent <= Math.min(this.to, end); exponent++) {
			if (this.#needsTest(exponent)) return exponent;
		}
		return null;
	}

	/** The blocks with exponents that need a test, up to the end. */
	openBlocks(end: number): OpenBlock[] {
		const blocks: OpenBlock[] = [];
		for (let block = blockOf(this.from); block.start < end; block = blockOf(block.end)) {
			const open = numbersIn(block).filter((exponent) => this.#needsTest(exponent));
			if (open.length > 0) blocks.push({ ...block, open });
		}
		return blocks;
	}

	/** The intervals of blocks that need tests, below the highest exponent with a result. */
	gaps(end: number): Block[] {
		const frontier = this.frontier(end);
		const settled = numbersIn({ start: this.from, end: Math.min(end, this.to + 1) }).filter((exponent) =>
			RESOLVED.includes(this.state(exponent)),
		);
		const highest = settled.at(-1);
		if (frontier === null || highest === undefined) return [];

		const gaps: Block[] = [];
		let isInGap = false;
		for (let block = blockOf(frontier); block.end <= blockOf(highest).start; block = blockOf(block.end)) {
			const states = numbersIn(block).map((exponent) => this.state(exponent));
			const isUnresolved = states.some((state) => ["open", "disputed"].includes(state));
			if (!isUnresolved && states.every((state) => !RESOLVED.includes(state))) continue;
			if (isUnresolved) gaps.push({ start: isInGap ? gaps.pop()!.start : block.start, end: block.end });
			isInGap = isUnresolved;
		}

		return gaps;
	}

	/** The number of exponents in each state, from <= p < to. */
	column(from: number, to: number): Column {
		const states = numbersIn({ start: from, end: to }).map((exponent) => this.state(exponent));
		const count = (...names: string[]): number => states.filter((state) => names.includes(state)).length;
		return {
			open: count("open"),
			tested: count("tested"),
			doubleChecked: count("double-checked"),
			factored: count("factored"),
			disputed: count("disputed"),
			primes: count("prime"),
		};
	}
}

/** All numbers in an interval. */
export function numbersIn({ start, end }: Block): number[] {
	return Array.from({ length: Math.max(0, end - start) }, (_, offset) => start + offset);
}

/**
 * The residue that at least two keys published, and more than any other. Returns one of its
 * entries, or none.
 */
function winnerOf(votes: ReadonlyMap<string, readonly Entry[]>): Entry[] {
	return [...votes.entries()].flatMap(([res64, voters]) => {
		const isBest = [...votes.entries()].every(([other, others]) => other === res64 || others.length < voters.length);
		return voters.length >= 2 && isBest ? [voters[0]!] : [];
	});
}
