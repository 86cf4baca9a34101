// Arithmetic modulo 2^p - 1 on the "slots" of a Squarer, the numbered cells in which it stores large numbers. The
// second stage of P-1 factoring uses these wrappers, most of which report their cost. A squarer also has a "current
// value", which load() sets and keep() copies to a slot.
import { NO_SLOT, type Product, type Slot, type PolynomialSquarer, type Sum } from "../squaring/polynomial-squarer.ts";
import { convolutionCost, COST, sumCost } from "./stage-two-costs.ts";

/**
 * A long computation that can be paused. After each short piece it yields the cost of that piece, in squarings, so that
 * the caller can report progress, save or stop.
 */
export type Work<Result = void> = Generator<number, Result>;

/** Returns `count` successive slots. */
export function slotRange(first: Slot, count: number): Slot[] {
	return Array.from({ length: count }, (_, i) => first + i);
}

export class SlotArithmetic {
	readonly #squarer: PolynomialSquarer;

	constructor(squarer: PolynomialSquarer) {
		this.#squarer = squarer;
	}

	/** to := a * b */
	multiply(to: Slot, a: Slot, b: Slot): Work {
		return this.multiplyEach([[to, a, b]]);
	}

	/** Computes several products. They must be independent, because they may run in different threads. */
	*multiplyEach(products: readonly Product[]): Work {
		for (const shareDone of this.#squarer.multiplySlots(products)) {
			yield shareDone * products.length * COST.product;
		}
	}

	/** Multiplies two polynomials, given as the slots of their coefficients. NO_SLOT in `result` discards one. */
	*multiplyPolynomials(first: readonly Slot[], second: readonly Slot[], result: readonly Slot[]): Work {
		const storedCount = result.filter((slot) => slot !== NO_SLOT).length;
		const cost = convolutionCost(result.length) + COST.carry * storedCount;
		for (const shareDone of this.#squarer.multiplyPolynomials(first, second, result)) {
			yield shareDone * cost;
		}
	}

	/** For each sum: to := its `plus` slots - its `minus` slots + a * (b + c) for each of its `products`. */
	*sum(...sums: readonly Sum[]): Work {
		this.#squarer.sumProducts(sums);
		const productsPerSum = sums[0]!.products?.length ?? 0;

		// The cost estimate assumes one of the two typical calls. A single sum has products a * b, which read two slots
		// each. A batch of sums has products a * (b + c), the same number in each sum; the sums read nearly the same slots,
		// so those reads are counted once.
		const slotsPerProduct = sums.length > 1 ? 3 : 2;
		const slotsRead = slotsPerProduct * productsPerSum + sums.length;
		const productCount = productsPerSum * sums.length;
		yield sumCost(slotsRead, productCount);
	}

	/** to := base^power. This overwrites the squarer's current value. */
	raise(to: Slot, base: Slot, power: bigint): void {
		this.#loadPower(base, power);
		this.#squarer.keep(to);
	}

	/** to := -(base^power). This overwrites the squarer's current value. */
	raiseAndNegate(to: Slot, base: Slot, power: bigint): void {
		const squarer = this.#squarer;
		const modulus = (1n << BigInt(squarer.exponent)) - 1n;
		this.#loadPower(base, power);
		squarer.multiply(squarer.digitsOf(modulus - 1n));
		squarer.keep(to);
	}

	/** Sets the squarer's current value to base^power, by square-and-multiply from the highest bit down. */
	#loadPower(base: Slot, power: bigint): void {
		this.#squarer.load(1n);
		for (const bit of power.toString(2)) {
			this.#squarer.square(1);
			if (bit === "1") this.#squarer.multiplyByKept(base);
		}
	}
}
