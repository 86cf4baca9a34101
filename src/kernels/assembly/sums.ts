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
 * Does one of the g_segments parts of a phase. Threads can do different parts at the same time. The host runs the
 * phases in this order:
 *
 *   add       computes all sums, and the inverse FFT of the first one's rows
 *   turn      the inverse FFT of its columns, the carry, and their forward FFT (column-pass.ts)
 *   finish    adds the carries from each part to the next
 *   prepare   the forward FFT of its rows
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
 * Computes all sums for a pair of rows, piece by piece: with four pieces, 0 1 2 3 of the row meet 3 2 1 0 of the mirror
 * row. The addresses are those in slot 0, whose rows are g_pitch bytes apart.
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
		// The pieces to prefetch. After the last ones come the first ones of the next pair.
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
 * From ../generator/polynomials.ts. Stores the "weight" of each point of a row, the constant in the formula that
 * multiplies it together with its mirror point. `nodes` counts groups of four vectors.
 */
declare function computeWeights(weights: usize, nodes: i32, nodeRoots: usize, twiddles: usize): void;

// Computes all sums for one special (unpaired) row. Generated by ../generator/sums.ts.
declare function sumSpecialRow(special: i32): void;
/**
 * Computes all sums for the `bytes` bytes from `data` on and for those before `mirrorEnd`. It also prefetches the
 * pieces at `next` and at `next + toMirror`.
 */
declare function sumPieces(
	data: usize,
	mirrorEnd: usize,
	weights: usize,
	bytes: usize,
	next: usize,
	toMirror: usize,
): void;
