// The choice of terms for the second stage of P-1: no prime is left out, wherever the stage stops.
import { assert, constantFrom, integer, property } from "fast-check";
import { expect, it } from "vitest";
import { pairUp } from "../../../src/engine/factoring/prime-pairs.ts";
import { babyStepsOf } from "../../../src/engine/factoring/baby-steps.ts";
import { isPrime, primesUpTo } from "../../../src/engine/integers/primes.ts";

it("covers all primes in the end, and after each giant step those that it reports", { tags: "long" }, async () => {
	const steps = constantFrom(6, 30, 90, 210, 330);
	const number = (min: number, max: number) => integer({ min, max });
	await assert(
		property(steps, number(0, 60), number(11, 3_000), number(1, 5_000), (step, spare, from, length) => {
			const babySteps = babyStepsOf(step, babyStepsOf(step).length + spare);
			const to = from + length;
			const missing = new Set([...primesUpTo(to)].filter((prime) => prime > from));
			let m = step * Math.round(from / step);
			for (const { terms, coveredUpTo } of pairUp({ step, babySteps, from, to, isWanted: isPrime })) {
				for (const d of terms.map((index) => babySteps[index]!)) {
					expect([missing.delete(m - d), missing.delete(m + d)], "a term for no prime").toContain(true);
				}
				const [smallest = Number.POSITIVE_INFINITY] = missing;
				expect(smallest).toBeGreaterThan(coveredUpTo);
				m += step;
			}

			expect([...missing]).toEqual([]);
		}),
	);
});

it("needs fewer terms with more baby steps", () => {
	const termsPerPrime = (count: number): number => {
		const options = { step: 210, babySteps: babyStepsOf(210, count), from: 0, to: 100_000 };
		const giantSteps = [...pairUp({ ...options, isWanted: (number) => number > 7 && isPrime(number) })];
		return giantSteps.flatMap(({ terms }) => terms).length / 9_588;
	};
	expect(termsPerPrime(24)).toBeGreaterThan(0.78);
	expect(termsPerPrime(48)).toBeLessThan(0.72);
	expect(termsPerPrime(96)).toBeLessThan(0.64);
});
