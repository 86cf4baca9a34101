// Lists the ways in which an FFT of a given length can be divided into stages: its shapes.
// squaring/tune.ts measures which one is the fastest.
//
// The N words of a residue form N / 2 complex numbers, which are stored as a matrix of vectors with
// L lanes. The stages along its columns are a DFT of T points, up to two stages of odd radices
// with the product F, and `columnStages` stages of radix 4. The rows then have one stage across the
// lanes and `rowStages` stages of radix 4. So N = 2 * rows * L * columns, with rows = T * F *
// 4^columnStages and columns = 4^rowStages. If each lane holds a separate residue, L counts as 1.
import { chunkOrder, chunkPositions, POINT_COUNTS, WIDE_POINT_COUNTS } from "../kernel/points.ts";
import { isWide } from "../kernel/kernel.ts";

export interface Shape {
	/**
	 * T and F, which is 1 without an odd stage. Their product is the number of chunks: the ranges of
	 * rows that their stages produce.
	 */
	readonly points: number;
	readonly oddRadix: number;
	readonly chunks: number;
	readonly columnStages: number;
	readonly rowStages: number;
	readonly rows: number;
	readonly columns: number;
	/**
	 * The stages along the columns work on a group of this many columns at a time, which should fit
	 * the cache.
	 */
	readonly groupColumns: number;
	readonly groups: number;
	/** N, the number of words of the residue. */
	readonly length: number;
	/** L, the number of doubles in a vector. */
	readonly lanes: number;
	/** Whether each lane holds a different residue. */
	readonly independentLanes: boolean;
	/**
	 * The number of lanes in a vector that belong to the same residue: 1 with independent lanes,
	 * otherwise L.
	 */
	readonly lanesPerResidue: number;
}

/**
 * The pairs of T and F for all kernels. Those that this file does not list were slower in
 * measurements than these, or than the same length without F.
 */
const RADIX_PAIRS: readonly (readonly [points: number, oddRadix: number])[] = [
	...POINT_COUNTS.map((points) => [points, 1] as const),
	[3, 3],
	[6, 3],
	[5, 3],
	[6, 5],
	[7, 3],
	[6, 7],
	[5, 5],
	[10, 5],
];

/**
 * Further pairs for a single residue. The carry is fastest with T = 4 and 8, which outweighs the
 * odd stages in all but short transforms.
 */
const LONG_RADIX_PAIRS: typeof RADIX_PAIRS = [
	[7, 5],
	...[5, 7, 9, 25, 35, 63, 75].flatMap((oddRadix) => [4, 8].map((points) => [points, oddRadix] as const)),
];

const MIN_GROUP_COLUMNS = 4;

/** Returns all shapes for this length that may be the fastest. */
export function shapesFor(length: number, lanes: number, independentLanes = false): Shape[] {
	const shapes: Shape[] = [];
	const lanesPerResidue = independentLanes ? 1 : lanes;
	const wide = isWide(lanes) && !independentLanes ? WIDE_POINT_COUNTS.map((points) => [points, 1] as const) : [];
	for (const [points, oddRadix] of [...wide, ...RADIX_PAIRS, ...(independentLanes ? [] : LONG_RADIX_PAIRS)]) {
		const chunks = points * oddRadix;
		// The radix-4 stages must account for the rest of the length, and the rows need at least one.
		const stages = Math.log2(length / 2 / chunks / lanesPerResidue) / 2;
		if (!Number.isInteger(stages) || stages < 1) continue;
		for (let columnStages = 0; columnStages < stages; columnStages++) {
			const rowStages = stages - columnStages;
			const rows = chunks * 4 ** columnStages;
			const columns = 4 ** rowStages;
			const matrix = { points, oddRadix, chunks, columnStages, rowStages, rows, columns };
			for (let groupColumns = columns; groupColumns >= Math.min(columns, MIN_GROUP_COLUMNS); groupColumns /= 2) {
				shapes.push({
					length,
					lanes,
					independentLanes,
					lanesPerResidue,
					...matrix,
					groupColumns,
					groups: columns / groupColumns,
				});
			}
		}
	}
	return shapes;
}

type ShapeIdentity = Pick<Shape, "points" | "columnStages" | "groupColumns">;

/** Whether two shapes for the same length and kernel are the same. */
export function isSameShape(a: ShapeIdentity, b: ShapeIdentity): boolean {
	return a.points === b.points && a.columnStages === b.columnStages && a.groupColumns === b.groupColumns;
}

/** The longest transform in words. */
export const MAX_LENGTH = 2 ** 24;

/**
 * The shortest useful lengths that are powers of 2 times 1, 3, 5, 7, 9, 15, 21, 25, 35, 63 and 75.
 * Shorter ones are no faster than the next longer length.
 */
const SHORTEST_OF_ODD_PARTS = [128, 96, 160, 224, 1152, 30_720, 5376, 12_800, 35 * 2 ** 17, 63 * 2 ** 16, 75 * 2 ** 16];

/**
 * All lengths, in ascending order. Every kernel supports each of them, except that native-512 lacks
 * four of the shortest.
 */
export const LENGTHS: readonly number[] = SHORTEST_OF_ODD_PARTS.flatMap((shortest) => {
	const doublings = Math.floor(Math.log2(MAX_LENGTH / shortest));
	return Array.from({ length: doublings + 1 }, (_, i) => shortest * 2 ** i);
}).toSorted((a, b) => a - b);

/**
 * The number is cut into as many successive parts as there are rows. Returns which of them each row
 * holds.
 */
export function rowPositions({ points, oddRadix, columnStages }: Shape): number[] {
	const chunkRows = 4 ** columnStages;
	return chunkPositions(points, oddRadix).flatMap((position) =>
		Array.from({ length: chunkRows }, (_, row) => position * chunkRows + row),
	);
}

/**
 * Returns the pairs of rows whose points have conjugate roots; the kernel must square such a row
 * and its "mirror" together. In chunk 0, each octave of rows (2-3, 4-7, 8-15 ...) is its own mirror
 * in reverse order. Every other chunk has a mirror chunk, possibly itself, with the mirror rows in
 * reverse order.
 */
export function rowPairs(shape: Shape): (readonly [row: number, mirror: number])[] {
	const { chunks } = shape;
	const order = chunkOrder(shape.points, shape.oddRadix);
	const chunkRows = 4 ** shape.columnStages;
	const pairs: (readonly [number, number])[] = [];
	for (let octave = 2; octave < chunkRows; octave *= 2) {
		for (let i = 0; i < octave / 2; i++) pairs.push([octave + i, 2 * octave - 1 - i]);
	}
	for (let chunk = 1; chunk < chunks; chunk++) {
		const mirror = order.indexOf((chunks - (order[chunk] ?? 0)) % chunks);
		if (mirror < chunk) continue;
		const count = mirror === chunk ? Math.floor(chunkRows / 2) : chunkRows;
		for (let i = 0; i < count; i++) pairs.push([chunk * chunkRows + i, mirror * chunkRows + chunkRows - 1 - i]);
	}
	return pairs;
}

/**
 * Returns the special rows, which are their own mirrors: row 0, with the root 1, and if the number
 * of rows is even, the row with the root -1.
 */
export function specialRowsOf(shape: Shape): readonly number[] {
	if (shape.rows % 2 !== 0) return [0];
	return [0, shape.columnStages > 0 ? 1 : chunkOrder(shape.points, shape.oddRadix).indexOf(shape.chunks / 2)];
}
