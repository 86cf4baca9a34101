// Fills the tables that a kernel, the SIMD code that squares by FFT, needs to carry from word to
// word. FIELDS in ../kernel/kernel.ts describes each table.
//
// In the weighted transform of Crandall and Fagin (1994; docs/ARITHMETIC.md, sections 1 and 3), a
// number of p bits is cut into N (`length`) words. Word j has the weight 2^(s(j) / N), where s(j) =
// N ceil(p j / N) - p j is an integer from 0 to N - 1. It is "big", with one bit more than the
// others, if s(j) < p mod N.
//
// The words are stored in a matrix of vectors. They fill lane 0 of row 0, an even and an odd word
// in each column, then the residue's next lane, or the next row in the order of rowPositions(). The
// rows form bands (`shape.points` is their number), and the columns form groups. To keep the tables
// small, j is split into the first word of its lane and row, plus an offset for its column. Then
// s(j) = s(first) + s(offset) modulo N, and the weight is the product of a row's and a column's
// weight. If that sum reaches N, the weight "overflows": the product is twice the true weight.
import {
	COLUMN_WEIGHTS,
	columnWeightDoubles,
	CONSTANTS,
	FLAG_BYTES,
	FLAGGED_VALUES,
	flagBits,
	FLAGS,
	isWide,
} from "../kernel/kernel.ts";
import type { TableViews } from "./layout.ts";
import { rowPositions, type Shape } from "./shape.ts";

const MAX_WORD_BITS = 24;
/** Adding this to a double rounds it to an integer. */
const ROUNDING = 1.5 * 2 ** 52;
/** A complex vector has even and odd words, each with a weight and its inverse. */
const WEIGHTS_PER_VECTOR = 4;

/** `exponents` has one p, or one for each lane if the lanes hold separate residues. */
export function fillCarryTables(views: TableViews, shape: Shape, exponents: readonly number[]): void {
	fillConstants(views.constants, shape);
	fillLaneConstants(views.constants, shape.lanes);
	rowPositions(shape).forEach((position, row) => {
		views.carryOrder[position] = rowIndex(shape, row);
	});
	const laneExponents = Array.from({ length: shape.lanes }, (_, lane) => exponents[lane % exponents.length] ?? 0);
	laneExponents.forEach((exponent, lane) => {
		fillWords(views, shape, exponent, lane);
		fillWeightFactors(views, shape, exponent, lane);
	});
	fillFlagTable(views, shape, exponents[0] ?? 0);
}

function fillConstants(view: Float64Array, { rows, columns, lanesPerResidue, points: bands }: Shape): void {
	view[CONSTANTS.magic] = ROUNDING;
	// An AND with this mask clears the sign of a double.
	integersOf(view)[CONSTANTS.absoluteMask] = (1n << 63n) - 1n;
	// The FFT of a row and its inverse scale the data by this factor. When the host reads the words,
	// the kernel skips both and multiplies instead.
	const rowScale = columns * lanesPerResidue;
	view[CONSTANTS.readScale] = rowScale;
	// To compute a power of 3, the carry multiplies the words by 1 or by 3 after each squaring.
	view.set([1, 3], CONSTANTS.oneAndThree);
	// A Lucas-Lehmer step computes x^2 - 2. As x is stored rotated, the 2 can be any bit of any word.
	// The kernel subtracts it while the data is still scaled by the FFTs within the rows and bands.
	// Each bit has two complex numbers: a real one for an even word, and an imaginary one for an odd
	// word.
	const scale = (rowScale * rows) / bands;
	for (let bit = 0; bit < MAX_WORD_BITS; bit++)
		view.set([-scale * 2 ** bit, 0, 0, -scale * 2 ** bit], CONSTANTS.negatedBits + 4 * bit);
}

/**
 * Sets the vectors with which the kernel selects a lane, and with which it does the FFT across the
 * lanes (../kernel/generator/lane-mixing.ts).
 */
function fillLaneConstants(view: Float64Array, lanes: number): void {
	for (let lane = 0; lane < lanes; lane++) view[CONSTANTS.unitVectors + lane * lanes + lane] = 1;
	const repeated = (pattern: readonly number[]) =>
		Array.from({ length: lanes }, (_, lane) => pattern[lane % pattern.length] ?? 0);
	// For lane l, the first vector of signs is (-1)^l. With 4 lanes, the real and imaginary parts of
	// i^l follow; with 8 lanes, (-1)^floor(l / 2).
	view.set(repeated([1, -1]), CONSTANTS.signs);
	if (lanes === 4) view.set([...repeated([1, 0, -1, 0]), ...repeated([0, 1, 0, -1])], CONSTANTS.signs + lanes);
	if (!isWide(lanes)) return;
	view.set(repeated([1, 1, -1, -1]), CONSTANTS.signs + lanes);
	// Up to two rows of the FFT contain both a root and its conjugate. For each lane of such a row,
	// these name the lane with the conjugate roots.
	const mirrorLanes = { firstRow: [0, 1, 3, 2, 7, 6, 5, 4], secondRow: [7, 6, 5, 4, 3, 2, 1, 0] };
	integersOf(view).set([...mirrorLanes.firstRow, ...mirrorLanes.secondRow].map(BigInt), CONSTANTS.mirrorLanes);
}

function integersOf(view: Float64Array): BigInt64Array {
	return new BigInt64Array(view.buffer, view.byteOffset, view.length);
}

/**
 * Fills the table, and replaces the bits of each flag by their position in it. Only kernels for a
 * single exponent read 2^-b from it.
 */
