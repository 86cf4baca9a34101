// The low-memory method for the second stage of P-1 factoring (see stage-two.ts). That stage needs
// a product that contains h^r - 1 for every prime r in a range, where h is the result of the first
// stage. Each r is m - d or m + d, for a "giant step" m and a small "baby step" d.
//
// Since m^2 - d^2 = (m - d)(m + d), the single term h^(m^2) - h^(d^2) is a multiple of both h^(m -
// d) - 1 and h^(m + d) - 1. So this method stores h^(d^2) for as many baby steps as fit, and needs
// one multiplication for each pair (m, d) that prime-pairs.ts chooses.
import { isPrime } from "../integers/primes.ts";
import { pairUp } from "./prime-pairs.ts";
import { BASE, StageTwoMethod } from "./stage-two-method.ts";
import { COST, FIXED_SLOTS, RELOCATION_FACTOR } from "./stage-two-plan.ts";

// Three slots (storage cells of the squarer) lead from one giant step m to the next, m + size.
// GIANT holds h^(m^2), and is multiplied by RATIO, which holds h^((m + size)^2 - m^2). RATIO is in
// turn multiplied by GROWTH, which holds the constant h^(2 size^2).
const GIANT = 2;
const RATIO = 3;
const GROWTH = 4;

export class PairMethod extends StageTwoMethod {
	*prepare(): Generator<number, void> {
		const size = BigInt(this.step);
		const m = size * BigInt(Math.round(this.range.from / this.step));
		const powers: (readonly [slot: number, power: bigint])[] = [
			[GIANT, m ** 2n],
			[RATIO, (m + size) ** 2n - m ** 2n],
			[GROWTH, 2n * size ** 2n],
			...this.babySteps.map((babyStep, i) => [FIXED_SLOTS + i, BigInt(babyStep) ** 2n] as const),
		];
		for (const [slot, power] of powers) {
			this.raise(slot, BASE, power);
			yield COST.power;
		}
	}

	*multiplyAll(): Generator<number, void> {
		const { step, babySteps } = this;
		const { b1, from, b2 } = this.range;
		const isWanted = (number: number): boolean =>
			number > RELOCATION_FACTOR && number % RELOCATION_FACTOR === 0
				? isWanted(number / RELOCATION_FACTOR)
				: number > b1 && isPrime(number);
		for (const { terms, coveredUpTo } of pairUp({ step, babySteps, from, to: b2, isWanted })) {
			for (const index of terms) {
				this.squarer.multiplyByKept(GIANT, FIXED_SLOTS + index);
				yield COST.pair;
			}
			this.coveredUpTo = Math.max(from, coveredUpTo);
			yield* this.multiply([GIANT, GIANT, RATIO]);
			yield* this.multiply([RATIO, RATIO, GROWTH]);
		}
	}
}
