// Fills the tables from which a kernel, the SIMD code that squares by FFT, takes the size and the weight of each word.
// ../kernel/tables.ts has their layouts, and word-sizes.ts the formulas.
//
// A number of p bits is cut into N words. Word j has the weight 2^(ceil(p j / N) - p j / N), between 1 and 2, by which
// it is multiplied for the FFT. A word of b bits has the "base" 2^b. The carry yields each word divided by its base, so
// the tables hold weight * base.
//
// The words lie in a matrix of vectors. Each lane of a row holds a run of successive words, two in each column. So the
// index of a word is the first index of its run, plus an offset for its column. Weights multiply when indices add, so
// it is enough to store a weight for each run, and one for each offset. The product is twice too large if it reaches 2,
// and a flag marks this "overflow". For example, take p = 13 and N = 4, in two runs that begin at words 0 and 2:
//
//   word = first + offset   run's weight   offset's weight   product   true weight   flag
//   0 = 0 + 0               1              1                 1         1
//   1 = 0 + 1               1              2^(3/4)           2^(3/4)   2^(3/4)
//   2 = 2 + 0               2^(2/4)        1                 2^(2/4)   2^(2/4)
//   3 = 2 + 1               2^(2/4)        2^(3/4)           2^(5/4)   2^(1/4)       overflow
//
//   rowWeights      the weight of each run
//   columnWeights   the weight and the base of each offset
//   wordWeights     only for short transforms: every word's true weight, which saves the product
//   flags           a byte for each vector of words, which says in which lanes they overflow;
//                   with wordWeights another, for the "big" words, which have one more bit
//   flagTable       vectors of constants for the carry, of which a flag selects one
//
// A flag first has one bit for each lane. At the end, encodeFlags() makes it an index into flagTable. With AVX-512,
// lane-weights.ts fills the rows' weights and the flags of all but short transforms.
import { isWide } from "../kernel/kernel.ts";
import {
	COLUMN_WEIGHTS,
	FLAG_BYTES,
	flagBits,
	FLAGGED_VALUES,
	FLAGS,
	hasLaneWeights,
	WEIGHT_PAIR,
	WORD_WEIGHT_VECTORS,
} from "../kernel/tables.ts";
import { MAGIC } from "./constants.ts";
import { fillForLaneWeights } from "./lane-weights.ts";
import { firstWordOf, rowIndex, rowPositions, vectorIndex } from "./row-order.ts";
import type { Shape } from "./shape.ts";
import { fillSplitters, fillWordSplitters, flagSplitters } from "./splitters.ts";
import type { TableViews } from "./table-views.ts";
import { WordSizes } from "./word-sizes.ts";

/** The successive words in one lane of one row. */
interface Run {
	readonly row: number;
	readonly lane: number;
	readonly firstWord: number;
	readonly sizes: WordSizes;
}

/**
 * Fills the tables of weights and flags. `exponents` has one exponent, or one for each lane if the lanes hold separate
 * residues.
 */
export function fillWeightTables(views: TableViews, shape: Shape, exponents: readonly number[]): void {
	const sizesOf = (lane: number): WordSizes => new WordSizes(exponents[lane % exponents.length] ?? 0, shape.length);
	const hasWordWeights = views.wordWeights.length > 0;
	// A column has overflow flags for its two words. Without a table of word weights, it also needs the next word's flag,
	// because the rounding of a carry depends on whether the weight of the receiving word overflows.
	const overflowFlagsPerColumn = hasWordWeights ? 2 : 3;
	const positions = rowPositions(shape);
	// The rows are permuted: `position` is a row's place in the number, and so in the chain of carries.
	for (const [row, position] of positions.entries()) views.carryOrder[position] = rowIndex(shape, row);
	if (hasLaneWeights(shape) && !hasWordWeights) {
		setOffsetWeights(views, shape, sizesOf(0), 0);
		return fillForLaneWeights(views, shape, sizesOf(0));
	}

	for (let lane = 0; lane < shape.lanes; lane++) {
		const sizes = sizesOf(lane);
		// If all lanes belong to one residue, they have the same column weights, so write those only once.
		if (lane === 0 || shape.independentLanes) setOffsetWeights(views, shape, sizes, lane);
		const offsetLogs = Array.from({ length: 2 * shape.columns + 1 }, (_, offset) => sizes.logWeight(offset));
		for (const [row, position] of positions.entries()) {
			const run = { row, lane, firstWord: firstWordOf(shape, position, lane), sizes };
			setRunWeight(views, shape, run);
			flagOverflows(views, shape, run, offsetLogs, overflowFlagsPerColumn);
			if (hasWordWeights) setWordWeights(views, shape, run);
		}
		if (views.wordSplitters.length > 0) fillWordSplitters(views.wordSplitters, shape, sizes, lane);
	}

	fillFlagTable(views, shape, sizesOf(0));
	encodeFlags(views.flags, shape.lanes);

	if (!shape.independentLanes && !hasWordWeights) {
		fillSplitters(views.flagTable, shape, sizesOf(0));
		flagSplitters(views.flags, shape, sizesOf(0));
	}
}

