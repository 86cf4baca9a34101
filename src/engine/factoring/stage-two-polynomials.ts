// The fast, memory-hungry method for the second stage of P-1 factoring (see stage-two.ts), after P. L. Montgomery and
// A. Kruppa, Improved stage 2 to P±1 factoring algorithms (2008).
//
// The problem: given h, compute a product modulo 2^p - 1 that has the factors h^(m + d) - 1 and h^(m - d) - 1, for all
// "giant steps" m = i * step in a range, and for n small "baby steps" d. Its sign does not matter, and neither do extra
// powers of h.
//
// The idea: let F(X) be the product of (h^d X + 1)(X + h^d) over all d. Then F(-h^m) has all factors for one m. These X
// form a geometric progression, so Bluestein's algorithm can evaluate F at many of them with one multiplication of
// polynomials. It uses:
//
//     c = h^(step / 2)               so that giant step i has X = -c^(2 i)
//     F[t]                           the coefficient of X^(n + t), which is also that of X^(n - t)
//     A[t] = F[t] (-c)^(n^2 - t^2)   the scaled coefficients
//     G[k] = c^(k^2)                 the "chirp"
//
// As 2 i t = (i + t)^2 - i^2 - t^2, the value for giant step i is the sum of A[|t|] G[i + t] for t from -n to n. Such
// sums are the coefficients of A times a "window" of successive G[k].
//
// Example: step 6 has only the baby step 1. The window G[19] to G[22] gives two values:
//
//     A[1] G[19] + A[0] G[20] + A[1] G[21]   for m = 120, with the factors h^119 - 1 and h^121 - 1
//     A[1] G[20] + A[0] G[21] + A[1] G[22]   for m = 126, with the factors h^125 - 1 and h^127 - 1
//
// The next window is G[21] to G[24]. All numbers are stored in "slots", the squarer's memory cells. The product is the
// squarer's current value, which multiplyByKept() multiplies by a slot. The methods yield the cost of each piece of
// `Work`, so that the caller can pause them.
import type { Product, Slot, PolynomialSquarer } from "../squaring/polynomial-squarer.ts";
import { babyStepsOf, endOfGiantStep, nearestGiantIndex } from "./baby-steps.ts";
import { Chirp } from "./chirp.ts";
import { buildPolynomial, resultFrom } from "./product-tree.ts";
import { slotRange, type Work } from "./slot-arithmetic.ts";
import { COST } from "./stage-two-costs.ts";
import { INPUT_SLOTS, StageTwoMethod, type StageTwoState } from "./stage-two-method.ts";
import { FIXED_SLOTS, polynomialSlots } from "./stage-two-plan.ts";

/** A scratch slot. It holds a constant factor, first for #scaleCoefficients() and later for the Chirp. */
const SPARE_SLOT = 2;

export class PolynomialMethod extends StageTwoMethod {
	readonly #chirp: Chirp;
	/** The slots of the polynomial's coefficients: F[0] to F[n] at first, and A[0] to A[n] after scaling. */
	readonly #coefficients: readonly Slot[];
	/**
	 * The slots of consecutive chirp values G[k] = c^(k^2). Between two polynomial multiplications, only the first 2 n
	 * are valid (n is the number of baby steps).
	 */
	#window: readonly Slot[];

	constructor(squarer: PolynomialSquarer, state: StageTwoState) {
		super(squarer, state);
		const plan = state.get("plan");

		const counts = polynomialSlots(babyStepsOf(plan.step).length, plan.slots);
		const free = slotRange(FIXED_SLOTS.polynomials, plan.slots - FIXED_SLOTS.polynomials);
		this.#chirp = new Chirp(this.arithmetic, {
			base: INPUT_SLOTS.base,
			power: plan.step / 2,
			growth: SPARE_SLOT,
			ratios: free.splice(0, counts.chains),
		});
		this.#window = free.splice(0, counts.window);
		this.#coefficients = free;
	}

	*prepare(): Work {
		const { step } = this.state.get("plan");
		const babySteps = babyStepsOf(step);
		const n = babySteps.length;
		const scratch = this.#window.slice(0, n);
		yield* buildPolynomial(this.arithmetic, babySteps, this.#coefficients, scratch);
		yield* this.#scaleCoefficients(scratch);

		const firstGiant = nearestGiantIndex(this.state.get("position").coveredUpTo, step);
		yield* this.#chirp.start(this.#window.slice(0, 2 * n), firstGiant - n);
	}

	*multiplyAll(): Work {
		const { step } = this.state.get("plan");
		const lastGiant = nearestGiantIndex(this.state.get("b2"), step);

		let giant = nearestGiantIndex(this.state.get("position").coveredUpTo, step);
		while (giant <= lastGiant) {
			const values = yield* this.#evaluateNext(lastGiant + 1 - giant);
			for (const value of values) {
				this.squarer.multiplyByKept(value);
				this.state.set("position", { coveredUpTo: endOfGiantStep(giant, step) });
				giant++;
				yield COST.term;
			}
		}
	}

	/**
	 * Evaluates the polynomial at the next giant steps, as many as the window allows up to `maxCount`, and returns the
	 * results' slots.
	 */
	*#evaluateNext(maxCount: number): Work<readonly Slot[]> {
		// Expand the symmetric polynomial to all its coefficients: A[n] ... A[1], A[0], A[1] ... A[n].
		const polynomial = [...this.#coefficients.slice(1).toReversed(), ...this.#coefficients];
		const degree = polynomial.length - 1;
		const window = this.#window.slice(0, degree + maxCount);
		yield* this.#chirp.extend(window, degree);

		// The end of this window is kept as the start of the next. The results overwrite the window's other slots.
		const overlap = window.slice(-degree);
		const values = window.slice(0, -degree);
		yield* this.arithmetic.multiplyPolynomials(polynomial, window, resultFrom(degree, values));
		this.#window = [...overlap, ...values];
		return values;
	}

	/** Scales each coefficient F[t] in place to A[t] = F[t] (-c)^(n^2 - t^2). `scales` are n scratch slots. */
	*#scaleCoefficients(scales: readonly Slot[]): Work {
		const arithmetic = this.arithmetic;
		const { step } = this.state.get("plan");
		const cSquared = SPARE_SLOT;
		arithmetic.raise(cSquared, INPUT_SLOTS.base, BigInt(step));

		// scales[t] := (-c)^(2 t + 1)
		arithmetic.raiseAndNegate(scales[0]!, INPUT_SLOTS.base, BigInt(step / 2));
		for (let t = 1; t < scales.length; t++) yield* arithmetic.multiply(scales[t]!, scales[t - 1]!, cSquared);

		// scales[t] := (-c)^(n^2 - t^2), as the odd numbers from 2 t + 1 to 2 n - 1 have that sum.
		for (let t = scales.length - 2; t >= 0; t--) yield* arithmetic.multiply(scales[t]!, scales[t]!, scales[t + 1]!);
		const products = scales.map((scale, t): Product => [this.#coefficients[t]!, this.#coefficients[t]!, scale]);
		yield* arithmetic.multiplyEach(products);
	}
}
