// Builds the polynomial that the second stage of P-1 factoring evaluates (stage-two-polynomials.ts):
//
//     F(X) = the product of (h^d X + 1)(X + h^d) for n small numbers d, the "baby steps"
//
// Here h and all coefficients are large numbers modulo 2^p - 1, each stored in a "slot", a numbered memory cell. A
// polynomial is the list of its coefficients' slots, starting with that of X^0.
import { polynomialLength } from "../kernel/points.ts";
import { NO_SLOT, type Slot } from "../squaring/polynomial-squarer.ts";
import type { SlotArithmetic, Work } from "./slot-arithmetic.ts";
import { INPUT_SLOTS } from "./stage-two-method.ts";

type Polynomial = readonly Slot[];

/**
 * Builds the polynomial F for n baby steps, and stores the coefficients of X^n to X^(2 n) in the n + 1 slots of
 * `result`. F is symmetric, so the lower ones are the same in reverse order. Up to n `scratch` slots are overwritten.
 */
export function* buildPolynomial(
	arithmetic: SlotArithmetic,
	babySteps: readonly number[],
	result: readonly Slot[],
	scratch: readonly Slot[],
): Work {
	const powers = result.slice(1);
	yield* storePowersOfH(arithmetic, babySteps, powers, scratch);
	const linearFactors = powers.map((power): Polynomial => [INPUT_SLOTS.one, power]);
	const half = yield* productOfAll(arithmetic, linearFactors);
	// The product of all (X + h^d) is the product of all (h^d X + 1) with its coefficients reversed.
	yield* arithmetic.multiplyPolynomials(half, half.toReversed(), resultFrom(babySteps.length, result));
}

/**
 * Builds the `result` argument of multiplyPolynomials(), so that the coefficients from X^firstPower on go into `slots`
 * and all others are discarded. The array is padded to a length that the squarer supports.
 */
export function resultFrom(firstPower: number, slots: readonly Slot[]): Slot[] {
	const length = polynomialLength(firstPower + slots.length);
	return Array.from({ length }, (_, power) => slots[power - firstPower] ?? NO_SLOT);
}

/** Stores h^d for each baby step d, as the previous power times h^gap. The few distinct h^gap are cached. */
function* storePowersOfH(
	arithmetic: SlotArithmetic,
	babySteps: readonly number[],
	powers: readonly Slot[],
	scratch: readonly Slot[],
): Work {
	const slotOfGap = new Map<number, Slot>();
	for (const [i, babyStep] of babySteps.entries()) {
		const gap = babyStep - (babySteps[i - 1] ?? 0);
		if (!slotOfGap.has(gap)) {
			const slot = scratch[slotOfGap.size]!;
			arithmetic.raise(slot, INPUT_SLOTS.base, BigInt(gap));
			slotOfGap.set(gap, slot);
		}
		yield* arithmetic.multiply(powers[i]!, powers[i - 1] ?? INPUT_SLOTS.one, slotOfGap.get(gap)!);
	}
}

/** A product tree: multiplies the polynomials in pairs, level by level, until one is left. */
function* productOfAll(arithmetic: SlotArithmetic, factors: readonly Polynomial[]): Work<Polynomial> {
	if (factors.length === 1) return factors[0]!;
	const products: Polynomial[] = [];
	for (let i = 0; i < factors.length; i += 2) {
		const [a, b] = [factors[i]!, factors[i + 1]];
		products.push(b === undefined ? a : yield* multiplyInPlace(arithmetic, a, b));
	}
	return yield* productOfAll(arithmetic, products);
}

/** Multiplies two polynomials with the constant term 1. The product's other coefficients overwrite their slots. */
function* multiplyInPlace(arithmetic: SlotArithmetic, a: Polynomial, b: Polynomial): Work<Polynomial> {
	const higherCoefficients = [...a.slice(1), ...b.slice(1)];
	yield* arithmetic.multiplyPolynomials(a, b, resultFrom(1, higherCoefficients));
	return [INPUT_SLOTS.one, ...higherCoefficients];
}
