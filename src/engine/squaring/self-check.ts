// Decides which kernels can be trusted. A kernel is one build of the Fourier transform that squares
// large numbers, and the fast ones rely on experimental features of V8 and Node. So before a
// compute process uses a kernel and a shape (arrangement of the data) for real work, it runs a
// small computation with that kernel and a similar shape, and compares every bit of the result with
// BigInt's.
import { EngineError } from "../engine.ts";
import type { KernelChoice } from "../limits.ts";
import { maxLengthWithWeightTable } from "../kernel/tables.ts";
import { COPRIME_STAGES } from "../kernel/points.ts";
import { isNative, type KernelName, type LaneKernelName } from "../kernel/variants.ts";
import { BigIntSquarer } from "./bigint-squarer.ts";
import { type Shape, shapesFor } from "../transform/shape.ts";
import { defaultShape } from "./default-shape.ts";
import { ROUND_OFF_LIMIT, type Sum } from "./squarer.ts";
import { LaneSquarer } from "./transform-squarer.ts";

/** The length of a short transform that every kernel supports. */
const SHORT_LENGTH = 256;
/**
 * Two squarings, because they take different code paths: a new squarer's first checks the rounding
 * of all words, and its second only of a part.
 */
const CHECK_SQUARINGS = 2;
/** The transform splits the test number into words of this size, about as in a real test. */
const BITS_PER_WORD = 19;
/**
 * A test product of polynomials has 12 coefficients, so that it needs radix 3 and radix 4.
 * Coefficient 1 is stored in slot 0, and -1 discards the others.
 */
const RESULT_SLOTS = Array.from({ length: 12 }, (_, power) => (power === 1 ? 0 : -1));
/** A sum with every kind of term. */
const CHECK_SUM: Sum = {
	to: 0,
	products: [
		[0, 0, 0],
		[0, 0, -1],
	],
	plus: [0, 0],
	minus: [0],
};

/**
 * A list of kernels, probably the fastest first. A kernel drops out when it fails a check. A check
 * takes a few milliseconds, or up to a second for the longest transforms.
 */
export class TrustedKernels {
	readonly #candidates: readonly KernelName[];
	readonly #reasons: readonly string[];
	readonly #checked = new Set<string>();
	readonly #failed = new Set<string>();

	/** reasons: why other kernels cannot be used, for the user. */
	constructor(candidates: readonly KernelName[], reasons: readonly string[] = []) {
		this.#candidates = candidates;
		this.#reasons = reasons;
	}

	/** The kernel that is probably the fastest, or undefined if only BigInt is left. */
	get first(): KernelName | undefined {
		return this.usable[0];
	}

	/** The kernels that pass the check with a short transform. */
	all(): readonly KernelName[] {
		return this.#candidates.filter((kernel) => this.passesCheck(kernel));
	}

	/** All kernels that have not failed a check so far. */
	get usable(): readonly KernelName[] {
		return this.#candidates.filter((kernel) => !this.#failed.has(kernel));
	}

