// Trial factoring of 2^p - 1, and the estimate of how far it is worthwhile. Every factor has the form q = 2kp + 1, so
// the search runs through k = 1, 2, 3 and so on. For example, k = 1 finds the factor 23 of 2^11 - 1.
//
// Most k can be skipped in advance, because q must be 1 or 7 modulo 8 and not divisible by 3, 5, 7 or 11. Those
// conditions depend only on the "class" of k, its remainder modulo 4620. So the search goes through the range of k in
// segments, and passes the possible classes of each segment, one at a time, to the SIMD code (the "kernel",
// factor-kernel.ts). No factor in the range is missed, but within a segment the smallest may not be found first.
import { EngineError } from "../engine.ts";
import { now } from "../host/machine.ts";
import type { Pause } from "../host/thread-task.ts";
import { MAX_FACTOR_BITS } from "../limits.ts";
import { type FactorKernel, candidateFor, type FactorTest, type Finder, MAX_SEGMENT_LENGTH } from "./factor-kernel.ts";

/** The size of the factor 2kp + 1 in bits, which need not be a whole number. */
export function bitsForK(k: number, exponent: number): number {
	return Math.log2(2 * k * exponent);
}

/** Returns the k for which the candidate factor 2kp + 1 has this many bits. */
export function kForBits(bits: number, exponent: number): number {
	return 2 ** (bits - 1) / exponent;
}

/**
 * The moduli by which the k of the candidates 2kp + 1 are sorted into residue classes. 4620 rules out the most k in
 * advance. Short ranges use a smaller one, so that each class still has enough k.
 */
const MODULI = [4620, 420, 60] as const;
/** A call of the kernel should cover at least this many k. */
const MIN_SEGMENT_LENGTH = MAX_SEGMENT_LENGTH / 32;
const PAUSE_INTERVAL_MS = 30;

interface TrialFactoring {
	readonly exponent: number;
	/** The range is fromK <= k < toK, with fromK at least 1. */
	readonly fromK: number;
	readonly toK: number;
	readonly kernel: FactorKernel;
	/** Reports progress after each segment: all candidates below this k have been tried. */
	readonly onTried: (k: number) => void;
	readonly pause: Pause;
}

/**
 * Returns a proper factor, or undefined if there is none in this range. The range is rounded outwards, so a factor may
 * lie slightly outside it.
 */
export async function findFactor(search: TrialFactoring): Promise<bigint | undefined> {
	const { exponent, fromK, toK, kernel, onTried, pause } = search;
	const modulus = MODULI.find((candidate) => (toK - fromK) / candidate >= MIN_SEGMENT_LENGTH) ?? MODULI[2];
	const classes = possibleClasses(exponent, modulus);
	let lastPauseAt = now();
	let finder: { readonly test: FactorTest; readonly length: number; readonly find: Finder } | undefined;
	for (const { first, length, test } of segmentsOf(search, modulus)) {
		if (finder?.test !== test || finder.length !== length) {
			finder = { test, length, find: kernel.createFinder({ exponent, modulus, length }, test) };
		}
		for (const kClass of classes) {
			const k = finder.find(kClass, first);
			if (k !== undefined) return candidateFor(k, exponent);
			if (now() - lastPauseAt < PAUSE_INTERVAL_MS) continue;
			await pause();
			lastPauseAt = now();
		}
		onTried(Math.min(toK, (first + length) * modulus));
	}

	return undefined;
}

/**
 * A range of k, from first * modulus up to (first + length) * modulus, and the divisibility test for its candidates.
 */
interface Segment {
	readonly first: number;
	readonly length: number;
	readonly test: FactorTest;
}

/** Added to a size in bits, because the logarithm may have been rounded down. */
const BITS_MARGIN = 1e-9;

/** Splits the range into segments that start short and double in length, since small factors are the most likely. */
function* segmentsOf({ exponent, fromK, toK, kernel }: TrialFactoring, modulus: number): Generator<Segment> {
	const testFor = (first: number, length: number): FactorTest | undefined => {
		const spansFactorOfTwo = length > first;
		return kernel.testFor(bitsForK((first + length) * modulus, exponent) + BITS_MARGIN, spansFactorOfTwo);
	};

	let first = Math.floor(fromK / modulus);
	while (first * modulus < toK) {
		let length = Math.min(MAX_SEGMENT_LENGTH, Math.max(first, MIN_SEGMENT_LENGTH), Math.ceil(toK / modulus) - first);
		// Shorten the segment until the kernel can handle it. Above 2^48, a kernel may require the largest candidate to be
		// less than twice the smallest.
		while (length > first && testFor(first, length) === undefined) length = Math.max(first, Math.floor(length / 2));
		const test = testFor(first, length);
		if (test === undefined) {
			throw new EngineError(`cannot search for factors of M${exponent} above ${MAX_FACTOR_BITS} bits`);
		}

		yield { first, length, test };
		first += length;
	}
}

