// The row pass (row-pass.ts) for rows of 64 vectors, in AssemblyScript. It runs the same stages as the general code, but
// calls them directly, and ends like a long row (long-rows.ts), whose last stages work on both rows of a pair at once.
import { processPiece } from "./long-rows.ts";
import { mixLanes, mixLanesMirrored, unmixLanes, unmixLanesMirrored } from "./row-fft.ts";
import { rowForwardStage, rowInverseStage } from "./row-fft.ts";
import { laneRootsOf, rowAddress, rowTwiddlesOf } from "./rows.ts";
import { COMPLEX_BYTES, ROW_TWIDDLES_BYTES } from "./target.ts";

const COLUMNS = 64;
const ROW_BYTES = COLUMNS * COMPLEX_BYTES;

/** Runs the row pass on one pair of rows, and prefetches the rows at `nextRow` and `nextMirror`. */
export function processPairOf64(operation: i32, row: i32, mirror: i32, nextRow: usize, nextMirror: usize): void {
	const data = rowAddress(row);
	const mirrorData = rowAddress(mirror);
	const twiddles = rowTwiddlesOf(row);
	const mirrorTwiddles = rowTwiddlesOf(mirror);

	mixLanes(data, COLUMNS, laneRootsOf(row), nextRow);
	mixLanesMirrored(mirrorData, COLUMNS, laneRootsOf(mirror), nextMirror);
	rowForwardStage(data, 1, ROW_BYTES / 4, g_rowRoots, twiddles);
	rowForwardStage(mirrorData, 1, ROW_BYTES / 4, g_rowRoots, mirrorTwiddles);

	processPiece(operation, data, mirrorData + ROW_BYTES, 0, COLUMNS / 16, twiddles + ROW_TWIDDLES_BYTES, 0);

	rowInverseStage(data, 1, ROW_BYTES / 4, g_rowRoots, twiddles);
	rowInverseStage(mirrorData, 1, ROW_BYTES / 4, g_rowRoots, mirrorTwiddles);
	unmixLanes(data, COLUMNS, laneRootsOf(row), nextRow + ROW_BYTES / 2);
	unmixLanesMirrored(mirrorData, COLUMNS, laneRootsOf(mirror), nextMirror + ROW_BYTES / 2);
}
