// The second stage of Pollard's P-1 factoring of 2^p - 1 (see p-minus-1.ts). The first stage has
// computed a number h. If it missed a factor only because one prime r between the bounds B1 and B2
// was not covered, that factor divides h^r - 1. So this stage builds one product, modulo 2^p - 1,
// that contains h^r - 1 for all those primes. A gcd with 2^p - 1 then reveals the factor.
//
// Three methods can build the product. From the least memory to the most, they are
// stage-two-pairs.ts, stage-two-recurrence.ts and stage-two-polynomials.ts. This file runs the chosen
// one in short pieces, as a Sequence: a computation that can be saved, resumed, and rolled back to
// its last check after an error. Only the product and the position are kept for that; the method
// computes its tables again.
//
// The position is `coveredUpTo`: the product contains all primes up to that number. The recurrence may
// go through the range several times, each time for some of the primes, so it also records its `sweep`.
import { now } from "../host/machine.ts";
import { primesUpTo } from "../integers/primes.ts";
import type { Point, Save, SequenceState } from "../saves/save-file.ts";
import { STEP_MS } from "../sequence/sequence-run.ts";
import type { Squarer } from "../squaring/squarer.ts";
import { PMinusOneStage } from "./p-minus-1-stage.ts";
import type { Work } from "./slot-arithmetic.ts";
import { INPUT_SLOTS, type StageTwoMethod, type StageTwoRange } from "./stage-two-method.ts";
import { PairMethod } from "./stage-two-pairs.ts";
import type { StageTwoPlan } from "./stage-two-plan.ts";
import { PolynomialMethod } from "./stage-two-polynomials.ts";
import { RecurrenceMethod } from "./stage-two-recurrence.ts";

const METHODS = { pairs: PairMethod, recurrence: RecurrenceMethod, polynomials: PolynomialMethod } as const;

interface StageTwoOptions extends StageTwoRange {
	readonly squarer: Squarer;
	/** h, the result of the first stage, or h + 1/h for the recurrence. */
	readonly base: Uint8Array;
	readonly plan: StageTwoPlan;
	/** The product so far, which is h - 1 unless the stage is resumed, and its cost in squarings. */
	readonly start: Uint8Array;
	readonly costSoFar?: number | undefined;
}

/** The work is not plain squarings, so `iteration` counts its estimated cost in squarings. */
export class StageTwo extends PMinusOneStage {
	readonly kind = "P-1 stage 2";
	readonly #options: StageTwoOptions;
	#method: StageTwoMethod;
	/** What remained to be covered at the last check, for rollBack(). */
	#verifiedRange: StageTwoRange;
	/** Each call of next() does a small piece of the work and yields its cost. */
	#pieces: Work;
	#costSoFar: number;
	/** During the preparation, the squarer holds intermediate values instead of the product. */
	#isPreparing = true;

	constructor(options: StageTwoOptions) {
		const { squarer, plan, b1, from, b2, sweep, start, costSoFar = 0 } = options;
		const first = { iteration: costSoFar, shift: 0, residue: start };
		const resume = { current: first, verified: first };
		super({ squarer, iterations: costSoFar + Math.ceil(plan.squarings), shift: 0, resume }, start);
		this.#options = options;
		this.#verifiedRange = { b1, from, b2, sweep };
		this.#method = this.#createMethod();
		this.#costSoFar = costSoFar;
		this.#pieces = this.#compute();
	}

	/** Works for about `count` iterations or STEP_MS, whichever ends first. Returns how many it did. */
	advance(count: number): number {
		const startIteration = this.iteration;
		const deadline = now() + STEP_MS;
		do {
			const { done, value } = this.#pieces.next();
			this.#costSoFar += value ?? 0;
			// The cost is only an estimate, so the last iteration is reserved for the real end.
			const estimate = Math.max(startIteration, Math.min(this.iterations - 1, Math.floor(this.#costSoFar)));
			this.iteration = done === true ? this.iterations : estimate;
		} while (this.iteration < Math.min(startIteration + count, this.iterations) && now() < deadline);
		return this.iteration - startIteration;
	}

	/** If the product passes, the base class keeps it as `verified`, and this keeps its position. */
	override async check(): Promise<boolean> {
		const passed = await super.check();
		const { coveredUpTo: from, sweep } = this.#method;
		if (passed) this.#verifiedRange = { ...this.#verifiedRange, from, sweep };
		return passed;
	}

	override rollBack(squarer: Squarer): void {
		super.rollBack(squarer);
		this.#method = this.#createMethod();
		this.#costSoFar = this.iteration;
		this.#pieces = this.#compute();
	}

	override state(): SequenceState {
		return { ...super.state(), coveredUpTo: this.#method.coveredUpTo, sweep: this.#method.sweep };
	}

	/** The product and the iteration, for a check or a save. */
	protected override point(): Point {
		return this.#isPreparing ? { ...this.verified, iteration: this.iteration } : super.point();
	}

	#createMethod(): StageTwoMethod {
		const { plan } = this.#options;
		return new METHODS[plan.method](this.squarer, plan, this.#verifiedRange);
	}

	*#compute(): Work {
		const { squarer } = this;
		const { base } = this.#options;
		this.#isPreparing = true;
		// load() sets the squarer's current value, and keep() copies that to a numbered memory cell.
		squarer.load(1n);
		squarer.keep(INPUT_SLOTS.one);
		squarer.load(base);
		squarer.keep(INPUT_SLOTS.base);
		yield* this.#method.prepare();
		squarer.load(this.verified.residue);
		this.#isPreparing = false;
		yield* this.#method.multiplyAll();
	}
}

/** Returns the position of a saved stage with the bounds b1 and b2. */
export function coveredUpTo({ iterations, state }: Save, b1: number, b2: number): number {
	const { current, pairing, doneUpTo } = state;
	if (current.iteration >= iterations) return b2;
	// Only saves of earlier versions have `pairing` or `doneUpTo`.
	if (pairing !== undefined) return coveredByOldPairing(pairing, current.iteration, b2);
	return state.coveredUpTo ?? doneUpTo ?? b1;
}

/**
 * Returns a safe position for a save that only counted its multiplications. Each covered one prime or a
 * pair. The primes ascended from `pairing.from`, except that those of a pair were up to 2 * reach apart.
 */
function coveredByOldPairing(pairing: { from: number; reach: number }, multiplications: number, b2: number): number {
	let primesLeft = multiplications;
	for (const prime of primesUpTo(b2)) {
		if (prime <= pairing.from) continue;
		if (primesLeft === 0) return Math.max(pairing.from, prime - 2 * pairing.reach);
		primesLeft--;
	}
	return pairing.from;
}
