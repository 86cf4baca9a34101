// Emits the carry for one vector of words, the last step of a squaring by the weighted FFT of
// Crandall and Fagin (1994). turn.ts calls it between the inverse FFT and the next forward one. The
// inverse FFT yields x, which is a weight times nearly an integer. With the incoming carry c:
//
//   -v       = ((M - c) - x * inverse weight) - M    removes the weight, adds the carry, and rounds
//   M' - c'  = M' - v * 2^-b                         the outgoing carry
//   fraction = v * 2^-b - c'                         the new word, divided by 2^b
//
// The caller multiplies the fraction by the weight, which has the factor 2^b built in. M ("magic")
// is 1.5 * 2^52, and rounds any much smaller number added to it to an integer. Carries are stored
// as M - c, so that one fused multiply-add both adds and rounds.
//
// Except in some short transforms, a weight is the product of a row's and a column's factor, both
// in [1, 2), and b depends only on the column. If the product reaches 2 ("overflows"), it is twice
// the true weight, so v and c are half of the true integers. For such a word M is halved, too, and
// rounds to multiples of 1/2. This gives exactly the results of the true weights and sizes of the
// words, with fewer operations. M' is the next word's M.
import { CONSTANTS, flagBits, type FlaggedValue, FLAGGED_VALUES } from "../kernel.ts";
import { BYTES_PER_DOUBLE, type Emitter, type Vector } from "./emitter.ts";

/** As a double, the 52 bits of the mantissa are the largest denormal number. */
const MANTISSA_MASK = (2 ** 52 - 1) * Number.MIN_VALUE;

export type CarryConstants = ReturnType<typeof loadCarryConstants>;

export function loadCarryConstants(e: Emitter) {
	return {
		magic: e.broadcast("g_constants", CONSTANTS.magic),
		absoluteMask: e.broadcast("g_constants", CONSTANTS.absoluteMask),
		readScale: e.broadcast("g_constants", CONSTANTS.readScale),
	};
}

/**
 * Returns M or 2^-b for the words whose flag byte is `offset` bytes after the emitted pointer
 * `flag`. The byte is an index into the emitted `flagTable`.
 */
export function selectByFlag(e: Emitter, value: FlaggedValue, offset: number): Vector {
	const entry = `flagTable + (usize(load<u8>(flag, ${offset})) << ${Math.log2(BYTES_PER_DOUBLE)})`;
	return e.load(e.native ? entry : e.pointer(entry), FLAGGED_VALUES.indexOf(value) * flagBits(e.lanes).length);
}

/**
 * The first word of a lane never overflows. This converts the carry that it gets from the end of
 * the previous lane: the mantissa is the same for both values of M.
 */
export function carryForFirstColumn(e: Emitter, carry: Vector): Vector {
	return e.operation("addIntegers", e.operation("and", carry, e.constant(MANTISSA_MASK)), e.constant(2 ** 52));
}

/** A vector of words. The functions emit their result where it is needed. */
export interface Words {
	/** The weight times 2^b, and the inverse of the weight. */
	readonly weight: () => Vector;
	readonly inverseWeight: () => Vector;
	/** 2^-b */
	readonly inverseBase: () => Vector;
	readonly magic: Vector;
	readonly nextMagic: () => Vector;
}

export interface Carried {
	readonly fraction: Vector;
	/** M' - c', and M'. */
	readonly carry: Vector;
	readonly nextMagic: Vector;
}

/** Adding this as an integer doubles the lanes that overflow, and subtracting it halves them. */
function overflowsOf(e: Emitter, constants: CarryConstants, magic: Vector): Vector {
	return e.operation("subIntegers", constants.magic, magic);
}

/** The weight for words that are plain integers. */
export function trueWeight(
	e: Emitter,
	constants: CarryConstants,
	words: Pick<Words, "weight" | "inverseBase" | "magic">,
): Vector {
	return e.operation("subIntegers", e.mul(words.weight(), words.inverseBase()), overflowsOf(e, constants, words.magic));
}

/** Returns functions that emit the steps for one vector of words. */
export function carrySteps(e: Emitter, constants: CarryConstants, words: Words) {
	const { magic } = words;
	const doubled = (value: Vector): Vector =>
		magic === constants.magic ? value : e.operation("addIntegers", value, overflowsOf(e, constants, magic));

	/** Splits -v into the fraction and the outgoing carry. */
	const split = (negated: Vector): Carried => {
		const inverseBase = words.inverseBase();
		const nextMagic = words.nextMagic();
		const carry = e.addProduct(nextMagic, negated, inverseBase);
		return { fraction: e.subProduct(e.sub(carry, nextMagic), negated, inverseBase), carry, nextMagic };
	};

	/** Updates the largest round-off error with the distance of a result from its rounded value. */
	const measure = (roundOff: Vector, distance: Vector): void => {
		const error = doubled(e.operation("and", distance, constants.absoluteMask));
		e.assign(roundOff, e.operation("max", roundOff, error));
	};

	return {
		/** Returns x / true weight, rounded to the nearest integer. */
		round: (x: Vector) => e.sub(e.addProduct(constants.magic, x, doubled(words.inverseWeight())), constants.magic),
		/**
		 * Carries x / weight * factor + c. The variable `roundOff`, if given, collects the largest
		 * round-off error.
		 */
		carry: (x: Vector, carry: Vector, roundOff: Vector | undefined, factor?: Vector): Carried => {
			const inverse = words.inverseWeight();
			if (factor !== undefined) {
				// The number is rounded first, because the factor would also multiply its round-off error.
				const negated = e.sub(e.subProduct(magic, x, inverse), magic);
				if (roundOff !== undefined) measure(roundOff, e.addProduct(negated, x, inverse));
				return split(e.sub(e.addProduct(carry, negated, factor), magic));
			}
			const sum = e.subProduct(carry, x, inverse);
			if (roundOff !== undefined) measure(roundOff, e.subProduct(e.sub(carry, sum), x, inverse));
			return split(e.sub(sum, magic));
		},
		/** Adds a carry to a fraction. */
		absorb: (fraction: Vector, carry: Vector) => e.subProduct(fraction, e.sub(carry, magic), words.inverseBase()),
		/** Carries out of a fraction that may be beyond 1/2. */
		normalize: (fraction: Vector): Carried => {
			const nextMagic = words.nextMagic();
			const carry = e.sub(nextMagic, fraction);
			return { fraction: e.add(fraction, e.sub(carry, nextMagic)), carry, nextMagic };
		},
	};
}
