/**
 * Returns a function for the remainder of a non-negative number. Modulo 2^p - 1 it adds the bits from p upwards to the
 * lower ones first, which leaves almost nothing for BigInt's slow division.
 */
export function reducerFor(modulus: bigint): (value: bigint) => bigint {
	if ((modulus & (modulus + 1n)) !== 0n) return (value) => value % modulus;
	const bits = BigInt(modulus.toString(2).length);
	return (value) => ((value & modulus) + (value >> bits)) % modulus;
}
