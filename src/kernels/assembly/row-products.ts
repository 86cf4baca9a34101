// The pointwise multiplication between the forward and the inverse FFT (AssemblyScript), which row-pass.ts calls for
// each pair of rows. It chooses the generated code for the requested OPERATION: the points of the FFT are squared,
// multiplied by those of the matrix g_multiplier, or multiplied by the difference of the matrices g_multiplier and
// g_subtrahend (engine/kernel/kernel.ts).
import { OPERATION } from "../../engine/kernel/kernel.ts";

/** Whether the operation squares. OPERATION lists all kinds of squaring before the multiplications. */
export function isSquaring(operation: i32): bool {
	return operation < OPERATION.multiply;
}

/** Dispatches to rowSquare(), rowMultiply() or rowMultiplyDifference(), depending on the operation. */
export function rowProduct(
	operation: i32,
	data: usize,
	mirrorEnd: usize,
	factor: usize,
	factorEnd: usize,
	nodes: i32,
	nodeRoots: usize,
	twiddles: usize,
	prefetchOffset: usize,
): void {
	if (isSquaring(operation)) {
		rowSquare(data, mirrorEnd, 0, 0, nodes, nodeRoots, twiddles, prefetchOffset);
	} else if (operation == OPERATION.multiplyDifference) {
		rowMultiplyDifference(data, mirrorEnd, factor, factorEnd, nodes, nodeRoots, twiddles, prefetchOffset);
	} else {
		rowMultiply(data, mirrorEnd, factor, factorEnd, nodes, nodeRoots, twiddles, prefetchOffset);
	}
}

/**
 * Returns the address of a row of the second factor. If that factor is a difference of two matrices, the row is first
 * computed in `spareRow`.
 */
export function multiplierRow(row: i32, operation: i32, spareRow: usize): usize {
	// g_pitch is the number of bytes from one row to the next.
	const multiplier: usize = g_multiplier + row * g_pitch;
	if (operation != OPERATION.multiplyDifference) return multiplier;
	subtractRow(multiplier, g_subtrahend + row * g_pitch, spareRow);
	return spareRow;
}

// The vector code, from ../generator/row-stages.ts.

/**
 * Does the last stage of the FFT, the squares, and the first inverse stage, in place. Each point is processed together
 * with its mirror point, which has the complex conjugate root of unity.
 */
export declare function rowSquare(
	data: usize,
	/** The address of the end of the mirror row, which is read backwards. */
	mirrorEnd: usize,
	/** The equivalents of `data` and `mirrorEnd` in the second factor's matrix. Ignored when squaring. */
	factor: usize,
	factorEnd: usize,
	/** The length to process, in sub-FFTs of four vectors. */
	nodes: i32,
	/** Each twiddle factor is the product of a per-sub-FFT part, at `nodeRoots`, and a per-row part, at `twiddles`. */
	nodeRoots: usize,
	twiddles: usize,
	/** The distance in bytes from the data being processed to the data to prefetch. Only native kernels use it. */
	prefetchOffset: usize,
): void;
declare const rowMultiply: typeof rowSquare;
declare const rowMultiplyDifference: typeof rowSquare;
/** Like rowSquare(), for a row whose second half has the mirror points of its first half. */
export declare const rowSquareWithin: typeof rowSquare;

declare function subtractRow(minuend: usize, subtrahend: usize, difference: usize): void;