	/** Why kernels cannot be used, for the user. */
	get refused(): readonly string[] {
		const failed = this.#candidates.filter((kernel) => this.#failed.has(kernel));
		return [...this.#reasons, ...failed.map((kernel) => `${kernel}: its results in the self-test were wrong`)];
	}

	/**
	 * Checks the code that a kernel uses for this shape, unless that was done before. A kernel that
	 * fails one check is not used again for any shape.
	 */
	passesCheck(
		kernel: KernelName | LaneKernelName,
		shape = defaultShape(SHORT_LENGTH, kernel),
		multipliesPolynomials = false,
	): boolean {
		for (const small of [smallestEquivalent(shape), ...shapesForLongCode(shape)]) {
			const key = JSON.stringify([kernel, small, multipliesPolynomials]);
			if (!this.#checked.has(key) && !agreesWithBigInt(kernel, small, multipliesPolynomials)) this.#failed.add(kernel);
			this.#checked.add(key);
		}
		return !this.#failed.has(kernel);
	}
}

/**
 * Moves the kernel that the user chose to the front of the list. The others remain as fallbacks.
 * Throws EngineError if it is unusable.
 */
export function chosenFirst(
	choice: KernelChoice,
	{ kernels, refused }: { readonly kernels: readonly KernelName[]; readonly refused: readonly string[] },
): TrustedKernels {
	if (choice === "auto") return new TrustedKernels(kernels, refused);
	const isChosen = (kernel: KernelName) => kernel === choice || (choice === "native" && isNative(kernel));
	const trusted = new TrustedKernels(
		[...kernels.filter(isChosen), ...kernels.filter((kernel) => !isChosen(kernel))],
		refused,
	);
	const { first } = trusted;
	if (first !== undefined && isChosen(first) && trusted.passesCheck(first)) return trusted;
	const reasons = trusted.refused.filter((line) => line.startsWith(choice));
	throw new EngineError([`--kernel ${choice} cannot be used here`, ...reasons].join("; "));
}

/**
 * The smallest shape with the same codePathKey() as this one. Checking that instead is much faster.
 */
function smallestEquivalent(shape: Shape): Shape {
	const code = codePathKey(shape);
	// Starts at the length that has the same first stages and a single stage of radix 4
	// (transform/shape.ts). Each further one multiplies it by 4.
	for (let length = 8 * shape.chunks * shape.lanesPerResidue; ; length *= 4) {
		const equivalent = shapesFor(length, shape.lanes, shape.independentLanes).find(
			(other) => codePathKey(other) === code,
		);
		if (equivalent !== undefined) return equivalent;
	}
}

/** A further check must be this many times shorter than the transform, to take little time. */
const MIN_LENGTH_RATIO = 16;

/**
 * Long rows and long columns have further code (long-rows.ts, column-pass.ts). A shape with both
 * would take too long to check, so this returns one with such rows, and one with such columns.
 */
function shapesForLongCode({ length, lanes, independentLanes, rowStages, columnStages }: Shape): Shape[] {
	const shapeWith = (alongColumns: number, alongRows: number): Shape[] =>
		shapesFor(8 * lanes * 4 ** (alongColumns + alongRows), lanes)
			.filter((shape) => shape.rowStages === alongRows && MIN_LENGTH_RATIO * shape.length <= length)
			.slice(0, 1);
	if (independentLanes) return [];
	return [
		...(rowStages > LONG_ROW_STAGES ? shapeWith(0, rowStages) : []),
		...(columnStages > 1 ? shapeWith(columnStages, 1) : []),
	];
}

/** Rows with fewer stages can have separate code (short-rows.ts), and so can those with more. */
const LONG_ROW_STAGES = 3;

/** Two shapes with the same key run the same code, except for that of shapesForLongCode(). */
function codePathKey(shape: Shape): string {
	const { length, points, oddRadix, columnStages, rowStages } = shape;
	// Shapes with two odd stages always have long rows, and would otherwise take seconds to check.
	const rows = Math.min(rowStages, COPRIME_STAGES.get(oddRadix)?.length === 2 ? 1 : LONG_ROW_STAGES);
	return [points, oddRadix, rows, columnStages > 0, length <= maxLengthWithWeightTable(shape), shape.groups === 1].join(
		" ",
	);
}

/**
 * Runs the kernel's operations and BigInt's on the same numbers ("residues") and compares them.
 * Some kernels hold one residue in each SIMD lane.
 */
function agreesWithBigInt(kernel: KernelName | LaneKernelName, shape: Shape, multipliesPolynomials: boolean): boolean {
	const exponent = 2 * Math.floor((BITS_PER_WORD * shape.length) / 2) + 1;
	const slots = 2;
	const residueCount = shape.independentLanes ? shape.lanes : 1;
	const references = Array.from({ length: residueCount }, () => new BigIntSquarer(exponent, slots));
	// A Lucas-Lehmer step subtracts 2, rotated by a "shift". In lane 0, these shifts put it into an
	// odd word of the number in the first squaring, and an even one in the second. Both are far from
	// word 0, whose roots of unity are all 1.
	const oddWord = 2 * Math.floor(shape.length / 5) + 1;
	const shifts = references.map((_, lane) => Math.ceil((BITS_PER_WORD * oddWord) / 2) + lane);
	// The start value is a power of 3 with almost as many bits as fit. Its bits have no pattern.
	const start = 3n ** BigInt(Math.floor((exponent - shape.lanes) / Math.log2(3)));
	references.forEach((reference, lane) => reference.load(start << BigInt(lane)));
	const squarer = new LaneSquarer({
		exponents: references.map(() => exponent),
		shape,
		kernel,
		slots,
		coefficients: multipliesPolynomials ? RESULT_SLOTS.length : 0,
	});
	try {
		squarer.load(references.map((reference) => reference.readBytes()));
		squarer.squareMinusTwo(CHECK_SQUARINGS, shifts);
		references.forEach((reference, lane) => reference.squareMinusTwo(CHECK_SQUARINGS, shifts[lane] ?? 0));
		for (const tested of [squarer, ...references]) {
			tested.raise(Uint8Array.of(1, 0));
			tested.keep(0);
			if (multipliesPolynomials) {
				// The kernel does the work only while its result is iterated.
				void [...tested.multiplyPolynomials([0, 0], [0, 0], RESULT_SLOTS)];
				tested.sumProducts([CHECK_SUM]);
			}
			tested.multiplyByKept(0);
			tested.keep(1);
			tested.multiplyByKept(0, 1);
		}
		const results = squarer.read();
		const isSame = references.every(
			(reference, lane) => Buffer.compare(reference.readBytes(), results[lane] ?? new Uint8Array()) === 0,
		);
		return isSame && squarer.takeRoundOff() < ROUND_OFF_LIMIT;
	} finally {
		squarer.close();
	}
}
