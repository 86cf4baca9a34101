// What stage 2 of P-1 needs beyond a Squarer (squarer.ts): many numbered slots, and products of the polynomials whose
// coefficients they hold. Only the processor's squarers offer it.
import { NO_SLOT, type Slot } from "../kernel/kernel.ts";
import type { Sum } from "../transform/records.ts";
import type { Squarer } from "./squarer.ts";

export { NO_SLOT, type Slot, type Sum };

/** A multiplication: slot `to` becomes slot `a` times slot `b`. */
export type Product = readonly [to: Slot, a: Slot, b: Slot];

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

export interface PolynomialSquarer extends Squarer {
	/** Multiplies the current value by a slot, or by the difference of two slots. */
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
}
