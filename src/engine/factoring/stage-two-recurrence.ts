// The method for the second stage of P-1 factoring (see stage-two.ts) with room for some dozens of
// residues, as is usual for the largest exponents. The stage needs a product that contains
// h^(m + d) - 1 and h^(m - d) - 1 for all "giant steps" m (multiples of `step`) and all small "baby
// steps" d. Here h is the result of the first stage. With the Lucas sequence V[k] = h^k + h^-k,
// both are factors of V[m] - V[d].
//
// For n baby steps, let y[i] be (-1)^i times the product of all V[m] - V[d] at m = i step. That
// product is a polynomial of degree n in q^i + q^-i, where q = h^step. So y is a sum of geometric
// sequences with the ratios -q^-n to -q^n, and satisfies a linear recurrence. Its characteristic
// polynomial is symmetric, and has the degree N = 2 n + 1:
//
//     (z + 1)(z^2 + V[step] z + 1) ... (z^2 + V[n step] z + 1) = z^N - e[1] z^(N - 1) - ... - e[1] z + 1
//     y[i] = -y[i - N] + the sum of e[j] (y[i - j] + y[i - N + j]) for j from 1 to n
//
// A sum of products needs no more transforms than one product. So the terms for 2 n numbers cost
// that and a multiplication into the result, and the memory holds n coefficients and N values. If
// a step has more than n baby steps, there are several "sweeps" through the giant steps.
//
// All numbers are held in the squarer's "slots", so the arrays in this file contain slot numbers.
// The slot BASE holds V[1] instead of h.
import type { Sweep } from "../saves/save-file.ts";
import type { Squarer, Sum } from "../squaring/squarer.ts";
import { BASE, NONE, ONE, StageTwoMethod, type StageTwoRange } from "./stage-two-method.ts";
import { blockLength, COST, RECURRENCE_SLOTS, type StageTwoPlan, sumCost } from "./stage-two-plan.ts";

/** The slot for V[step], and two for intermediate results. */
const STEP = 2;
const SPARE = [3, 4] as const;

export class RecurrenceMethod extends StageTwoMethod {
	/** The most baby steps in a sweep. */
	readonly #width: number;

	constructor(squarer: Squarer, plan: StageTwoPlan, range: StageTwoRange) {
		super(squarer, plan, range);
		this.#width = (plan.length - 1) / 2;
		if (range.sweep?.step === plan.step) this.sweep = range.sweep;
	}

	*prepare(): Generator<number, void> {
		yield* this.#jumpTo(this.step, BASE, [STEP, SPARE[0]]);
	}

	*multiplyAll(): Generator<number, void> {
		const { step, sweep: begun } = this;
		const count = this.babySteps.length;
		// With less memory than before, some baby steps of a sweep that has begun must start again.
		if (begun !== undefined) yield* this.#run({ ...begun, end: Math.min(begun.end, begun.start + this.#width) });
		for (let start = this.sweep?.end ?? 0; start < count; start = this.sweep!.end) {
			const sweeps = Math.ceil((count - start) / this.#width);
			yield* this.#run({ step, start, end: start + Math.ceil((count - start) / sweeps), upTo: this.coveredUpTo });
		}
	}

	/** Multiplies x by the values of a sweep that are still missing. */
	*#run(sweep: Sweep): Generator<number, void> {
		const { step } = this;
		this.sweep = sweep;
		const first = Math.round(sweep.upTo / step);
		const count = Math.round(this.range.b2 / step) - first + 1;
		const n = sweep.end - sweep.start;
		const order = 2 * n + 1;
		const slots = Array.from({ length: n + order }, (_, i) => RECURRENCE_SLOTS + i);
		const [coefficients, window] = [slots.slice(0, n), slots.slice(n)];
		yield* this.#computeValues(window, first, this.babySteps.slice(sweep.start, sweep.end), coefficients);
		yield* this.#computeCoefficients(coefficients);
		// With i counted from the first giant step, y[i] replaces y[i - N].
		const y = (i: number): number => window[i % order]!;
		// To read the memory less often, a block of values is computed at once from the values before
		// it. The k-th value of the block then lacks only k products.
		const begin = (i: number, k: number): Sum => ({
			to: y(i),
			minus: [y(i)],
			products: coefficients.map((e, j) => [e, y(i + j + 1), j < k ? NONE : y(i - j - 1)]),
		});
		const complete = (i: number, k: number): Sum => ({
			to: y(i),
			plus: [y(i)],
			products: coefficients.slice(0, k).map((e, j) => [e, y(i - j - 1), NONE]),
		});
		const block = blockLength(n);
		for (let i = 0; i < count; i++) {
			const k = (i - order) % block;
			if (i >= order && k > 0) yield* this.#sum(complete(i, k));
			else if (i >= order) yield* this.#sum(...Array.from({ length: block }, (_, later) => begin(i + later, later)));
			this.squarer.multiplyByKept(y(i));
			// A giant step covers the numbers within half a step of it.
			this.sweep = { ...sweep, upTo: (first + i + 0.5) * step };
			if (sweep.end === this.babySteps.length) this.coveredUpTo = this.sweep.upTo;
			yield COST.term;
		}
	}

