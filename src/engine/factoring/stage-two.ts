// The second stage of Pollard's P-1 factoring of 2^p - 1 (see p-minus-1.ts). The first stage has
// computed a number h. If it missed a factor only because one prime r between the bounds B1 and B2
// was not covered, that factor divides h^r - 1. So this stage builds one product, modulo 2^p - 1,
// that contains h^r - 1 for all those primes. A gcd with 2^p - 1 then reveals the factor.
//
// To avoid a separate power for each prime, it uses baby steps and giant steps: each prime is
// written as m - d or m + d, where the giant step m is a multiple of `step`, and the baby step d is
// coprime to `step`. With step 30 it takes the baby steps 1, 7, 11 and 13, and the primes 113 and
// 127 are 120 - 7 and 120 + 7. As h^r - 1 divides h^(13 r) - 1, the stage begins at B2 / 13, and
// covers a smaller prime by its product with a power of 13.
//
// Three methods compute the terms. In the order of the memory with which each is the fastest, they
// are stage-two-pairs.ts, stage-two-recurrence.ts and stage-two-polynomials.ts. This class wraps
// them as a Sequence that can be saved, resumed and rolled back.
import { now } from "../host/machine.ts";
import { primesUpTo } from "../integers/primes.ts";
import type { Point, Save, SequenceState } from "../saves/save-file.ts";
import { STEP_MS } from "../sequence/sequence-run.ts";
import type { Squarer } from "../squaring/squarer.ts";
import { PMinusOneStage } from "./p-minus-1-stage.ts";
import { BASE, ONE, type StageTwoMethod, type StageTwoRange } from "./stage-two-method.ts";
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
	#pieces: Iterator<number, void>;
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

	protected override point(): Point {
		return this.#isPreparing ? { ...this.verified, iteration: this.iteration } : super.point();
	}

	#createMethod(): StageTwoMethod {
		const { plan } = this.#options;
		return new METHODS[plan.method](this.squarer, plan, this.#verifiedRange);
	}

	*#compute(): Generator<number, void> {
		const { squarer } = this;
		const { base } = this.#options;
		this.#isPreparing = true;
		squarer.load(1n);
		squarer.keep(ONE);
		squarer.load(base);
		squarer.keep(BASE);
		yield* this.#method.prepare();
		squarer.load(this.verified.residue);
		this.#isPreparing = false;
		yield* this.#method.multiplyAll();
	}
}

/** Returns the number after which a stage continues the product in a save. */
export function coveredUpTo({ iterations, state }: Save, from: number, b2: number): number {
	const { current, pairing } = state;
	if (current.iteration >= iterations) return b2;
	if (pairing === undefined) return state.coveredUpTo ?? state.doneUpTo ?? from;
	// Only saves of earlier versions have `pairing`. Their `iteration` counts multiplications, each
	// of which covered at least one prime. The primes came in ascending order, except that the two of
	// a pair were up to 2 * reach apart.
	let products = current.iteration;
	for (const prime of primesUpTo(b2))
		if (prime > pairing.from && --products < 0) return Math.max(pairing.from, prime - 2 * pairing.reach);
	return pairing.from;
}
