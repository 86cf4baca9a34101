// Generates Montgomery's squaring modulo q for trial factoring, with nothing but sums and products of doubles. It
// serves WebAssembly without fused multiply-add.
//
// The method subtracts the multiple m q that clears the lowest word of x^2, and then divides by W, the size of a word.
// Words may be negative. In decimal, with W = 100, q = 23 and x = 21:
//
//     inverse = 1 / q mod W     = -13
//     x^2     = 441             = 400 + 41
//     m       = 41 * -13 mod W  = -33
//     new x   = (441 - m q) / W = 12          which is x^2 / W modulo q
//
// One word allows q < 2^48, and two q < 2^90. Each keeps its place value: 4231 would be x0 + x1 with x0 = 31 and
// x1 = 4200, not 42.
//
// The emitter `e` appends operations on vectors to the code; nothing is computed here.
import type { Vector } from "../description.ts";
import { LIST_OFFSET, MONTGOMERY_WORD_BITS, ROUNDING } from "../../engine/kernel/factor-parameters.ts";
import type { Emitter } from "./emitter.ts";
import { ExactProducts } from "./exact-products.ts";
import { type Montgomery, newtonSteps, parameter, type Power } from "./montgomery.ts";

/**
 * The two words of the candidate q and of the running power x, and `inverse` = 1 / q modulo the word size. x0 and x1
 * are mutable variables of the generated code.
 */
type Numbers = Readonly<Record<"q0" | "q1" | "inverse" | "x0" | "x1", Vector>>;

/**
 * An exact two-word product, equal to low - minusHigh. In base 100, 441 is 41 - (-400). The high word is stored negated
 * so that `low` can be computed as minusHigh + a * b.
 */
interface SplitProduct {
	readonly low: Vector;
	readonly minusHigh: Vector;
}

export class DoubleMontgomery implements Montgomery {
	readonly #e: Emitter;
	/** Computes sum + a b and sum - a b without rounding the product. */
	readonly #exact: ExactProducts;
	readonly #words: 1 | 2;
	readonly #wordBits: number;
	readonly #zero: Vector;

	constructor(e: Emitter, words: 1 | 2) {
		this.#e = e;
		this.#exact = new ExactProducts(e);
		this.#words = words;
		this.#wordBits = words === 1 ? MONTGOMERY_WORD_BITS.oneDouble : MONTGOMERY_WORD_BITS.twoDoubles;
		this.#zero = e.constant(0);
	}

