// Stores the state of each exponent (open, tested, factored ...) for knowledge.ts: one byte for each odd number, in
// chunks of 8,192 exponents. A chunk is created, and sieved for prime exponents, when a result or the search first
// reaches it. The slower search for small factors mostly waits until the search is about to test the chunk. Each chunk
// counts its states, so that finished chunks can be skipped and summaries are fast.
import { hasSmallFactor, isPrime, LARGEST_EXPONENT } from "../exponents.ts";
import { type Block, blockOf } from "../blocks.ts";

// The states of an exponent. Their order matters: those from FACTORED to PRIME come from a result, and those from
// UNCHECKED up may need a test.

/** The state of an exponent that is not an odd prime, and so needs no test. */
const NOT_PRIME = 0;
/** 2^p - 1 has a factor so small that every node finds it itself, with hasSmallFactor(). */
const SMALL_FACTOR = 1;
/** The state of an exponent for which a node has published a factor. */
export const FACTORED = 2;
export const TESTED = 3;
export const DOUBLE_CHECKED = 4;
export const PRIME = 5;
/** The state of a prime exponent that has no trusted result and has not been checked for small factors yet. */
export const UNCHECKED = 6;
/** Like UNCHECKED, but known to have no small factor. */
export const OPEN = 7;
/** The state of an exponent whose trusted results contradict each other. */
export const DISPUTED = 8;

/** The display name of each state. UNCHECKED is reported as "open" if the exponent has no small factor. */
const STATE_NAMES = [
	"none",
	"refuted",
	"factored",
	"tested",
	"double-checked",
	"prime",
	"open",
	"open",
	"disputed",
] as const;
export type State = (typeof STATE_NAMES)[number];

/**
 * The number of consecutive integers in a chunk: a multiple of the width of every block (blocks.ts). A chunk takes 4
 * KiB, and a million prime exponents take about 10 MB.
 */
export const CHUNK_WIDTH = 8_192;

function chunkStart(exponent: number): number {
	return exponent - (exponent % CHUNK_WIDTH);
}

/** The states of the odd numbers start + 1, start + 3 ... */
export class Chunk {
	readonly start: number;
	readonly states: Uint8Array;
	/** How many exponents are in each state. */
	readonly counts = new Uint16Array(STATE_NAMES.length);
	/**
	 * The interval that trySmallFactors() last covered, which therefore has no UNCHECKED exponents. It is cached because
	 * the search passes the same interval after almost every input.
	 */
	#checked: Block | null = null;

	constructor(start: number) {
		this.start = start;
		this.states = sieve(start);
		for (const state of this.states) this.counts[state]!++;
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
		if (state === UNCHECKED) this.#checked = null;
	}

