// The Lucas sequence V[k] = h^k + h^-k modulo 2^p - 1, which the second stage of P-1 factoring uses
// (stage-two-recurrence.ts). Its values follow from V[0] = 2 and V[1], without h, by one identity:
//
//     V[a + b] = V[a] V[b] - V[a - b]
//
// They are stored in "slots", numbered memory cells. In this file, the slot `unit` holds V[u] for some u, and the
// functions compute V at multiples of u. They return `Work`, a generator that the caller can pause. arithmetic.sum()
// computes to := plus - minus + products, where a product [a, b, c] is a (b + c), and NO_SLOT is zero.
import { NO_SLOT, type Slot } from "../squaring/polynomial-squarer.ts";
import type { SlotArithmetic, Work } from "./slot-arithmetic.ts";
import { INPUT_SLOTS } from "./stage-two-method.ts";

/** The slots of two consecutive Lucas sequence values with stride u: V[k u] and V[(k + 1) u]. */
export type Neighbours = readonly [lower: Slot, upper: Slot];

/** The number 2, as a sum of slots. */
const TWO = [INPUT_SLOTS.one, INPUT_SLOTS.one];

/**
 * Stores the Lucas value V[a + b] = V[a] V[b] - V[a - b] in the slot `to`. The slot `difference` holds V[a - b], and
 * must not hold V[0] = 2: such a small term would be lost in rounding (see sumProducts()).
 */
export function lucasAdd(arithmetic: SlotArithmetic, to: Slot, a: Slot, b: Slot, difference: Slot): Work {
	return arithmetic.sum({ to, minus: [difference], products: [[a, b, NO_SLOT]] });
}

/** Computes V[k u] and V[(k + 1) u] with Montgomery's ladder: each bit of k turns the index j into 2 j or 2 j + 1. */
export function* lucasLadder(arithmetic: SlotArithmetic, k: number, unit: Slot, [lower, upper]: Neighbours): Work {
	yield* arithmetic.sum({ to: lower, plus: TWO });
	yield* arithmetic.sum({ to: upper, plus: [unit] });
	for (const bit of k.toString(2)) {
		const [doubled, other] = bit === "1" ? [upper, lower] : [lower, upper];
		yield* lucasAdd(arithmetic, other, lower, upper, unit);
		// V[2 a] = V[a]^2 - 2
		yield* arithmetic.sum({ to: doubled, products: [[doubled, doubled, NO_SLOT]] });
		yield* arithmetic.sum({ to: doubled, plus: [doubled], minus: TWO });
	}
}

/**
 * Advances a pair of consecutive Lucas values from index k to k + 1, for k >= 1. The new value overwrites the lower
 * one.
 */
export function* lucasNext(arithmetic: SlotArithmetic, unit: Slot, [lower, upper]: Neighbours): Work<Neighbours> {
	yield* lucasAdd(arithmetic, lower, upper, unit, lower);
	return [upper, lower];
}
