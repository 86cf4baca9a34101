// Lists the ways in which an FFT of a given length can be divided into stages: its shapes. squaring/tune.ts measures
// which one is the fastest.
//
// The N words of a residue form N / 2 complex numbers, which are stored as a matrix of vectors with L lanes. The stages
// along its columns are a DFT of T points, up to two stages of odd radices with the product F, and `columnStages`
// stages of radix 4. The rows then have one stage across the lanes and `rowStages` stages of radix 4. So
// N = 2 * rows * L * columns, with rows = T * F * 4^columnStages and columns = 4^rowStages. If each lane holds a
// separate residue, L counts as 1.
//
// For example, with L = 4, one shape for 6,144 words has T = 3, F = 1, and two radix-4 stages in each direction: 48
// rows and 16 columns. docs/design/arithmetic.md has a picture.
import { lanePointCounts, MAX_ODD_RADIX_OF_LANES, POINT_COUNTS, WIDE_POINT_COUNTS } from "../kernel/points.ts";
import { isWide } from "../kernel/kernel.ts";

export interface Shape {
	/** T in the file header: the radix of the first stage. It splits the rows into this many ranges, called bands. */
	readonly points: number;
	/** F, the product of the odd stages' radices, or 1 if there is no odd stage. */
	readonly oddRadix: number;
	/**
	 * The number of row ranges ("chunks") that are transformed independently after the first stage and the odd stages. It
	 * equals points * oddRadix.
	 */
	readonly chunks: number;
	readonly columnStages: number;
	readonly rowStages: number;
	readonly rows: number;
	readonly columns: number;
	/** The stages along the columns work on a group of this many columns at a time, which should fit the cache. */
	readonly groupColumns: number;
	readonly groups: number;
	/** N, the number of words of the residue. */
	readonly length: number;
	/** L, the number of doubles in a vector. */
	readonly lanes: number;
	/** Whether each lane holds a different residue. */
	readonly independentLanes: boolean;
	/** The number of lanes in a vector that belong to the same residue: 1 with independent lanes, otherwise L. */
	readonly lanesPerResidue: number;
}

/**
 * The pairs of first-stage radix T and odd radix F. Pairs that this file omits measured slower than the
 * listed ones, or than the same length without an odd stage.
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
 * Further radix pairs, mostly for long transforms. Carry propagation is fastest with a first stage of
 * radix 4 or 8, which outweighs the cost of the odd stages in all but short transforms.
 */
const LONG_RADIX_PAIRS: typeof RADIX_PAIRS = [
	[7, 5],
	...[5, 7, 9, 15, 25, 33, 35, 45, 63, 65, 75, 105].flatMap((oddRadix) =>
		[4, 8].map((points) => [points, oddRadix] as const),
	),
];

/** Further radix pairs for vectors of up to 256 bits. They pay off only beyond MAX_SHORT_LENGTH. */
const NARROW_RADIX_PAIRS: typeof RADIX_PAIRS = [3, 21].flatMap((oddRadix) =>
	[4, 8].map((points) => [points, oddRadix] as const),
);

const MAX_SHORT_LENGTH = 2 ** 14;

/** Up to MAX_MIDDLE_LENGTH, these pairs give some lengths one odd stage instead of two, and longer rows. */
const MIDDLE_RADIX_PAIRS: typeof RADIX_PAIRS = [
	[5, 9],
	[10, 9],
	[7, 15],
];
const MAX_MIDDLE_LENGTH = 2 ** 20;

/** Further radix pairs for AVX-512. */
const WIDE_RADIX_PAIRS: typeof RADIX_PAIRS = WIDE_POINT_COUNTS.map((points) => [points, 1] as const);

