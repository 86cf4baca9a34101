// Fills the tables that a kernel needs for the carry: constants, and the weights and flags of the words. FIELDS in ../kernel/kernel.ts describes each table.
//
// In the weighted transform of Crandall and Fagin (1994; docs/ARITHMETIC.md, sections 1 and 3), a number of p bits is cut into N words. Word j has the
// weight 2^(s(j) / N), where s(j) = N ceil(p j / N) - p j is an integer from 0 to N - 1. It is "big", with one bit more than the others, if s(j) < p mod N.
//
// The words are stored in a matrix of vectors: they fill lane 0 of row 0, two in each column, then lane 1, and so on. To keep the tables small, j is split
// into the first word of its lane and row, plus an offset for its column. Then s(j) = s(first) + s(offset) modulo N, and the weight is the product of a
// row's and a column's weight. If that sum reaches N, the weight "overflows": the product must be halved.
import { columnWeightDoubles, CONSTANTS, FLAG_BYTES, FLAG_STEP, flagTables, isWide } from "../kernel/kernel.ts";
import type { TableViews } from "./layout.ts";
import type { Shape } from "./shape.ts";

/** `exponents` has one p, or one for each lane if the lanes hold separate residues. */
export function fillCarryTables(views: TableViews, shape: Shape, exponents: readonly number[]): void {
	fillConstants(views.constants, shape);
	const laneExponents = Array.from({ length: shape.lanes }, (_, lane) => exponents[lane % exponents.length] ?? 0);
	fillFlagTables(views.flagTables, shape, laneExponents);
	laneExponents.forEach((exponent, lane) => {
		fillWords(views, shape, exponent, lane);
		fillWeightFactors(views, shape, exponent, lane);
	});
}

function fillConstants(view: Float64Array, { lanes, rows, columns, lanesPerResidue, points }: Shape): void {
	view[CONSTANTS.magic] = 1.5 * 2 ** 52;
	view[CONSTANTS.readScale] = columns * lanesPerResidue;
	view.set([1, 3], CONSTANTS.oneAndThree);
	for (let lane = 0; lane < lanes; lane++) view[CONSTANTS.unitVectors + lane * (lanes + 1)] = 1;
	// A Lucas-Lehmer step subtracts 2, as a bit of some word, before the last inverse stage. By then all other stages have scaled the data by their radices.
	const scale = (columns * lanesPerResidue * rows) / points;
	for (let bit = 0; bit < 24; bit++) view.set([-scale * 2 ** bit, 0, 0, -scale * 2 ** bit], CONSTANTS.negatedBits + 4 * bit);
	const integers = new BigInt64Array(view.buffer, view.byteOffset, CONSTANTS.length);
	integers[CONSTANTS.absoluteMask] = (1n << 63n) - 1n;
	// For lane l, the signs are (-1)^l and, with 8 lanes, (-1)^floor(l / 2). With 4 lanes, the real and imaginary parts of i^l follow instead.
	if (isWide(lanes)) {
		view.set([1, -1, 1, -1, 1, -1, 1, -1, 1, 1, -1, -1, 1, 1, -1, -1], CONSTANTS.signs);
		integers.set([0, 1, 3, 2, 7, 6, 5, 4, 7, 6, 5, 4, 3, 2, 1, 0].map(BigInt), CONSTANTS.mirrorLanes);
	} else view.set(lanes === 2 ? [1, -1] : [1, -1, 1, -1, 1, 0, -1, 0, 0, 1, 0, -1], CONSTANTS.signs);
}

/**
 * A flag byte has a bit for each lane. For each such pattern, this stores a vector of integers that add 1 to the exponents of the doubles in the flagged
 * lanes (for overflows), and the vectors 2^-b and 2^b, where b is the bits of a big word in the flagged lanes and of a small one in the others.
 */
