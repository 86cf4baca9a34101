// Predicts the fastest "shape" for the Fourier transform with which the engine squares large
// numbers. It also lists the similar shapes that tune.ts times against that prediction, and decides
// whether a transform is long enough for several threads. The numbers in this file come from
// measurements.
//
// A transform of `length` words (pieces of the number) arranges them as a matrix, and runs in
// stages: first along the columns, then along the rows. A shape (transform/shape.ts) says how many
// stages go in each direction, and how many columns are processed together as a "group". All shapes
// of one length compute the same thing, but use the caches differently. The best one also depends
// on the "kernel", the build of the transform's code for a certain SIMD width.
import { isWide, NARROW_GROUP_BYTES } from "../kernel/kernel.ts";
import { isNative, type KernelName, type LaneKernelName, lanesOf, variantOf } from "../kernel/variants.ts";
import { isSameShape, type Shape, shapesFor } from "../transform/shape.ts";

/** Threads share the work by groups of columns. */
const GROUPS_PER_THREAD = 4;
/** Longer transforms do not fit the third-level cache, and are fastest with narrow groups. */
const MAX_CACHED_LENGTH = { avx512: 1.5 * 2 ** 20, other: 2 ** 20 };
/** The width of those groups in WebAssembly, which cannot prefetch. */
const WASM_GROUP_COLUMNS = 32;
/** In a product of polynomials, up to two rows are much slower than the others. */
const POLYNOMIAL_ROWS = 40;

/**
 * Returns a shape that was within about 3 % of the fastest on the machines measured. The kernel may
 * be one that squares several numbers at once.
 */
export function defaultShape(
	length: number,
	kernel: KernelName | LaneKernelName,
	threads = 1,
	isForPolynomials = false,
): Shape {
	const { lanes: doublesPerVector, independentLanes: squaresSeveralNumbers } = variantOf(kernel);
	const isAvx512 = isWide(doublesPerVector);
	const fitsCache = length <= MAX_CACHED_LENGTH[isAvx512 ? "avx512" : "other"];
	const narrowGroupColumns = isNative(kernel) ? NARROW_GROUP_BYTES / (16 * doublesPerVector) : WASM_GROUP_COLUMNS;
	const groups = threads === 1 ? 1 : 2 ** Math.ceil(Math.log2(GROUPS_PER_THREAD * threads));
	const startsSlowly = (shape: Shape): boolean =>
		hasSeparateOddStages(shape) !== prefersSeparateOddStages(shape, isNative(kernel), isAvx512, fitsCache);
	const penalty = (shape: Shape): number => {
		const rowStagesError = Math.abs(shape.rowStages - bestRowStages(shape, isAvx512, fitsCache));
		const bestGroupColumns = fitsCache ? shape.columns / groups : narrowGroupColumns;
		const groupError = Math.abs(Math.log2(shape.groupColumns / bestGroupColumns));
		const missingRows = isForPolynomials ? Math.max(0, POLYNOMIAL_ROWS - shape.rows) : 0;
		// The weights rank the criteria: first have enough rows and avoid a slow start, then match the
		// row stages, then the width of the groups.
		return 1_000 * (missingRows + Number(startsSlowly(shape))) + 100 * rowStagesError + groupError;
	};
	const [best] = shapesFor(length, doublesPerVector, squaresSeveralNumbers).toSorted((a, b) => penalty(a) - penalty(b));
	if (best === undefined) throw new RangeError(`no transform has ${length} words`);
	return best;
}

/**
 * How many of the shape's radix-4 stages should run along the rows. Each makes a row four times as
 * long, and two rows should fit the second-level cache.
 */
function bestRowStages(shape: Shape, isAvx512: boolean, fitsCache: boolean): number {
	const { columnStages, rowStages, oddRadix } = shape;
	const stages = columnStages + rowStages;
	if (stages <= 4) return stages;
	const max = isAvx512 && !fitsCache ? 5 : 6;
	// With AVX-512, at least one stage is left for the columns. Otherwise at least two are, if the
	// rows still get 4 (5 with a stage of odd radix). Separate odd stages count among these.
	const all = stages + (hasSeparateOddStages(shape) ? Math.floor(Math.log2(oddRadix) / 2) : 0);
	const wanted = isAvx512 ? all - 1 : Math.max(all - 2, oddRadix > 1 ? 5 : 4);
	return Math.min(wanted, stages, max);
}

/** Whether the first stage has radix 4 or 8, and leaves the length's odd factors to later ones. */
function hasSeparateOddStages({ points: firstRadix, oddRadix }: Shape): boolean {
	return oddRadix > 1 && (firstRadix === 4 || firstRadix === 8);
}

/**
 * Such shapes are slower in short transforms, and with AVX-512 no faster in those that do not fit
 * the cache. WebAssembly uses them only to avoid a first stage of radix 7 or 14.
 */
function prefersSeparateOddStages(
	{ length }: Shape,
	isMachineCode: boolean,
	isAvx512: boolean,
	fitsCache: boolean,
): boolean {
	if (isAvx512) return length > 2 ** 17 && fitsCache;
	return isMachineCode ? length > 2 ** 15 : length > 2 ** 16 && length % 7 === 0;
}

/**
 * The default shape, then those close to it: at most one column stage more or less, and at most
 * four times as many or as few groups.
 */
export function candidateShapes(length: number, kernel: KernelName, threads: number): Shape[] {
	const standard = defaultShape(length, kernel, threads);
	const isSimilar = (shape: Shape) =>
		Math.abs(shape.columnStages - standard.columnStages) <= 1 &&
		Math.abs(Math.log2(shape.groups / standard.groups)) <= 2;
	return [
		standard,
		...shapesFor(length, lanesOf(kernel)).filter((shape) => isSimilar(shape) && !isSameShape(shape, standard)),
	];
}

/**
 * In shorter transforms, threads lose more by waiting for each other on a busy machine than they
 * gain on an idle one.
 */
const MIN_THREADED_LENGTH = 98_304;

export function usefulThreads(length: number, threads: number): number {
	return length < MIN_THREADED_LENGTH ? 1 : threads;
}
