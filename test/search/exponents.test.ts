import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
	candidatesAbove,
	isKnownMersenne,
	isPrime,
	LARGEST_EXPONENT,
	failsQuickCheck,
} from "../../src/search/exponents.ts";

function isPrimeByDivision(n: number): boolean {
	if (n < 2) return false;
	for (let divisor = 2; divisor * divisor <= n; divisor++) {
		if (n % divisor === 0) return false;
	}
	return true;
}

/** The Lucas-Lehmer test in its textbook form. */
function isMersenne(exponent: number): boolean {
	if (exponent === 2) return true;
	if (!isPrimeByDivision(exponent)) return false;

	const modulus = 2n ** BigInt(exponent) - 1n;
	let residue = 4n;
	for (let step = 0; step < exponent - 2; step++) residue = (residue * residue - 2n) % modulus;
	return residue === 0n;
}

describe("isPrime", () => {
	it("agrees with trial division", async () => {
		for (let n = 0; n < 20_000; n++) expect(isPrime(n), String(n)).toBe(isPrimeByDivision(n));
		await fc.assert(
			fc.property(fc.integer({ min: 900_000, max: 1_100_000 }), (n) => isPrime(n) === isPrimeByDivision(n)),
		);
	});

	it("distinguishes large primes from large products, and from numbers that pass the Miller-Rabin test for single bases", () => {
		for (const n of [2_147_483_647, 4_294_967_291, 9_007_199_254_740_881]) expect(isPrime(n)).toBe(true);
		for (const n of [
			3_215_031_751,
			3_474_749_660_383,
			341_550_071_728_321,
			65_537 ** 2,
			94_906_249 * 94_906_247,
			9_007_199_254_740_991,
		]) {
			expect(isPrime(n)).toBe(false);
		}
	});
});

describe("the quick check", () => {
	it("never refutes an exponent that gives a prime", () => {
		for (let exponent = 2; exponent < 1_300; exponent++) {
			if (isMersenne(exponent)) expect(failsQuickCheck(exponent), String(exponent)).toBe(false);
		}
		for (const exponent of [4_423, 9_941, 44_497, 1_257_787, 43_112_609, 136_279_841]) {
			expect(failsQuickCheck(exponent)).toBe(false);
		}
	});

	it.each([0, 1, 4, 9, 11, 23, 29, 83, 131, 2 ** 40, Number.MAX_SAFE_INTEGER])("refutes %d", (exponent) => {
		expect(failsQuickCheck(exponent)).toBe(true);
	});

	it("does not refute composite numbers without a small factor", () => {
		for (const exponent of [67, 101, 137]) expect(failsQuickCheck(exponent)).toBe(false);
	});

	it("handles the largest prime below 2^53", () => {
		expect(failsQuickCheck(9_007_199_254_740_881)).toBe(false);
	});
});

describe("candidatesAbove", () => {
	it("returns prime exponents in ascending order, all Mersenne exponents among them", () => {
		const found: number[] = [];
		for (const exponent of candidatesAbove(0)) {
			if (exponent > 3_000) break;
			found.push(exponent);
		}
		expect(found).toEqual([...found].sort((a, b) => a - b));
		expect(found).toEqual(
			expect.arrayContaining(Array.from({ length: 3_000 }, (_, exponent) => exponent).filter(isKnownMersenne)),
		);
		for (const exponent of found) expect(isPrimeByDivision(exponent)).toBe(true);
	});

	it("begins above the given exponent", async () => {
		await fc.assert(
			fc.property(fc.nat(10_000_000), (above) => {
				const first = candidatesAbove(above).next().value as number;
				expect(first).toBeGreaterThan(above);
			}),
		);
		expect(candidatesAbove(2).next().value).toBe(3);
		expect(candidatesAbove(LARGEST_EXPONENT).next().done).toBe(true);
	});
});

describe("the known exponents", () => {
	it("are those that the Lucas-Lehmer test finds", () => {
		for (let exponent = 0; exponent < 1_300; exponent++) {
			expect(isKnownMersenne(exponent), String(exponent)).toBe(exponent >= 2 && isMersenne(exponent));
		}
	});
});
