// Generates the carry for one vector of words, the last step of a squaring by the weighted FFT of Crandall and Fagin
// (1994). The inverse FFT yields x, which is the word's weight times nearly an integer. For a word of b bits and an
// incoming carry c, the result is:
//
//   v        = round(x / weight) + c          for example 1234, with b = 8
//   c'       = round(v / 2^b)                 5, the outgoing carry
//   fraction = v / 2^b - c'                   -46 / 256, the new word divided by 2^b
//
// Rounding: adding M = 1.5 * 2^52 ("magic") rounds a double to an integer, because the sum has no bits left for a
// fraction. A carry is stored as M - c, so one fused multiply-add both adds and rounds: (M - c) - x / weight = M - v.
//
// Overflow: a true weight is between 1 and 2, but is usually computed as the product of two such numbers. If that
// reaches 2, it is twice the true weight, and v comes out halved. This is not corrected. Instead, the word is taken to
// begin one bit higher, with one bit after the binary point: 1235 in 8 bits becomes 617.5 in 7 bits, with the same c'
// and fraction. Such a word has M / 2 as its magic number, which rounds to multiples of 1/2.
//
// Splitter: if a table has S = M' - M / 2^b, where M' is the magic number of the next word, then (M - v) / 2^b + S
// rounds to M' - c'. That saves the subtraction of M.
//
// The emitter `e` appends operations on vectors to the code. e.addProduct(s, a, b) is s + a b, and
// e.subProduct(s, a, b) is s - a b.
import { CONSTANTS } from "../../engine/kernel/tables.ts";
import type { Emitter, Vector } from "./emitter.ts";

/**
 * The constants for carry propagation: `magic` rounds a double when added to it, `absoluteMask` clears a double's sign,
 * and `readScale` is a factor that only turn-column.ts uses.
 */
export type CarryConstants = Readonly<Record<"magic" | "absoluteMask" | "readScale", Vector>>;

export function loadCarryConstants(e: Emitter): CarryConstants {
	return {
		magic: e.broadcast("g_constants", CONSTANTS.magic),
		absoluteMask: e.broadcast("g_constants", CONSTANTS.absoluteMask),
		readScale: e.broadcast("g_constants", CONSTANTS.readScale),
	};
}

/** The weights and sizes of a vector of words. Fields are functions so that each value is emitted where it is used. */
export interface Words {
	/**
	 * The weight times 2^b, for a word of b bits. Multiplying a CarryResult's fraction by it gives the next FFT's input.
	 */
	readonly weight: () => Vector;
	readonly inverseWeight: () => Vector;
	/** 2^-b, for a word of b bits. */
	readonly inverseBase: () => Vector;
	/**
	 * The constants that are added to round these words and the following ones: 1.5 * 2^52, or half of that in some lanes
	 * (see "Overflow" in the file header).
	 */
	readonly magic: Vector;
	readonly nextMagic: () => Vector;
	/**
	 * Loads nextMagic - magic * inverseBase from a table, which saves a subtraction. Only some kernels have this table,
	 * and in those, nextMagic() is valid only for even words.
	 */
	readonly splitter?: (() => Vector) | undefined;
}

export interface CarryResult {
	readonly fraction: Vector;
	/** The outgoing carry c', stored as nextMagic - c'. */
	readonly carry: Vector;
	/** The value of Words.nextMagic(), if this step has loaded it, for reuse by the next carry step. */
	readonly nextMagic?: Vector;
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
	 * Emits the carry: unweights and rounds x, multiplies it by `factor` if given, adds the incoming carry, and splits
	 * the sum into the outgoing carry and a fraction. If given, the variable `roundOff` tracks the largest round-off
	 * error.
	 */
	carry(x: Vector, magicMinusC: Vector, roundOff: Vector | undefined, factor?: Vector): CarryResult {
		const e = this.#e;
		const { magic } = this.#words;
		const inverseWeight = this.#words.inverseWeight();
		let magicMinusV: Vector;
		if (factor === undefined) {
			magicMinusV = e.subProduct(magicMinusC, x, inverseWeight);
			if (roundOff !== undefined) {
				const rounded = e.sub(magicMinusC, magicMinusV);
				this.#recordError(roundOff, e.subProduct(rounded, x, inverseWeight));
			}
		} else {
			// Round before multiplying by `factor`, which would otherwise magnify the round-off error.
			const minusRounded = e.sub(e.subProduct(magic, x, inverseWeight), magic);
			if (roundOff !== undefined) this.#recordError(roundOff, e.addProduct(minusRounded, x, inverseWeight));
			magicMinusV = e.addProduct(magicMinusC, minusRounded, factor);
		}

		return this.#split(magicMinusV);
	}

