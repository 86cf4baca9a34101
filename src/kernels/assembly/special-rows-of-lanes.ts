// Takes the place of special-rows.ts in the kernels that square a separate number in each lane (AssemblyScript). It
// transforms the special rows of the FFT's matrix, squares or multiplies their points, and transforms them back, in
// place. The g_ variables are globals set by the calling engine code (the "host"); engine/kernel/kernel.ts lists them
// and defines the FFT's terms.
//
// Squaring a point needs its mirror point, which has the complex conjugate root of unity. That is usually in another
// row, but one or two "special" rows contain their own mirror points:
//
//   point                         0   1   2 3   4 5 6 7   8 ... 15
//   its mirror in special row 0   0   1   3 2   7 6 5 4   15 ... 8     each "octave" is reversed
//   its mirror in special row 1   15  14  13 ...               1 0     the whole row is reversed
//
// Here a point is a whole vector, and a "node" is four points. The work is done by
//
//   rowProduct(operation, start, end, factorStart, factorEnd, nodePairs, twiddles, 0, 0)
//
// It takes one node from each end of a reversed range, and moves towards the middle. For each such pair it does the
// last stage of the FFT, the squares or the products with the same range of the factor, and the inverse stage.
import { forwardRow, inverseRow } from "./row-fft-of-lanes.ts";
import { isSquaring, multiplierRow, rowProduct } from "./row-products.ts";
import { rowAddress, specialRow, wholeTwiddlesOf } from "./rows.ts";
import { COMPLEX_BYTES, NODE_BYTES, PLAIN_ROW, TWIDDLES_BYTES } from "./target.ts";

/**
 * Runs the row pass on the special rows. `operation` says what to multiply by: the number itself, a stored one, or the
 * difference of two.
 */
export function processSpecialRows(operation: i32): void {
	const end: usize = g_columns * COMPLEX_BYTES;
	const nodes = g_columns >> 2;

	const earlierStages = g_rowStages - 1;
	for (let special: i32 = 0; special < g_specialRows; special++) {
		const row = specialRow(special);
		const twiddles = wholeTwiddlesOf(row, nodes);
		const data = rowAddress(row);
		const factor = g_multiplier + row * g_pitch;

		// There is nothing to prefetch, so pass `data` itself as the prefetch address (the last argument).
		forwardRow(data, row, earlierStages, PLAIN_ROW, data);
		if (special == 0) processOctaves(operation, data, factor, twiddles);
		else rowProduct(operation, data, data + end, factor, factor + end, nodesInHalfRow(), twiddles, 0, 0);
		inverseRow(data, row, earlierStages, PLAIN_ROW, data);
	}
}

/** Processes row 0 in ranges of doubling length ("octaves"): node 0, node 1, nodes 2 to 3, nodes 4 to 7, and so on. */
function processOctaves(operation: i32, data: usize, factor: usize, twiddles: usize): void {
	// multiplyFirstNode() cannot multiply by a difference of two numbers, so for that operation multiplierRow() first
	// computes the difference in g_scratch.
	const firstFactor = multiplierRow(0, operation, g_scratch);
	if (isSquaring(operation)) squareFirstNode(data, 0);
	else multiplyFirstNode(data, firstFactor);

	for (let node: i32 = 1; node < g_columns >> 2; node *= 2) {
		const start: usize = node * NODE_BYTES;
		const end: usize = 2 * start;
		// rowProduct() pairs sub-FFTs from both ends of the range, so pass half their number. A range with a single sub-FFT
		// pairs it with itself.
		const half = max(1, node >> 1);
		const ofNode: usize = twiddles + node * TWIDDLES_BYTES;
		rowProduct(operation, data + start, data + end, factor + start, factor + end, half, ofNode, 0, 0);
	}
}

function nodesInHalfRow(): i32 {
	return max(1, g_columns >> 3);
}

// Multiply or square the first four points of row 0 (../generator/special-rows.ts). Squaring ignores `factor`.
declare function multiplyFirstNode(data: usize, factor: usize): void;
declare const squareFirstNode: typeof multiplyFirstNode;
