// Elementary number theory for small numbers: a primality test, a prime sieve, and modular powers of 2.

/** Tests by trial division whether n is prime. */
export function isPrime(n: number): boolean {
	if (n < 2 || !Number.isSafeInteger(n)) return false;
	for (let d = 2; d * d <= n; d += d === 2 ? 1 : 2) {
		if (n % d === 0) return false;
	}
	return true;
}

/** This many numbers are sieved at a time, so that their flags fit into the second-level cache. */
const SEGMENT_LENGTH = 2 ** 18;

/**
 * Yields the primes up to the bound in ascending order, by a segmented sieve of Eratosthenes that runs only as far as
 * the caller reads.
 */
export function* primesUpTo(bound: number): Generator<number, void> {
	if (bound < 2) return;

	const divisors = [...primesUpTo(Math.floor(Math.sqrt(bound)))];
	const isComposite = new Uint8Array(Math.min(SEGMENT_LENGTH, bound));
	for (let start = 2; start <= bound; start += SEGMENT_LENGTH) {
		const end = Math.min(start + SEGMENT_LENGTH, bound + 1);
		isComposite.fill(0);
		for (const divisor of divisors) {
			if (divisor * divisor >= end) break;
			const first = Math.max(divisor, Math.ceil(start / divisor)) * divisor;
			for (let multiple = first; multiple < end; multiple += divisor) isComposite[multiple - start] = 1;
		}
		for (let number = start; number < end; number++) {
			if (isComposite[number - start] === 0) yield number;
		}
	}
}

/** 2^exponent modulo a number, by square-and-multiply. */
export function powerOfTwo(exponent: number, modulus: bigint): bigint {
	let power = 1n % modulus;
	for (const bit of exponent.toString(2)) power = (power * power * (bit === "1" ? 2n : 1n)) % modulus;
	return power;
}
