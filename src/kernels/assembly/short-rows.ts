// Transforms each row of the FFT's matrix, squares its points and transforms it back, if the rows have only 4 or 16
// vectors. For these, the loops and calls of the general code (row-pass.ts) would cost too much. This is AssemblyScript
// that is compiled to machine code, and the host sets the g_ variables (engine/kernel/kernel.ts). A row of 16 goes
// through these steps:
//
//   mixLanes()            the stage of the FFT that works across the lanes of each vector
//   forwardOuterStage()   a radix-4 stage, which splits the row into 4 nodes of 4 vectors
//   rowSquare()           the inner radix-4 stage, the squares, and the inverse inner stage
//   inverseOuterStage(), unmixLanes()
//
// The steps are functions, because the code must fit the processor's cache of decoded instructions.
//
// A point is squared together with the one at the conjugate root of unity. For most rows, those lie in reverse order in
// a "mirror row", so rows come in pairs. One or two "special" rows contain their own. rowSquare() goes forward from
// `data` and backward from `mirrorEnd`; the zeros are unused here:
//
//   rowSquare(data, mirrorEnd, 0, 0, nodes, twiddles of the nodes, twiddles of the row's inner stage, 0)
import { mixLanes, mixLanesMirrored, unmixLanes, unmixLanesMirrored } from "./row-fft.ts";
import { rowSquare, rowSquareWithin } from "./row-products.ts";
import { laneRootsOf, mirrorOfPair, pairAfter, rowAddress, rowOfPair, rowTwiddlesOf, specialRow } from "./rows.ts";
import { COMPLEX_BYTES, PROCESSOR, ROW_TWIDDLES_BYTES } from "./target.ts";

const COLUMNS = 16;
const NODES = 4;
const ROW_BYTES = COLUMNS * COMPLEX_BYTES;

export function hasShortRows(): bool {
	return PROCESSOR.hasRowsOfFour ? g_columns <= COLUMNS : g_columns == COLUMNS;
}

export function squareShortRows(): void {
	if (PROCESSOR.hasRowsOfFour && g_columns == 4) {
		if (g_specialRows > 1) squareSpecialRowsOfFour2();
		else squareSpecialRowsOfFour1();
		squarePairsOfFour();
		return;
	}
	squareRowsOfSixteen();
}

function squareRowsOfSixteen(): void {
	for (let special: i32 = 0; special < g_specialRows; special++) {
		const row = specialRow(special);
		const data = rowAddress(row);
		const laneRoots = laneRootsOf(row);
		const twiddles = rowTwiddlesOf(row);

		// There is nothing to prefetch, so pass `data` itself as the prefetch address (the last argument).
		mixLanes(data, COLUMNS, laneRoots, data);
		forwardOuterStage(data, twiddles);

		// Row 0 needs its own code, because its conjugate points are in an irregular order. In the other special row, the
		// second half mirrors the first.
		if (special == 0) squareFirstRow(data, g_scratch, twiddles);
		else rowSquareWithin(data, data + ROW_BYTES, 0, 0, NODES / 2, g_rowRoots, twiddles + ROW_TWIDDLES_BYTES, 0);
		inverseOuterStage(data, twiddles);
		unmixLanes(data, COLUMNS, laneRoots, data);
	}

	for (let pair: i32 = 0; pair < g_pairCount; pair++) {
		const row = rowOfPair(pair);
		const mirror = mirrorOfPair(pair);
		const nextPair = pairAfter(pair);
		const data = rowAddress(row);
		const laneRoots = laneRootsOf(row);
		const twiddles = rowTwiddlesOf(row);
		const mirrorData = rowAddress(mirror);
		const mirrorLaneRoots = laneRootsOf(mirror);
		const mirrorTwiddles = rowTwiddlesOf(mirror);
		// The next pair of rows: mixLanes() prefetches their first halves, and unmixLanes() their second halves.
		const nextRow: usize = g_main + rowOfPair(nextPair) * g_pitch;
		const nextMirror: usize = g_main + mirrorOfPair(nextPair) * g_pitch;

		mixLanes(data, COLUMNS, laneRoots, nextRow);
		mixLanesMirrored(mirrorData, COLUMNS, mirrorLaneRoots, nextMirror);
		forwardOuterStage(data, twiddles);
		forwardOuterStage(mirrorData, mirrorTwiddles);
		rowSquare(data, mirrorData + ROW_BYTES, 0, 0, NODES, g_rowRoots, twiddles + ROW_TWIDDLES_BYTES, 0);
		inverseOuterStage(data, twiddles);
		inverseOuterStage(mirrorData, mirrorTwiddles);
		unmixLanes(data, COLUMNS, laneRoots, nextRow + ROW_BYTES / 2);
		unmixLanesMirrored(mirrorData, COLUMNS, mirrorLaneRoots, nextMirror + ROW_BYTES / 2);
	}
}

// The first radix-4 stage of a row of 16 vectors, and its inverse, from ../generator/rows-of-sixteen.ts.
declare function forwardOuterStage(data: usize, twiddles: usize): void;
declare function inverseOuterStage(data: usize, twiddles: usize): void;
/** The equivalent of rowSquare() for row 0, which is not part of a pair. */
declare function squareFirstRow(data: usize, spareRow: usize, twiddles: usize): void;

// The whole row pass for rows of 4 vectors, from ../generator/rows-of-four.ts: for one special row, for two special
// rows, and for all pairs of rows.
declare function squareSpecialRowsOfFour1(): void;
declare function squareSpecialRowsOfFour2(): void;
declare function squarePairsOfFour(): void;
