// Computes sums of products of residues, such as a (b + c) + d e - f, for stage 2 of P-1 factoring (AssemblyScript).
// The list of sums is at g_sums; the host sets the g_ variables (engine/kernel/kernel.ts).
//
// Each residue is stored in a slot, a matrix with its complete FFT. The FFT is linear, so the products can be added
// point by point. Only the first sum, whose slot is g_main, is then transformed back, carried, and transformed again.
//
// A product needs each row together with its mirror row, which has the matching points in reverse order. One or two
// special rows are their own mirrors (rows.ts).
import { OPERATION, SUM_PHASE } from "../../engine/kernel/kernel.ts";
import { finishSegment, prepareCarry, turnSegment } from "./column-pass.ts";
import { locateTwo } from "./minus-two.ts";
import { forwardRow, inverseRow } from "./row-fft.ts";
import { mirrorOfPair, pairAfter, rowAddress, rowOfPair, rowTwiddlesOf, specialRow } from "./rows.ts";
import { COMPLEX_BYTES, MIRROR_ROW, PLAIN_ROW, ROW_TWIDDLES_BYTES } from "./target.ts";

/**
 * The slots are prefetched one after another, in pieces of this size. Interleaving the reads of all slots is much
 * slower.
 */
const PIECE_BYTES = 1024;

/**
 * Runs one part of one phase of computing the sums. Each phase has g_segments parts, which threads can run
 * concurrently. The caller runs the phases in this order, and only the first sum goes through the FFTs:
 *
 *   add       all sums, then the inverse row FFT
 *   turn      inverse column FFT, carry propagation, forward column FFT (column-pass.ts)
 *   finish    carry propagation from each part to the next
 *   prepare   forward row FFT
 */
export function sumPhase(phase: i32, part: i32): void {
	if (phase == SUM_PHASE.turn) {
		// As in a plain squaring, the column pass neither subtracts 2 nor multiplies by 3.
		locateTwo(OPERATION.square);
		const carryKind = prepareCarry(OPERATION.square, 0);
		turnSegment(part, carryKind);
	} else if (phase == SUM_PHASE.finish) {
		finishSegment(part);
	} else {
		if (part == 0) specialRowsPhase(phase);
		const end: i32 = ((part + 1) * g_pairCount) / g_segments;
		for (let pair: i32 = (part * g_pairCount) / g_segments; pair < end; pair++) pairPhase(phase, pair);
	}
}

/** Runs SUM_PHASE.add or SUM_PHASE.prepare on the special rows, those that belong to no pair. */
function specialRowsPhase(phase: i32): void {
	for (let special: i32 = 0; special < g_specialRows; special++) {
		const row = specialRow(special);
		const data = rowAddress(row);
		if (phase == SUM_PHASE.add) {
			sumSpecialRow(special);
			inverseRow(data, row, g_rowStages, PLAIN_ROW, data);
		} else {
			forwardRow(data, row, g_rowStages, PLAIN_ROW, data);
		}
	}
}

/**
 * Runs SUM_PHASE.add or SUM_PHASE.prepare on a pair of rows. The last argument of forwardRow() and inverseRow() is only
 * an address to prefetch.
 */
function pairPhase(phase: i32, pair: i32): void {
	const row = rowOfPair(pair);
	const mirror = mirrorOfPair(pair);

	const data = rowAddress(row);
	const mirrorData = rowAddress(mirror);
	const nextPair = pairAfter(pair);
	const nextRow = rowOfPair(nextPair);
	const nextMirror = mirrorOfPair(nextPair);
	if (phase == SUM_PHASE.add) {
		sumRowPair(row, mirror, nextRow, nextMirror);
		inverseRow(data, row, g_rowStages, PLAIN_ROW, data);
		inverseRow(mirrorData, mirror, g_rowStages, MIRROR_ROW, mirrorData);
	} else {
		forwardRow(data, row, g_rowStages, PLAIN_ROW, rowAddress(nextRow));
		forwardRow(mirrorData, mirror, g_rowStages, MIRROR_ROW, rowAddress(nextMirror));
	}
}

/**
 * Computes all sums for a pair of rows, in pieces of up to PIECE_BYTES, moving forwards through `row` and backwards
 * through `mirror`. The addresses are computed for slot 0, and sumPieces() adds each operand's offset.
 */
function sumRowPair(row: i32, mirror: i32, nextRow: i32, nextMirror: i32): void {
	// Compute the weights for the pointwise products into g_scratch, from the twiddle factors of the last stage of the
	// row's FFT.
	computeWeights(g_scratch, g_columns >> 2, g_rowRoots, rowTwiddlesOf(row) + (g_rowStages - 1) * ROW_TWIDDLES_BYTES);

	const rowBytes: usize = g_columns * COMPLEX_BYTES;
	const bytes: usize = min(rowBytes, PIECE_BYTES);
	for (let offset: usize = 0; offset < rowBytes; offset += bytes) {
		const piece: usize = g_slots + row * g_pitch + offset;
		const mirrorEnd: usize = g_slots + mirror * g_pitch + rowBytes - offset;

		// Prefetch the next piece of both rows or, at the end of the rows, the first pieces of the next pair.
		let nextPiece = piece + bytes;
		let nextMirrorEnd = mirrorEnd - bytes;
		if (offset + bytes == rowBytes) {
			nextPiece = g_slots + nextRow * g_pitch;
			nextMirrorEnd = g_slots + nextMirror * g_pitch + rowBytes;
		}
		sumPieces(piece, mirrorEnd, g_scratch + offset, bytes, nextPiece, nextMirrorEnd - bytes - nextPiece);
	}
}

/**
 * Fills `weights` with the constants for a row's pointwise products (../generator/polynomials.ts). `nodes` is the row's
 * length in units of four vectors.
 */
declare function computeWeights(weights: usize, nodes: i32, nodeRoots: usize, twiddles: usize): void;

// Computes all sums for one special (unpaired) row. Generated by ../generator/sums.ts.
declare function sumSpecialRow(special: i32): void;
/**
 * Computes all sums for two pieces of `bytes` bytes, one starting at `data` and one ending at `mirrorEnd`. It also
 * prefetches the pieces at `next` and `next + toMirror`.
 */
declare function sumPieces(
	data: usize,
	mirrorEnd: usize,
	weights: usize,
	bytes: usize,
	next: usize,
	toMirror: usize,
): void;
