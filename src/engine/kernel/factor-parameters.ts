// The interface between the SIMD code for trial factoring (generator/*-powers.ts) and its callers
// (../factoring/). That code tests for many candidates q whether they divide 2^p - 1, by computing a
// power of 2 modulo q. Each of its functions has the form
//
//     test(parameters, list, count)
//
// `parameters` is the address of one of the records below, whose values are offsets in bytes.
// `list` is the address of `count` numbers j, which select the candidates q = first + distance * j.

/** The list holds the doubles LIST_OFFSET + j. Read as integers, their lower 52 bits are j. */
export const LIST_OFFSET = 2 ** 52;
/** The list is read in groups of up to this size, so it must be padded. */
export const GROUP_SIZE = 64;

/** Adding 2^i times this number to a much smaller double rounds that to a multiple of 2^i. */
export const ROUNDING = 1.5 * 2 ** 52;

/** For generator/montgomery-powers.ts. Machine code takes integers, and WebAssembly doubles. */
export const MONTGOMERY_PARAMETERS = {
	/** The lower word of the first candidate, and the rest. As an integer, that is in units of 2^52. */
	low: 0,
	high: 8,
	distance: 16,
	/** The power of 2 to begin with. */
	start: 24,
	/** The number of squarings, always an integer. */
	steps: 32,
	/** A vector that contains a value near 0 if there is a factor. */
	result: 64,
	/** 8 bytes for each squaring, which say whether its result is doubled: a mask or a factor. */
	doublings: 128,
} as const;

/** Bits in a word of a candidate, by the way in which Montgomery's method stores it. */
export const MONTGOMERY_WORD_BITS = { integers: 52, oneDouble: 51, twoDoubles: 48 } as const;

/** For generator/double-powers.ts. All are doubles, except `steps` and `exponent`. */
export const DOUBLE_PARAMETERS = {
	/** A vector that contains 0 if there is a factor. */
	result: 0,
	/** The first candidate is low + high, where high is a multiple of W, a power of 2. */
	low: 64,
	high: 72,
	distance: 80,
	/** The power of 2 to begin with. It is squared for each of the last `steps` bits of `exponent`. */
	start: 88,
	steps: 96,
	exponent: 104,
	/** ROUNDING * W, and the same minus a few W. */
	roundToW: 112,
	roundBelowW: 120,
	/** The same for V, a power of 2 that takes the place of W when `start` is reduced modulo q. */
	roundToV: 128,
	roundBelowV: 136,
	/** The rest is working memory. */
	state: 192,
} as const;
