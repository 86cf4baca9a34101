// Compares the quick check, which computes in doubles, with a plain computation with BigInt.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
	dividesMersenne,
	hasSmallFactor,
	isPrime,
	LARGEST_EXPONENT,
	failsQuickCheck,
} from "../../src/search/exponents.ts";

function hasFactorByBigInt(p: number): boolean {
	for (let k = 1; k <= 40; k++) if (dividesMersenne(p, String(2n * BigInt(k) * BigInt(p) + 1n))) return true;
	return false;
}

it("finds the same small factors as a computation with BigInt", async () => {
	for (let p = 2; p < 3_000; p++) if (isPrime(p)) expect(hasSmallFactor(p), String(p)).toBe(hasFactorByBigInt(p));
	const exponents = fc.oneof(
		fc.integer({ min: 3, max: 100_000 }),
		fc.integer({ min: 3, max: LARGEST_EXPONENT + 1_000_000 }),
	);
	await fc.assert(
		fc.property(exponents, (start) => {
			let p = start;
			while (!isPrime(p)) p++;
			expect(failsQuickCheck(p), String(p)).toBe(hasFactorByBigInt(p));
		}),
		{ numRuns: 1_000 },
	);
});
