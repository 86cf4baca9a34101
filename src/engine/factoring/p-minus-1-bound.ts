// Chooses the bounds B1 and B2 for P-1 factoring of 2^p - 1. That method finds a factor q = 2kp + 1 if k is "smooth":
// all its prime powers are at most B1, except for one prime that may be as large as B2. Larger bounds find more factors
// but cost more. A factor saves a primality test of p squarings, so this file searches a grid of bounds for the largest
// expected gain: probability of a factor * squarings saved - cost.
import { MAX_B2 } from "../limits.ts";
import { dickman } from "./dickman.ts";
import { chooseStageTwo } from "./stage-two-plan.ts";
import { kForBits } from "./trial-factoring.ts";

export interface Bounds {
	readonly b1: number;
	/** The bound of P-1's second stage. If it is at most b1, there is no second stage. */
	readonly b2: number;
}

interface BoundsOptions {
	readonly exponent: number;
	/** All factors below 2^factoredBits have been ruled out. */
	readonly factoredBits: number;
	/** Number of tests that a factor makes unnecessary. Default: 1. */
	readonly testsSaved?: number;
	/** The price of a squaring in stage 1, which is below 1 if a card does it. Default: 1. */
	readonly stageOnePrice?: number;
	/** How many numbers of p bits the second stage may hold in memory. */
	readonly slots: number;
}

/** The first stage does about B1 / ln 2 squarings. Half of them also multiply by 3, which takes 4 % longer. */
const SQUARINGS_PER_B1 = 1.02 / Math.LN2;
/**
 * The fixed cost of P-1, in squarings. The gcd takes 2,300 squarings at 130,000 bits and 3,600 at a million. The rest
 * is for starting stages and saving.
 */
const FIXED_SQUARINGS = 7_000;
/**
 * The k of a factor q = 2kp + 1 is more likely to be smooth than a random number: as likely as one that is this many
 * bits shorter. An odd prime r cannot divide q, so it divides k with probability 1 / (r - 1) instead of 1 / r. That
 * adds log2(r) / (r - 1)^2 bits of small factors, about 0.75 over all r. And because q is 1 or 7 modulo 8, k is odd or
 * a multiple of 4, which adds 0.5.
 */
const SMOOTHER_BITS = 1.25;
const MIN_B1 = 100;
const MIN_B2_RATIO = 4;
/**
 * How many values of B1 or B2 are tried per doubling. Few suffice, because the expected gain is flat near its maximum.
 */
const BOUNDS_PER_OCTAVE = 2;
/** The search for the best bounds stops once B1 is this many times the best B1 so far. */
const MAX_B1_OVERSHOOT = 4;
/** B1 is searched only up to this share of the exponent. */
const MAX_B1_SHARE = 1 / 8;
/**
 * An optimistic estimate of the chance that P-1 finds a factor. P-1 is skipped if even this chance would not justify
 * its fixed cost.
 */
const MAX_PROBABILITY = 0.06;
const INTEGRATION_STEP_BITS = 0.5;
/**
 * The range of factor sizes, in bits, over which the success probability is integrated. P-1 hardly ever finds larger
 * factors.
 */
const INTEGRATED_BITS = 60;
/** Steps of the numerical integration over the largest prime of k, between B1 and B2. */
const INTEGRATION_STEPS = 8;

/**
 * Returns the bounds with the largest expected gain, rounded to two significant digits. Both are 0 if no bounds save
 * more than they cost.
 */
export function bestBounds(options: BoundsOptions): Bounds {
	const { exponent, testsSaved = 1, stageOnePrice = 1 } = options;
	let best = { b1: 0, b2: 0, gain: 0 };
	if (MAX_PROBABILITY * testsSaved * exponent < FIXED_SQUARINGS) return { b1: 0, b2: 0 };

	const consider = (b1: number, b2: number): number => {
		const cost = costInSquarings(options.slots, { b1, b2 }) - (1 - stageOnePrice) * SQUARINGS_PER_B1 * b1;
		const gain = factorProbability({ ...options, b1, b2 }) * testsSaved * exponent - cost;
		if (gain > best.gain) best = { b1, b2, gain };
		return gain;
	};

	const gridStep = 2 ** (1 / BOUNDS_PER_OCTAVE);
	for (let bound = MIN_B1; bound < exponent * MAX_B1_SHARE; bound *= gridStep) {
		if (best.b1 > 0 && bound >= MAX_B1_OVERSHOOT * best.b1) break;
		const b1 = Number(bound.toPrecision(2));
		let previousGain = consider(b1, 0);
		// With increasing B2, the gain rises and then falls.
		for (let ratio = MIN_B2_RATIO; b1 * ratio <= MAX_B2; ratio *= gridStep) {
			const gain = consider(b1, Number((b1 * ratio).toPrecision(2)));
			if (ratio > MIN_B2_RATIO && gain < previousGain) break;
			previousGain = gain;
		}
	}

	return { b1: best.b1, b2: best.b2 };
}

/** The cost of P-1 in squarings of the test. It is infinite if the memory is too small for the second stage. */
export function costInSquarings(slots: number, { b1, b2 }: Bounds): number {
	const first = b1 === 0 ? 0 : SQUARINGS_PER_B1 * b1 + FIXED_SQUARINGS;
	if (b2 <= b1) return first;
	return first + (chooseStageTwo(b1, b2, slots)?.squarings ?? Number.POSITIVE_INFINITY);
}

/**
 * The probability that P-1 finds a factor above 2^factoredBits. It integrates over the size of the factor: on average,
 * there are dx / x factors between 2^x and 2^(x + dx). If m factors with a smooth k are expected in total, the
 * probability of at least one is 1 - e^-m.
 */
export function factorProbability({ exponent, factoredBits, b1, b2 }: Omit<BoundsOptions, "slots"> & Bounds): number {
	const end = Math.min(factoredBits + INTEGRATED_BITS, exponent / 2);
	const maxV = b2 > b1 ? Math.log(b2) / Math.log(b1) : 1;
	let expectedFactors = 0;
	for (let bits = factoredBits + INTEGRATION_STEP_BITS / 2; bits < end; bits += INTEGRATION_STEP_BITS) {
		const bitsOfK = Math.log2(kForBits(bits, exponent)) - SMOOTHER_BITS;
		expectedFactors += (INTEGRATION_STEP_BITS / bits) * smoothShare(bitsOfK / Math.log2(b1), maxV);
	}
	return -Math.expm1(-expectedFactors);
}

/**
 * The share of the numbers near B1^u that are smooth, where B2 = B1^maxV. With Dickman's function rho, the share rho(u)
 * has no prime factor above B1, and a further share rho(u - v) dv / v has exactly one, near B1^v.
 */
function smoothShare(u: number, maxV: number): number {
	const dv = (Math.min(maxV, Math.max(1, u)) - 1) / INTEGRATION_STEPS;
	let share = dickman(u);
	for (let i = 0; i < INTEGRATION_STEPS; i++) {
		const v = 1 + (i + 0.5) * dv;
		share += (dickman(u - v) * dv) / v;
	}
	return Math.min(1, share);
}
