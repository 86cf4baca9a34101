// Decides whether a transform (an FFT size and shape) that the user has chosen suits an exponent. PRPLL and PrMers's
// Aevum engine use any transform that they are given: one that is too small gives round-off errors, and one that is too
// large is slow, or is refused.

/** The approximate maximum bits per word for each transform type, at a length of 4M words. */
const MAX_BITS_OF_TYPE: Readonly<Record<string, number>> = { 0: 18.5, 1: 39.5, 2: 31.7, 3: 23.9, 4: 47.3, 51: 34 };
const REFERENCE_WORDS = 4 * 2 ** 20;
const BITS_LOST_PER_DOUBLING = 0.28;
/** A margin on the rough estimate of an FFT's largest exponent, so that borderline cases keep the user's choice. */
const ESTIMATE_MARGIN = 1.01;
/**
 * How oversized a transform may be. Some types exist only for powers of two, so the best transform may be twice as
 * large as needed.
 */
const MAX_EXCESS = 2.2;
/**
 * The smallest FFT width. If a specification such as `[TYPE:]WIDTH:MIDDLE:HEIGHT` starts with a smaller number, that
 * number is the TYPE.
 */
const MIN_WIDTH = 60;
const UNITS: Readonly<Record<string, number>> = { k: 2 ** 10, m: 2 ** 20 };

/**
 * Estimates the largest exponent for a transform, which is
 * `[TYPE:]WIDTH:MIDDLE:HEIGHT[:VARIANT]` or a size such as `6.5M`. A list or range is represented by its first item.
 * Undefined for an unknown form.
 */
export function largestExponentOf(transform: string): number | undefined {
	const [first = ""] = transform.replace(/^pfa\w*:/, "").split(/[,-]/);
	const numbers = first.split(":").map((part) => Number.parseFloat(part) * (UNITS[part.slice(-1).toLowerCase()] ?? 1));
	const type = numbers[0]! < MIN_WIDTH ? numbers.shift()! : 0;
	const [width = Number.NaN, middle = Number.NaN, height = Number.NaN] = numbers;
	const words = numbers.length === 1 ? width : 2 * width * middle * height;
	const bits = (MAX_BITS_OF_TYPE[type] ?? Number.NaN) - BITS_LOST_PER_DOUBLING * Math.log2(words / REFERENCE_WORDS);
	return Number.isFinite(bits) ? ESTIMATE_MARGIN * words * bits : undefined;
}

/**
 * Whether an FFT that handles exponents up to `largestExponent` is neither too small nor too large for `exponent`. If
 * that limit is unknown, the FFT is assumed to be meant for large exponents.
 */
export function suits(exponent: number, largestExponent: number | undefined): boolean {
	if (largestExponent === undefined) return exponent > REFERENCE_WORDS;
	return exponent <= largestExponent && exponent * MAX_EXCESS >= largestExponent;
}
