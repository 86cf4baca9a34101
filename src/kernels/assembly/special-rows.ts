// The row pass (row-pass.ts) for the special rows, in AssemblyScript: transforms each of them, squares or multiplies
// its points, and transforms it back, in place. The g_ variables are globals set by the calling engine code (the
// "host"); engine/kernel/kernel.ts lists them and defines the FFT's terms.
//
// Squaring a point needs its mirror point, which has the complex conjugate root of unity. That is usually in another
// row, but one or two "special" rows contain their own mirror points:
//
//   point                         0   1   2 3   4 5 6 7   8 ... 15
//   its mirror in special row 0   0   1   3 2   7 6 5 4   15 ... 8     each range is reversed
//   its mirror in special row 1   15  14  13 ...               1 0     the whole row is reversed
import { forwardRow, inverseRow } from "./row-fft.ts";
import { isSquaring, multiplierRow, rowSquareWithin } from "./row-products.ts";
import { rowAddress, rowTwiddlesOf, specialRow } from "./rows.ts";
import { COMPLEX_BYTES, PLAIN_ROW, PROCESSOR, ROW_TWIDDLES_BYTES } from "./target.ts";

/**
 * Runs the row pass on the unpaired ("special") rows. Each point is multiplied together with its mirror point, which
 * may be in another lane, so the mirror points are first copied to a spare row. g_scratch holds three such rows: the
 * data's mirror points, the second factor's mirror points, and the second factor itself if it is a difference.
 */
export function processSpecialRows(operation: i32): void {
	const rowBytes: usize = g_columns * COMPLEX_BYTES;
	for (let special: i32 = 0; special < g_specialRows; special++) {
		if (PROCESSOR.hasTunedRows && isSquaring(operation) && special == 1 && g_rowStages > 1) {
			squareHalves();
			continue;
		}

		const row = specialRow(special);
		const data = rowAddress(row);
		const weights = g_specialWeights + special * rowBytes;

		// There is nothing to prefetch, so pass `data` itself as the prefetch address (the last argument).
		forwardRow(data, row, g_rowStages, PLAIN_ROW, data);
		gatherMirror(data, special, g_scratch);

		if (isSquaring(operation)) {
			specialSquare(data, g_scratch, 0, 0, weights);
		} else {
			const factor = multiplierRow(row, operation, g_scratch + 2 * rowBytes);
			gatherMirror(factor, special, g_scratch + rowBytes);
			specialMultiply(data, g_scratch, factor, g_scratch + rowBytes, weights);
		}
		inverseRow(data, row, g_rowStages, PLAIN_ROW, data);
	}
}

/** Squares special row 1 without copying its mirror points, by treating its two halves as a pair of rows. */
function squareHalves(): void {
	const row = g_secondSpecialRow;
	const data = rowAddress(row);

	// rowSquareWithin() includes the last stage of the FFT, and its inverse.
	const stages = g_rowStages - 1;
	const lastTwiddles = rowTwiddlesOf(row) + stages * ROW_TWIDDLES_BYTES;

	// The number of four-vector sub-FFTs in half a row.
	const nodes = g_columns / 8;
	forwardRow(data, row, stages, PLAIN_ROW, data);

	// rowSquareWithin() works inwards from both ends of the row. The zeros mean no second factor and no prefetch offset.
	rowSquareWithin(data, data + g_columns * COMPLEX_BYTES, 0, 0, nodes, g_rowRoots, lastTwiddles, 0);
	inverseRow(data, row, stages, PLAIN_ROW, data);
}

// The vector code, from ../generator/special-rows.ts.

/** Fills `target` so that its point k is the mirror point (see the file header) of point k in the row at `data`. */
export declare function gatherMirror(data: usize, special: i32, target: usize): void;
/** Multiplies a row by `factor`, point by point. `weights` has (1 + r) / 4 for each point's root r. */
export declare function specialMultiply(
	data: usize,
	mirrors: usize,
	factor: usize,
	factorMirrors: usize,
	weights: usize,
): void;
/** Squares a row. It ignores `factor` and `factorMirrors`, so callers pass 0. */
declare const specialSquare: typeof specialMultiply;
