// The arithmetic of a minimal node, in BigInt. It is fast enough for exponents up to a few
// thousand.

/** The Lucas-Lehmer test: whether 2^exponent - 1 is prime. */
export function isMersennePrime(exponent: number): boolean {
	if (exponent === 2) return true;
	if (!isPrime(exponent) || hasSmallFactor(exponent)) return false;

	const mersenne = 2n ** BigInt(exponent) - 1n;
	let s = 4n;
	for (let step = 2; step < exponent; step++) s = (s * s - 2n) % mersenne;
	return s === 0n;
}

/**
 * The quick check: whether 2^exponent - 1 is composite because the exponent is, or because of a
 * small factor 2k * exponent + 1.
 */
export function hasSmallFactor(exponent: number): boolean {
	if (exponent > 2 && !isPrime(exponent)) return true;
	for (let factor = 2 * exponent + 1, k = 1; k <= 40 && factor < 2 ** exponent - 1; k++, factor += 2 * exponent) {
		if (powerOfTwo(exponent, BigInt(factor)) === 1n) return true;
	}
	return false;
}

function isPrime(number: number): boolean {
	for (let divisor = 2; divisor * divisor <= number && divisor < 100_000; divisor++) {
		if (number % divisor === 0) return false;
	}
	return number > 1;
}

function powerOfTwo(exponent: number, modulus: bigint): bigint {
	return exponent === 0
		? 1n
		: (powerOfTwo(Math.floor(exponent / 2), modulus) ** 2n * (exponent % 2 === 0 ? 1n : 2n)) % modulus;
}
