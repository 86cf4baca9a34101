// Generates Montgomery's squaring for trial factoring, which computes a power of 2, x, modulo each candidate factor q:
// for each bit of an exponent, x is squared and perhaps doubled. If q is a factor, x ends as 1 modulo q. Each lane of a
// vector has its own candidate.
//
// The instructions of AVX-512 IFMA multiply integers of 52 bits, and add the lower or the upper 52 bits of the product
// to a sum. So a word has the size W = 2^52, and numbers have one word (q < 2^51) or two (q < 2^98): q = q0 + W q1 and
// x = x0 + W x1.
//
// The method subtracts the multiple m q that clears the lowest word of x^2, and then drops that word. With W = 100,
// q = 23 and x = 21: m = 441 / 23 mod 100 = 67, and x becomes (441 - 1541) / 100 = -11. The emitter `e` appends
// operations on vectors to the code; nothing is computed here.
import type { Mask, Vector } from "../description.ts";
import { MONTGOMERY_WORD_BITS } from "../../engine/kernel/factor-parameters.ts";
import type { Emitter } from "./emitter.ts";
import { type Montgomery, newtonSteps, parameter, type Power } from "./montgomery.ts";

const WORD_BITS = MONTGOMERY_WORD_BITS.integers;

/**
 * The candidate q, the running power x, and `inverse` = 1 / q mod 2^52. x0 and x1 are mutable variables of the
 * generated code.
 */
type OneWord = Readonly<Record<"q0" | "inverse" | "x0", Vector>>;
type TwoWords = OneWord & Readonly<Record<"q1" | "x1", Vector>>;

export class IntegerMontgomery implements Montgomery {
	readonly #e: Emitter;
	readonly #words: 1 | 2;
	readonly #operations: ReturnType<typeof integerOperations>;

	constructor(e: Emitter, words: 1 | 2) {
		this.#e = e;
		this.#words = words;
		this.#operations = integerOperations(e);
	}

	/** Sets up the candidate q and the running power x for the j-th of a run of evenly spaced candidates. */
	start(j: Vector): Power {
		const e = this.#e;
		const { zero, one, two, add, sub, low, addLow, addHigh, lowWord, carry } = this.#operations;

		// q = first + distance * j. The parameters "low" and "high" are the words of the first candidate.
		const distance = parameter(e, "distance");
		const lowSum = addLow(parameter(e, "low"), j, distance);
		const q0 = lowWord(lowSum);
		// Newton's iteration for 1 / q mod 2^52. Each step doubles the number of correct bits.
		let inverse = q0;
		for (let step = 0; step < newtonSteps(WORD_BITS); step++) inverse = low(inverse, sub(two, low(q0, inverse)));

		const x0 = e.variable(parameter(e, "start"));
		// For a factor, x ends as 1 plus a small multiple of q. So (x - 1) / q mod 2^52 is small.
		const score = (): Vector => low(sub(x0, one), inverse);
		if (this.#words === 1) return { score, square: (doubling) => this.#squareOneWord({ q0, inverse, x0 }, doubling) };

		const q1 = add(addHigh(parameter(e, "high"), j, distance), carry(lowSum));
		const x1 = e.variable(zero);
		return { score, square: (doubling) => this.#squareTwoWords({ q0, q1, inverse, x0, x1 }, doubling) };
	}

	/** Loads the mask that says whether a step doubles its square: all lanes are set if it does, and none otherwise. */
	loadDoubling(pointer: string): Mask {
		return this.#e.mask(pointer, 0);
	}

	/** Returns the smaller of two Power.score() values in each lane. A score near 0 indicates a factor. */
	closerToZero(a: Vector, b: Vector): Vector {
		return this.#operations.unsignedMin(a, b);
	}

	/**
	 * Emits a one-word Montgomery squaring: x := (x y - m q) / 2^52, where y is x or 2 x, and m makes the division exact.
	 */
	#squareOneWord({ q0, inverse, x0 }: OneWord, doubling: Mask): void {
		const { add, sub, low, high, doubledIf, unsignedMin } = this.#operations;
		const y = doubledIf(doubling, x0);
		const m = low(low(x0, y), inverse);
		// The lower words of the two products are equal, so only the upper ones are needed.
		const x = sub(high(x0, y), high(m, q0));
		// Adds q if x is negative: as an unsigned integer, a negative x is larger than x + q.
		this.#e.assign(x0, unsignedMin(x, add(x, q0)));
	}

	/**
	 * Emits a two-word Montgomery squaring, with W = 2^52: x := (x^2 - m q - W n q) / W^2 + q. Here m clears word 0, n
	 * clears word 1, and adding q keeps x positive. The table shows which word gets the lower half of each product. The
	 * upper half goes into the next word:
	 *
	 *     word 0:   x0 x0   - m q0
	 *     word 1:   2 x0 x1 - m q1 - n q0
	 *     word 2:   x1 x1          - n q1
	 */
	#squareTwoWords({ q0, q1, inverse, x0, x1 }: TwoWords, doubling: Mask): void {
		const { add, sub, low, high, addLow, addHigh, lowWord, carry, doubledIf } = this.#operations;
		const twiceX1 = add(x1, x1);
		const m = low(low(x0, x0), inverse);

		const plus1 = addLow(high(x0, x0), x0, twiceX1);
		const minus1 = addLow(high(m, q0), m, q1);
		const word1 = sub(plus1, minus1);
		const n = low(word1, inverse);

		const plus2 = add(addLow(addHigh(q0, x0, twiceX1), x1, x1), carry(word1));
		const minus2 = addLow(addHigh(high(m, q1), n, q0), n, q1);
		const word2 = sub(plus2, minus2);
		const word3 = sub(addHigh(q1, x1, x1), high(n, q1));

		const lower = doubledIf(doubling, word2);
		const upper = doubledIf(doubling, word3);
		this.#e.assign(x0, lowWord(lower));
		this.#e.assign(x1, add(upper, carry(lower)));
	}
}

/** Short names for the instructions. A lane has 64 bits, so sums of a few words do not overflow. */
function integerOperations(e: Emitter) {
	// The emitter's constants are doubles. This denormal one has the same bits as the integer.
	const integer = (value: number): Vector => e.constant(value * Number.MIN_VALUE);
	const zero = integer(0);
	const one = integer(1);
	const two = integer(2);
	const wordMask = integer(2 ** WORD_BITS - 1);
	const wordBits = integer(WORD_BITS);
	return {
		zero,
		one,
		two,
		add: (a: Vector, b: Vector) => e.operation("addIntegers", a, b),
		sub: (a: Vector, b: Vector) => e.operation("subIntegers", a, b),
		unsignedMin: (a: Vector, b: Vector) => e.operation("minIntegers", a, b),
		/** The lower and the upper word of a * b. Only 52 bits of each factor are read. */
		low: (a: Vector, b: Vector) => e.operation("addLowProduct", a, b, zero),
		high: (a: Vector, b: Vector) => e.operation("addHighProduct", a, b, zero),
		/** addLow and addHigh add the lower or the upper word of a * b to a sum. */
		addLow: (sum: Vector, a: Vector, b: Vector) => e.operation("addLowProduct", a, b, sum),
		addHigh: (sum: Vector, a: Vector, b: Vector) => e.operation("addHighProduct", a, b, sum),
		/** lowWord and carry split a sum into its lower 52 bits and the rest. */
		lowWord: (sum: Vector) => e.operation("and", sum, wordMask),
		carry: (sum: Vector) => e.operation("shiftRight", sum, wordBits),
		doubledIf: (mask: Mask, a: Vector) => e.where(mask, a, "addIntegers", a, a),
	};
}
