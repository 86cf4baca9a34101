// The interface between the SIMD code for trial factoring (generator/*-powers.ts) and its callers (../factoring/). That
// code tests for many candidates q whether they divide 2^p - 1, by computing a power of 2 modulo q. Each of its
// functions has the form
//
//     test(parameters, list, count)
//
// `parameters` is the address of one of the records below, whose values are offsets in bytes. A vector takes 64 bytes,
// and starts at a multiple of 64. `list` is the address of `count` numbers j, which select the candidates
// q = first + distance * j.
//
// The power begins as `start`. It is then squared `steps` times, and doubled after some of the squarings: 2^5, 2^11,
// 2^23. Each of the two methods of reducing it modulo q has its own record.

/** The sieve lists candidate number j as the double LIST_OFFSET + j, whose lower 52 bits are the integer j. */
export const LIST_OFFSET = 2 ** 52;
/** Kernels read the list of candidates in groups of up to this size, so it must be padded. */
export const GROUP_SIZE = 64;

/** Adding 2^i times this number to a much smaller double rounds that to a multiple of 2^i. */
export const ROUNDING = 1.5 * 2 ** 52;

/** The parameter offsets for Montgomery reduction. Machine code takes integers, and WebAssembly takes doubles. */
export const MONTGOMERY_PARAMETERS = {
	/**
	 * The first candidate, in two parts: low + 2^52 high as integers, or low + high as doubles. `low` is one word of
	 * MONTGOMERY_WORD_BITS.
	 */
	low: 0,
	high: 8,
	distance: 16,
	/** The power of 2 from which the repeated squaring starts. */
	start: 24,
	/** The number of squarings, always an integer. */
	steps: 32,
	/** The kernel's output vector. One of its elements is near 0 if a candidate is a factor. */
	result: 64,
	/**
	 * An array with one entry per squaring, which says whether the square is then doubled. For the integer kernel, an
	 * entry is a mask of all ones or all zeros. For the floating-point kernel, it is the multiplier 2 / R or 1 / R, where
	 * Montgomery's R is 2^51 for one-word candidates and 2^96 for two-word ones.
	 */
	doublings: 128,
} as const;

/** The word size in bits for each way in which the Montgomery kernels store a candidate factor. */
export const MONTGOMERY_WORD_BITS = { integers: 52, oneDouble: 51, twoDoubles: 48 } as const;

/**
 * The parameter offsets for Barrett reduction (generator/barrett-steps.ts). All are doubles, except `steps` and
 * `exponent`. It splits a long number into a multiple of a power of 2, W, and the rest. For q of 70 bits, W is 2^19.
 */
export const DOUBLE_PARAMETERS = {
	/** The kernel's output vector. One of its elements is 0 if a candidate is a factor. */
	result: 0,
	/** The first candidate is low + high, where high is a multiple of the splitting unit W. */
	low: 64,
	high: 72,
	distance: 80,
	/** The power of 2 to begin with. It is squared for each of the last `steps` bits of `exponent`. */
	start: 88,
	steps: 96,
	exponent: 104,
	/** ROUNDING * W. Adding and subtracting it rounds a quotient to a multiple of W. */
	roundToW: 112,
	/**
	 * roundToW - 3 W. Adding this instead of roundToW underestimates the quotient, which keeps the remainder positive.
	 */
	roundBelowW: 120,
	/**
	 * Like roundToW and roundBelowW, but for the first quotient, start / q. That quotient can be longer, so it is rounded
	 * to a multiple of another power of 2, V >= W.
	 */
	roundToV: 128,
	roundBelowV: 136,
	/** The kernel's working memory starts at this offset. */
	state: 192,
} as const;