	/**
	 * Fills the window with y[first] and the following values, or with their negatives. `babies` are
	 * scratch slots.
	 */
	*#computeValues(
		window: readonly number[],
		first: number,
		babySteps: readonly number[],
		babies: readonly number[],
	): Generator<number, void> {
		yield* this.#jumpTo(1, BASE, SPARE);
		for (let d = 1; d <= babySteps.at(-1)!; d++) {
			const [current, next] = [SPARE[1 - (d % 2)]!, SPARE[d % 2]!];
			// The slots of the baby steps get -V[d].
			if (babySteps.includes(d)) yield* this.#sum({ to: babies[babySteps.indexOf(d)]!, minus: [current] });
			yield* this.#add(current, next, BASE, current);
		}
		// The first giant step is computed backwards, because it may be V[0].
		yield* this.#jumpTo(first + 1, STEP, [window[1]!, window[2]!]);
		yield* this.#add(window[0]!, window[1]!, STEP, window[2]!);
		for (let i = 3; i < window.length; i++) yield* this.#add(window[i]!, window[i - 1]!, STEP, window[i - 2]!);
		const [product] = SPARE;
		for (const [i, giant] of window.entries()) {
			for (const [j, baby] of babies.entries())
				yield* this.#sum({ to: product, products: [[j === 0 ? ONE : product, giant, baby]] });
			yield* this.#sum({ to: giant, [i % 2 === 0 ? "plus" : "minus"]: [product] });
		}
	}

	/** Computes e[1] to e[n], by multiplying -z - 1 by one quadratic factor after another. */
	*#computeCoefficients(slots: readonly number[]): Generator<number, void> {
		yield* this.#jumpTo(1, STEP, SPARE);
		for (let t = 1; t <= slots.length; t++) {
			const [current, next] = [SPARE[1 - (t % 2)]!, SPARE[t % 2]!];
			// e[j] becomes e[j] + V[t step] e[j - 1] + e[j - 2]. The polynomial so far has the degree
			// 2 t - 1, so e[t] is the same as e[t - 1]. And e[0] = -1 has no slot.
			for (let j = t; j > 1; j--) {
				const to = slots[j - 1]!;
				const plus = [Math.min(j, t - 1), j - 2].flatMap((index) => slots[index - 1] ?? []);
				yield* this.#sum({ to, plus, products: [[current, slots[j - 2]!, NONE]] });
				if (j === 2) yield* this.#sum({ to, plus: [to], minus: [ONE] });
			}
			const to = slots[0]!;
			yield* this.#sum(t === 1 ? { to, minus: [ONE, current] } : { to, plus: [to], minus: [current] });
			yield* this.#add(current, next, STEP, current);
		}
	}

	/** If `base` holds V[a], the two slots get V[k a] and V[(k + 1) a]. */
	*#jumpTo(k: number, base: number, [lower, upper]: readonly [number, number]): Generator<number, void> {
		yield* this.#sum({ to: lower, plus: [ONE, ONE] });
		yield* this.#sum({ to: upper, plus: [base] });
		for (const bit of k.toString(2)) {
			const [doubled, other] = bit === "1" ? [upper, lower] : [lower, upper];
			yield* this.#add(other, lower, upper, base);
			yield* this.#sum({ to: doubled, products: [[doubled, doubled, NONE]] });
			yield* this.#sum({ to: doubled, plus: [doubled], minus: [ONE, ONE] });
		}
	}

	/**
	 * V[a + b] = V[a] V[b] - V[a - b]. The slot `difference` must not hold V[0] = 2, because a small
	 * number cannot be added to a product (Squarer).
	 */
	*#add(to: number, a: number, b: number, difference: number): Generator<number, void> {
		yield* this.#sum({ to, minus: [difference], products: [[a, b, NONE]] });
	}

	*#sum(...sums: readonly Sum[]): Generator<number, void> {
		this.squarer.sumProducts(sums);
		const products = sums[0]!.products?.length ?? 0;
		yield sumCost((sums.length > 1 ? 3 : 2) * products + sums.length, products * sums.length);
	}
}
