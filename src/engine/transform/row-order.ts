// Says what each row of the FFT's matrix holds (shape.ts). The first stages, of the radices `points` and `oddRadix`,
// split the rows into equal ranges, called chunks, in an order that ../kernel/points.ts defines. Radix-4 stages follow,
// and leave each chunk in bit-reversed order.
//
// Before the FFT, a row holds successive words of the number. After the FFT along the columns, it holds one frequency,
// its "angle", with the root exp(2 pi i angle / rows). It is squared with its mirror row, which has the opposite angle.
// With 3 chunks of 4 rows:
//
//   row      0  1  2  3  |  4   5   6  7   |  8  9  10  11
//   angle    0  6  3  9  |  1   7   4  10  |  2  8  5   11
//   mirror   0  1  3  2  |  11  10  9  8   |  7  6  5   4       rows 0 and 1 are "special"
import { chunkOrder, chunkPositions } from "../kernel/points.ts";
import type { Shape } from "./shape.ts";

/**
 * Returns which part of the number each matrix row holds before the FFT, its "position": 0 for the lowest words, 1 for
 * the next, and so on. Positions can differ from row indices, because the prime-factor algorithm permutes its input.
 */
export function rowPositions({ points, oddRadix, columnStages }: Shape): number[] {
	const chunkRows = 4 ** columnStages;
	return chunkPositions(points, oddRadix).flatMap((position) =>
		Array.from({ length: chunkRows }, (_, row) => position * chunkRows + row),
	);
}

/**
 * Returns the index of the first word in one SIMD lane of the row with this position. With 4 columns and 2 lanes,
 * position 1 has the words 16 to 23 in lane 0, and 24 to 31 in lane 1.
 */
export function firstWordOf({ lanesPerResidue, columns }: Shape, position: number, lane: number): number {
	// A complex number holds two words.
	const wordsPerLane = 2 * columns;
	// If each lane holds a separate number, lanesPerResidue is 1, and all lanes begin at the same word.
	const earlierLanes = position * lanesPerResidue + (lane % lanesPerResidue);
	return wordsPerLane * earlierLanes;
}

/**
 * Returns each row's "angle", the frequency that it holds after the FFT along the columns. After only some of the
 * radix-4 `stages`, a whole range of rows shares one angle: in the file header's example, 0 stages give 0, 1, 2 for the
 * three chunks.
 */
export function rowAngles(shape: Shape, stages: number = shape.columnStages): number[] {
	const chunkRows = 4 ** stages;
	return chunkOrder(shape.points, shape.oddRadix).flatMap((chunkAngle) =>
		Array.from({ length: chunkRows }, (_, row) => chunkAngle + shape.chunks * reverseBits(row, chunkRows)),
	);
}

/** Returns the pairs of rows with opposite frequencies, lower row first. Rows that pair with themselves are omitted. */
export function rowPairs(shape: Shape): (readonly [row: number, mirror: number])[] {
	return [...mirrorRows(shape).entries()].filter(([row, mirror]) => row < mirror);
}

/** Returns the rows that are their own mirrors: row 0, and one more if the number of rows is even. */
export function specialRowsOf(shape: Shape): number[] {
	return mirrorRows(shape).filter((mirror, row) => mirror === row);
}

function mirrorRows(shape: Shape): number[] {
	const angles = rowAngles(shape);
	const rowOfAngle = new Map(angles.map((angle, row) => [angle, row]));
	return angles.map((angle) => rowOfAngle.get((shape.rows - angle) % shape.rows)!);
}

/** The bit-reversal permutation of a power of 2 of elements. For 8, it is 0 4 2 6 1 5 3 7. */
export function reverseBits(index: number, count: number): number {
	let reversed = 0;
	for (let bit = 1; bit < count; bit *= 2) reversed = 2 * reversed + ((index & bit) === 0 ? 0 : 1);
	return reversed;
}

/**
 * Returns a row's index in the carry's tables, which are arrays [row in the band][band] because the kernel carries one
 * row of every band (range of rows) at a time. With 3 bands of 2 rows, the row order is 0 2 4 1 3 5.
 */
export function rowIndex({ rows, points: bands }: Shape, row: number): number {
	const bandRows = rows / bands;
	return (row % bandRows) * bands + Math.floor(row / bandRows);
}

/**
 * Returns the index of a matrix element in a table laid out as [column group][row in the band][column in the
 * group][band].
 */
export function vectorIndex({ rows, points: bands, groupColumns }: Shape, row: number, column: number): number {
	const bandRows = rows / bands;
	let index = Math.floor(column / groupColumns);
	index = index * bandRows + (row % bandRows);
	index = index * groupColumns + (column % groupColumns);
	return index * bands + Math.floor(row / bandRows);
}