	/**
	 * Sets up the candidate q and the running power x. In each lane, `entries` has LIST_OFFSET + j for the j-th
	 * candidate.
	 */
	start(entries: Vector): Power {
		const e = this.#e;
		const { q0, q1 } = this.#candidate(e.sub(entries, e.constant(LIST_OFFSET)));
		const inverse = this.#inverseOf(q0);
		const numbers = { q0, q1, inverse, x0: e.variable(parameter(e, "start")), x1: e.variable(this.#zero) };

		// Split q and its inverse into halves once, outside the squaring loop, since they never change.
		for (const factor of [q0, q1, inverse]) this.#exact.split(factor);
		return { square: (scale) => this.#square(numbers, scale), score: () => this.#score(numbers) };
	}

	/** Loads the `scale` for #square(), which decides whether the square is also doubled. */
	loadDoubling(pointer: string): Vector {
		return this.#e.broadcast(pointer);
	}

	/** Returns the score closer to 0 in each lane. That is the maximum, because #score() is never positive. */
	closerToZero(a: Vector, b: Vector): Vector {
		return this.#e.operation("max", a, b);
	}

	/**
	 * Computes the candidate q = first + distance * j. The caller passes the two words of `first` as `low` and `high`.
	 */
	#candidate(j: Vector): { q0: Vector; q1: Vector } {
		const e = this.#e;
		const product = this.#multiply(j, parameter(e, "distance"));
		const lowSum = e.add(product.low, parameter(e, "low"));
		const carry = e.sub(e.add(lowSum, this.#roundingTo(1)), this.#roundingTo(1));
		const q0 = e.sub(lowSum, carry);
		const q1 = e.sub(e.add(parameter(e, "high"), carry), product.minusHigh);
		return { q0, q1 };
	}

	/**
	 * Computes 1 / q modulo the word size, by Newton's iteration v := v (2 - q v), which doubles the correct bits each
	 * time.
	 */
	#inverseOf(q0: Vector): Vector {
		const e = this.#e;
		let inverse = q0;
		for (let step = 0; step < newtonSteps(this.#wordBits); step++) {
			const correction = e.sub(e.constant(2), this.#multiply(q0, inverse).low);
			inverse = this.#multiply(inverse, correction).low;
		}
		return inverse;
	}

	/**
	 * Emits a Montgomery squaring with the word size W: x := (x^2 - m q - n q) * scale, where m clears word 0, and n
	 * clears word 1 if there are two. `scale` is 1 or 2, divided by W for each word. The table shows which word gets the
	 * lower half of each product. The upper half goes into the next word:
	 *
	 *     word 0:   x0 x0   - m q0
	 *     word 1:   2 x0 x1 - m q1 - n q0
	 *     word 2:   x1 x1          - n q1
	 */
	#square({ q0, q1, inverse, x0, x1 }: Numbers, scale: Vector): void {
		const e = this.#e;
		const x0x0 = this.#multiply(x0, x0);
		const m = this.#multiply(x0x0.low, inverse).low;
		// x0^2 - m q0 is a multiple of the word size, so all of it is carried into word 1.
		const fromWord0 = e.sub(this.#exact.subProduct(x0x0.low, m, q0), x0x0.minusHigh);
		if (this.#words === 1) return e.assign(x0, e.mul(fromWord0, scale));

		const twiceX0x1 = this.#multiply(x0, e.add(x1, x1), { word: 1 });
		const x1x1 = this.#multiply(x1, x1, { word: 2 });
		const mq1 = this.#multiply(m, q1, { word: 1 });
		const word1 = e.add(fromWord0, e.sub(twiceX0x1.low, mq1.low));
		const n = this.#multiply(word1, inverse, { word: 1 }).low;
		const nq1 = this.#multiply(n, q1, { word: 2 });

		const termsWithoutN = e.add(e.sub(mq1.minusHigh, twiceX0x1.minusHigh), x1x1.low);
		const termsWithN = e.sub(this.#exact.subProduct(word1, n, q0), nq1.low);
		const word2 = e.add(termsWithoutN, termsWithN);
		e.assign(x0, e.mul(word2, scale));
		const word3 = e.sub(nq1.minusHigh, x1x1.minusHigh);
		e.assign(x1, e.mul(word3, scale));
	}

	/**
	 * Returns -k^2, where k = (x - 1) / q mod W. If q is a factor, x ends as 1 + k q with a small k, so this is close
	 * to 0. Otherwise k is practically a random word.
	 */
	#score({ x0, inverse }: Numbers): Vector {
		const e = this.#e;
		const quotient = this.#multiply(e.sub(x0, e.constant(1)), inverse).low;
		return e.sub(this.#zero, e.mul(quotient, quotient));
	}

	/** Emits the exact product a * b, split into a low part at position `word` and a high part at `word + 1`. */
	#multiply(a: Vector, b: Vector, { word } = { word: 0 }): SplitProduct {
		const e = this.#e;
		const minusHigh = e.sub(this.#roundingTo(word + 1), e.addProduct(this.#roundingTo(word + 1), a, b));
		return { minusHigh, low: this.#exact.addProduct(minusHigh, a, b) };
	}

	/** Returns the constant that, added and then subtracted, rounds a double to a multiple of 2^(wordBits * word). */
	#roundingTo(word: number): Vector {
		return this.#e.constant(ROUNDING * 2 ** (this.#wordBits * word));
	}
}
