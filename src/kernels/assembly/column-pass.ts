// The column pass, the second half of a squaring, in AssemblyScript. The number is a matrix, whose rows the row pass
// has just squared. In place, this pass completes the inverse FFT, carries from word to word, and begins the FFT of the
// next squaring. ../reference/column-pass.ts does the same in plain TypeScript. The g_ variables are globals set by the
// calling engine code (the "host"); engine/kernel/kernel.ts lists them and defines the FFT's terms.
//
// To stay in the cache, the pass takes one group of neighbouring columns at a time:
//
//   columnInverse()   the inverse FFT of each column, except for its last stage
//   turnColumns()     the "turn": that last stage, the carry, and the first forward stage
//   columnForward()   the rest of the forward FFT
//
// Carries run from left to right. Threads divide the groups into ranges, called segments, and the carries into a
// segment are unknown until the one before it is done. So the turn of a segment's first column is suspended halfway,
// and resumed in a second phase.
//
// The turn's butterflies take one row from each "band", a range of rows; rows are `pitch` bytes apart. The carry gets
// the size and the FFT weight of each word from two tables, `weights` and `flags`.
import { OPERATION } from "../../engine/kernel/kernel.ts";
import { columnForward, columnInverse } from "./column-fft.ts";
import {
	bytesPerBand,
	columnWeightsOf,
	firstGroupOf,
	flagBytesPerColumn,
	flagBytesPerRow,
	flagsOf,
	groupAddress,
} from "./groups.ts";
import { subtractTwo } from "./minus-two.ts";
import { prefetchGroupAfter, stopPrefetching } from "./next-group.ts";
import { COLUMN_WEIGHTS_BYTES, COMPLEX_BYTES, I32_BYTES, PROCESSOR, VECTOR_BYTES } from "./target.ts";
import {
	loadColumns,
	readColumns,
	resumeColumns,
	suspendColumns,
	suspendColumnsChecked,
	suspendColumnsTripling,
	turnColumns,
	turnColumnsChecked,
	turnColumnsTripling,
	turnShort,
	wrapCarries,
} from "./turn.ts";

/** The longest transform that turnShort() can handle. */
declare const MAX_SHORT_WORDS: i32;

/** The usual kind of carry propagation, which measures the round-off error of only some words. */
const FAST_CARRY = 0;
/** Carry propagation that measures the round-off error of every word. */
const CHECKED_CARRY = 1;
/** Like FAST_CARRY, but also multiplies the number by 3. */
const TRIPLING_CARRY = 2;

const ITERATIONS_PER_CHECK = 256;
let iterationsUntilCheck: i32 = 0;

/**
 * Chooses FAST_CARRY, CHECKED_CARRY or TRIPLING_CARRY for an iteration, and counts down to the next full round-off
 * check.
 */
export function prepareCarry(operation: i32, iteration: i32): i32 {
	if (operation == OPERATION.raise) {
		if (load<i32>(g_raiseBits + iteration * I32_BYTES) != 0) return TRIPLING_CARRY;
	}

	let carryKind: i32 = FAST_CARRY;
	if (iterationsUntilCheck == 0) {
		carryKind = CHECKED_CARRY;
		iterationsUntilCheck = ITERATIONS_PER_CHECK;
	}
	iterationsUntilCheck--;
	return carryKind;
}

/** Runs the whole column pass in a single thread. */
export function columnPass(carryKind: i32): void {
	if (PROCESSOR.hasShortColumnPass) {
		// If the column FFT has only one stage, turnShort() does the whole pass: inverse stage, carry and forward stage.
		if (carryKind == FAST_CARRY && g_rows == g_bands && g_groups == 1 && g_words <= MAX_SHORT_WORDS) {
			subtractTwo(0, g_main, g_pitch, g_pitch);
			turnShort();
			return;
		}
	}
	for (let segment: i32 = 0; segment < g_segments; segment++) turnSegment(segment, carryKind);
	for (let segment: i32 = 0; segment < g_segments; segment++) finishSegment(segment);
}

