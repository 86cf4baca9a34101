// Fills the table of constants of a kernel, the SIMD code that squares by FFT. They depend on the
// shape of the transform, but not on the exponent. CONSTANTS in ../kernel/tables.ts says where each
// one lies, and what it is for.
import { CONSTANTS } from "../kernel/tables.ts";
import type { Shape } from "./shape.ts";

/** Adding this to a double rounds it to an integer. */
export const MAGIC: number = 1.5 * 2 ** 52;
const MAX_WORD_BITS = 24;

/**
 * Up to two rows of the FFT contain both a root of unity and its complex conjugate. For each of 8
 * lanes in such a row, these name the lane with the conjugate roots.
 */
const MIRROR_LANES = [
	[0, 1, 3, 2, 7, 6, 5, 4],
	[7, 6, 5, 4, 3, 2, 1, 0],
];

export function fillConstants(table: Float64Array, shape: Shape): void {
	table[CONSTANTS.magic] = MAGIC;
	asIntegers(table)[CONSTANTS.absoluteMask] = (1n << 63n) - 1n;
	table[CONSTANTS.readScale] = shape.columns * shape.lanesPerResidue;
	table.set([1, 3], CONSTANTS.oneAndThree);
	fillNegatedBits(table, shape);
	fillLaneVectors(table, shape.lanes);
}

/**
 * A Lucas-Lehmer step subtracts one bit from an even word, a real part, or from an odd word, an
 * imaginary part. It does so before the last stage of the inverse FFT, whose radix is `points`. The
 * stages before that one have each multiplied the data by their radix.
 */
function fillNegatedBits(table: Float64Array, { length, points }: Shape): void {
	const scale = length / 2 / points;
	for (let bit = 0; bit < MAX_WORD_BITS; bit++) {
		const value = -scale * 2 ** bit;
		const realAndImaginary = [value, 0, 0, value];
		table.set(realAndImaginary, CONSTANTS.negatedBits + bit * realAndImaginary.length);
	}
}

function fillLaneVectors(table: Float64Array, lanes: number): void {
	for (let lane = 0; lane < lanes; lane++) {
		table[CONSTANTS.unitVectors + lane * lanes + lane] = 1;
		table[CONSTANTS.neighbourSigns + lane] = (-1) ** lane;
	}
	if (lanes === 4) {
		table.set([1, 0, -1, 0], CONSTANTS.powersOfI);
		table.set([0, 1, 0, -1], CONSTANTS.powersOfI + lanes);
	}
	if (lanes === 8) {
		table.set([1, 1, -1, -1, 1, 1, -1, -1], CONSTANTS.pairSigns);
		asIntegers(table).set(MIRROR_LANES.flat().map(BigInt), CONSTANTS.mirrorLanes);
	}
}

function asIntegers(table: Float64Array): BigInt64Array {
	return new BigInt64Array(table.buffer, table.byteOffset, table.length);
}
