// Generates exact products of doubles for processors without fused multiply-add (T. J. Dekker, A floating-point
// technique for extending the available precision, 1971). Trial factoring needs them.
//
// Each factor is split into two halves of 26 bits. The four products of the halves fit into doubles, and their sum
// tells what the rounded product has lost. The emitter `e` appends operations on vectors to the code; nothing is
// computed here.
import type { Vector } from "../description.ts";
import type { Emitter } from "./emitter.ts";

/** Dekker's constant for splitting a double into two halves of 26 bits. */
const SPLITTER = 2 ** 27 + 1;

interface Halves {
	readonly high: Vector;
	readonly low: Vector;
}

export class ExactProducts {
	readonly #e: Emitter;
	/** Caches each factor's halves, so a variable must not be reassigned between two products that use it. */
	readonly #halves = new Map<Vector, Halves>();

	constructor(e: Emitter) {
		this.#e = e;
	}

	/**
	 * Returns sum + a * b exactly, provided that the sum cancels the upper bits of the product.
	 * In decimal, with two digits of precision: -1200 + 32 * 38 = (-1200 + 1200) + 16.
	 */
	addProduct(sum: Vector, a: Vector, b: Vector): Vector {
		const { rounded, error } = this.#multiply(a, b);
		return this.#e.add(this.#e.add(sum, rounded), error);
	}

	/**
	 * Returns sum - a * b exactly, provided that the sum cancels the lower bits of the product. In decimal, with two
	 * digits of precision: 16 - 32 * 38 = (16 - 16) - 1200.
	 */
	subProduct(sum: Vector, a: Vector, b: Vector): Vector {
		const { rounded, error } = this.#multiply(a, b);
		return this.#e.sub(this.#e.sub(sum, error), rounded);
	}

	/** Splits a factor into halves, and caches them for later products. */
	split(value: Vector): Halves {
		const e = this.#e;
		const scaled = e.mul(value, e.constant(SPLITTER));
		const high = e.sub(scaled, e.sub(scaled, value));
		const halves = { high, low: e.sub(value, high) };
		this.#halves.set(value, halves);
		return halves;
	}

	/** Emits first * second, and returns the rounded product and its exact rounding error. */
	#multiply(first: Vector, second: Vector): { rounded: Vector; error: Vector } {
		const e = this.#e;
		const a = this.#halves.get(first) ?? this.split(first);
		const b = this.#halves.get(second) ?? this.split(second);

		const rounded = e.mul(first, second);
		let error = e.sub(e.mul(a.high, b.high), rounded);
		error = e.add(error, e.mul(a.high, b.low));
		error = e.add(error, e.mul(a.low, b.high));
		error = e.add(error, e.mul(a.low, b.low));
		return { rounded, error };
	}
}