/**
 * Phase 1 of the column pass for one segment (range of columns): all the work that does not need the carries from the
 * previous segment.
 */
export function turnSegment(segment: i32, carryKind: i32): void {
	const carries = g_carries + segment * g_rows * VECTOR_BYTES;
	const firstGroup = firstGroupOf(segment);
	const endGroup = firstGroupOf(segment + 1);

	for (let group: i32 = firstGroup; group < endGroup; group++) {
		const start = groupAddress(group);
		const pitch = g_pitch;
		const bandBytes = bytesPerBand();
		const flagPitch = flagBytesPerRow();
		columnInverse(start);
		if (PROCESSOR.prefetchesColumns) {
			if (group + 1 < endGroup) prefetchGroupAfter(start);
			else stopPrefetching();
		}
		// Subtract the 2 of a Lucas-Lehmer step, if the word that it affects is in this group of columns.
		subtractTwo(group, start, pitch, bandBytes);

		let data = start;
		let columns = g_groupColumns;
		let weights = columnWeightsOf(group);
		let flags = flagsOf(group);
		if (group == firstGroup) {
			if (carryKind == FAST_CARRY) {
				suspendColumns(data, 1, pitch, bandBytes, carries, weights, flags, flagPitch);
			} else if (carryKind == CHECKED_CARRY) {
				suspendColumnsChecked(data, 1, pitch, bandBytes, carries, weights, flags, flagPitch);
			} else {
				suspendColumnsTripling(data, 1, pitch, bandBytes, carries, weights, flags, flagPitch);
			}
			// Continue with the second column.
			columns--;
			data += COMPLEX_BYTES;
			weights += COLUMN_WEIGHTS_BYTES;
			flags += flagBytesPerColumn();
		}
		if (carryKind == FAST_CARRY) {
			turnColumns(data, columns, pitch, bandBytes, carries, weights, flags, flagPitch);
		} else if (carryKind == CHECKED_CARRY) {
			turnColumnsChecked(data, columns, pitch, bandBytes, carries, weights, flags, flagPitch);
		} else {
			turnColumnsTripling(data, columns, pitch, bandBytes, carries, weights, flags, flagPitch);
		}

		if (group != firstGroup) columnForward(start);
	}
}

/**
 * Phase 2 of the column pass for one segment (range of columns): adds the carries from the previous segment to its
 * first column, and completes the forward FFT of its first group of columns.
 */
export function finishSegment(segment: i32): void {
	const bytesPerSegment: usize = g_rows * VECTOR_BYTES;
	let carries: usize = g_carries + (segment - 1) * bytesPerSegment;
	if (segment == 0) {
		// Carries wrap around from the last segment into the first. They are rearranged into a spare array.
		carries = g_carries + g_segments * bytesPerSegment;
		wrapCarries(g_carries + (g_segments - 1) * bytesPerSegment, carries);
	}

	const group = firstGroupOf(segment);
	const start = groupAddress(group);
	resumeColumns(start, 1, g_pitch, bytesPerBand(), carries, columnWeightsOf(group), flagsOf(group), flagBytesPerRow());
	columnForward(start);
}

/** Prepares a group of columns for the first squaring: weights its integer words, and runs the column FFT. */
export function loadGroup(group: i32): void {
	const start = groupAddress(group);
	const weights = columnWeightsOf(group);
	loadColumns(start, g_groupColumns, g_pitch, bytesPerBand(), 0, weights, flagsOf(group), flagBytesPerRow());
	columnForward(start);
}

/** The inverse of loadGroup(). */
export function readGroup(group: i32): void {
	const start = groupAddress(group);
	const weights = columnWeightsOf(group);
	columnInverse(start);
	readColumns(start, g_groupColumns, g_pitch, bytesPerBand(), 0, weights, flagsOf(group), flagBytesPerRow());
}
