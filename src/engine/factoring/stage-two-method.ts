// The base class of the methods for the second stage of P-1 factoring (see stage-two.ts). Each
// prime of the stage is a multiple of a step size (a "giant step") plus or minus a small offset (a
// "baby step"). All methods multiply the squarer's current value x by terms made from these powers
// of h, the result of the first stage. They hold the powers in the squarer's "slots", its numbered
// storage cells. The work takes long, so it is written as generators: each one yields after every
// small piece, with that piece's cost in squarings.
import type { Sweep } from "../saves/save-file.ts";
import type { Product, Squarer } from "../squaring/squarer.ts";
import { babyStepsOf, convolutionCost, COST, FIXED_SLOTS, type StageTwoPlan } from "./stage-two-plan.ts";

/**
 * The numbers to cover are above `from` and at most b2: the primes above b1, and their products
 * with powers of RELOCATION_FACTOR.
 */
export interface StageTwoRange {
	readonly b1: number;
	readonly from: number;
	readonly b2: number;
	/** Work beyond `from` that is done already. */
	readonly sweep?: Sweep | undefined;
}

/** The slots that hold 1 and h. */
export const ONE = 0;
export const BASE = 1;
/** In place of a slot: the number 0, or a result that is not needed. */
export const NONE = -1;

export abstract class StageTwoMethod {
	/** x has the terms for the numbers up to this one. */
	coveredUpTo: number;
	/** With the recurrence, x has these terms too. */
	sweep: Sweep | undefined;
	protected readonly squarer: Squarer;
	protected readonly step: number;
	protected readonly babySteps: readonly number[];
	protected readonly range: StageTwoRange;

	constructor(squarer: Squarer, plan: StageTwoPlan, range: StageTwoRange) {
		this.coveredUpTo = range.from;
		this.squarer = squarer;
		this.step = plan.step;
		this.babySteps = babyStepsOf(plan.step, plan.method === "pairs" ? plan.slots - FIXED_SLOTS : undefined);
		this.range = range;
	}

	/** Fills the slots. This overwrites x. */
	abstract prepare(): Generator<number, void>;
	/** Multiplies x by all terms, and advances coveredUpTo after each giant step. */
	abstract multiplyAll(): Generator<number, void>;

	/** The products must not depend on each other. */
	protected *multiply(...products: readonly Product[]): Generator<number, void> {
		for (const share of this.squarer.multiplySlots(products)) yield share * products.length * COST.product;
	}

	/** The arguments list the slots of the coefficients; see Squarer. */
	protected *multiplyPolynomials(
		first: readonly number[],
		second: readonly number[],
		result: readonly number[],
	): Generator<number, void> {
		const cost = convolutionCost(result.length) + COST.carry * result.filter((slot) => slot >= 0).length;
		for (const share of this.squarer.multiplyPolynomials(first, second, result)) yield share * cost;
	}

	/**
	 * Slot `to` becomes slot `base` raised to the power, or the negative of that. This overwrites x.
	 */
	protected raise(to: number, base: number, power: bigint, isNegative = false): void {
		const { squarer } = this;
		squarer.load(1n);
		for (const bit of power.toString(2)) {
			squarer.square(1);
			if (bit === "1") squarer.multiplyByKept(base);
		}
		// Modulo 2^p - 1, the number 2^p - 2 is -1.
		if (isNegative) squarer.multiply(squarer.digitsOf((1n << BigInt(squarer.exponent)) - 2n));
		squarer.keep(to);
	}
}
