// Computes the "chirp" G[k] = c^(k^2) modulo 2^p - 1 for successive k, with two multiplications each. The second stage
// of P-1 factoring needs it to evaluate a polynomial (stage-two-polynomials.ts).
//
// The squares 1, 4, 9, 16 have the differences 3, 5, 7, which grow by 2. So each G is the previous one times a ratio,
// and each ratio is the previous one times a constant. To give several threads work, K such chains are interleaved:
//
//     G[k + K] = G[k] * ratio[k]        ratio[k + K] = ratio[k] * growth        growth = c^(2 K^2)
//
// All these numbers are stored in "slots", numbered memory cells. A Product [to, a, b] sets slot `to` to a * b. The
// methods yield the cost of each piece of their Work, so that the caller can pause them.
import type { Product, Slot } from "../squaring/polynomial-squarer.ts";
import type { SlotArithmetic, Work } from "./slot-arithmetic.ts";
import { COST } from "./stage-two-costs.ts";

interface ChirpOptions {
	/** The chirp's constant c is the number in the slot `base`, raised to `power`. */
	readonly base: Slot;
	readonly power: number;
	/** Scratch slots for the recurrence in the file header: one for `growth`, and one for each of the K ratios. */
	readonly growth: Slot;
	readonly ratios: readonly Slot[];
}

export class Chirp {
	readonly #arithmetic: SlotArithmetic;
	readonly #options: ChirpOptions;
	readonly #chains: number;
	/**
	 * The slots of the ratios G[k + K] / G[k] that yield the next K chirp values, in the order in which they will be
	 * used.
	 */
	#ratios: readonly Slot[];

	constructor(arithmetic: SlotArithmetic, options: ChirpOptions) {
		this.#arithmetic = arithmetic;
		this.#options = options;
		this.#chains = options.ratios.length;
		this.#ratios = options.ratios;
	}

	/**
	 * Fills the slots with G[firstK], G[firstK + 1] and so on. The range must include at least `ratios.length`
	 * non-negative indices.
	 */
	*start(slots: readonly Slot[], firstK: number): Work {
		this.#storePowerOfC(this.#options.growth, 2n * squareOf(this.#chains));
		// G[-k] = G[k], so the values for negative k are those from G[1] on, in reverse order.
		const negativeCount = Math.max(0, -firstK);
		yield* this.#startChains(slots.slice(0, negativeCount).toReversed(), 1);
		yield* this.#startChains(slots.slice(negativeCount), firstK + negativeCount);
	}

	/** Continues the chirp: given its latest values in the first `knownCount` slots, fills the remaining slots. */
	*extend(slots: readonly Slot[], knownCount: number): Work {
		for (let next = knownCount; next < slots.length; next += this.#chains) {
			const ratios = this.#ratios.slice(0, slots.length - next);
			const newValues = ratios.map((ratio, i): Product => [slots[next + i]!, slots[next + i - this.#chains]!, ratio]);
			const newRatios = ratios.map((ratio): Product => [ratio, ratio, this.#options.growth]);
			yield* this.#arithmetic.multiplyEach(newValues);
			yield* this.#arithmetic.multiplyEach(newRatios);

			// Move the ratios just used to the end of the list, so that any unused ones come first in the next call.
			this.#ratios = [...this.#ratios.slice(ratios.length), ...ratios];
		}
	}

	*#startChains(slots: readonly Slot[], firstK: number): Work {
		for (const [chain, slot] of slots.slice(0, this.#chains).entries()) {
			const k = firstK + chain;
			this.#storePowerOfC(slot, squareOf(k));
			this.#storePowerOfC(this.#ratios[chain]!, squareOf(k + this.#chains) - squareOf(k));
			yield 2 * COST.power;
		}
		yield* this.extend(slots, this.#chains);
	}

	#storePowerOfC(to: Slot, exponent: bigint): void {
		const { base, power } = this.#options;
		this.#arithmetic.raise(to, base, BigInt(power) * exponent);
	}
}

function squareOf(k: number): bigint {
	return BigInt(k) ** 2n;
}