function setRunWeight({ rowWeights }: TableViews, shape: Shape, { row, lane, firstWord, sizes }: Run): void {
	const entry = rowIndex(shape, row) * WEIGHT_PAIR.length;
	const weight = sizes.weight(firstWord);
	rowWeights[(entry + WEIGHT_PAIR.weight) * shape.lanes + lane] = weight;
	rowWeights[(entry + WEIGHT_PAIR.inverse) * shape.lanes + lane] = 1 / weight;
}

function setOffsetWeights({ columnWeights }: TableViews, shape: Shape, sizes: WordSizes, lane: number): void {
	const doublesPerNumber = shape.independentLanes ? shape.lanes : 1;
	for (let offset = 0; offset < 2 * shape.columns; offset++) {
		const indexOf = (field: number): number => (offset * COLUMN_WEIGHTS.length + field) * doublesPerNumber + lane;
		const weight = sizes.weight(offset);
		const base = sizes.base(offset);
		columnWeights[indexOf(COLUMN_WEIGHTS.weight)] = weight * base;
		columnWeights[indexOf(COLUMN_WEIGHTS.inverseWeight)] = 1 / weight / fftScale(shape);
		columnWeights[indexOf(COLUMN_WEIGHTS.inverseBase)] = 1 / base;
	}
}

/**
 * Flags the words of a run whose weights overflow. logWeight() is the integer N log2(weight), so a product of weights
 * reaches 2 if their logs add up to N, which is shape.length. `offsetLogs` has the log for each offset in a run.
 */
function flagOverflows(
	{ flags }: TableViews,
	shape: Shape,
	run: Run,
	offsetLogs: readonly number[],
	flagsPerColumn: number,
): void {
	const runLog = run.sizes.logWeight(run.firstWord);
	const bit = laneBit(shape, run.lane);
	for (let column = 0; column < shape.columns; column++) {
		const firstFlag = vectorIndex(shape, run.row, column) * FLAG_BYTES + FLAGS.overflows;
		for (let i = 0; i < flagsPerColumn; i++) {
			const overflows = runLog + offsetLogs[2 * column + i]! >= shape.length;
			if (overflows) flags[firstFlag + i]! |= bit;
		}
	}
}

/**
 * For short transforms: writes the complete weight of each word in a run, and flags the words that have an extra bit.
 */
function setWordWeights({ flags, wordWeights }: TableViews, shape: Shape, { row, lane, firstWord, sizes }: Run): void {
	for (let column = 0; column < shape.columns; column++) {
		const vector = vectorIndex(shape, row, column);
		for (let parity = 0; parity < 2; parity++) {
			const word = firstWord + 2 * column + parity;
			const weight = sizes.weight(word);
			const entry = vector * WORD_WEIGHT_VECTORS + parity * WEIGHT_PAIR.length;
			wordWeights[(entry + WEIGHT_PAIR.weight) * shape.lanes + lane] = weight * sizes.base(word);
			wordWeights[(entry + WEIGHT_PAIR.inverse) * shape.lanes + lane] = 1 / weight / fftScale(shape);
			if (sizes.isBig(word)) flags[vector * FLAG_BYTES + FLAGS.big + parity]! |= laneBit(shape, lane);
		}
	}
}

/**
 * Fills the table of constants for carry propagation: MAGIC, which rounds a word, and 1 / base. MAGIC is halved in
 * lanes whose weight overflows, and 1 / base in lanes whose word has an extra bit. The table has a precomputed vector
 * for each combination of such lanes. With 2 lanes, flagBits() is 00 01 10 11, and a constant x gives
 *
 *     x, x,   x, x/2,   x/2, x,   x/2, x/2
 */
function fillFlagTable({ flagTable }: TableViews, { lanes }: Shape, sizes: WordSizes): void {
	const usual = { magic: MAGIC, inverseBase: 2 ** -sizes.smallBits };
	const bits = flagBits(lanes);
	flagTable.set(
		FLAGGED_VALUES.flatMap((name) => Array.from(bits, (bit) => (bit === "1" ? usual[name] / 2 : usual[name]))),
	);
}

/**
 * Replaces each flag's pattern by the position of its vector in flagTable: with 2 lanes, 10 becomes 4. Wide vectors, of
 * 8 lanes, overlap in the table so that each position fits into a byte.
 */
function encodeFlags(flags: Uint8Array, lanes: number): void {
	const bits = flagBits(lanes);
	const positions = Array.from({ length: 2 ** lanes }, (_, pattern) =>
		isWide(lanes) ? bits.indexOf(pattern.toString(2).padStart(lanes, "0")) : pattern * lanes,
	);
	for (let i = 0; i < flags.length; i++) flags[i] = positions[flags[i]!]!;
}

/** Returns a lane's bit in a flag. Lane 0 has the highest bit. */
function laneBit({ lanes }: Shape, lane: number): number {
	return 1 << (lanes - 1 - lane);
}

/** Returns the factor by which an FFT and its inverse together scale the data: the number of complex points. */
function fftScale({ length }: Shape): number {
	return length / 2;
}
