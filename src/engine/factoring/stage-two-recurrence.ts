// The method for the second stage of P-1 factoring (see stage-two.ts) when some dozens of numbers of p bits fit into
// memory, as is usual for the largest exponents.
//
// The problem: given h, compute a product modulo 2^p - 1 that has the factors h^(m + d) - 1 and h^(m - d) - 1, for all
// "giant steps" m = i * step in a range, and for n small "baby steps" d. With the Lucas sequence V[k] = h^k + h^-k,
// both divide V[m] - V[d]. So giant step i needs the value
//
//     y[i] = (-1)^i times the product of V[i step] - V[d] over all d.
//
// The idea: like the Fibonacci numbers, y satisfies a linear recurrence. So each value is a sum of products of earlier
// ones, and such a sum needs no more Fourier transforms than a single product. With N = 2 n + 1:
//
//     y[i] = -y[i - N] + the sum of e[j] (y[i - j] + y[i - N + j]) for j from 1 to n
//
// The reason: multiplied out, y is a sum of geometric sequences with the ratios -h^(t step), for t from -n to n. The
// polynomial with these roots gives the coefficients e:
//
//     (z + 1)(z^2 + V[step] z + 1) ... (z^2 + V[n step] z + 1) = z^N - e[1] z^(N - 1) - ... - e[1] z + 1
//
// For example, one baby step gives y[i] = -y[i - 3] - (V[step] + 1)(y[i - 1] + y[i - 2]).
//
// The coefficients and the last N values take 3 n + 1 "slots", the squarer's memory cells. If there are too few, the
// baby steps are divided among several "sweeps" through the giant steps. Step 30 has the baby steps 1, 7, 11 and 13;
// with room for n = 2, one sweep takes 1 and 7, and another 11 and 13.
//
// The code computes with slots, and yields the cost of each operation so that the caller can pause:
//
//     sum({ to, plus: [a], minus: [b], products: [[c, d, f]] })   to := a - b + c (d + f); NO_SLOT is 0
//     lucasAdd(to, V[a], V[b], V[a - b])                          to := V[a + b]
//     lucasLadder(k, V[u], neighbours)                            neighbours := V[k u], V[(k + 1) u]
//     lucasNext(V[u], neighbours)                                 returns the neighbours for k + 1
import type { Sweep } from "../saves/save.ts";
import { NO_SLOT, type Slot, type Sum } from "../squaring/polynomial-squarer.ts";
import { babyStepsOf, endOfGiantStep, nearestGiantIndex } from "./baby-steps.ts";
import { lucasAdd, lucasLadder, lucasNext, type Neighbours } from "./lucas-sequence.ts";
import { SlotArithmetic, slotRange, type Work } from "./slot-arithmetic.ts";
import { COST } from "./stage-two-costs.ts";
import { INPUT_SLOTS, StageTwoMethod } from "./stage-two-method.ts";
import { blockLength, FIXED_SLOTS } from "./stage-two-plan.ts";

/** The slots that hold the number 1 and the Lucas sequence values V[1] and V[step]. */
const SLOT = { one: INPUT_SLOTS.one, v1: INPUT_SLOTS.base, vStep: 2 } as const;
const SCRATCH: Neighbours = [3, 4];

interface Recurrence {
	/** The slots of the recurrence's coefficients, e[1] to e[n]. */
	readonly coefficients: readonly Slot[];
	/**
	 * A ring buffer of the last N values: y[i] is at the index i modulo N, where i counts from the start of the sweep.
	 */
	readonly values: readonly Slot[];
}

export class RecurrenceMethod extends StageTwoMethod {
	prepare(): Work {
		return lucasLadder(this.arithmetic, this.state.get("plan").step, SLOT.v1, [SLOT.vStep, SCRATCH[0]]);
	}

