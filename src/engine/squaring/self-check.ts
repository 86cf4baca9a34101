// The self-check of a kernel, one build of the Fourier transform that squares large numbers: it runs each of its
// operations once, and compares every bit of the result with BigInt's.
//
// Which parts of a kernel's code run depends on the "shape" of the transform (../transform/shape.ts): the data is a
// matrix of SIMD vectors. Its columns get a first stage of the radix `points`, up to two odd stages whose radices
// multiply to `oddRadix`, and `columnStages` stages of radix 4. Its rows get `rowStages` of radix 4. BigInt is too slow
// for the real shape, so shapesToCheck() finds ones that run the same code with fewer stages of radix 4, and the caller
// passes each to agreesWithBigInt().
import { maxLengthWithSplitterTable, maxLengthWithWeightTable } from "../kernel/tables.ts";
import { COPRIME_STAGES } from "../kernel/points.ts";
import type { KernelName, LaneKernelName } from "../kernel/variants.ts";
import { BigIntSquarer } from "./bigint-squarer.ts";
import { type Shape, shapesFor } from "../transform/shape.ts";
import { NO_SLOT, type Sum } from "./polynomial-squarer.ts";
import { ROUND_OFF_LIMIT } from "./squarer.ts";
import { LaneSquarer } from "./transform-squarer.ts";

/**
 * The check squares twice to cover both code paths: the first squaring measures the round-off of all words, and the
 * second only samples it.
 */
const CHECK_SQUARINGS = 2;
/** The transform splits the test number into words of this size, about as in a real test. */
const BITS_PER_WORD = 19;
/** The check stores numbers in two slots, the memory cells of a squarer. */
const [A, B] = [0, 1];
const SLOT_COUNT = 2;
/**
 * Where the self-check's polynomial product stores its coefficients: one goes to slot A, and the rest are discarded. A
 * length of 12 exercises FFT stages of both radix 3 and radix 4.
 */
const RESULT_SLOTS = Array.from({ length: 12 }, (_, power) => (power === 1 ? A : NO_SLOT));
/** A sum with every kind of term: A := A (A + A) + A A + A + A - A. */
const CHECK_SUM: Sum = {
	to: A,
	products: [
		[A, A, A],
		[A, A, NO_SLOT],
	],
	plus: [A, A],
	minus: [A],
};

/**
 * Whether the kernel's results match BigInt's. If each SIMD lane holds a separate number, each is compared with its own
 * reference.
 */
export function agreesWithBigInt(
	kernel: KernelName | LaneKernelName,
	shape: Shape,
	multipliesPolynomials: boolean,
): boolean {
	// Odd, so that the words have two different sizes, as with a prime exponent.
	const exponent = 2 * Math.floor((BITS_PER_WORD * shape.length) / 2) + 1;
	const numberCount = shape.independentLanes ? shape.lanes : 1;
	const references = Array.from({ length: numberCount }, () => new BigIntSquarer(exponent, SLOT_COUNT));
	const shifts = references.map((_, lane) => revealingShift(shape.length) + lane);

	// The start value is a power of 3 with almost as many bits as fit. Its bits have no pattern.
	const start = 3n ** BigInt(Math.floor((exponent - shape.lanes) / Math.log2(3)));
	references.forEach((reference, lane) => reference.load(start << BigInt(lane)));

	const squarer = new LaneSquarer({
		exponents: references.map(() => exponent),
		shape,
		kernel,
		slots: SLOT_COUNT,
		coefficients: multipliesPolynomials ? RESULT_SLOTS.length : 0,
	});
	try {
		squarer.load(references.map((reference) => reference.readBytes()));
		squarer.squareMinusTwo(CHECK_SQUARINGS, shifts);
		references.forEach((reference, lane) => reference.squareMinusTwo(CHECK_SQUARINGS, shifts[lane]!));
		for (const each of [squarer, ...references]) runMultiplications(each, multipliesPolynomials);

		const results = squarer.read();
		const isSame = references.every((reference, lane) => Buffer.compare(reference.readBytes(), results[lane]!) === 0);
		return isSame && squarer.takeRoundOff() < ROUND_OFF_LIMIT;
	} finally {
		squarer.close();
	}
}

