// The state of every odd number up to the largest exponent, in chunks that count their states. A chunk is created and sieved for primes when a record
// concerns it or when the search for open exponents reaches it. The search for small factors takes longer, so it waits until then, except for exponents
// with contradicting records.
import { hasSmallFactor, isPrime, LARGEST_EXPONENT } from "../exponents.ts";
import { type Block, blockOf } from "../blocks.ts";

// The states, as small numbers. Their order matters: states that need no test come first.

/** Not an odd prime, so that no test is needed. */
export const NOT_PRIME = 0;
/** 2^p - 1 has a small factor, which the quick check (exponents.ts) has found. */
const REFUTED = 1;
export const FACTORED = 2;
export const TESTED = 3;
export const DOUBLE_CHECKED = 4;
export const PRIME = 5;
/** A prime exponent without a trusted record, not yet tried for small factors. */
export const UNCHECKED = 6;
export const OPEN = 7;
export const DISPUTED = 8;

const STATES = 9;

/** The names of the states. UNCHECKED has none of its own: Knowledge makes the quick check before it names a state. */
export const STATE_NAMES = ["none", "refuted", "factored", "tested", "double-checked", "prime", "open", "open", "disputed"] as const;
export type State = (typeof STATE_NAMES)[number];

/** The width of a chunk. All blocks in a chunk have the same width. A chunk takes 4 KiB: a million exponents with records take 10 MB. */
export const CHUNK_WIDTH = 8_192;

/** The start of the chunk that contains the exponent. */
export function chunkStart(exponent: number): number {
	return exponent - (exponent % CHUNK_WIDTH);
}

/** A chunk: the states of the odd numbers start + 1, start + 3 ... */
export class Chunk {
	readonly start: number;
	readonly states: Uint8Array;
	readonly counts = new Uint16Array(STATES);

	constructor(start: number, states: Uint8Array) {
		this.start = start;
		this.states = states;
		for (const state of states) this.counts[state]!++;
	}

	exponent(index: number): number {
		return this.start + 2 * index + 1;
	}

	/** The index of the first odd number from this exponent up; it may lie outside of the chunk. */
	index(exponent: number): number {
		return Math.ceil((exponent - this.start - 1) / 2);
	}

	set(index: number, state: number): void {
		this.counts[this.states[index]!]!--;
		this.counts[state]!++;
		this.states[index] = state;
	}

	/** How many exponents may need a test. */
	get unsettled(): number {
		return this.counts[UNCHECKED]! + this.counts[OPEN]! + this.counts[DISPUTED]!;
	}

	/** How many exponents need no test because of a record. */
	get settled(): number {
		return this.states.length - this.unsettled - this.counts[NOT_PRIME]! - this.counts[REFUTED]!;
	}
}

/** The number of exponents in each state within an interval, without those that have a small factor. */
export interface Column {
	/** Estimated for chunks that were not created yet. */
	readonly open: number;
	/** Tested by one key, or by this node without a record. */
	readonly tested: number;
	readonly doubleChecked: number;
	readonly factored: number;
	readonly disputed: number;
	readonly primes: number;
}

export class ExponentStates {
	readonly #chunks = new Map<number, Chunk>();

	/** The chunk that starts there; undefined if it was not created yet. */
	chunk(start: number): Chunk | undefined {
		return this.#chunks.get(start);
	}

	get bytes(): number {
		return this.#chunks.size * (CHUNK_WIDTH / 2 + 2 * STATES);
	}

	/** The state of an exponent; undefined if its chunk was not created yet. */
	state(exponent: number): number | undefined {
		if (exponent % 2 === 0) return NOT_PRIME;
		const chunk = this.#chunks.get(chunkStart(exponent));
		return chunk?.states[chunk.index(exponent)];
	}

	/** Sets the state according to the records; OPEN if none is trusted. Returns the actual state: REFUTED if there is a small factor. */
	decide(exponent: number, decided: number): number {
		if (exponent % 2 === 0) return NOT_PRIME;
		const chunk = this.make(chunkStart(exponent));
		const index = chunk.index(exponent);
		const before = chunk.states[index]!;
		if (before === NOT_PRIME || before === decided) return before;
		const after = decided === OPEN || decided === DISPUTED ? this.#unsettled(exponent, before, decided) : decided;
		if (after !== before) chunk.set(index, after);
		return after;
	}

	/** The chunk that starts there, created if necessary. */
	make(start: number): Chunk {
		let chunk = this.#chunks.get(start);
		if (chunk === undefined) this.#chunks.set(start, (chunk = new Chunk(start, markPrimes(start, CHUNK_WIDTH / 2, UNCHECKED))));
		return chunk;
	}

	/** Tries all UNCHECKED exponents of a chunk for small factors, some 2 us each. Returns how many there were. */
	check(start: number): number {
		const chunk = this.make(start);
		const checks = chunk.counts[UNCHECKED]!;
		if (checks === 0) return 0;
		for (let index = chunk.states.indexOf(UNCHECKED); index >= 0; index = chunk.states.indexOf(UNCHECKED, index + 1))
			chunk.set(index, hasSmallFactor(chunk.exponent(index)) ? REFUTED : OPEN);
		return checks;
	}

	// Summaries for display. They use the counts of whole chunks, so that millions of exponents take little time.