	*multiplyAll(): Work {
		const { step, length: largestN } = this.state.get("plan");
		const maxBabiesPerSweep = (largestN - 1) / 2;
		const babyCount = babyStepsOf(step).length;
		const { coveredUpTo, sweep: resumed } = this.state.get("position");
		let start = 0;
		if (resumed?.step === step) {
			// If there is less memory than before, narrow the resumed sweep. The dropped baby steps start over in a later
			// sweep.
			start = Math.min(resumed.end, resumed.start + maxBabiesPerSweep);
			yield* this.#runSweep({ ...resumed, end: start }, coveredUpTo);
		}

		while (start < babyCount) {
			const sweepsLeft = Math.ceil((babyCount - start) / maxBabiesPerSweep);
			const end = start + Math.ceil((babyCount - start) / sweepsLeft);
			yield* this.#runSweep({ step, start, end, upTo: coveredUpTo }, coveredUpTo);
			start = end;
		}
	}

	/**
	 * Runs one sweep: multiplies the running product by the value y of every giant step from `sweep.upTo` on, using the
	 * baby steps with start <= index < end. Only the last sweep advances `coveredUpTo`.
	 */
	*#runSweep(sweep: Sweep, coveredUpTo: number): Work {
		this.state.set("position", { coveredUpTo, sweep });
		const arithmetic = this.arithmetic;
		const firstGiant = nearestGiantIndex(sweep.upTo, sweep.step);
		const lastGiant = nearestGiantIndex(this.state.get("b2"), sweep.step);
		const allBabySteps = babyStepsOf(sweep.step);
		const babySteps = allBabySteps.slice(sweep.start, sweep.end);
		const isLastSweep = sweep.end === allBabySteps.length;
		const n = babySteps.length;
		const coefficients = slotRange(FIXED_SLOTS.recurrence, n);
		const values = slotRange(FIXED_SLOTS.recurrence + n, 2 * n + 1);

		// Compute the first N values directly from the definition of y, borrowing the coefficients' slots for -V[d].
		const negatedBabies = coefficients;
		yield* storeNegatedBabies(arithmetic, babySteps, negatedBabies);
		yield* storeGiants(arithmetic, firstGiant, values);
		yield* turnGiantsIntoValues(arithmetic, values, negatedBabies);
		yield* storeCoefficients(arithmetic, coefficients);

		for (let i = 0; firstGiant + i <= lastGiant; i++) {
			if (i >= values.length) yield* arithmetic.sum(...sumsForValue({ coefficients, values }, i));
			this.squarer.multiplyByKept(values[i % values.length]!);
			const upTo = endOfGiantStep(firstGiant + i, sweep.step);
			this.state.set("position", { coveredUpTo: isLastSweep ? upTo : coveredUpTo, sweep: { ...sweep, upTo } });
			yield COST.term;
		}
	}
}

/**
 * Returns the sums that replace y[index - N] by y[index]. To read the memory less often, the values are computed in
 * blocks. With n = 2, the first block is y[5] and y[6]:
 *
 *     index 5:   y[5] := -y[0] + e[1] (y[1] + y[4]) + e[2] (y[2] + y[3])
 *                y[6] := -y[1] + e[1]  y[2]         + e[2] (y[3] + y[4])
 *     index 6:   y[6] += e[1] y[5]
 */
function sumsForValue(recurrence: Recurrence, index: number): Sum[] {
	const block = blockLength(recurrence.coefficients.length);
	const position = (index - recurrence.values.length) % block;
	if (position > 0) return [termsWithinBlock(recurrence, index, position)];
	return Array.from({ length: block }, (_, k) => termsBeforeBlock(recurrence, index + k, k));
}

/** The part of the recurrence for y[i] that uses only earlier blocks. `position` is the index of y[i] in its block. */
function termsBeforeBlock({ coefficients, values }: Recurrence, i: number, position: number): Sum {
	const order = values.length;
	const y = (index: number): Slot => values[index % order]!;
	const products = coefficients.map((e, index) => {
		const j = index + 1;
		const isWithinBlock = j <= position;
		return [e, y(i - order + j), isWithinBlock ? NO_SLOT : y(i - j)] as const;
	});
	return { to: y(i), minus: [y(i - order)], products };
}

