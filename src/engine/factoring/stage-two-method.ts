// The interface between the second stage of P-1 factoring (stage-two.ts) and its three methods.
//
// The first stage has computed a number h. The second builds one product, modulo 2^p - 1, that is a multiple of h^r - 1
// for every prime r in a range. We say that the product "covers" r. A method is one way to build it:
// stage-two-pairs.ts, stage-two-recurrence.ts or stage-two-polynomials.ts.
//
// A method computes with a Squarer. The product is the squarer's current value, and all other numbers are in its
// "slots", which are numbered like the registers of a calculator.
import type { CheckedRecord } from "../checksums.ts";
import type { Sweep } from "../saves/save.ts";
import type { Slot, PolynomialSquarer } from "../squaring/polynomial-squarer.ts";
import { SlotArithmetic, type Work } from "./slot-arithmetic.ts";
import type { StageTwoPlan } from "./stage-two-plan.ts";

export abstract class StageTwoMethod {
	protected readonly squarer: PolynomialSquarer;
	protected readonly arithmetic: SlotArithmetic;
	protected readonly state: StageTwoState;

	constructor(squarer: PolynomialSquarer, state: StageTwoState) {
		this.squarer = squarer;
		this.arithmetic = new SlotArithmetic(squarer);
		this.state = state;
	}

	/** Computes the method's tables from the INPUT_SLOTS. It may overwrite the current value. */
	abstract prepare(): Work;
	/** Multiplies terms into the running product until it covers all primes up to B2, updating the state's `position`. */
	abstract multiplyAll(): Work;
}

/** The slots that the stage fills before it calls prepare(). All others belong to the method. */
export const INPUT_SLOTS = {
	/** Holds the number 1. */
	one: 0,
	/** Holds h, the result of stage 1, or h + 1/h for the recurrence method. */
	base: 1,
} as const satisfies Record<string, Slot>;

/** The progress of the second stage. */
export interface Position {
	/** The product covers all primes up to this number. */
	readonly coveredUpTo: number;
	/**
	 * Only for the recurrence method, which makes several passes ("sweeps") over the range of primes: how far the current
	 * pass has got.
	 */
	readonly sweep?: Sweep | undefined;
}

/**
 * All state of the stage and its method, except residues and slots. Each field has a checksum against bit flips, so add
 * new state here rather than to a class.
 */
export type StageTwoState = CheckedRecord<StageTwoFields>;

export interface StageTwoFields {
	readonly plan: StageTwoPlan;
	/** The stage as a whole covers the primes r with b1 < r <= b2. */
	readonly b1: number;
	readonly b2: number;
	/** How far the running product has got through the primes. A newly created method starts here. */
	readonly position: Position;
	/** The position at the last check, to which a rollback returns. */
	readonly verifiedPosition: Position;
	/** The position and time at which this process started working on the stage. */
	readonly start: { readonly position: Position; readonly at: number };
	/** True while the method builds its tables. The squarer then holds intermediate values, not the running product. */
	readonly isPreparing: boolean;
	/** The work done so far, in squarings. */
	readonly costSoFar: number;
	/** A slot limit saved by an earlier process that could not set up larger tables in time. */
	readonly maxSlots: number | undefined;
}
