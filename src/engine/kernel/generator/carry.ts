// Generates the carry for one vector of words, the last step of a squaring by the weighted FFT of
// Crandall and Fagin (1994). The inverse FFT yields x, which is the word's weight times nearly an
// integer. For a word of b bits and an incoming carry c, the result is:
//
//   v        = round(x / weight) + c          for example 1234, with b = 8
//   c'       = round(v / 2^b)                 5, the outgoing carry
//   fraction = v / 2^b - c'                   -46 / 256, the new word divided by 2^b
//
// Two tricks save operations:
//
// 1. Adding M = 1.5 * 2^52 ("magic") rounds a double to an integer, because the sum has no bits left
//    for a fraction. Carries are stored as M - c, so one fused multiply-add both adds and rounds.
// 2. A weight is between 1 and 2, but is usually computed as the product of two such numbers. Where
//    that reaches 2 ("overflows"), it is twice the true weight, so v and c come out halved. Instead
//    of correcting them, such a word uses M / 2, which rounds to multiples of 1/2. The results
//    are the same as with the true weights and sizes, although b then depends only on the column.
import { CONSTANTS } from "../tables.ts";
import type { Emitter, Vector } from "./emitter.ts";

/** See CONSTANTS. */
export type CarryConstants = Readonly<Record<"magic" | "absoluteMask" | "readScale", Vector>>;

export function loadCarryConstants(e: Emitter): CarryConstants {
	return {
		magic: e.broadcast("g_constants", CONSTANTS.magic),
		absoluteMask: e.broadcast("g_constants", CONSTANTS.absoluteMask),
		readScale: e.broadcast("g_constants", CONSTANTS.readScale),
	};
}

/** What the carry must know about a vector of words. The functions emit a value where it is needed. */
export interface Words {
	/** The weight times 2^b, which turns a fraction into an input of the next FFT. */
	readonly weight: () => Vector;
	readonly inverseWeight: () => Vector;
	/** 2^-b */
	readonly inverseBase: () => Vector;
	/** M or M / 2 in each lane, for these words and for the ones after them. */
	readonly magic: Vector;
	readonly nextMagic: () => Vector;
}

export interface Carried {
	readonly fraction: Vector;
	/** nextMagic - c' */
	readonly carry: Vector;
	readonly nextMagic: Vector;
}

/** Emits the steps of the carry for one vector of words. */
export class WordCarry {
	readonly #e: Emitter;
	readonly #constants: CarryConstants;
	readonly #words: Words;

	constructor(e: Emitter, constants: CarryConstants, words: Words) {
		this.#e = e;
		this.#constants = constants;
		this.#words = words;
	}

	/**
	 * The three lines above. The variable `roundOff` collects the largest distance of x / weight from
	 * an integer. That integer is multiplied by `factor`, if there is one.
	 */
	carry(x: Vector, carry: Vector, roundOff: Vector | undefined, factor?: Vector): Carried {
		const e = this.#e;
		const { magic } = this.#words;
		const inverseWeight = this.#words.inverseWeight();
		if (factor === undefined) {
			const magicMinusV = e.subProduct(carry, x, inverseWeight);
			if (roundOff !== undefined) this.#measure(roundOff, e.subProduct(e.sub(carry, magicMinusV), x, inverseWeight));
			return this.#split(e.sub(magicMinusV, magic));
		}
		// The number is rounded first, because the factor would also multiply its round-off error.
		const minusRounded = e.sub(e.subProduct(magic, x, inverseWeight), magic);
		if (roundOff !== undefined) this.#measure(roundOff, e.addProduct(minusRounded, x, inverseWeight));
		return this.#split(e.sub(e.addProduct(carry, minusRounded, factor), magic));
	}

	/** Adds a carry to a fraction. */
	absorb(fraction: Vector, carry: Vector): Vector {
		const minusC = this.#e.sub(carry, this.#words.magic);
		return this.#e.subProduct(fraction, minusC, this.#words.inverseBase());
	}

	/** Carries out of a fraction that may be beyond 1/2. */
	normalize(fraction: Vector): Carried {
		const e = this.#e;
		const nextMagic = this.#words.nextMagic();
		const carry = e.sub(nextMagic, fraction);
		return { fraction: e.add(fraction, e.sub(carry, nextMagic)), carry, nextMagic };
	}

	/** Returns round(x / true weight). */
	round(x: Vector): Vector {
		const { magic } = this.#constants;
		const trueInverse = this.#doubleOverflows(this.#words.inverseWeight());
		return this.#e.sub(this.#e.addProduct(magic, x, trueInverse), magic);
	}

	#split(minusV: Vector): Carried {
		const e = this.#e;
		const inverseBase = this.#words.inverseBase();
		const nextMagic = this.#words.nextMagic();
		const carry = e.addProduct(nextMagic, minusV, inverseBase);
		return { fraction: e.subProduct(e.sub(carry, nextMagic), minusV, inverseBase), carry, nextMagic };
	}

	#measure(roundOff: Vector, distance: Vector): void {
		const e = this.#e;
		const error = this.#doubleOverflows(e.operation("and", distance, this.#constants.absoluteMask));
		e.assign(roundOff, e.operation("max", roundOff, error));
	}

	/** Doubles the lanes whose weights overflow. */
	#doubleOverflows(value: Vector): Vector {
		const { magic } = this.#words;
		if (magic === this.#constants.magic) return value;
		return this.#e.operation("addIntegers", value, exponentSteps(this.#e, this.#constants, magic));
	}
}

/**
 * As bit patterns, M and M / 2 differ by 1 in the exponent. So adding this difference to a vector, as
 * integers, doubles the lanes that overflow, and subtracting it halves them.
 */
function exponentSteps(e: Emitter, constants: CarryConstants, magic: Vector): Vector {
	return e.operation("subIntegers", constants.magic, magic);
}

/** The weight between 1 and 2, for words that are plain integers. */
export function trueWeight(
	e: Emitter,
	constants: CarryConstants,
	words: Pick<Words, "weight" | "inverseBase" | "magic">,
): Vector {
	const product = e.mul(words.weight(), words.inverseBase());
	return e.operation("subIntegers", product, exponentSteps(e, constants, words.magic));
}

/** As a double, the 52 bits of the mantissa are the largest denormal number. */
const MANTISSA_MASK = (2 ** 52 - 1) * Number.MIN_VALUE;

/**
 * The weights in the first column of the matrix never overflow. This turns a carry that may be
 * (M - c) / 2 into M - c for them: it keeps the mantissa, and sets the exponent to that of M.
 */
export function carryForFirstColumn(e: Emitter, carry: Vector): Vector {
	return e.operation("addIntegers", e.operation("and", carry, e.constant(MANTISSA_MASK)), e.constant(2 ** 52));
}
