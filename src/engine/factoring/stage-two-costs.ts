// The measured costs of the operations in the second stage of P-1 factoring, in units of one squaring modulo 2^p - 1.
// They serve to choose the cheapest method (stage-two-plan.ts) and to report progress, and affect no result. A "slot"
// is a memory cell for one number of p bits.

export const COST = {
	/** Multiplying two slots. */
	product: 1.4,
	/** Propagating the carries in one coefficient of a product of polynomials. */
	carry: 1.2,
	/** Multiplying the stage's running product by a slot. */
	term: 1.2,
	/** Multiplying the running product by the difference of two slots. */
	pair: 1.25,
	/** Raising a slot to a small power. */
	power: 25,
	/** Allocating a slot. */
	slot: 8,
	/** Propagating the carries in a sum of products. */
	sum: 1.3,
	/** Reading a slot for a sum of products. */
	read: 0.07,
	/** Adding one product to a sum of products. */
	summand: 0.18,
	/** A modular inverse. */
	inverse: 4_500,
} as const;

/** The cost of sums of products that are computed together. The counts are totals. */
export function sumCost(slotsRead: number, products: number): number {
	return COST.sum + COST.read * slotsRead + COST.summand * products;
}

/**
 * The cost of a product of polynomials with this many coefficients, without the carries. The factor 0.17 is fitted to
 * measurements.
 */
export function convolutionCost(length: number): number {
	return 0.17 * length * (Math.log2(length) - 1);
}
