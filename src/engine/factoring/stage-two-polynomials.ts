// The fast, memory-hungry method for the second stage of P-1 factoring (see stage-two.ts), after P.
// L. Montgomery and A. Kruppa, Improved stage 2 to P±1 factoring algorithms (2008).
//
// The problem: compute a product, modulo 2^p - 1, that contains h^(m + d) - 1 and h^(m - d) - 1 for
// all "giant steps" m (multiples of `step`) and all small "baby steps" d. Here h is the result of
// the first stage. Extra factors that are powers of h do no harm. The method:
//
//   1. Build the polynomial F(X), the product of (h^d X + 1)(X + h^d) over all d. Its value at X = -h^m contains all the terms for that m.
//   2. Evaluate F at many giant steps at once, with a single multiplication of polynomials.
//   3. Multiply those values into the result, move on to the next giant steps, and repeat from 2. Each repetition is a "pass".
//
// Step 2 is Bluestein's algorithm (the chirp z-transform). Giant step number i has X = -c^(2 i),
// where c = h^(step / 2). With n baby steps, F has the degree 2 n and is symmetric: X^(n + t) and
// X^(n - t) have the same coefficient F[t]. As 2 i t = (i + t)^2 - i^2 - t^2, the value of F is,
// apart from its sign and a power of c,
//     the sum of A[|t|] G[i + t] for t from -n to n
// A[t] = F[t] (-c)^(n^2 - t^2) are the scaled coefficients, and G[k] = c^(k^2) is the "chirp".
// These sums are coefficients of the product of A and a "window" of successive G[k]. They replace
// the oldest entries of the window, which then moves on.
//
// Example: step 6 has only the baby step 1, so F = h X^2 + (h^2 + 1) X + h, c = h^3, A[0] = -(h^2 +
// 1) c and A[1] = h. The window G[19] to G[22] gives the values for m = 120 and 126:
//     A[1] G[19] + A[0] G[20] + A[1] G[21], which contains h^119 - 1 and h^121 - 1
//     A[1] G[20] + A[0] G[21] + A[1] G[22], which contains h^125 - 1 and h^127 - 1
//
// All numbers are held in the squarer's "slots", so the arrays in this file contain slot numbers,
// not values.
import { polynomialLength } from "../kernel/points.ts";
import type { Product, Squarer } from "../squaring/squarer.ts";
import { BASE, NONE, ONE, StageTwoMethod, type StageTwoRange } from "./stage-two-method.ts";
import { COST, polynomialSlots, type StageTwoPlan } from "./stage-two-plan.ts";

/** The slot with the constant by which the ratios grow. */
const GROWTH = 2;

/** Extends a list of result slots to a length that the squarer supports. */
function padded(slots: readonly number[]): number[] {
	return Array.from({ length: polynomialLength(slots.length) }, (_, i) => slots[i] ?? NONE);
}

function rotated(slots: readonly number[], count: number): number[] {
	return [...slots.slice(count), ...slots.slice(0, count)];
}

export class PolynomialMethod extends StageTwoMethod {
	/**
	 * The chirp is computed in independent chains, so that threads can share the work. With K chains,
	 * these K slots hold G[k + K] / G[k] for the last K values of k.
	 */
	#ratios: readonly number[];
	/** F[0] to F[n], and later A[0] to A[n]. */
	readonly #coefficients: readonly number[];
	/** The slots of the window, in ascending order of k. */
	#window: readonly number[];

	constructor(squarer: Squarer, plan: StageTwoPlan, range: StageTwoRange) {
		super(squarer, plan, range);
		const { chains, window } = polynomialSlots(this.babySteps.length, plan.slots);
		const slots = Array.from({ length: plan.slots }, (_, slot) => slot).slice(GROWTH + 1);
		this.#ratios = slots.splice(0, chains);
		this.#window = slots.splice(0, window);
		this.#coefficients = slots;
	}

