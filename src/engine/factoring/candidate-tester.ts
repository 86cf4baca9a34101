// The interface between the two halves of trial factoring, the search for small factors of 2^p - 1. A sieve
// (factor-kernel.ts) lists the candidates q that have no small prime factor. A "test", which is a function in a kernel
// of SIMD code, then checks for all of them whether 2^p = 1 modulo q. double-powers.ts and montgomery-powers.ts
// implement this interface for the different tests.

/**
 * The candidate factors first + distance * j, for j = 0, 1, 2 and so on, ending at `last`. The sieve stores the index
 * of each survivor as the double 2^52 + j, whose low bits are the integer j.
 */
export interface Candidates {
	readonly first: bigint;
	readonly distance: bigint;
	readonly last: bigint;
}

/**
 * Drives one of a kernel's divisibility tests: writes its parameters and calls it. All testers share the sieve's
 * memory.
 */
export interface CandidateTester {
	/** Requires 0 < exponent < 2^31. */
	setExponent(exponent: number): void;
	setCandidates(candidates: Candidates): void;
	/**
	 * Whether one of `count` candidates, listed from the address `list` on, seems to divide 2^exponent - 1. It never
	 * misses a factor, and very rarely reports a false one. The list is read in whole groups of up to 64, so it must be
	 * padded.
	 */
	mayContainFactor(list: number, count: number): boolean;
}

/**
 * Creates the driver for one test function. `words` is the number of doubles or integers that the test uses for a
 * candidate. `memory` is where the test reads its parameters. Testers can share the memory if each sets all parameters
 * before it is used.
 */
export type CreateTester = (test: TestFunction, words: 1 | 2, memory: Float64Array) => CandidateTester;

/** Calls a kernel's divisibility test. `parameters` and `list` are byte offsets in the sieve's memory. */
export type TestFunction = (parameters: number, list: number, count: number) => void;