	/** Adds a carry c that was not yet known when carry() ran: returns fraction + c / 2^b, for a word of b bits. */
	absorb(fraction: Vector, magicMinusC: Vector): Vector {
		const minusC = this.#e.sub(magicMinusC, this.#words.magic);
		return this.#e.subProduct(fraction, minusC, this.#words.inverseBase());
	}

	/**
	 * Propagates the carry again after absorb(). For example, the fraction 2.75 becomes -0.25 with an outgoing carry of
	 * 3.
	 */
	normalize(fraction: Vector): CarryResult {
		const e = this.#e;
		const nextMagic = this.#words.nextMagic();
		const carry = e.sub(nextMagic, fraction);
		const minusOutgoing = e.sub(carry, nextMagic);
		return { fraction: e.add(fraction, minusOutgoing), carry, nextMagic };
	}

	/** Removes the weight from x and rounds it to an integer, without carrying. */
	round(x: Vector): Vector {
		const { magic } = this.#constants;
		const trueInverse = this.#doubleOverflows(this.#words.inverseWeight());
		return this.#e.sub(this.#e.addProduct(magic, x, trueInverse), magic);
	}

	/** Splits the rounded value v of a b-bit word into the outgoing carry, round(v / 2^b), and the remaining fraction. */
	#split(magicMinusV: Vector): CarryResult {
		const e = this.#e;
		const { magic, splitter, nextMagic } = this.#words;
		const value = splitter === undefined ? e.sub(magicMinusV, magic) : magicMinusV;

		const inverseBase = this.#words.inverseBase();
		const addend = (splitter ?? nextMagic)();
		const carry = e.addProduct(addend, value, inverseBase);
		const fraction = e.subProduct(e.sub(carry, addend), value, inverseBase);
		return splitter === undefined ? { fraction, carry, nextMagic: addend } : { fraction, carry };
	}

	#recordError(roundOff: Vector, distance: Vector): void {
		const e = this.#e;
		const error = this.#doubleOverflows(e.operation("and", distance, this.#constants.absoluteMask));
		e.assign(roundOff, e.operation("max", roundOff, error));
	}

	/** Doubles the lanes that came out halved because their weight overflowed (reached 2). */
	#doubleOverflows(value: Vector): Vector {
		const { magic } = this.#words;
		const hasTrueWeights = magic === this.#constants.magic;
		if (hasTrueWeights) return value;
		return this.#e.operation("addIntegers", value, exponentSteps(this.#e, this.#constants, magic));
	}
}

/**
 * Returns an integer vector with a 1 in the floating-point exponent field of the lanes whose weights overflow, and 0 in
 * the other lanes. Adding it to a vector's bit pattern doubles those lanes, and subtracting it halves them.
 */
function exponentSteps(e: Emitter, constants: CarryConstants, magic: Vector): Vector {
	return e.operation("subIntegers", constants.magic, magic);
}

/** Returns the words' true weights, between 1 and 2, for weighting words that are plain integers. */
export function trueWeight(
	e: Emitter,
	constants: CarryConstants,
	words: Pick<Words, "weight" | "inverseBase" | "magic">,
): Vector {
	const product = e.mul(words.weight(), words.inverseBase());
	return e.operation("subIntegers", product, exponentSteps(e, constants, words.magic));
}

/** A mask for the 52 mantissa bits, written as the largest denormal double. */
const MANTISSA_MASK = (2 ** 52 - 1) * Number.MIN_VALUE;

/**
 * Converts a carry that may be stored as (M - c) / 2 to M - c, by giving it the exponent of the rounding constant M.
 * The first column needs this form, because its weights never overflow.
 */
export function carryForFirstColumn(e: Emitter, carry: Vector): Vector {
	return e.operation("addIntegers", e.operation("and", carry, e.constant(MANTISSA_MASK)), e.constant(2 ** 52));
}

/**
 * Rescales a stored carry by giving it the floating-point exponent of the rounding constant `magic`. Kernels with
 * hasLaneWeights() (engine/kernel/tables.ts) need this, because `magic` can be halved even in their first column.
 */
export function carryForMagic(e: Emitter, carry: Vector, magic: Vector): Vector {
	const exponent = e.operation("and", magic, e.constant(Number.POSITIVE_INFINITY));
	return e.operation("addIntegers", e.operation("and", carry, e.constant(MANTISSA_MASK)), exponent);
}