const MEASURED_RUNS = 20;

/**
 * Measures the nanoseconds per k for candidates slightly below 2^bits, counting skipped classes too. It takes the
 * fastest of several runs.
 */
export function measureNsPerK(kernel: FactorKernel, exponent: number, bits: number): number {
	const [modulus] = MODULI;
	const classes = possibleClasses(exponent, modulus);
	const test = kernel.testFor(bits);
	if (test === undefined) return Number.POSITIVE_INFINITY;

	const find = kernel.createFinder({ exponent, modulus, length: MAX_SEGMENT_LENGTH }, test);
	const last = Math.floor(kForBits(bits, exponent) / modulus);
	// Start at MAX_SEGMENT_LENGTH or later, so that the largest candidate is less than twice the smallest. The fastest
	// divisibility tests require that.
	const first = Math.max(MAX_SEGMENT_LENGTH, last - MAX_SEGMENT_LENGTH);
	const times = classes.slice(0, MEASURED_RUNS).map((kClass) => {
		const started = now();
		find(kClass, first);
		return now() - started;
	});
	return (Math.min(...times) * 1e6 * classes.length) / (MAX_SEGMENT_LENGTH * modulus);
}

/**
 * Returns the classes of k that can contain a factor: q is 1 or 7 modulo 8 and has no common factor with the modulus.
 */
function possibleClasses(exponent: number, modulus: number): number[] {
	const primes = [3, 5, 7, 11].filter((prime) => modulus % prime === 0);
	// Products stay below 2^53, because exponent < 2^31 and k < 2^13.
	const q = (k: number): number => 2 * k * exponent + 1;
	const isPossible = (k: number): boolean => [1, 7].includes(q(k) % 8) && primes.every((prime) => q(k) % prime !== 0);
	return Array.from({ length: modulus }, (_, k) => k).filter(isPossible);
}

/** The cost of sieving on a typical machine, in nanoseconds per value of k. */
const SIEVE_NS = 0.13;
/** Computing 2^p takes one squaring per bit of p, except for the leading bits, which give the start value. */
const SKIPPED_SQUARINGS = 6;

/**
 * The time per k on a typical machine, for candidates below 2^bits. It is infinite if the kernel cannot handle that
 * size.
 */
function nsPerK(kernel: FactorKernel, exponent: number, bits: number): number {
	const { squaringNs } = kernel.testFor(bits) ?? { squaringNs: Number.POSITIVE_INFINITY };
	return SIEVE_NS + squaringNs * Math.max(1, Math.log2(exponent) - SKIPPED_SQUARINGS);
}

/** Factors of this size are tried to measure the speed of this machine. */
const MEASURED_BITS = 64;

/** Measures how many times slower trial factoring is here than on a typical machine. Takes up to about a second. */
export function measureSlowness(kernel: FactorKernel, exponent: number): number {
	return measureNsPerK(kernel, exponent, MEASURED_BITS) / nsPerK(kernel, exponent, MEASURED_BITS);
}

/**
 * Estimates how many seconds a typical machine needs to try all candidates 2kp + 1 with k < toK. Each is assumed to
 * cost as much as the largest, since half of them are within one bit of its size.
 */
export function secondsToTry(kernel: FactorKernel, exponent: number, toK: number): number {
	return (toK * nsPerK(kernel, exponent, bitsForK(toK, exponent))) / 1e9;
}

/** Fixed cost of starting a search. */
const START_SECONDS = 1.5e-4;
/** The increment, in bits of factor size, with which worthwhileK() searches for the best factoring depth. */
const STEP_BITS = 1 / 16;

/**
 * Returns the first k that is not worth trying before a primality test that takes testSeconds. A factor makes the test
 * unnecessary, and a given k yields one with a probability of about
 * 1 / (k ln q). So k is worthwhile while testSeconds / (k ln q) exceeds the time to try it. The search ends at the
 * square root of 2^p - 1 at the latest. slownessPerK multiplies the time of each k.
 */
export function worthwhileK(kernel: FactorKernel, exponent: number, testSeconds: number, slownessPerK = 1): number {
	const minBits = bitsForK(1, exponent);
	let bits = minBits;
	for (let next = bits + STEP_BITS; next <= exponent / 2; next += STEP_BITS) {
		const savedSeconds = testSeconds / (kForBits(next, exponent) * next * Math.LN2);
		if (savedSeconds * 1e9 <= slownessPerK * nsPerK(kernel, exponent, next)) break;
		bits = next;
	}

	// The expected saving must also exceed the fixed cost of starting a search.
	const factorProbability = 1 - minBits / bits;
	const saved = testSeconds * factorProbability;
	return saved > START_SECONDS ? Math.floor(kForBits(bits, exponent)) : 1;
}
