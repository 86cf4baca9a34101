// The interface for the engine's arithmetic modulo 2^p - 1. A squarer holds one current value x, the "residue", which
// its methods change in place. It may also have numbered "slots" that store other residues to multiply by.
// BigIntSquarer is the simple implementation, and TransformSquarer the fast one, based on a floating-point Fourier
// transform. Both must agree in every bit.
import { NO_SLOT, type Slot } from "../kernel/kernel.ts";
import type { Sum } from "../transform/records.ts";

export { NO_SLOT, type Slot, type Sum };

/** A residue in the internal format of a squarer. Another squarer may use another format. */
export type Digits = Int32Array;

/**
 * A number with 0 <= residue < 2^p - 1. The form with ceil(p / 8) little-endian bytes takes less time and memory than
 * the BigInt.
 */
export type Residue = bigint | Uint8Array;

/** A multiplication: slot `to` becomes slot `a` times slot `b`. */
export type Product = readonly [to: Slot, a: Slot, b: Slot];

/**
 * If a result of the transform is farther than this from the nearest integer, it may have been rounded to the wrong
 * one.
 */
export const ROUND_OFF_LIMIT = 0.4;
/**
 * The round-off limit under the Gerbicz check, which catches incorrect rounding anyway, so this is only an early
 * warning.
 */
export const CHECKED_ROUND_OFF_LIMIT = 0.49;

/**
 * Returns the longest polynomial, in coefficients, that stage 2 of P-1 uses with this many slots. Its polynomial method
 * stores one coefficient per slot. Below 64 slots that method is not used, and the recurrence method needs three slots
 * for every two coefficients.
 */
export function maxCoefficients(slots: number): number {
	return slots < 64 ? Math.floor((2 * slots) / 3) : slots;
}

/**
 * In multiplyPolynomials(), the shorter input may be at most this fraction of the result's length. That bounds the
 * number of products summed into each coefficient, and therefore the rounding error.
 */
export const PRODUCTS_PER_COEFFICIENT = 2 / 3;

export interface Squarer {
	readonly exponent: number;
	/** The number of words into which the transform splits a residue, or 0 for BigInt. */
	readonly transformLength: number;
	/** The name of the code that squares, such as "bigint" or "wasm-fma-256". */
	readonly kernel: string;
	load(residue: Residue): void;
	read(): bigint;
	readBytes(): Uint8Array;
	/** Returns a copy of the current value. With an FFT squarer, this is much faster than read(). */
	save(): Digits;
	restore(digits: Digits): void;
	/** Converts a residue to the internal format, without changing the current value. This is fast for small numbers. */
	digitsOf(residue: Residue): Digits;
	bytesOf(digits: Digits): Uint8Array;
	square(count: number): void;
	/**
	 * Updates the current value x once for each bit: x := x^2, or x := 3 x^2 if the bit is 1. From x = 1, this computes
	 * 3^n, where n is the number with these bits.
	 */
	raise(bits: Uint8Array): void;
	/**
	 * Does `count` Lucas-Lehmer steps s := s^2 - 2, where x = s * 2^shift. Each step doubles the shift modulo p. Returns
	 * the new shift.
	 */
	squareMinusTwo(count: number, shift: number): number;
	/** Multiplies the current value by `digits`. */
	multiply(digits: Digits): void;
	/**
	 * Sets the running product, a second value that the squarer holds for the Gerbicz check. multiply() may overwrite it.
	 */
	restoreProduct(digits: Digits): void;
	/** Multiplies the running product by the current value, which stays unchanged. */
	multiplyIntoProduct(): void;
	/** Returns a copy of the running product. */
	saveProduct(): Digits;
	readonly slots: number;
	/** Copies the current value to a slot. */
	keep(slot: Slot): void;
	/**
	 * Multiplies the current value by a slot, or by the difference of two slots. This takes little more time than a
	 * squaring.
	 */
	multiplyByKept(slot: Slot, subtractedSlot?: Slot): void;
	/**
	 * The maximum number of coefficients in multiplyPolynomials(). A sum in sumProducts() may have half as many products.
	 */
	readonly coefficients: number;
	/**
	 * Multiplies two polynomials whose coefficients are in slots, modulo y^n - 1, where n = result.length must be a value
	 * of polynomialLength(). NO_SLOT stands for zero, or for a result that is not needed. The FFT implementation is lazy,
	 * so the caller must exhaust the returned iterable. Each value is the fraction of the work done in that step.
	 */
	multiplyPolynomials(first: readonly Slot[], second: readonly Slot[], result: readonly Slot[]): Iterable<number>;
	/**
	 * Computes products of slots, which must not depend on each other. Iterate over the result as for
	 * multiplyPolynomials().
	 */
	multiplySlots(products: readonly Product[]): Iterable<number>;
	/**
	 * Computes up to MAX_SUMS sums in their order, which takes less time than one by one. The fast implementation has two
	 * restrictions:
	 *
	 * - It propagates the carries only in the first sum. The others must not depend on that one, and
	 *   are only partial results: a later sum may add them, but nothing may multiply by them.
	 * - A sum with products must not add or subtract a small number, such as 2. Beside the products it
	 *   would be lost in rounding, and takeRoundOff() need not reveal that.
	 */
	sumProducts(sums: readonly Sum[]): void;
	/**
	 * Returns and resets the largest rounding error that was measured: the distance of a result from an integer, 0 to
	 * 0.5. It is 0 for BigInt, unless the squarer is damaged.
	 */
	takeRoundOff(): number;
	/** Throws DamagedStateError if data that should be constant for this exponent has changed. */
	assertIntact(): void;
	/** Ends the helper threads, if any. It may be called more than once. */
	close(): void;
}
