// Baby steps and giant steps, by which the second stage of P-1 factoring (stage-two.ts) enumerates primes. Each prime
// is written as m - d or m + d. The giant step m is a multiple of a fixed `step`, and the baby step d is coprime to
// `step`. For example, step 30 has the baby steps 1, 7, 11 and 13, and the primes 113 and 127 are 120 - 7 and 120 + 7.

/**
 * The candidate distances between giant steps. The more STEP_PRIMES divide a distance, the fewer baby steps it needs.
 */
export const STEPS = [
	6, 12, 18, 30, 60, 90, 120, 150, 180, 210, 270, 330, 420, 630, 660, 840, 1050, 1260, 1470, 1680, 1890, 2310, 2940,
	3780, 4620, 6930, 9240,
] as const;
const STEP_PRIMES = [2, 3, 5, 7, 11];

/**
 * The smallest prime that divides none of STEPS. Stage 2 of P-1 may process 13 r instead of a prime r, because h^r - 1
 * divides h^(13 r) - 1 (h is the result of stage 1). So it can skip the first thirteenth of its range, as mprime does.
 */
export const RELOCATION_FACTOR = 13;

/** Returns the smallest numbers that are coprime to the step: by default those up to step / 2. */
export function babyStepsOf(step: number, count: number = babyStepCount(step)): readonly number[] {
	const primes = primeFactorsOf(step);
	const babySteps: number[] = [];
	for (let number = 1; babySteps.length < count; number++) {
		if (primes.every((prime) => number % prime !== 0)) babySteps.push(number);
	}
	return babySteps;
}

/** How many numbers up to step / 2 are coprime to the step: half of Euler's totient. */
export function babyStepCount(step: number): number {
	return primeFactorsOf(step).reduce((count, prime) => (count / prime) * (prime - 1), step) / 2;
}

/** Returns the i for which the giant step i * step is nearest to the number. */
export function nearestGiantIndex(number: number, step: number): number {
	return Math.round(number / step);
}

/** Returns the upper end of the range that the giant step index * step covers. */
export function endOfGiantStep(index: number, step: number): number {
	return (index + 0.5) * step;
}

function primeFactorsOf(step: number): number[] {
	return STEP_PRIMES.filter((prime) => step % prime === 0);
}
