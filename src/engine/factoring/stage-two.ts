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
//
// No equation checks this arithmetic. An error that the round-off does not reveal can make the stage
// miss a factor, but never report a false one.
import { assertIntact, DamagedStateError, withChecksum } from "../checksums.ts";
import { now } from "../host/machine.ts";
import { primesUpTo } from "../integers/primes.ts";
import { isZero } from "../integers/residue-bytes.ts";
import type { Point, Save, SequenceState } from "../saves/save-file.ts";
import { Sequence } from "../sequence/sequence.ts";
import { STEP_MS } from "../sequence/sequence-run.ts";
import type { Squarer } from "../squaring/squarer.ts";
import type { Work } from "./slot-arithmetic.ts";
import { INPUT_SLOTS, type StageTwoMethod, type StageTwoRange } from "./stage-two-method.ts";
import { PairMethod } from "./stage-two-pairs.ts";
import type { StageTwoPlan } from "./stage-two-plan.ts";
import { PolynomialMethod } from "./stage-two-polynomials.ts";
import { RecurrenceMethod } from "./stage-two-recurrence.ts";

const METHODS = { pairs: PairMethod, recurrence: RecurrenceMethod, polynomials: PolynomialMethod } as const;

/** Squarings between two checks. A check takes as long as about 100 squarings. */
const CHECK_INTERVAL = 25_000;
/**
 * Every process must set up the tables again, which with much memory can take longer than a job on a
 * cluster lasts. If one has worked this long without getting further, the next uses half the slots.
 */
const LONG_SET_UP_MS = 120_000;
const MIN_HALVED_SLOTS = 16;

interface StageTwoOptions extends StageTwoRange {
	readonly squarer: Squarer;
	/** h, the result of the first stage, or h + 1/h for the recurrence. */
	readonly base: Uint8Array;
	readonly plan: StageTwoPlan;
	/** The product so far, which is h - 1 unless the stage is resumed, and its cost in squarings. */
	readonly start: Uint8Array;
	readonly costSoFar?: number | undefined;
	/** From the save. */
	readonly maxSlots?: number | undefined;
}

/** The work is not plain squarings, so `iteration` counts its estimated cost in squarings. */
export class StageTwo extends Sequence {
	readonly kind = "P-1 stage 2";
	readonly #options: StageTwoOptions;
	readonly #base: Point;
	readonly #startedAt = now();
	readonly #firstPosition: string;
	#method: StageTwoMethod;
	/** What remained to be covered at the last check, for rollBack(). */
	#verifiedRange: StageTwoRange;
	/** Each call of next() does a small piece of the work and yields its cost. */
	#pieces: Work;
	#costSoFar: number;
	/** During the preparation, the squarer holds intermediate values instead of the product. */
	#isPreparing = true;
	/** Always the opposite, so that a change of either shows. */
	#isMultiplying = false;

	constructor(options: StageTwoOptions) {
		const { squarer, plan, b1, from, b2, sweep, start, costSoFar = 0 } = options;
		const first = withChecksum({ iteration: costSoFar, shift: 0, residue: start });
		const resume = { current: first, verified: first };
		super({ squarer, iterations: costSoFar + Math.ceil(plan.squarings), shift: 0, resume }, first);
		this.#options = options;
		this.#verifiedRange = { b1, from, b2, sweep };
		this.#base = withChecksum({ iteration: 0, shift: 0, residue: options.base });
		this.#method = this.#createMethod();
		this.#firstPosition = this.#position();
		this.#costSoFar = costSoFar;
		this.#pieces = this.#compute();
	}

	get checkDue(): boolean {
		const done = this.iteration - this.verified.iteration;
		return done >= CHECK_INTERVAL || (done > 0 && this.iteration === this.iterations);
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
			this.count((done === true ? this.iterations : estimate) - this.iteration);
		} while (this.iteration < Math.min(startIteration + count, this.iterations) && now() < deadline);
		return this.iteration - startIteration;
	}

	/** Its main purpose is to record a product and its position to roll back to. */
	check(): Promise<boolean> {
		const point = this.point();
		// Zero indicates an error, because a transform full of NaN is read as zero. With exact arithmetic
		// (no transform), it means that all factors were found at once.
		if (isZero(point.residue) && this.squarer.transformLength !== 0) return Promise.resolve(false);
		// Continues from exactly the bytes that are checked.
		this.load(point);
		this.verified = point;
		const { coveredUpTo: from, sweep } = this.#method;
		this.#verifiedRange = { ...this.#verifiedRange, from, sweep };
		return Promise.resolve(true);
	}

	override rollBack(squarer: Squarer): void {
		super.rollBack(squarer);
		this.#method = this.#createMethod();
		this.#costSoFar = this.iteration;
		this.#pieces = this.#compute();
	}

	override state(): SequenceState {
		const { plan, maxSlots } = this.#options;
		const isStuck = this.#position() === this.#firstPosition && now() - this.#startedAt >= LONG_SET_UP_MS;
		return {
			...super.state(),
			coveredUpTo: this.#method.coveredUpTo,
			sweep: this.#method.sweep,
			maxSlots: isStuck ? Math.max(MIN_HALVED_SLOTS, Math.floor(plan.slots / 2)) : maxSlots,
		};
	}

	override assertCountersAgree(): void {
		super.assertCountersAgree();
		if (this.#isPreparing === this.#isMultiplying) {
			throw new DamagedStateError("the phase of the second stage of P-1 has changed in memory");
		}
	}

	/** The product and the iteration, for a check or a save. */
	protected override point(): Point {
		this.assertCountersAgree();
		if (!this.#isPreparing) return super.point();
		const point = withChecksum({ ...this.verified, iteration: this.iteration });
		assertIntact(this.verified, "the last verified residue");
		return point;
	}

	#position(): string {
		const { coveredUpTo: covered, sweep } = this.#method;
		return [covered, sweep?.start ?? 0, sweep?.upTo ?? covered].join();
	}

	#createMethod(): StageTwoMethod {
		const { plan } = this.#options;
		return new METHODS[plan.method](this.squarer, plan, this.#verifiedRange);
	}

	*#compute(): Work {
		const { squarer } = this;
		this.#isPreparing = true;
		this.#isMultiplying = false;
		// load() sets the squarer's current value, and keep() copies that to a numbered memory cell.
		squarer.load(1n);
		squarer.keep(INPUT_SLOTS.one);
		this.load(this.#base);
		squarer.keep(INPUT_SLOTS.base);
		yield* this.#method.prepare();
		this.load(this.verified);
		this.#isPreparing = false;
		this.#isMultiplying = true;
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
