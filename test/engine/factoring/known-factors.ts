// Known factors 2kp + 1 of Mersenne numbers near 2^1,200,000, with the bounds that P-1 needs to
// find each. An independent program (vectors/p-minus-1-factors.c) computed the list, which is
// complete for its range of exponents and k.
import { readFileSync } from "node:fs";
import { isPrime } from "../../../src/engine/integers/primes.ts";

export interface KnownFactor {
	readonly exponent: number;
	readonly k: number;
	/** The smallest bounds with which P-1 is certain to find it. */
	readonly b1: number;
	readonly b2: number;
}

interface Vectors {
	readonly fromExponent: number;
	readonly toExponent: number;
	readonly largestK: number;
	readonly factors: readonly (readonly [number, number, number, number])[];
}

export function knownFactors(): Omit<Vectors, "factors"> & { readonly factors: readonly KnownFactor[] } {
	const vectors: Vectors = JSON.parse(
		readFileSync(new URL("../vectors/p-minus-1-factors.json", import.meta.url), "utf8"),
	);
	return { ...vectors, factors: vectors.factors.map(([exponent, k, b1, b2]) => ({ exponent, k, b1, b2 })) };
}

/**
 * The known factors with k >= fromK that need the second stage, and bounds of at most b1 and b2.
 */
export function stageTwoFactors(limits: {
	readonly fromK: number;
	readonly b1: number;
	readonly b2: number;
}): KnownFactor[] {
	const isWithinLimits = ({ k, b1, b2 }: KnownFactor): boolean =>
		k >= limits.fromK && b1 <= limits.b1 && b2 <= limits.b2 && b2 > b1;
	// The second stage needs a B1 of at least 11.
	return knownFactors()
		.factors.filter(isWithinLimits)
		.map((row) => ({ ...row, b1: Math.max(11, row.b1) }))
		.filter(({ b1, b2 }) => b2 > b1);
}

export function candidateFor({ exponent, k }: KnownFactor): bigint {
	return 2n * BigInt(k) * BigInt(exponent) + 1n;
}

/** 2^ORDER = 1 modulo each prime r with r - 1 | ORDER. */
export const ORDER = 720_720;
const PRIMES = Array.from({ length: ORDER }, (_, i) => i + 2).filter(
	(r) => r > 2 && ORDER % (r - 1) === 0 && isPrime(r),
);

/**
 * Returns a random odd number with this many bits, and an exponent for which it divides
 * 2^exponent - 1.
 */
export function oddDivisor(bits: number, random: () => number): { readonly factor: bigint; readonly exponent: number } {
	const limit = 1n << BigInt(bits);
	for (;;) {
		let factor = 1n;
		const left = new Set(PRIMES);
		for (;;) {
			const fitting = [...left].filter((r) => factor * BigInt(r) < limit);
			const r = fitting[Math.floor(random() * fitting.length)];
			if (r === undefined) break;
			factor *= BigInt(r);
			left.delete(r);
		}
		if (2n * factor > limit) return { factor, exponent: ORDER * Math.ceil(random() * (2 ** 31 / ORDER - 1)) };
	}
}
