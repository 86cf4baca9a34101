// Chooses the terms for the low-memory method of the second stage of P-1 (stage-two-pairs.ts). A
// term belongs to a giant step m and a baby step d, and covers both m - d and m + d. Baby steps
// that reach beyond the nearest giant step give each number several possible partners, so more
// terms cover two numbers (P. L. Montgomery, Speeding the Pollard and elliptic curve methods of
// factorization, 1987).

export interface PairingOptions {
	/** The distance between giant steps. */
	readonly step: number;
	/** The numbers that are coprime to the step, ascending, from 1 to at least step / 2. */
	readonly babySteps: readonly number[];
	/** The numbers to cover are above `from`, at most `to`, and coprime to the step. */
	readonly from: number;
	readonly to: number;
	readonly isWanted: (number: number) => boolean;
}

export interface GiantStepTerms {
	/** The indices of the baby steps. */
	readonly terms: readonly number[];
	/** With these and all earlier terms, the wanted numbers up to this one are covered. */
	readonly coveredUpTo: number;
}

/**
 * Yields the terms for each giant step, from the one nearest to `from` to the one nearest to `to`.
 * In ascending order, each number takes the smallest partner that is still free.
 */
export function* pairUp({ step, babySteps, from, to, isWanted }: PairingOptions): Generator<GiantStepTerms, void> {
	const reach = babySteps.at(-1) ?? 0;
	const indexOf = new Map(babySteps.map((babyStep, index) => [babyStep, index]));
	/** The wanted numbers up to `listedUpTo` that have no term yet, ascending. */
	const free = new Set<number>();
	let listedUpTo = Math.floor(from);
	/** The terms of this giant step and the following ones. */
	const pending: number[][] = [];
	const last = step * Math.round(to / step);
	for (let m = step * Math.round(from / step); m <= last; m += step) {
		const nearestUpTo = m + step / 2;
		while (listedUpTo < Math.min(to, nearestUpTo + 2 * reach)) if (isWanted(++listedUpTo)) free.add(listedUpTo);
		for (const number of free) {
			if (number > nearestUpTo) break;
			free.delete(number);
			let giant = number < m ? m : m + step;
			while (giant - number <= reach && !free.delete(2 * giant - number)) giant += step;
			if (giant - number > reach) giant = m;
			(pending[(giant - m) / step] ??= []).push(indexOf.get(Math.abs(giant - number))!);
		}
		const coveredUpTo = m === last ? to : Math.min(nearestUpTo, m + step - reach - 1);
		yield { terms: pending.shift() ?? [], coveredUpTo };
	}
}