function fillFlagTable({ flagTable, flags }: TableViews, { lanes, length }: Shape, exponent: number): void {
	const bits = flagBits(lanes);
	const values = { magic: ROUNDING, inverseBase: 2 ** -Math.floor(exponent / length) };
	flagTable.set(FLAGGED_VALUES.flatMap((value) => Array.from(bits, (bit) => values[value] / 2 ** Number(bit))));
	// Fewer than 8 lanes are loaded from aligned positions.
	const positions = Array.from({ length: 2 ** lanes }, (_, i) =>
		isWide(lanes) ? bits.indexOf(i.toString(2).padStart(lanes, "0")) : i * lanes,
	);
	for (let i = 0; i < flags.length; i++) flags[i] = positions[flags[i]!]!;
}

/** Sets a lane's bit in the flags. Also fills `wordWeights`, if the shape has it. */
function fillWords({ flags, wordWeights }: TableViews, shape: Shape, exponent: number, lane: number): void {
	const { lanes, length, columns } = shape;
	const laneBit = 2 ** (lanes - 1 - lane);
	const columnNumerators = Array.from({ length: 2 * columns + 1 }, (_, word) =>
		weightNumerator(exponent, length, word),
	);
	const setFlag = (index: number, isSet: boolean): void => {
		if (isSet) flags[index] = (flags[index] ?? 0) + laneBit;
	};
	const isTabled = wordWeights.length > 0;
	for (const [row, position] of rowPositions(shape).entries()) {
		const rowNumerator = weightNumerator(exponent, length, firstWord(shape, position, lane));
		for (let column = 0; column < columns; column++) {
			const vector = carryIndex(shape, row, column);
			// A column has an even word (part 0) and an odd one. Part 2 is the next column's even word.
			for (let part = 0; part < (isTabled ? 2 : 3); part++) {
				const sum = rowNumerator + (columnNumerators[2 * column + part] ?? 0);
				setFlag(vector * FLAG_BYTES + FLAGS.overflows + part, sum >= length);
				if (!isTabled) continue;
				const numerator = sum % length;
				setFlag(vector * FLAG_BYTES + FLAGS.big + part, numerator < exponent % length);
				const weight = 2 ** (numerator / length);
				const index = (vector * WEIGHTS_PER_VECTOR + 2 * part) * lanes + lane;
				wordWeights[index] = weight * baseOf(exponent, length, numerator);
				wordWeights[index + lanes] = 1 / weight / (length / 2);
			}
		}
	}
}

/**
 * Sets the rows' and the columns' weights with their inverses. The columns' inverses also undo the
 * factor N / 2 that the FFT and its inverse leave.
 */
function fillWeightFactors(views: TableViews, shape: Shape, exponent: number, lane: number): void {
	const { lanes, length, columns } = shape;
	for (const [row, position] of rowPositions(shape).entries()) {
		const weight = 2 ** (weightNumerator(exponent, length, firstWord(shape, position, lane)) / length);
		const index = rowIndex(shape, row) * 2 * lanes + lane;
		views.rowWeights[index] = weight;
		views.rowWeights[index + lanes] = 1 / weight;
	}
	// The lanes of a single residue share the columns' weights.
	if (lane > 0 && !shape.independentLanes) return;
	const stride = columnWeightDoubles(shape) / (2 * COLUMN_WEIGHTS.length);
	for (let word = 0; word < 2 * columns; word++) {
		const numerator = weightNumerator(exponent, length, word);
		const weight = 2 ** (numerator / length);
		const base = baseOf(exponent, length, numerator);
		const indexOf = (entry: number): number => (word * COLUMN_WEIGHTS.length + entry) * stride + lane;
		views.columnWeights[indexOf(COLUMN_WEIGHTS.weight)] = weight * base;
		views.columnWeights[indexOf(COLUMN_WEIGHTS.inverseWeight)] = 1 / weight / (length / 2);
		views.columnWeights[indexOf(COLUMN_WEIGHTS.inverseBase)] = 1 / base;
	}
}

/** Returns 2^b for a word of b bits, given its s(j). */
function baseOf(exponent: number, length: number, numerator: number): number {
	return 2 ** (Math.floor(exponent / length) + (numerator < exponent % length ? 1 : 0));
}

/** Returns s(j) for the word j. */
function weightNumerator(exponent: number, length: number, word: number): number {
	const remainder = ((exponent % length) * word) % length;
	return remainder === 0 ? 0 : length - remainder;
}

/** Returns the index of a lane's first word in the row with this position (rowPositions()). */
function firstWord(shape: Shape, position: number, lane: number): number {
	return 2 * (position * shape.lanesPerResidue + (shape.independentLanes ? 0 : lane)) * shape.columns;
}

/** The index of a row among the carries and the rows' weights: by row within a band, and band. */
function rowIndex({ rows, points: bands }: Shape, row: number): number {
	const bandRows = rows / bands;
	return (row % bandRows) * bands + Math.floor(row / bandRows);
}

/**
 * The index of a complex vector in the order in which the carry visits them: by group, row within a
 * band, column, and band.
 */
function carryIndex({ rows, points: bands, groupColumns }: Shape, row: number, column: number): number {
	const bandRows = rows / bands;
	const group = Math.floor(column / groupColumns);
	return (
		((group * bandRows + (row % bandRows)) * groupColumns + (column % groupColumns)) * bands +
		Math.floor(row / bandRows)
	);
}