/** Completes y[i] by adding e[j] y[i - j] for j from 1 to its position in the block. */
function termsWithinBlock({ coefficients, values }: Recurrence, i: number, position: number): Sum {
	const y = (index: number): Slot => values[index % values.length]!;
	const products = coefficients.slice(0, position).map((e, index) => [e, y(i - (index + 1)), NO_SLOT] as const);
	return { to: y(i), plus: [y(i)], products };
}

/** Stores -V[d] for each baby step d. */
function* storeNegatedBabies(arithmetic: SlotArithmetic, babySteps: readonly number[], slots: readonly Slot[]): Work {
	let neighbours = SCRATCH;
	yield* lucasLadder(arithmetic, 1, SLOT.v1, neighbours);
	for (let d = 1; d <= babySteps.at(-1)!; d++) {
		if (babySteps.includes(d)) yield* arithmetic.sum({ to: slots[babySteps.indexOf(d)]!, minus: [neighbours[0]] });
		neighbours = yield* lucasNext(arithmetic, SLOT.v1, neighbours);
	}
}

/** Stores V[i step] for i = first, first + 1 and so on. */
function* storeGiants(arithmetic: SlotArithmetic, first: number, slots: readonly Slot[]): Work {
	// Compute slots[0] backwards from the next two values, because it may be V[0], from which lucasAdd() cannot start.
	yield* lucasLadder(arithmetic, first + 1, SLOT.vStep, [slots[1]!, slots[2]!]);
	yield* lucasAdd(arithmetic, slots[0]!, slots[1]!, SLOT.vStep, slots[2]!);
	for (let i = 3; i < slots.length; i++) {
		yield* lucasAdd(arithmetic, slots[i]!, slots[i - 1]!, SLOT.vStep, slots[i - 2]!);
	}
}

/**
 * Replaces each giant step's V[m] by the product of V[m] - V[d] over all baby steps d, negating every second result.
 */
function* turnGiantsIntoValues(
	arithmetic: SlotArithmetic,
	giants: readonly Slot[],
	negatedBabies: readonly Slot[],
): Work {
	const [product] = SCRATCH;
	for (const [i, giant] of giants.entries()) {
		for (const [j, negatedBaby] of negatedBabies.entries()) {
			const productSoFar = j === 0 ? SLOT.one : product;
			yield* arithmetic.sum({ to: product, products: [[productSoFar, giant, negatedBaby]] });
		}
		yield* arithmetic.sum(i % 2 === 0 ? { to: giant, plus: [product] } : { to: giant, minus: [product] });
	}
}

/**
 * Computes the recurrence's coefficients e[1] to e[n], by multiplying -z - 1 by z^2 + V[t step] z + 1 for t from 1 to
 * n.
 */
function* storeCoefficients(arithmetic: SlotArithmetic, slots: readonly Slot[]): Work {
	const e = (j: number): Slot => slots[j - 1]!;
	let neighbours = SCRATCH;
	yield* lucasLadder(arithmetic, 1, SLOT.vStep, neighbours);

	for (let t = 1; t <= slots.length; t++) {
		const [v] = neighbours;
		// e[j] := e[j] + v e[j - 1] + e[j - 2]. The polynomial so far is symmetric and has the degree 2 t - 1, so its e[t]
		// is the same as e[t - 1].
		const old = (j: number): Slot => e(Math.min(j, t - 1));
		for (let j = t; j > 2; j--) {
			yield* arithmetic.sum({ to: e(j), plus: [old(j), old(j - 2)], products: [[v, old(j - 1), NO_SLOT]] });
		}

		// j = 2 and j = 1 are updated separately, because they need e[0] = -1.
		if (t === 1) {
			yield* arithmetic.sum({ to: e(1), minus: [SLOT.one, v] });
		} else {
			yield* arithmetic.sum({ to: e(2), plus: [old(2)], products: [[v, old(1), NO_SLOT]] });
			// A separate sum, because the squarer allows no small number in a sum with a product.
			yield* arithmetic.sum({ to: e(2), plus: [e(2)], minus: [SLOT.one] });
			yield* arithmetic.sum({ to: e(1), plus: [old(1)], minus: [v] });
		}
		neighbours = yield* lucasNext(arithmetic, SLOT.vStep, neighbours);
	}
}
