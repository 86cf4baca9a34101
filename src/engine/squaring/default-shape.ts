// Predicts the fastest "shape" for a Fourier transform of a given length, and lists the similar shapes that tune.ts measures against it. A shape
// (transform/shape.ts) arranges the data as a matrix. It says how many radix-4 stages run along the rows and how many along the columns, and how many
// columns are processed together as a group. It does not affect the results, only the speed. All constants here come from measurements.
import { isWide, NARROW_GROUP_COLUMNS } from "../kernel/kernel.ts";
import { type KernelName, type LaneKernelName, lanesOf, variantOf } from "../kernel/variants.ts";
import { isSameShape, type Shape, shapesFor } from "../transform/shape.ts";

const GROUPS_PER_THREAD = 4;

/** Returns a shape that was within about 3 % of the fastest on the machines measured. */
export function defaultShape(length: number, kernel: KernelName | LaneKernelName, threads = 1): Shape {
	const { lanes, independentLanes } = variantOf(kernel);
	// "Wide" vectors are those of AVX-512.
	const wide = isWide(lanes);
	const groups = threads === 1 ? 1 : 2 ** Math.ceil(Math.log2(GROUPS_PER_THREAD * threads));
	// Longer transforms do not fit the third-level cache, so their columns are processed in groups of a fixed width.
	const isLong = length > (wide ? 1.5 : 1) * 2 ** 20;
	const groupColumnsIfLong = wide ? NARROW_GROUP_COLUMNS : 32;
	const bestRowStages = (stages: number, oddRadix: number): number => {
		// Short transforms do all stages in the row pass.
		if (stages <= 4) return stages;
		// Two rows should fit the second-level cache.
		if (wide) return Math.min(stages - 1, isLong ? 5 : 6);
		return Math.min(Math.max(stages - 2, oddRadix > 1 ? 5 : 4), 6);
	};
	const penalty = ({ points, oddRadix, columnStages, rowStages, columns, groupColumns }: Shape): number => {
		const bestGroupColumns = isLong ? groupColumnsIfLong : columns / groups;
		// `points` and `oddRadix` are the radices of the other stages. Without AVX-512, 8 and 7 beat 14 in long transforms, and lose in short ones.
		const isSlow = !wide && (length > 2 ** 16 ? points === 14 : points === 8 && oddRadix === 7);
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