function fillFlagTables(view: Float64Array, { lanes, length }: Shape, exponents: readonly number[]): void {
	const { patterns, overflow, bases } = flagTables(lanes);
	const integers = new BigInt64Array(view.buffer, view.byteOffset, view.length);
	for (const [i, pattern] of patterns.entries()) {
		for (const [lane, exponent] of exponents.entries()) {
			const bit = (pattern >> lane) & 1;
			const bits = Math.floor(exponent / length) + bit;
			integers[overflow + i * lanes + lane] = BigInt(bit) << 52n;
			view[bases + 2 * i * lanes + lane] = 2 ** -bits;
			view[bases + (2 * i + 1) * lanes + lane] = 2 ** bits;
		}
	}
}

/** Sets a lane's bit in the two flags of each word: whether its weight overflows, and whether it is big. Short transforms also store each word's weight. */
function fillWords({ flags, wordWeights }: TableViews, shape: Shape, exponent: number, lane: number): void {
	const { lanes, length, rows, columns } = shape;
	const laneBit = 2 ** lane * (isWide(lanes) ? 1 : FLAG_STEP);
	const columnNumerators = Array.from({ length: 2 * columns }, (_, word) => weightNumerator(exponent, length, word));
	for (let row = 0; row < rows; row++) {
		const rowNumerator = weightNumerator(exponent, length, firstWord(shape, row, lane));
		for (let column = 0; column < columns; column++) {
			const vector = carryIndex(shape, row, column);
			// A column has an even word (part 0) and an odd one.
			for (let part = 0; part < 2; part++) {
				const sum = rowNumerator + (columnNumerators[2 * column + part] ?? 0);
				const overflow = sum >= length ? 1 : 0;
				const numerator = sum - overflow * length;
				const big = numerator < exponent % length ? 1 : 0;
				const flag = vector * FLAG_BYTES + 2 * part;
				flags[flag] = (flags[flag] ?? 0) + overflow * laneBit;
				flags[flag + 1] = (flags[flag + 1] ?? 0) + big * laneBit;
				if (wordWeights.length === 0) continue;
				const weight = 2 ** (numerator / length);
				const index = (vector * 4 + 2 * part) * lanes + lane;
				wordWeights[index] = weight;
				wordWeights[index + lanes] = 1 / weight / (length / 2);
			}
		}
	}
}

/** Sets the rows' and the columns' weights with their inverses. The columns' inverses also undo the factor N / 2 that the FFT and its inverse leave. */
function fillWeightFactors(views: TableViews, shape: Shape, exponent: number, lane: number): void {
	const { lanes, length, rows, columns, points } = shape;
	const bandRows = rows / points;
	for (let row = 0; row < rows; row++) {
		const weight = 2 ** (weightNumerator(exponent, length, firstWord(shape, row, lane)) / length);
		const index = ((row % bandRows) * points + Math.floor(row / bandRows)) * 2 * lanes + lane;
		views.rowWeights[index] = weight;
		views.rowWeights[index + lanes] = 1 / weight;
	}
	if (lane > 0 && !shape.independentLanes) return;
	const stride = columnWeightDoubles(shape) / 4;
	for (let word = 0; word < 2 * columns; word++) {
		const weight = 2 ** (weightNumerator(exponent, length, word) / length);
		views.columnWeights[2 * word * stride + lane] = weight;
		views.columnWeights[(2 * word + 1) * stride + lane] = 1 / weight / (length / 2);
	}
}

/** Returns s(word). */
function weightNumerator(exponent: number, length: number, word: number): number {
	const remainder = ((exponent % length) * word) % length;
	return remainder === 0 ? 0 : length - remainder;
}

/** Returns the index of a lane's first word in a row. */
function firstWord(shape: Shape, row: number, lane: number): number {
	return 2 * (row * shape.lanesPerResidue + (shape.independentLanes ? 0 : lane)) * shape.columns;
}

/** The index of a complex vector in the order in which the carry visits them: by group, row within a band, column, and band (see kernel.ts). */
function carryIndex({ rows, points, groupColumns }: Shape, row: number, column: number): number {
	const bandRows = rows / points;
	const group = Math.floor(column / groupColumns);
	return ((group * bandRows + (row % bandRows)) * groupColumns + (column % groupColumns)) * points + Math.floor(row / bandRows);
}
