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
// Step 2 is Bluestein's algorithm (the chirp z-transform). It works because the points form a
// geometric progression: giant step number i has X = -b^i, where b = h^step. With C(n) = n (n - 1)
// / 2, the identity i t = C(i) + C(-t) - C(i - t) turns the evaluation into a convolution:
//     F(-b^i) = sum over t of (-1)^t F[t] b^(i t) = b^C(i) * sum over t of A[t] B[i - t]
// F[t] are the coefficients of F, A[t] = (-1)^t F[t] b^C(-t) are the scaled coefficients, and B[n]
// = b^-C(n) is the "chirp". The factor b^C(i) is dropped, and A and B are each multiplied by a
// power of b so that no exponent is negative.
//
// Example: step 6 has only the baby step 1, so F = h X^2 + (h^2 + 1) X + h. Polynomials of length 4
// give two values at once, say for m = 120 and 126, where i is 20 and 21. Counting i from 19
// multiplies A[t] by b^(19 t):
//     A[0], A[1], A[2] = h, -(h^2 + 1) b^20, h b^41        B[-1], B[0], B[1], B[2] = 1, b, b, 1
//     A[0] B[1] + A[1] B[0] + A[2] B[-1] = b F(-b^20), which contains h^119 - 1 and h^121 - 1
//     A[0] B[2] + A[1] B[1] + A[2] B[0]  =   F(-b^21), which contains h^125 - 1 and h^127 - 1
//
// All numbers are held in the squarer's "slots", so the arrays in this file contain slot numbers,
// not values.
import { polynomialLength } from "../kernel/points.ts";
import { type Product, type Squarer, SLOTS_PER_COEFFICIENT } from "../squaring/squarer.ts";
import { BASE, ONE, StageTwoMethod, type StageTwoRange } from "./stage-two-method.ts";
import { FIXED_SLOTS, COST, type StageTwoPlan } from "./stage-two-plan.ts";

/** The slot with b = h^step. */
const STEP_POWER = 2;
/**
 * Scratch slots for running through a sequence of factors: the current factor, and the ratio to the
 * next one.
 */
const FACTOR = 3;
const RATIO = 4;
/**
 * In the lists of a product of polynomials: a coefficient that is zero, or a result that is not
 * needed.
 */
const NONE = -1;

/** Extends a list of result slots to a length that the squarer supports. */
function padded(slots: readonly number[]): number[] {
	return Array.from({ length: polynomialLength(slots.length) }, (_, i) => slots[i] ?? NONE);
}

export class PolynomialMethod extends StageTwoMethod {
	/** Number of coefficients in a product of polynomials. */
	readonly #length: number;
	/** The degree of F. */
	readonly #degree: number;
	/**
	 * The index of the first value of F in each product. Index i is a value of F only if the chirp
	 * has B[i - t] for every t from 0 to the degree.
	 */
	readonly #firstValueIndex: number;

	// The slots from FIXED_SLOTS on, in this order:
	/** degree + 1 slots for F[t], and later for A[t]. */
	readonly #coefficients: readonly number[];
	/** length - degree slots for the values of F. */
	readonly #values: readonly number[];
	/** length / 2 - 1 slots for B[1], B[2] ... The next one, B[length / 2], is 1. */
	readonly #chirp: readonly number[];
	/**
	 * Any spare slots cache the powers of b^values.length that #advanceCoefficients() needs between
	 * two passes.
	 */
	readonly #cachedPowers: readonly number[];

	constructor(squarer: Squarer, plan: StageTwoPlan, range: StageTwoRange) {
		super(squarer, plan, range);
		const { length, powers } = plan;
		const degree = 2 * this.babySteps.length;
		this.#length = length;
		this.#degree = degree;
		// The chirp reaches from 1 - length / 2 to length / 2.
		this.#firstValueIndex = degree + 1 - length / 2;
		const slots = (first: number, count: number): number[] =>
			Array.from({ length: count }, (_, i) => FIXED_SLOTS + first + i);
		this.#coefficients = slots(0, degree + 1);
		this.#values = slots(degree + 1, length - degree);
		this.#chirp = slots(length + 1, length / 2 - 1);
		this.#cachedPowers = slots(SLOTS_PER_COEFFICIENT * length, powers);
	}

