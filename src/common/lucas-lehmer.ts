// The Lucas-Lehmer test in BigInt arithmetic: for a prime p > 2, 2^p - 1 is prime exactly if p - 2 steps s -> s^2 - 2,
// starting from 4, give 0 modulo 2^p - 1. It needs no kernel, but is only fast enough for small exponents.

/** Applies `count` steps to `s`, and returns the result modulo 2^exponent - 1. */
export function lucasLehmerSteps(exponent: number, s: bigint, count: number): bigint {
	const bits = BigInt(exponent);
	const modulus = (1n << bits) - 1n;
	for (let step = 0; step < count; step++) {
		// Since 2^p = 1 modulo 2^p - 1, adding the high bits to the low bits replaces a division.
		const square = s * s - 2n;
		s = (square & modulus) + (square >> bits);
		if (s >= modulus) s -= modulus;
	}
	return s % modulus;
}
