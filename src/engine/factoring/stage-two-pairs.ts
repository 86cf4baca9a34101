// The low-memory method for the second stage of P-1 factoring (see stage-two.ts). That stage needs a product that is a
// multiple of h^r - 1 for every prime r in a range, where h is the result of the first stage. Each r is m - d or m + d,
// for a "giant step" m and a small "baby step" d.
//
// Since m^2 - d^2 = (m - d)(m + d), the single term h^(m^2) - h^(d^2) serves both numbers: with m = 120 and d = 7, it
// is a multiple of h^113 - 1 and of h^127 - 1. So this method stores h^(d^2) for many baby steps, and needs one
// multiplication for each pair that prime-pairs.ts chooses.
import { isPrime } from "../integers/primes.ts";
import type { Slot } from "../squaring/polynomial-squarer.ts";
import { babyStepsOf, nearestGiantIndex, RELOCATION_FACTOR } from "./baby-steps.ts";
import { pairUp } from "./prime-pairs.ts";
import type { Work } from "./slot-arithmetic.ts";
import { COST } from "./stage-two-costs.ts";
import { INPUT_SLOTS, StageTwoMethod } from "./stage-two-method.ts";
import { FIXED_SLOTS, type StageTwoPlan } from "./stage-two-plan.ts";

/** The slots with which h^(m^2) is updated from one giant step m to the next, using two multiplications. */
const SLOT = {
	/** Holds h^(m^2) for the current giant step m. */
	giant: 2,
	/** Holds h^((m + step)^2 - m^2), which advances `giant` to the next giant step. */
	ratio: 3,
	/** Holds h^(2 step^2), which advances `ratio` to the next giant step. */
	growth: 4,
} as const;

/** The slot that holds h^(d^2) for the baby step with this index. */
function babySlot(index: number): Slot {
	return FIXED_SLOTS.pairs + index;
}

function storedBabySteps({ step, slots }: StageTwoPlan): readonly number[] {
	return babyStepsOf(step, slots - FIXED_SLOTS.pairs);
}

export class PairMethod extends StageTwoMethod {
	*prepare(): Work {
		const plan = this.state.get("plan");
		const step = BigInt(plan.step);
		const m = step * BigInt(nearestGiantIndex(this.state.get("position").coveredUpTo, plan.step));
		yield* this.#storePowerOfH(SLOT.giant, m ** 2n);
		yield* this.#storePowerOfH(SLOT.ratio, (m + step) ** 2n - m ** 2n);
		yield* this.#storePowerOfH(SLOT.growth, 2n * step ** 2n);

		for (const [index, d] of storedBabySteps(plan).entries()) {
			yield* this.#storePowerOfH(babySlot(index), BigInt(d) ** 2n);
		}
	}

	*multiplyAll(): Work {
		const state = this.state;
		const plan = state.get("plan");

		const b1 = state.get("b1");
		const from = state.get("position").coveredUpTo;
		const range = { step: plan.step, babySteps: storedBabySteps(plan), from, to: state.get("b2") };
		const isWanted = (number: number): boolean => standsForPrimeAbove(b1, number);
		for (const giantStep of pairUp({ ...range, isWanted })) {
			for (const index of giantStep.terms) {
				// Multiply the running product by h^(m^2) - h^(d^2), which covers both m - d and m + d.
				this.squarer.multiplyByKept(SLOT.giant, babySlot(index));
				yield COST.pair;
			}
			state.set("position", { coveredUpTo: Math.max(from, giantStep.coveredUpTo) });
			yield* this.arithmetic.multiply(SLOT.giant, SLOT.giant, SLOT.ratio);
			yield* this.arithmetic.multiply(SLOT.ratio, SLOT.ratio, SLOT.growth);
		}
	}

	*#storePowerOfH(to: Slot, power: bigint): Work {
		this.arithmetic.raise(to, INPUT_SLOTS.base, power);
		yield COST.power;
	}
}

/**
 * Whether `number` is a prime r > `bound`, or r times a power of 13 (RELOCATION_FACTOR). Such a multiple can stand in
 * for a prime below the start of stage 2's range, because h^r - 1 divides h^(13 r) - 1.
 */
function standsForPrimeAbove(bound: number, number: number): boolean {
	let rest = number;
	while (rest > RELOCATION_FACTOR && rest % RELOCATION_FACTOR === 0) rest /= RELOCATION_FACTOR;
	return rest > bound && isPrime(rest);
}
