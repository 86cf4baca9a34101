// Predicts the fastest "shape" for a Fourier transform of a given length, and lists the similar shapes that tune.ts measures against it. A shape
// (transform/shape.ts) arranges the data as a matrix, and affects only the speed. Along the columns run a first stage of radix `points`, an optional
// one of radix `oddRadix`, and `columnStages` of radix 4; they work on `groupColumns` columns at a time. Along the rows run `rowStages` of radix 4.
// The "kernel" is the build of the transform's code, with vectors of `lanes` doubles. All constants here come from measurements.
import { isWide, NARROW_GROUP_COLUMNS } from "../kernel/kernel.ts";
import { type KernelName, type LaneKernelName, lanesOf, variantOf } from "../kernel/variants.ts";
import { isSameShape, type Shape, shapesFor } from "../transform/shape.ts";

/** Threads share the work by groups of columns. */
const GROUPS_PER_THREAD = 4;

/** Returns a shape that was within about 3 % of the fastest on the machines measured. */
export function defaultShape(length: number, kernel: KernelName | LaneKernelName, threads = 1): Shape {
	const { lanes, independentLanes } = variantOf(kernel);
	const isAvx512 = isWide(lanes);
	const groups = threads === 1 ? 1 : 2 ** Math.ceil(Math.log2(GROUPS_PER_THREAD * threads));
	// Longer transforms do not fit the third-level cache, so their columns are processed in groups of a fixed width.
	const isLong = length > (isAvx512 ? 1.5 : 1) * 2 ** 20;
	const groupColumnsIfLong = isAvx512 ? NARROW_GROUP_COLUMNS : 32;
	const bestRowStages = (stages: number, oddRadix: number): number => {
		// Short transforms do all stages in the row pass.
		if (stages <= 4) return stages;
		// Two rows should fit the second-level cache.
		if (isAvx512) return Math.min(stages - 1, isLong ? 5 : 6);
		return Math.min(Math.max(stages - 2, oddRadix > 1 ? 5 : 4), 6);
	};
	const penalty = ({ points, oddRadix, columnStages, rowStages, columns, groupColumns }: Shape): number => {
		const bestGroupColumns = isLong ? groupColumnsIfLong : columns / groups;
		// Some lengths can start with radix 14, or with 8 and then 7. Without AVX-512, 14 is slower in long transforms, and 8 with 7 in short ones.
		const isSlow = !isAvx512 && (length > 2 ** 16 ? points === 14 : points === 8 && oddRadix === 7);
		// The weights rank the criteria: first avoid slow radices, then match the row stages, then the width of the groups.
		return (
			(isSlow ? 1_000 : 0) +
			100 * Math.abs(rowStages - bestRowStages(columnStages + rowStages, oddRadix)) +
			Math.abs(Math.log2(groupColumns / bestGroupColumns))
		);
	};
	const [best] = shapesFor(length, lanes, independentLanes).toSorted((a, b) => penalty(a) - penalty(b));
	if (best === undefined) throw new RangeError(`no transform has ${length} words`);
	return best;
}

/** The default shape, then those close to it: at most one column stage more or less, and groups at most four times as wide or as narrow. */
export function candidateShapes(length: number, kernel: KernelName, threads: number): Shape[] {
	const standard = defaultShape(length, kernel, threads);
	const isSimilar = (shape: Shape) =>
		Math.abs(shape.columnStages - standard.columnStages) <= 1 && Math.abs(Math.log2(shape.groups / standard.groups)) <= 2;
	return [standard, ...shapesFor(length, lanesOf(kernel)).filter((shape) => isSimilar(shape) && !isSameShape(shape, standard))];
}

/** In shorter transforms, threads lose more by waiting for each other on a busy machine than they gain on an idle one. */
const MIN_THREADED_LENGTH = 98_304;

export function usefulThreads(length: number, threads: number): number {
	return length < MIN_THREADED_LENGTH ? 1 : threads;
}