	/** Looks for small factors of each UNCHECKED exponent in the interval (2 us each). Returns how many it tried. */
	trySmallFactors({ start, end }: Block): number {
		const count = this.counts[UNCHECKED]!;
		if (count === 0 || (this.#checked?.start === start && this.#checked.end === end)) return 0;

		let index = this.states.indexOf(UNCHECKED, Math.max(0, this.index(start)));
		for (; index >= 0 && index < this.index(end); index = this.states.indexOf(UNCHECKED, index + 1)) {
			this.set(index, hasSmallFactor(this.exponent(index)) ? SMALL_FACTOR : OPEN);
		}

		this.#checked = { start, end };
		return count - this.counts[UNCHECKED]!;
	}

	/** How many exponents may need a test. */
	get openCount(): number {
		return this.counts[UNCHECKED]! + this.counts[OPEN]! + this.counts[DISPUTED]!;
	}

	get settledCount(): number {
		return this.counts[FACTORED]! + this.counts[TESTED]! + this.counts[DOUBLE_CHECKED]! + this.counts[PRIME]!;
	}
}

/**
 * One column of the progress bar: how many exponents of an interval are in each state. NOT_PRIME and SMALL_FACTOR are
 * left out.
 */
export interface Column {
	/** How many exponents need a test. This is an estimate where they have not been checked for small factors yet. */
	readonly open: number;
	/** How many exponents are tested but not double-checked. */
	readonly tested: number;
	readonly doubleChecked: number;
	readonly factored: number;
	readonly disputed: number;
	readonly primes: number;
}

export class ExponentStates {
	readonly #chunks = new Map<number, Chunk>();

	get bytes(): number {
		return this.#chunks.size * (CHUNK_WIDTH / 2 + 2 * STATE_NAMES.length);
	}

	/** The state of an exponent; undefined if its chunk was not created yet. */
	state(exponent: number): number | undefined {
		if (exponent % 2 === 0) return NOT_PRIME;
		const chunk = this.#chunks.get(chunkStart(exponent));
		return chunk?.states[chunk.index(exponent)];
	}

	/** The state in readable form. Unlike state(), this first looks for small factors if the exponent is UNCHECKED. */
	nameOf(exponent: number): State {
		const state = this.state(exponent) ?? (isPrime(exponent) ? UNCHECKED : NOT_PRIME);
		return state === UNCHECKED && hasSmallFactor(exponent) ? "refuted" : STATE_NAMES[state]!;
	}

	/** Whether a published factor or a trusted residue has made further tests of the exponent unnecessary. */
	hasResult(exponent: number): boolean {
		return isSettledByResult(this.state(exponent) ?? NOT_PRIME);
	}

	/**
	 * Sets the state that follows from the exponent's results. Returns the state that is stored, which may be NOT_PRIME,
	 * SMALL_FACTOR or UNCHECKED instead.
	 */
	set(exponent: number, evaluated: number): number {
		if (exponent % 2 === 0) return NOT_PRIME;

		const chunk = this.chunkOf(exponent);
		const index = chunk.index(exponent);
		const before = chunk.states[index]!;
		if (before === NOT_PRIME || before === evaluated) return before;

		const after = stateToStore(exponent, before, evaluated);
		chunk.set(index, after);
		return after;
	}

	/** Returns the exponent's chunk, which is created if necessary. */
	chunkOf(exponent: number): Chunk {
		const start = chunkStart(exponent);
		return this.#chunks.get(start) ?? this.#chunks.set(start, new Chunk(start)).get(start)!;
	}

	// Summaries for display. They use the counts of whole chunks, so that millions of exponents take little time.

	/**
	 * Returns the "strip", the progress bar on the dashboard: one column for each interval between ascending bounds. An
	 * interval excludes its upper bound.
	 */
	strip(bounds: readonly number[]): Column[] {
		return bounds.slice(1).map((to, index) => this.#column(Math.max(0, Math.ceil(bounds[index]!)), Math.ceil(to)));
	}

	/** Counts exactly how many exponents of the interval need a test. Only the first call has to try small factors. */
	countOpen(interval: Block): number {
		for (let start = chunkStart(interval.start); start < interval.end; start += CHUNK_WIDTH) {
			this.chunkOf(start).trySmallFactors(interval);
		}
		const { open, disputed } = this.#column(interval.start, interval.end);
		return open + disputed;
	}

	#column(from: number, to: number): Column {
		const counts = new Uint32Array(STATE_NAMES.length);
		let expected = 0;
		for (let start = chunkStart(from); start < to; start += CHUNK_WIDTH) {
			const chunk = this.#chunks.get(start);
			const low = Math.max(from, start);
			const high = Math.min(to, start + CHUNK_WIDTH);
			if (chunk === undefined) {
				expected += expectedCandidates(low, high);
			} else if (high - low === CHUNK_WIDTH) {
				for (const [state, count] of chunk.counts.entries()) counts[state]! += count;
			} else {
				for (let i = chunk.index(low), end = chunk.index(high); i < end; i++) counts[chunk.states[i]!]!++;
			}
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

	/**
	 * Returns the lowest `limit` gaps between the lowest open exponent (`frontier`) and the highest result. A gap is a
	 * run of consecutive blocks (blocks.ts) that may need tests.
	 */
	gaps(frontier: number, to: number, limit: number): Block[] {
		const highest = this.highestSettled(to);
		if (highest === null || highest < blockOf(frontier).end) return [];

		const low = blockOf(frontier).start;
		const high = blockOf(highest).start;
		const gaps: Block[] = [];
		let isInGap = false;
		for (let start = chunkStart(low); start < high && gaps.length <= limit; start += CHUNK_WIDTH) {
			const end = Math.min(high, start + CHUNK_WIDTH);
			for (const block of blocksOf(this.#chunks.get(start), Math.max(low, start), end)) {
				if (block.isOpen) gaps.push({ start: isInGap ? gaps.pop()!.start : block.start, end: block.end });
				isInGap = block.isOpen;
			}
		}

		return gaps.slice(0, limit);
	}

	/** The highest exponent up to `to` that is settled by a result. */
	highestSettled(to: number): number | null {
		const chunks = [...this.#chunks.values()].filter(({ start, settledCount }) => settledCount > 0 && start <= to);
		for (const chunk of chunks.sort((a, b) => b.start - a.start)) {
			const index = chunk.states.subarray(0, chunk.index(to + 1)).findLastIndex(isSettledByResult);
			if (index >= 0) return chunk.exponent(index);
		}
		return null;
	}
}

export function isSettledByResidue(state: number): boolean {
	return state >= TESTED && state <= PRIME;
}

function isSettledByResult(state: number): boolean {
	return state >= FACTORED && state <= PRIME;
}

/**
 * Returns the state to store for an exponent whose results suggest the state `evaluated`. A small factor overrides
 * OPEN, DISPUTED and PRIME.
 */
function stateToStore(exponent: number, before: number, evaluated: number): number {
	if (evaluated !== OPEN && evaluated !== DISPUTED && evaluated !== PRIME) return evaluated;
	if (before === SMALL_FACTOR) return SMALL_FACTOR;
	if (before === OPEN || before === DISPUTED) return evaluated;
	// The exponent has not been checked for small factors. If it is merely open, defer the check, because a large number
	// of exponents may be reopened at once.
	if (evaluated === OPEN) return UNCHECKED;
	return hasSmallFactor(exponent) ? SMALL_FACTOR : evaluated;
}

/** Estimates the number of prime exponents without a small factor, by the prime number theorem. */
function expectedCandidates(from: number, to: number): number {
	const middle = Math.max(3, (from + to) / 2);
	return ((to - from) / Math.log(middle)) * shareWithoutFactor(middle);
}

/** The share of prime exponents without a small factor. Measured: 0.75 at 3,000, 0.80 at 10^6, 0.84 at 10^8. */
function shareWithoutFactor(exponent: number): number {
	return 0.68 + 0.0085 * Math.log(Math.max(3, exponent));
}

/**
 * The blocks in a part of a chunk, except those in which no exponent ever needed a test. If the chunk is missing or
 * finished, the part is returned as a single block.
 */
function blocksOf(chunk: Chunk | undefined, start: number, end: number): (Block & { readonly isOpen: boolean })[] {
	if (chunk === undefined) return [{ start, end, isOpen: true }];

	// An exponent with a small factor never gets a result, so until it is checked it would make a finished block a gap.
	if (chunk.settledCount > 0) chunk.trySmallFactors({ start, end });
	if (chunk.openCount === 0) return chunk.settledCount === 0 ? [] : [{ start, end, isOpen: false }];

	const blocks = [];
	for (let block = blockOf(start); block.start < end; block = blockOf(block.end)) {
		// States are numbered so that a block's highest state tells enough: from FACTORED up the block has a result or an
		// open exponent, and from UNCHECKED up it is still open.
		const maxState = Math.max(...chunk.states.subarray(chunk.index(block.start), chunk.index(block.end)));
		if (maxState >= FACTORED) blocks.push({ ...block, isOpen: maxState >= UNCHECKED });
	}

	return blocks;
}

/** The initial states of a chunk, by the sieve of Eratosthenes: UNCHECKED for primes, otherwise NOT_PRIME. */
function sieve(start: number): Uint8Array {
	const states = new Uint8Array(CHUNK_WIDTH / 2).fill(UNCHECKED);
	if (start === 0) states[0] = NOT_PRIME;

	for (const prime of ODD_PRIMES) {
		const square = prime * prime;
		if (square >= start + CHUNK_WIDTH) break;
		// The first odd multiple in the chunk that is no smaller than the square.
		let multiple = Math.max(square, Math.ceil(start / prime) * prime);
		if (multiple % 2 === 0) multiple += prime;
		for (let index = (multiple - start - 1) / 2; index < states.length; index += prime) states[index] = NOT_PRIME;
	}

	return states;
}

/** The odd primes up to the square root of the end of the last chunk. */
const ODD_PRIMES: readonly number[] = oddPrimesUpTo(Math.ceil(Math.sqrt(LARGEST_EXPONENT + CHUNK_WIDTH)));

function oddPrimesUpTo(limit: number): number[] {
	const isComposite = new Uint8Array(limit + 1);
	const primes: number[] = [];
	for (let number = 3; number <= limit; number += 2) {
		if (isComposite[number] === 1) continue;
		primes.push(number);
		for (let multiple = number * number; multiple <= limit; multiple += 2 * number) isComposite[multiple] = 1;
	}
	return primes;
}