/** With AVX-512, these pairs give single lengths fewer stages along the columns, and longer rows. */
const WIDE_PAIRS_BY_LENGTH: Readonly<Record<number, typeof RADIX_PAIRS>> = {
	[336 * 1024]: [[3, 7]],
	[840 * 1024]: [[6, 35]],
	[1120 * 1024]: [[10, 7]],
	[1344 * 1024]: [[4, 21]],
	[1440 * 1024]: [[10, 9]],
	[1680 * 1024]: [[7, 15]],
	[2400 * 1024]: [[6, 25]],
	[3360 * 1024]: [[6, 35]],
};

const MIN_GROUP_COLUMNS = 4;

/** Returns all shapes for this length that may be the fastest. */
export function shapesFor(length: number, lanes: number, independentLanes = false): Shape[] {
	const shapes: Shape[] = [];
	const lanesPerResidue = independentLanes ? 1 : lanes;
	for (const [points, oddRadix] of radixPairsFor(length, lanes, independentLanes)) {
		const chunks = points * oddRadix;
		// Skip these radices unless the remaining factor of the length is a power of 4, with at least one radix-4 stage for
		// the rows.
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

function radixPairsFor(length: number, lanes: number, independentLanes: boolean): typeof RADIX_PAIRS {
	if (independentLanes) return laneRadixPairs(lanes);
	const pairs = [...RADIX_PAIRS, ...LONG_RADIX_PAIRS, ...(length <= MAX_MIDDLE_LENGTH ? MIDDLE_RADIX_PAIRS : [])];
	if (isWide(lanes)) return [...WIDE_RADIX_PAIRS, ...pairs, ...(WIDE_PAIRS_BY_LENGTH[length] ?? [])];
	return length > MAX_SHORT_LENGTH ? [...pairs, ...NARROW_RADIX_PAIRS] : pairs;
}

/** Pairs without an odd stage come first, because defaultShape() breaks ties by the order of this list. */
function laneRadixPairs(lanes: number): typeof RADIX_PAIRS {
	const firstRadices = lanePointCounts(lanes);
	const withOddStage = [...RADIX_PAIRS, ...LONG_RADIX_PAIRS, [4, 3] as const].filter(
		([points, oddRadix]) => firstRadices.includes(points) && oddRadix > 1 && oddRadix <= MAX_ODD_RADIX_OF_LANES,
	);
	return [...firstRadices.map((points) => [points, 1] as const), ...withOddStage];
}

type ShapeIdentity = Pick<Shape, "points" | "columnStages" | "groupColumns">;

/** Whether two shapes for the same length and kernel are the same. */
export function isSameShape(a: ShapeIdentity, b: ShapeIdentity): boolean {
	return a.points === b.points && a.columnStages === b.columnStages && a.groupColumns === b.groupColumns;
}

/**
 * The longest transform in words. It exceeds what the largest exponent needs, which leaves longer transforms for
 * recovering from an error and for confirming a prime.
 */
export const MAX_LENGTH = 28 * 2 ** 20;

/**
 * For each supported odd factor m (1, 3, 5, 7, 9, 15, 21, 25 ...), the shortest useful transform length m * 2^n.
 * Shorter ones are no faster than the next longer length.
 */
const SHORTEST_OF_ODD_PARTS = [
	128,
	96,
	160,
	224,
	1152,
	30_720,
	5376,
	12_800,
	33 * 2 ** 18,
	35 * 2 ** 15,
	45 * 2 ** 11,
	63 * 2 ** 16,
	65 * 2 ** 17,
	75 * 2 ** 15,
	105 * 2 ** 13,
];

/**
 * All transform lengths, in ascending order. Every kernel supports each of them, except that native-512 lacks four of
 * the shortest.
 */
export const LENGTHS: readonly number[] = SHORTEST_OF_ODD_PARTS.flatMap((shortest) => {
	const doublings = Math.floor(Math.log2(MAX_LENGTH / shortest));
	return Array.from({ length: doublings + 1 }, (_, i) => shortest * 2 ** i);
}).toSorted((a, b) => a - b);