	*prepare(): Generator<number, void> {
		// The window's slots are still free, so they serve as scratch space.
		yield* this.#buildPolynomial(this.#window);
		yield* this.#scaleCoefficients(this.#window);
		const n = this.babySteps.length;
		const first = Math.round(this.range.from / this.step) - n;
		// G[-k] = G[k], so the entries with a negative k are computed in reverse order.
		const negative = Math.max(0, -first);
		this.raise(GROWTH, BASE, BigInt(this.step * this.#ratios.length ** 2));
		yield* this.#startChirp(this.#window.slice(0, negative).toReversed(), 1);
		yield* this.#startChirp(this.#window.slice(negative, 2 * n), first + negative);
	}

	*multiplyAll(): Generator<number, void> {
		const { step } = this;
		const polynomial = [...this.#coefficients.slice(1).toReversed(), ...this.#coefficients];
		const degree = polynomial.length - 1;
		// The giant steps are counted in multiples of the step.
		const last = Math.round(this.range.b2 / step);
		for (let next = Math.round(this.range.from / step); next <= last;) {
			const window = this.#window.slice(0, degree + last + 1 - next);
			const values = window.slice(0, -degree);
			yield* this.#continueChirp(window, degree);
			yield* this.multiplyPolynomials(polynomial, window, padded([...Array<number>(degree).fill(NONE), ...values]));
			for (const slot of values) {
				this.squarer.multiplyByKept(slot);
				// A giant step covers the numbers within half a step of it.
				this.coveredUpTo = (next + 0.5) * step;
				next++;
				yield COST.term;
			}
			this.#window = rotated(window, values.length);
		}
	}

	/** Computes the coefficients of F. `free` are scratch slots. */
	*#buildPolynomial(free: readonly number[]): Generator<number, void> {
		// Each h^d is the previous one times h^gap. There are only a few different gaps between baby
		// steps.
		const slotOfGap = new Map<number, number>();
		let polynomials: (readonly number[])[] = [];
		let previousSlot = ONE;
		for (const [i, babyStep] of this.babySteps.entries()) {
			const gap = babyStep - (this.babySteps[i - 1] ?? 0);
			if (!slotOfGap.has(gap)) {
				const slot = free[slotOfGap.size]!;
				this.raise(slot, BASE, BigInt(gap));
				slotOfGap.set(gap, slot);
			}
			const slot = this.#coefficients[i + 1]!;
			yield* this.multiply([slot, previousSlot, slotOfGap.get(gap)!]);
			polynomials.push([ONE, slot]);
			previousSlot = slot;
		}
		// A product tree multiplies all (h^d X + 1). The product of all (X + h^d) has the same
		// coefficients in reverse order.
		while (polynomials.length > 1) {
			const products: (readonly number[])[] = [];
			for (let i = 0; i < polynomials.length; i += 2) {
				const [a, b] = [polynomials[i]!, polynomials[i + 1]];
				products.push(b === undefined ? a : yield* this.#multiplyInPlace(a, b));
			}
			polynomials = products;
		}
		const half = polynomials[0]!;
		yield* this.multiplyPolynomials(
			half,
			half.toReversed(),
			padded([...half.slice(1).fill(NONE), ...this.#coefficients]),
		);
	}

	/**
	 * Multiplies two polynomials that begin with the coefficient 1, and stores the product in their
	 * slots. Returns the slots of its coefficients.
	 */
	*#multiplyInPlace(a: readonly number[], b: readonly number[]): Generator<number, readonly number[]> {
		const product = [...a, ...b.slice(1)];
		// The product also begins with 1. That coefficient is not computed, because it would overwrite
		// the slot ONE.
		yield* this.multiplyPolynomials(a, b, padded(product.with(0, NONE)));
		return product;
	}

	/** Changes F[t] to A[t]. `free` are scratch slots. */
	*#scaleCoefficients(free: readonly number[]): Generator<number, void> {
		const factors = free.slice(0, this.babySteps.length);
		this.raise(GROWTH, BASE, BigInt(this.step));
		this.raise(factors[0]!, BASE, BigInt(this.step / 2), true);
		// First factor t becomes (-c)^(2 t + 1). Then each is multiplied by all that follow.
		for (let t = 1; t < factors.length; t++) yield* this.multiply([factors[t]!, factors[t - 1]!, GROWTH]);
		for (let t = factors.length - 2; t >= 0; t--) yield* this.multiply([factors[t]!, factors[t]!, factors[t + 1]!]);
		yield* this.multiply(
			...factors.map((factor, t): Product => [this.#coefficients[t]!, this.#coefficients[t]!, factor]),
		);
	}

	/** Fills the slots with G[first], G[first + 1] and so on. */
	*#startChirp(slots: readonly number[], first: number): Generator<number, void> {
		const chains = this.#ratios.length;
		const exponentOf = (k: number): bigint => BigInt(this.step / 2) * BigInt(k) ** 2n;
		for (const [i, slot] of slots.slice(0, chains).entries()) {
			this.raise(slot, BASE, exponentOf(first + i));
			this.raise(this.#ratios[i]!, BASE, exponentOf(first + i + chains) - exponentOf(first + i));
			yield 2 * COST.power;
		}
		yield* this.#continueChirp(slots, chains);
	}

	/** Fills the slots that follow the first `existing` ones. */
	*#continueChirp(slots: readonly number[], existing: number): Generator<number, void> {
		const chains = this.#ratios.length;
		for (let start = existing; start < slots.length; start += chains) {
			const ratios = this.#ratios.slice(0, slots.length - start);
			yield* this.multiply(
				...ratios.map((ratio, i): Product => [slots[start + i]!, slots[start + i - chains]!, ratio]),
			);
			yield* this.multiply(...ratios.map((ratio): Product => [ratio, ratio, GROWTH]));
			this.#ratios = rotated(this.#ratios, ratios.length);
		}
	}
}
