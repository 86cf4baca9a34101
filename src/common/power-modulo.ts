// Exact modular powers in floating point, which is a hundred times as fast as BigInt.

/** The modulus and every number that is squared must stay below this, so that no product or sum reaches 2^53. */
export const MAX_MODULUS = 30e9;
/** The exponent's bits are read with 32-bit operators. */
export const MAX_POWER = 2 ** 31 - 1;

/**
 * To square a number, one operand is split into a high and a low part at this value, so that both partial products are
 * exact.
 */
const SPLIT = 2 ** 17;
/** A value below this can be squared exactly without first reducing it by the modulus. */
const NO_REDUCTION_BELOW = 4_096;

/**
 * base^exponent modulo an odd modulus, by square-and-multiply. The exponent must be from 1 to MAX_POWER. Unless the
 * exponent is a power of two, the base must be at most 100, and base * modulus / 2 below MAX_MODULUS.
 */
export function powerModulo(base: number, exponent: number, modulus: number): number {
	const inverse = 1 / modulus;
	let shift = 31 - Math.clz32(exponent);
	let power = base;
	while (shift > 0 && power < NO_REDUCTION_BELOW) {
		power = power * power * (((exponent >>> --shift) & 1) === 0 ? 1 : base);
	}

	while (shift > 0) {
		const high = Math.floor(power / SPLIT);
		const partial = centredRemainder(power * high, modulus, inverse) * SPLIT + power * (power - high * SPLIT);
		power = centredRemainder(partial, modulus, inverse) * (((exponent >>> --shift) & 1) === 0 ? 1 : base);
	}

	const residue = centredRemainder(power, modulus, inverse);
	return residue < 0 ? residue + modulus : residue;
}

/** The remainder that is closest to 0, so it may be negative. `inverse` is 1 / modulus. */
function centredRemainder(value: number, modulus: number, inverse: number): number {
	return value - Math.floor(value * inverse + 0.5) * modulus;
}
