// The second stage of Pollard's P-1 factoring of 2^p - 1 (see p-minus-1.ts). The first stage has computed a number h.
// If it missed a factor only because one prime r between the bounds B1 and B2 was not covered, that factor divides
// h^r - 1. So this stage builds one product, modulo 2^p - 1, that contains h^r - 1 for all those primes. A gcd with
// 2^p - 1 then reveals the factor.
//
// Three methods can build the product. From the least memory to the most, they are stage-two-pairs.ts,
// stage-two-recurrence.ts and stage-two-polynomials.ts. This file runs the chosen one in short pieces, as a Sequence: a
// computation that can be saved, resumed, and rolled back to its last check after an error. Only the product and the
// position are kept for that; the method computes its tables again.
//
// The position is `coveredUpTo`: the product contains all primes up to that number. The recurrence may go through the
// range several times, each time for some of the primes, so it also records its `sweep`.
//
// No equation checks this arithmetic. An error that the round-off does not reveal can make the stage miss a factor, but
// never report a false one. The stage's own state has checksums (StageTwoState).
import { assertIntact, CheckedRecord, withChecksum } from "../checksums.ts";
import { now } from "../host/machine.ts";
import { isZero } from "../integers/residue-bytes.ts";
import type { Point, Save, SequenceState, Sweep } from "../saves/save.ts";
import { Sequence } from "../sequence/sequence.ts";
import { STEP_MS } from "../host/steps.ts";
import type { PolynomialSquarer } from "../squaring/polynomial-squarer.ts";
import type { Work } from "./slot-arithmetic.ts";
import { INPUT_SLOTS, type Position, type StageTwoFields, type StageTwoState } from "./stage-two-method.ts";
import { PairMethod } from "./stage-two-pairs.ts";
import type { StageTwoPlan } from "./stage-two-plan.ts";
import { PolynomialMethod } from "./stage-two-polynomials.ts";
import { RecurrenceMethod } from "./stage-two-recurrence.ts";

const METHODS = { pairs: PairMethod, recurrence: RecurrenceMethod, polynomials: PolynomialMethod } as const;

/** Squarings between two checks. A check takes as long as about 100 squarings. */
const CHECK_INTERVAL = 25_000;
/**
 * If stage 2 has run this long without progress, it uses half as much memory when it is next resumed. Its tables are
 * rebuilt on every resume, and building large ones can exceed a cluster job's time limit.
 */
const LONG_SET_UP_MS = 120_000;
const MIN_HALVED_SLOTS = 16;

interface StageTwoOptions {
	readonly b1: number;
	readonly b2: number;
	/**
	 * Stage 2 continues with the primes above `from`. `sweep` is the recurrence method's saved progress on those primes,
	 * if any.
	 */
	readonly from: number;
	readonly sweep?: Sweep | undefined;
	readonly squarer: PolynomialSquarer;
	/** h, the result of the first stage, or h + 1/h for the recurrence. */
	readonly base: Uint8Array;
	readonly plan: StageTwoPlan;
	/**
	 * The initial value of the running product: the saved product when resuming, otherwise the result of stage 1 minus 1.
	 * `costSoFar` is the work already done, in squarings.
	 */
	readonly start: Uint8Array;
	readonly costSoFar?: number | undefined;
	/** The memory limit, in slots, that an earlier process saved because its setup took too long (see LONG_SET_UP_MS). */
	readonly maxSlots?: number | undefined;
}

/**
 * Runs the second stage of P-1. Its work is not plain squarings, so `iteration` counts the estimated cost in squarings.
 */
export class StageTwo extends Sequence {
	readonly kind = "P-1 stage 2";
	declare squarer: PolynomialSquarer;
	readonly #state: StageTwoState;
	readonly #base: Point;
	/** Each call of next() does a small piece of the work and yields its cost. */
	#pieces: Work;

