// Fills the table of "splitters", the rounding constants with which the FFT squaring code separates a word from its
// outgoing carry (kernels/generator/carry.ts), and the flags that select them.
//
// A splitter depends on the size of its column's words, and in each lane on whether the weights of the word and of the
// next one overflow (weights.ts). A column's weight rises after a big word, and falls after a small one. So if only one
// of the two overflows, the size tells which, and it is enough to count the overflows. A flag is a number in base 3: 1
// for big words, and then each lane's count.
import { firstSplitter, FLAG_BYTES, FLAGS } from "../kernel/tables.ts";
import { MAGIC } from "./constants.ts";
import { firstWordOf, rowPositions, vectorIndex } from "./row-order.ts";
import type { Shape } from "./shape.ts";
import type { WordSizes } from "./word-sizes.ts";

/**
 * The number of splitters (rounding constants) for each of the two word sizes in lane-weights.ts; those for small words
 * come first. The index is the total number of weight overflows of two successive words in all 8 lanes, which stays
 * below 32 because lane 0 has the weight 1.
 */
export const LANE_SPLITTERS_PER_SIZE = 32;

export function splitterCount(lanes: number): number {
	return 2 * 3 ** lanes;
}

export function fillSplitters(flagTable: Float64Array, { lanes }: Shape, { smallBits }: WordSizes): void {
	const splitters = flagTable.subarray(firstSplitter(lanes));
	for (let flag = 0; flag < splitterCount(lanes); flag++) {
		const [big = 0, ...counts] = Array.from(flag.toString(3).padStart(1 + lanes, "0"), Number);
		for (const [lane, overflows] of counts.entries()) {
			const ofLowerWeight = overflows === 2 ? MAGIC / 2 : MAGIC;
			const ofHigherWeight = overflows >= 1 ? MAGIC / 2 : MAGIC;
			const [magic, nextMagic] = big === 1 ? [ofLowerWeight, ofHigherWeight] : [ofHigherWeight, ofLowerWeight];
			splitters[flag * lanes + lane] = nextMagic - magic / 2 ** (smallBits + big);
		}
	}
}

/**
 * Writes each word's splitter index into the `flags` table. It is computed from the entry's three overflow flags, which
 * must already be encoded, and overwrites the third.
 */
export function flagSplitters(flags: Uint8Array, shape: Shape, sizes: WordSizes): void {
	const { lanes, rows, columns } = shape;

	// encodeFlags() has multiplied each flag's bit pattern by `lanes`. Undo that, and read the bits as base-3 digits, so
	// that adding two flags counts the overflows in each lane.
	const bitsInBase3 = Array.from({ length: 2 ** lanes }, (_, pattern) => Number.parseInt(pattern.toString(2), 3));
	const overflowsAt = (index: number): number => bitsInBase3[flags[index + FLAGS.overflows]! / lanes]!;
	for (let column = 0; column < columns; column++) {
		const [evenSize = 0, oddSize = 0] = [0, 1].map((parity) => (sizes.isBig(2 * column + parity) ? 3 ** lanes : 0));
		for (let row = 0; row < rows; row++) {
			const entry = vectorIndex(shape, row, column) * FLAG_BYTES;
			flags[entry + FLAGS.splitter + 1] = oddSize + overflowsAt(entry + 1) + overflowsAt(entry + 2);
			flags[entry + FLAGS.splitter] = evenSize + overflowsAt(entry) + overflowsAt(entry + 1);
		}
	}
}

/** With independent lanes: writes the splitter of every word in one lane. */
export function fillWordSplitters(splitters: Float64Array, shape: Shape, sizes: WordSizes, lane: number): void {
	const rowLogs = rowPositions(shape).map((position) => sizes.logWeight(firstWordOf(shape, position, lane)));
	const magicFor = (log: number): number => (log >= shape.length ? MAGIC / 2 : MAGIC);
	for (let offset = 0; offset < 2 * shape.columns; offset++) {
		const [log, nextLog, base] = [sizes.logWeight(offset), sizes.logWeight(offset + 1), sizes.base(offset)];
		for (let row = 0; row < shape.rows; row++) {
			const vector = 2 * vectorIndex(shape, row, offset >> 1) + (offset & 1);
			splitters[vector * shape.lanes + lane] = magicFor(rowLogs[row]! + nextLog) - magicFor(rowLogs[row]! + log) / base;
		}
	}
}
