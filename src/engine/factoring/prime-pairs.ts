// Forms pairs of primes for the second stage of P-1 factoring (stage-two-pairs.ts), where one multiplication, a "term",
// covers both m - d and m + d. The "giant step" m is a multiple of `step`, and d comes from a list of "baby steps". The
// more primes have a partner, the fewer terms are needed.
//
// With step 30, the primes 113 and 127 are 120 - 7 and 120 + 7. The prime 107 has no partner around 120, because 133 is
// composite. But if the baby steps go up to 43, it pairs with 193 around 150 (P. L. Montgomery, Speeding the Pollard
// and elliptic curve methods of factorization, 1987).

export interface PairingOptions {
	/** The distance between giant steps. */
	readonly step: number;
	/** The numbers that are coprime to the step, ascending, from 1 to at least step / 2. */
	readonly babySteps: readonly number[];
	/** The numbers to pair up are the n with from < n <= to that isWanted() accepts. They must be coprime to `step`. */
	readonly from: number;
	readonly to: number;
	readonly isWanted: (number: number) => boolean;
}

export interface GiantStepTerms {
	/** The terms to multiply in at this giant step, each given as an index into `babySteps`. */
	readonly terms: readonly number[];
	/**
	 * Once all terms yielded so far are multiplied in, every number up to this bound that isWanted() accepts is covered.
	 */
	readonly coveredUpTo: number;
}

/**
 * Yields the terms for each giant step, from the one nearest to `from` to the one nearest to `to`. Pairing is greedy:
 * the numbers are visited in ascending order, and each is paired with the smallest suitable number that is still
 * unpaired.
 */
export function* pairUp({ step, babySteps, from, to, isWanted }: PairingOptions): Generator<GiantStepTerms, void> {
	const maxBabyStep = babySteps.at(-1) ?? 0;
	const indexOfBabyStep = new Map(babySteps.map((babyStep, index) => [babyStep, index]));
	/** The numbers up to `listedUpTo` that isWanted() accepts and that no term covers yet, in ascending order. */
	const free = new Set<number>();
	let listedUpTo = Math.floor(from);
	/** The terms collected so far for each giant step, starting with the current one. */
	const pending: number[][] = [];

	const lastGiant = step * Math.round(to / step);
	for (let giant = step * Math.round(from / step); giant <= lastGiant; giant += step) {
		const halfwayToNext = giant + step / 2;
		listWantedUpTo(Math.min(to, halfwayToNext + 2 * maxBabyStep));

		for (const number of free) {
			if (number > halfwayToNext) break;

			free.delete(number);
			const centre = takePartner(number) ?? giant;
			const stepsAhead = (centre - giant) / step;
			pending[stepsAhead] ??= [];
			pending[stepsAhead].push(indexOfBabyStep.get(Math.abs(centre - number))!);
		}

		// Numbers from `firstWaiting` on may have been paired around a later giant step, so they don't count as covered
		// yet.
		const firstWaiting = giant + step - maxBabyStep;
		const coveredUpTo = giant === lastGiant ? to : Math.min(halfwayToNext, firstWaiting - 1);
		yield { terms: pending.shift() ?? [], coveredUpTo };
	}

	function listWantedUpTo(limit: number): void {
		while (listedUpTo < limit) {
			listedUpTo++;
			if (isWanted(listedUpTo)) free.add(listedUpTo);
		}
	}

	/**
	 * Pairs `number` with the smallest unpaired number that mirrors it around a giant step. Removes that partner from
	 * `free` and returns the giant step, or undefined if there is no partner.
	 */
	function takePartner(number: number): number | undefined {
		const nextGiant = number - (number % step) + step;
		for (let centre = nextGiant; centre - number <= maxBabyStep; centre += step) {
			const partner = 2 * centre - number;
			if (free.delete(partner)) return centre;
		}
		return undefined;
	}
}