	constructor(options: StageTwoOptions) {
		const { squarer, plan, b1, from, b2, sweep, start, maxSlots, costSoFar = 0 } = options;
		const first = withChecksum({ iteration: costSoFar, shift: 0, residue: start });
		const resume = { current: first, verified: first };
		super({ squarer, iterations: costSoFar + Math.ceil(plan.squarings), shift: 0, resume }, first);

		// Only the same method with the same step can continue a sweep.
		const canContinueSweep = plan.method === "recurrence" && sweep?.step === plan.step;
		const position = { coveredUpTo: from, sweep: canContinueSweep ? sweep : undefined };
		this.#state = new CheckedRecord<StageTwoFields>("the state of the second stage of P-1", {
			plan,
			b1,
			b2,
			position,
			verifiedPosition: position,
			start: { position, at: now() },
			isPreparing: true,
			costSoFar,
			maxSlots,
		});
		this.#base = withChecksum({ iteration: 0, shift: 0, residue: options.base });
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
		let costSoFar = this.#state.get("costSoFar");
		do {
			const { done, value } = this.#pieces.next();
			costSoFar += value ?? 0;
			// Keep the counter below `iterations` until the work is really done, because that total is only an estimate.
			const estimate = Math.max(startIteration, Math.min(this.iterations - 1, Math.floor(costSoFar)));
			this.count((done === true ? this.iterations : estimate) - this.iteration);
		} while (this.iteration < Math.min(startIteration + count, this.iterations) && now() < deadline);

		this.#state.set("costSoFar", costSoFar);
		return this.iteration - startIteration;
	}

	/**
	 * Makes the current state the rollback point. The only error that this check can detect is a running product of zero.
	 */
	check(): Promise<boolean> {
		const point = this.point();
		// With the FFT, a product of zero means an error, because NaN values are read back as zero. With BigInt
		// (`transformLength` 0) it is valid, and means that all factors were found at once.
		if (isZero(point.residue) && this.squarer.transformLength !== 0) return Promise.resolve(false);

		// Reload the product, so that the work continues from exactly the bytes that were checked.
		this.load(point);
		this.verified = point;
		this.#state.set("verifiedPosition", this.#state.get("position"));
		return Promise.resolve(true);
	}

	override rollBack(squarer: PolynomialSquarer): void {
		super.rollBack(squarer);
		this.#state.set("position", this.#state.get("verifiedPosition"));
		this.#state.set("costSoFar", this.iteration);
		this.#pieces = this.#compute();
	}

	override state(): SequenceState {
		const start = this.#state.get("start");
		const position = this.#state.get("position");
		const isStuck = progressOf(position) === progressOf(start.position) && now() - start.at >= LONG_SET_UP_MS;
		const halvedSlots = Math.max(MIN_HALVED_SLOTS, Math.floor(this.#state.get("plan").slots / 2));
		return {
			...super.state(),
			coveredUpTo: position.coveredUpTo,
			sweep: position.sweep,
			maxSlots: isStuck ? halvedSlots : this.#state.get("maxSlots"),
		};
	}

	override assertCountersAgree(): void {
		super.assertCountersAgree();
		this.#state.assertIntact();
	}

	/** Returns a snapshot of the running product and the iteration, for an error check or a save. */
	protected override point(): Point {
		this.assertCountersAgree();
		if (!this.#state.get("isPreparing")) return super.point();
		const point = withChecksum({ ...this.verified, iteration: this.iteration });
		assertIntact(this.verified, "the last verified residue");
		return point;
	}

	*#compute(): Work {
		const { squarer } = this;
		const method = new METHODS[this.#state.get("plan").method](squarer, this.#state);
		this.#state.set("isPreparing", true);

		// load() sets the squarer's current value, and keep() copies that to a numbered memory cell.
		squarer.load(1n);
		squarer.keep(INPUT_SLOTS.one);
		this.load(this.#base);
		squarer.keep(INPUT_SLOTS.base);
		yield* method.prepare();
		this.load(this.verified);
		this.#state.set("isPreparing", false);
		yield* method.multiplyAll();
	}
}

/**
 * Encodes a position as a string, to detect whether stage 2 has advanced. Merely starting a sweep does not change the
 * string.
 */
function progressOf({ coveredUpTo: covered, sweep }: Position): string {
	return [covered, sweep?.start ?? 0, sweep?.upTo ?? covered].join();
}

/** Returns the number up to which a saved second stage has covered all primes. */
export function coveredUpTo({ iterations, state }: Save, b1: number, b2: number): number {
	return state.current.iteration >= iterations ? b2 : (state.coveredUpTo ?? b1);
}