/** Runs each kind of multiplication on the previous result, so that any error reaches the final value. */
function runMultiplications(squarer: LaneSquarer | BigIntSquarer, multipliesPolynomials: boolean): void {
	// The squarer's value x becomes (3 x^2)^2, and keep() copies it to a slot.
	squarer.raise(Uint8Array.of(1, 0));
	squarer.keep(A);

	if (multipliesPolynomials) {
		// Spread the generator, because the multiplication runs only while it is iterated.
		void [...squarer.multiplyPolynomials([A, A], [A, A], RESULT_SLOTS)];
		squarer.sumProducts([CHECK_SUM]);
	}

	squarer.multiplyByKept(A);
	squarer.keep(B);

	// Multiply by the difference of the two slots: x := x (A - B).
	squarer.multiplyByKept(A, B);
}

/**
 * Returns a shift (bit rotation) that exposes errors in the "- 2" of a Lucas-Lehmer step. The shift doubles with each
 * squaring, and is chosen so that the subtraction hits an odd word in the first step and an even word in the second.
 * Both are far from word 0, whose roots of unity are all 1 and would hide errors.
 */
function revealingShift(words: number): number {
	const oddWord = 2 * Math.floor(words / 5) + 1;
	return Math.ceil((BITS_PER_WORD * oddWord) / 2);
}

/**
 * Up to this many row stages, each count is checked as a separate code path. More stages use the code for long rows.
 */
const ORDINARY_ROW_STAGES = 3;
/**
 * To save time, the additional self-checks for long rows and long columns run only if their FFT is at least this many
 * times shorter than the real one.
 */
const MIN_LENGTH_RATIO = 16;

/** Returns small shapes that together exercise the same code paths as `shape`. */
export function shapesToCheck(shape: Shape): Shape[] {
	const { length, lanes, rowStages, columnStages } = shape;
	if (shape.independentLanes) return [smallestEquivalent(shape)];

	// The kernel has separate code for long rows and for long columns. Check each with its own shape, because a shape
	// with both would take too long.
	const withLongRows = rowStages > ORDINARY_ROW_STAGES ? radixFourShapes(lanes, 0, rowStages) : [];
	const withLongColumns = columnStages > 1 ? radixFourShapes(lanes, columnStages, 1) : [];
	const further = [...withLongRows.slice(0, 1), ...withLongColumns.slice(0, 1)];
	return [smallestEquivalent(shape), ...further.filter((small) => MIN_LENGTH_RATIO * small.length <= length)];
}

/** The shapes with these numbers of stages, a first stage of radix 4, and no odd stage. */
function radixFourShapes(lanes: number, columnStages: number, rowStages: number): Shape[] {
	const wordsPerVector = 2 * lanes;
	const length = wordsPerVector * 4 ** (1 + columnStages + rowStages);
	return shapesFor(length, lanes).filter((shape) => shape.rowStages === rowStages);
}

/** Returns the shortest shape that runs the same code path, by reducing the number of radix-4 stages. */
function smallestEquivalent(shape: Shape): Shape {
	const code = codePathOf(shape);
	const removableStages = shape.columnStages + shape.rowStages - 1;
	for (let length = shape.length / 4 ** removableStages; ; length *= 4) {
		const equivalent = shapesFor(length, shape.lanes, shape.independentLanes).find(
			(other) => codePathOf(other) === code,
		);
		if (equivalent !== undefined) return equivalent;
	}
}

/** Returns a key that is equal for shapes that run the same code, ignoring the code for long rows and columns. */
function codePathOf(shape: Shape): string {
	// If the shape has two odd-radix stages, let a shape with a single row stage stand in for it. Its real rows are
	// always long, and checking them would take seconds.
	const hasTwoOddStages = COPRIME_STAGES.get(shape.oddRadix)?.length === 2;
	return JSON.stringify({
		firstRadix: shape.points,
		oddRadix: shape.oddRadix,
		rowStages: Math.min(shape.rowStages, hasTwoOddStages ? 1 : ORDINARY_ROW_STAGES),
		hasColumnStages: shape.columnStages > 0,
		hasWeightTable: shape.length <= maxLengthWithWeightTable(shape),
		hasSplitterTable: shape.length <= maxLengthWithSplitterTable(shape),
		hasOneGroup: shape.groups === 1,
	});
}
