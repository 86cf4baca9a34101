// Completes a product in stage 2 of P-1 factoring (AssemblyScript). The matrix at g_main holds the FFT of the product,
// whose words are too large to be multiplied again. As in the second half of a squaring, the rows are transformed back,
// and a column pass then propagates the carries.
//
// The rows come in pairs of a row and its mirror row, except for one or two special rows (rows.ts). The g_ variables
// are globals set by the calling engine code (the "host"); engine/kernel/kernel.ts lists them and defines the FFT's
// terms.
import { OPERATION, POLYNOMIAL } from "../../engine/kernel/kernel.ts";
import { columnPass, prepareCarry } from "./column-pass.ts";
import { locateTwo } from "./minus-two.ts";
import { convolveSpecialRow, lastTwiddlesOf, slotAddress } from "./polynomials.ts";
import { inverseRow } from "./row-fft.ts";
import { mirrorOfPair, pairAfter, rowAddress, rowOfPair, specialRow } from "./rows.ts";
import { COMPLEX_BYTES, MIRROR_ROW, PLAIN_ROW } from "./target.ts";

/**
 * Transforms a product back and propagates its carries. If `multiplies` is 0, convolve() has left the product at
 * g_main. If it is 1, the two stored numbers ("slots") named in g_polynomial are multiplied first, row by row, so that
 * each row is still cached when it is transformed.
 */
export function settle(multiplies: i32): void {
	for (let special: i32 = 0; special < g_specialRows; special++) {
		// Multiply the two stored numbers as if they were polynomials with one coefficient.
		if (multiplies != 0) convolveSpecialRow(special, 1, 1);
		const row = specialRow(special);
		inverseRow(rowAddress(row), row, g_rowStages, PLAIN_ROW, rowAddress(row));
	}
	// multiplyStoredRows() includes the first stage of the inverse FFT.
	const stages: i32 = multiplies != 0 ? g_rowStages - 1 : g_rowStages;
	for (let pair: i32 = 0; pair < g_pairCount; pair++) {
		const row = rowOfPair(pair);
		const mirror = mirrorOfPair(pair);
		if (multiplies != 0) multiplyStoredRows(row, mirror);
		// The rows of the next pair are prefetched.
		const nextPair = pairAfter(pair);
		const nextRow = rowOfPair(nextPair);
		const nextMirror = mirrorOfPair(nextPair);
		inverseRow(rowAddress(row), row, stages, PLAIN_ROW, rowAddress(nextRow));
		inverseRow(rowAddress(mirror), mirror, stages, MIRROR_ROW, rowAddress(nextMirror));
	}
	// As in a plain squaring, the column pass neither subtracts 2 nor multiplies by 3.
	locateTwo(OPERATION.square);
	columnPass(prepareCarry(OPERATION.square, 0));
}

function multiplyStoredRows(row: i32, mirror: i32): void {
	const slotA = load<i32>(g_polynomial, POLYNOMIAL.entries + POLYNOMIAL.first);
	const slotB = load<i32>(g_polynomial, POLYNOMIAL.entries + POLYNOMIAL.second);
	const a = slotAddress(slotA);
	const b = slotAddress(slotB);
	// The row is read from its start, and the mirror row backwards from its end.
	const start: usize = row * g_pitch;
	const end: usize = mirror * g_pitch + g_columns * COMPLEX_BYTES;
	const nodes: i32 = g_columns >> 2;
	const twiddles = lastTwiddlesOf(row);
	multiplyPoints(g_main + start, g_main + end, a + start, a + end, b + start, b + end, nodes, g_rowRoots, twiddles);
}

/** From ../generator/polynomials.ts: to := a * b for a pair of rows, in `nodes` steps of four vectors. */
declare function multiplyPoints(
	to: usize,
	toMirror: usize,
	a: usize,
	aMirror: usize,
	b: usize,
	bMirror: usize,
	nodes: i32,
	nodeRoots: usize,
	twiddles: usize,
): void;
