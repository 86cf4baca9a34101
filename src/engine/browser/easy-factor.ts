// Trial factoring for a browser tab, which has no factoring kernel. It takes a few percent of the time of a
// Lucas-Lehmer test, and makes about a third of the tests unnecessary.
import { MAX_MODULUS, powerModulo } from "../../common/power-modulo.ts";

/** For a prime p > 3, a factor of 2^p - 1 is 1 or 7 modulo 8, and is not a multiple of 3, 5, 7 or 11. */
const SMALL_PRIMES = [3, 5, 7, 11];
/** Whether 2kp + 1 passes mayDivide() depends only on k modulo this number. */
const CLASSES = 4 * 3 * 5 * 7 * 11;
/** A test's time grows roughly as p^2, so the search ends at k = p^2 / DEPTH_DIVISOR. */
const DEPTH_DIVISOR = 2_000;

/** Returns the largest k for which findEasyFactor() tries the candidate factor 2kp + 1. */
export function maxEasyK(exponent: number): number {
	return Math.floor(Math.min(exponent ** 2 / DEPTH_DIVISOR, (MAX_MODULUS - 1) / (2 * exponent)));
}

/** Returns the smallest factor of 2^p - 1 within maxEasyK(), for a prime p. It computes at most 110,000 powers. */
export function findEasyFactor(exponent: number): number | undefined {
	const maxK = maxEasyK(exponent);
	const classes = Array.from({ length: Math.min(CLASSES, maxK) }, (_, i) => i + 1).filter((k) =>
		mayDivide(2 * k * (exponent % CLASSES) + 1),
	);
	for (let start = 0; start < maxK; start += CLASSES) {
		for (const offset of classes) {
			if (start + offset > maxK) break;
			const candidate = 2 * (start + offset) * exponent + 1;
			if (powerModulo(2, exponent, candidate) === 1) return candidate;
		}
	}

	return undefined;
}

function mayDivide(candidate: number): boolean {
	return (candidate % 8 === 1 || candidate % 8 === 7) && SMALL_PRIMES.every((prime) => candidate % prime !== 0);
}
