// The interface between the sieve of trial factoring (factor-kernel.ts) and the drivers of its
// tests (double-powers.ts, montgomery-powers.ts).

/**
 * The candidates first + distance * j, up to `last`. The sieve lists those that remain by their j,
 * each as the double 2^52 + j.
 */
export interface Candidates {
	readonly first: bigint;
	readonly distance: bigint;
	readonly last: bigint;
}

/**
 * The driver of one test: it passes the parameters to the kernel and calls it. All testers share
 * the memory of the sieve.
 */
export interface CandidateTester {
	/** 0 < exponent < 2^31. */
	setExponent(exponent: number): void;
	setCandidates(candidates: Candidates): void;
	/**
	 * Whether one of `count` candidates, listed from the address `list` on, seems to divide
	 * 2^exponent - 1. It never misses a factor, and very rarely reports a false one. The list is read
	 * in whole groups of up to 64, so it must be padded.
	 */
	mayContainFactor(list: number, count: number): boolean;
}

/** Calls a test. The addresses are offsets in the memory of the sieve. */
export type TestFunction = (parameters: number, list: number, count: number) => void;