	/** How many exponents are in each state, for each interval between neighbouring bounds, which must be ascending. The upper bound is excluded. */
	strip(bounds: readonly number[]): Column[] {
		return bounds.slice(1).map((to, index) => this.#column(Math.max(0, Math.ceil(bounds[index]!)), Math.ceil(to)));
	}

	#column(from: number, to: number): Column {
		const counts = new Uint32Array(STATES);
		let expected = 0;
		for (let start = chunkStart(from); start < to; start += CHUNK_WIDTH) {
			const chunk = this.chunk(start);
			const low = Math.max(from, start);
			const high = Math.min(to, start + CHUNK_WIDTH);
			if (chunk === undefined) expected += expectedCandidates(low, high);
			else if (high - low === CHUNK_WIDTH) for (const [state, count] of chunk.counts.entries()) counts[state]! += count;
			else for (const state of chunk.states.subarray(chunk.index(low), chunk.index(high))) counts[state]!++;
		}
		return {
			open: Math.round(counts[OPEN]! + counts[UNCHECKED]! * shareWithoutFactor(to) + expected),
			tested: counts[TESTED]!,
			doubleChecked: counts[DOUBLE_CHECKED]!,
			factored: counts[FACTORED]!,
			disputed: counts[DISPUTED]!,
			primes: counts[PRIME]!,
		};
	}

	/** The lowest intervals of blocks that may need tests, between the frontier and the highest result. Blocks without candidates do not end one. */
	gaps(frontier: number, to: number, limit: number): Block[] {
		const highest = this.highestSettled(to);
		if (highest === null) return [];
		const { start: low } = blockOf(frontier);
		const { start: high } = blockOf(highest);
		const gaps: Block[] = [];
		let isOpen = false;
		for (let start = chunkStart(low); start < high && gaps.length <= limit; start += CHUNK_WIDTH)
			for (const block of blocksOf(this.chunk(start), start)) {
				if (block.end <= low || block.start >= high) continue;
				if (!block.isSettled) gaps.push({ start: isOpen ? gaps.pop()!.start : Math.max(low, block.start), end: Math.min(high, block.end) });
				isOpen = !block.isSettled;
			}
		return gaps.slice(0, limit);
	}

	/** The highest exponent up to the bound that has a deciding record. */
	highestSettled(to: number): number | null {
		const chunks = [...this.#chunks.values()].filter(({ start, settled }) => settled > 0 && start <= to);
		for (const chunk of chunks.sort((one, other) => other.start - one.start)) {
			const index = chunk.states
				.subarray(0, Math.max(0, chunk.index(to + 1)))
				.findLastIndex((state) => state >= FACTORED && state < UNCHECKED);
			if (index >= 0) return chunk.exponent(index);
		}
		return null;
	}

	/** The new state of an exponent whose records leave it open or disputed. Open exponents keep the state UNCHECKED, because many may be opened at once. */
	#unsettled(exponent: number, before: number, decided: number): number {
		if (before === REFUTED || (before === UNCHECKED && decided === OPEN)) return before;
		if (before === OPEN || before === DISPUTED) return decided;
		if (decided === OPEN) return UNCHECKED;
		return hasSmallFactor(exponent) ? REFUTED : DISPUTED;
	}
}

/** The expected number of candidates, estimated from the density of primes. */
function expectedCandidates(from: number, to: number): number {
	const middle = Math.max(3, (from + to) / 2);
	return ((to - from) / Math.log(middle)) * shareWithoutFactor(middle);
}

/** The share of prime exponents without a small factor. Measured: 0.75 at 3,000, 0.80 at a million, 0.84 at 100 million. */
function shareWithoutFactor(exponent: number): number {
	return 0.68 + 0.0085 * Math.log(Math.max(3, exponent));
}

/** The blocks of a chunk that have candidates, ascending. A chunk that was not created yet or is uniform is returned as a single block. */
function blocksOf(chunk: Chunk | undefined, start: number): (Block & { readonly isSettled: boolean })[] {
	const end = start + CHUNK_WIDTH;
	if (chunk === undefined) return [{ start, end, isSettled: false }];
	if (chunk.unsettled === 0) return chunk.settled === 0 ? [] : [{ start, end, isSettled: true }];
	const blocks = [];
	for (let block = blockOf(start); block.start < end; block = blockOf(block.end)) {
		const highest = Math.max(...chunk.states.subarray(chunk.index(block.start), chunk.index(block.end)));
		if (highest >= FACTORED) blocks.push({ ...block, isSettled: highest < UNCHECKED });
	}
	return blocks;
}

/** The sieve of Eratosthenes for `count` odd numbers from an even start: one byte for each, the mark for a prime and otherwise 0. */
function markPrimes(start: number, count: number, mark: number): Uint8Array<ArrayBuffer> {
	const end = start + 2 * count;
	const marks = new Uint8Array(count).fill(mark);
	if (start === 0) marks[0] = 0;
	for (const prime of ODD_PRIMES) {
		const square = prime * prime;
		if (square >= end) break;
		// The first odd multiple in the interval that is no smaller than the square.
		let multiple = Math.max(square, Math.ceil(start / prime) * prime);
		if (multiple % 2 === 0) multiple += prime;
		for (let index = (multiple - start - 1) / 2; index < count; index += prime) marks[index] = 0;
	}
	return marks;
}

/** The odd primes up to the square root of the end of the last chunk. */
const ODD_PRIMES: readonly number[] = Array.from(
	{ length: Math.sqrt(LARGEST_EXPONENT + CHUNK_WIDTH) / 2 },
	(_, index) => 2 * index + 3,
).filter(isPrime);
