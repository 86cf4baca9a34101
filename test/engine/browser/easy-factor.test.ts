// Compares a browser tab's trial factoring, which computes in doubles, with BigInt.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MAX_MODULUS, powerModulo } from "../../../src/common/power-modulo.ts";
import { findEasyFactor, maxEasyK } from "../../../src/engine/browser/easy-factor.ts";
import { dividesMersenne, isPrime, LARGEST_EXPONENT } from "../../../src/search/exponents.ts";

function powerOfTwo(exponent: number, modulus: bigint): bigint {
	if (exponent === 0) return 1n;
	return (powerOfTwo(exponent >> 1, modulus) ** 2n * BigInt(1 + (exponent % 2))) % modulus;
}

function factorByBigInt(p: number): number | undefined {
	const candidates = Array.from({ length: maxEasyK(p) }, (_, i) => 2 * (i + 1) * p + 1);
	return candidates.find((candidate) => dividesMersenne(p, String(candidate)));
}

test("powers of 2 are exact right up to the largest modulus", async () => {
	const exponents = fc.integer({ min: 1, max: LARGEST_EXPONENT });
	const distances = fc.oneof(fc.nat(100), fc.integer({ min: 0, max: MAX_MODULUS / 2 - 2 }));
	await fc.assert(
		fc.property(exponents, distances, (exponent, distance) => {
			const modulus = MAX_MODULUS - 1 - 2 * distance;
			return powerModulo(2, exponent, modulus) === Number(powerOfTwo(exponent, BigInt(modulus)));
		}),
		{ numRuns: 3_000 },
	);
});

test.for([
	[2, 700],
	[4_420, 4_450],
	[LARGEST_EXPONENT - 1_000, LARGEST_EXPONENT],
] as const)("finds the same factors as BigInt from %i to %i", ([from, to]) => {
	for (let p = from; p <= to; p++) {
		if (isPrime(p)) expect(findEasyFactor(p), String(p)).toBe(factorByBigInt(p));
	}
});

test("finds a factor just below the largest modulus", () => {
	expect(dividesMersenne(1041841, "29877916199")).toBe(true);
	expect(findEasyFactor(1041841)).toBe(29877916199);
});
