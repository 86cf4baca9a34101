// Finds the rows of the FFT's matrix and their entries in the tables, for the other files of the kernel
// (AssemblyScript). The host has filled the tables, and set the g_ variables (engine/kernel/kernel.ts).
//
// A row can be squared only together with its mirror row, which has the complex conjugate roots of unity. So the rows
// come in pairs, except for one or two special rows, which are their own mirrors.
import { EVEN_BITS } from "../../engine/kernel/tables.ts";
import { I32_BYTES, PROCESSOR, ROW_TWIDDLES_BYTES, TWIDDLES_BYTES } from "./target.ts";

/** The size of a row's entry in g_laneRoots. */
declare const LANE_ROOTS_BYTES: i32;
/** An entry of g_pairs has the indices of a row and of its mirror row. */
const PAIR_BYTES = 2 * I32_BYTES;

export function rowOfPair(pair: i32): i32 {
	return load<i32>(g_pairs + pair * PAIR_BYTES);
}

export function mirrorOfPair(pair: i32): i32 {
	return load<i32>(g_pairs + pair * PAIR_BYTES, I32_BYTES);
}

/** Returns the index of the row pair to prefetch: the next one, or the same one if it is the last. */
export function pairAfter(pair: i32): i32 {
	return min(pair + 1, g_pairCount - 1);
}

/** The row index of the first (0) or the second (1) special row. */
export function specialRow(special: i32): i32 {
	return special == 0 ? 0 : g_secondSpecialRow;
}

/** The address of a row of the number that is being squared. */
export function rowAddress(row: i32): usize {
	return g_main + row * g_pitch;
}

/** The address of the row's twiddle factors for the stage that works across the lanes of a vector. */
export function laneRootsOf(row: i32): usize {
	return g_laneRoots + row * LANE_ROOTS_BYTES;
}

/**
 * Returns the address of a row's per-row twiddle factors, stored stage by stage. To keep the tables small, each twiddle
 * factor is computed as a per-row factor times a per-sub-FFT factor (nodeRootsOf()).
 */
export function rowTwiddlesOf(row: i32): usize {
	return g_rowTwiddles + row * g_rowStages * ROW_TWIDDLES_BYTES;
}

/** Prefetches a long row's twiddle factors. Like the row itself, they have left the cache since the last squaring. */
export function prefetchTablesOf(row: i32): void {
	if (PROCESSOR.hasLongRows && PROCESSOR.hasPrefetch) {
		prefetchRange(rowTwiddlesOf(row), g_rowStages * ROW_TWIDDLES_BYTES);
		prefetchRange(laneRootsOf(row), LANE_ROOTS_BYTES);
	}
}

/** From ../generator/long-rows.ts. */
declare function prefetchRange(data: usize, bytes: usize): void;

/** Returns the address of the per-sub-FFT twiddle factors for the sub-FFT with the index `node` in its row. */
export function nodeRootsOf(node: i32): usize {
	return g_rowRoots + node * TWIDDLES_BYTES;
}

/**
 * With independent lanes, all lanes have the same twiddle factors, so g_rowRoots has room for the whole factors of every
 * sub-FFT. Returns the address of a row's factors in the stage that has `nodes` sub-FFTs per row.
 */
export function wholeTwiddlesOf(row: i32, nodes: i32): usize {
	return g_rowRoots + (g_rows * ((nodes - 1) & EVEN_BITS) + row * nodes) * TWIDDLES_BYTES;
}