	*prepare(): Generator<number, void> {
		// The chirp's slots are still free, so they serve as scratch space.
		yield* this.#buildPolynomial(this.#chirp);
		this.raise(STEP_POWER, BASE, BigInt(this.step));
		yield* this.#buildChirp();
		yield* this.#scaleCoefficients(Math.round(this.range.from / this.step) - this.#firstValueIndex);
		this.raise(RATIO, STEP_POWER, BigInt(this.#values.length));
		yield* this.#buildPowers(this.#cachedPowers, 0);
	}

	*multiplyAll(): Generator<number, void> {
		const { step } = this;
		// The giant steps are counted in multiples of the step.
		let next = Math.round(this.range.from / step);
		const last = Math.round(this.range.b2 / step);
		const length = this.#length;
		const chirp = this.#cyclicChirp();
		for (;;) {
			const values = this.#values.slice(0, last + 1 - next);
			const result = Array<number>(length).fill(NONE);
			// The product is cyclic, so a negative index counts from the end.
			for (const [i, slot] of values.entries()) result[(this.#firstValueIndex + i + length) % length] = slot;
			yield* this.multiplyPolynomials(this.#coefficients, chirp, result);
			for (const slot of values) {
				this.squarer.multiplyByKept(slot);
				// A giant step covers the numbers within half a step of it.
				this.coveredUpTo = (next + 0.5) * step;
				next++;
				yield COST.term;
			}
			if (next > last) return;
			yield* this.#advanceCoefficients();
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
		yield* this.multiplyPolynomials(half, half.toReversed(), padded(this.#coefficients));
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

	/**
	 * Computes B[n] for n from 1 to length / 2 - 1, times the common power of b for which B[length /
	 * 2] is 1.
	 */
	*#buildChirp(): Generator<number, void> {
		const slots = this.#chirp;
		// First B[n] becomes b^n, which is the ratio of B[n] to B[n + 1]. Then each is multiplied by
		// all that follow.
		for (const [i, slot] of slots.entries()) yield* this.multiply([slot, STEP_POWER, i === 0 ? ONE : slots[i - 1]!]);
		for (let i = slots.length - 2; i >= 0; i--) yield* this.multiply([slots[i]!, slots[i]!, slots[i + 1]!]);
	}

	/**
	 * The slots of the chirp in cyclic order: B[0] to B[length / 2], and then B[1 - length / 2] to
	 * B[-1].
	 */
	#cyclicChirp(): number[] {
		const half = this.#length / 2;
		return Array.from({ length: this.#length }, (_, index) => {
			const n = index <= half ? index : index - this.#length;
			// B[n] = B[1 - n], so only those with n > 0 are stored.
			const stored = n > 0 ? n : 1 - n;
			return stored === half ? ONE : this.#chirp[stored - 1]!;
		});
	}

	/**
	 * Changes F[t] to A[t] = (-1)^t F[t] b^(first t + C(-t)), times a common factor. first: the giant
	 * step from which i is counted.
	 */
	*#scaleCoefficients(first: number): Generator<number, void> {
		const coefficients = this.#coefficients;
		/**
		 * The t with the smallest exponent. This coefficient stays as it is, and the exponents grow
		 * towards both ends.
		 */
		const pivot = Math.min(this.#degree, Math.max(0, -first));
		yield* this.#multiplyBySequence(coefficients.slice(pivot + 1), first + pivot + 1);
		yield* this.#multiplyBySequence(coefficients.slice(0, pivot).toReversed(), -first - pivot);
	}

	/** Multiplies the slots by g, g (g b), g (g b) (g b^2) and so on, where g = -b^power. */
	*#multiplyBySequence(slots: readonly number[], power: number): Generator<number, void> {
		if (slots.length === 0) return;
		this.raise(RATIO, STEP_POWER, BigInt(power), true);
		for (const [i, slot] of slots.entries()) {
			yield* this.multiply([FACTOR, RATIO, i === 0 ? ONE : FACTOR]);
			yield* this.multiply([slot, slot, FACTOR], [RATIO, RATIO, STEP_POWER]);
		}
	}

	/**
	 * Prepares the next pass. Its giant steps are values.length later, which multiplies A[t] by the
	 * t-th power of b^values.length.
	 */
	*#advanceCoefficients(): Generator<number, void> {
		// The values have been used, so their slots can hold the powers that are not cached.
		const powers = [...this.#cachedPowers, ...this.#values].slice(0, this.#degree);
		yield* this.#buildPowers(powers, this.#cachedPowers.length);
		const [, ...coefficients] = this.#coefficients;
		yield* this.multiply(...coefficients.map((slot, i): Product => [slot, slot, powers[i]!]));
	}

	/**
	 * Fills the slots with RATIO^1, RATIO^2 and so on. The first `existing` of them are already
	 * filled.
	 */
	*#buildPowers(slots: readonly number[], existing: number): Generator<number, void> {
		if (existing === 0 && slots.length > 0) yield* this.multiply([slots[0]!, RATIO, ONE]);
		// Each round doubles their number, by multiplying the existing powers by the highest one.
		for (let count = Math.max(1, existing); count < slots.length; count *= 2) {
			const next = slots.slice(count, 2 * count);
			yield* this.multiply(...next.map((slot, i): Product => [slot, slots[i]!, slots[count - 1]!]));
		}
	}
}
