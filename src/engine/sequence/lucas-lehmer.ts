// The Lucas-Lehmer test: with s(0) = 4 and s(i+1) = s(i)^2 - 2 modulo 2^p - 1, the number 2^p - 1 is prime if and only
// if s(p-2) = 0. For example, p = 5 gives 4, 14, 8, 0, so 31 is prime.
//
// To catch hardware errors, the test occasionally computes a Jacobi symbol. That is a sign which can be computed from
// s(i), and after the start it is never +1 in a correct test. An error makes it +1 with probability 1/2. The base class
// handles rollback and the random bit rotation ("shift").
import { now } from "../host/machine.ts";
import { type Pause, runInThread } from "../host/thread-task.ts";
import { HALF_GCD_MODULE, lucasLehmerSymbol } from "../integers/half-gcd.ts";
import { isZero } from "../integers/residue-bytes.ts";
import type { Point } from "../saves/save.ts";
import { Sequence, type SequenceOptions } from "./sequence.ts";
import { type Unshifted, unshiftedBytes } from "./shifts.ts";

/**
 * The minimum time between two Jacobi checks, as a multiple of the time that one takes. The last check may come sooner,
 * as no other follows it.
 */
const INTERVAL_FACTOR = 200;
const LAST_INTERVAL_FACTOR = 50;
/**
 * A process delays its first Jacobi check by this multiple of the check's duration. The check cannot be saved midway,
 * so a process with a short time limit could otherwise spend all its time on it and make no progress.
 */
const FIRST_INTERVAL_FACTOR = 3;
/**
 * The expected time of the first Jacobi check: 7 ms at 30,000 bits, 450 ms at a million bits, 7 s at ten million bits.
 */
const MS_AT_A_MILLION = 450;
const TIME_EXPONENT = 1.2;
/**
 * A Jacobi check that takes longer than this runs in a worker thread, so that the process can still handle messages.
 */
const MAX_BLOCKING_MS = 300;

interface LucasLehmerOptions extends SequenceOptions {
	/** The time that earlier processes spent on the test, if it is resumed. */
	readonly earlierSeconds?: number | undefined;
}

export class LucasLehmer extends Sequence {
	readonly kind = "LL";
	readonly #startedAt = now();
	readonly #resumedAt = this.iteration;
	/** When the last Jacobi check ended, and how long it took. */
	#lastCheckAt: number;
	#checkMs: number;
	/** The final residue, cached once result() has read it. */
	#final: Point | undefined;
	/** The point being checked. A save during the check reuses it, since reading it again would raise peak memory use. */
	#pointUnderCheck: Point | undefined;

	constructor(options: LucasLehmerOptions) {
		super(options, 4);
		this.#checkMs = MS_AT_A_MILLION * (this.exponent / 1_000_000) ** TIME_EXPONENT;
		const uncheckedShare = 1 - this.verified.iteration / Math.max(1, this.iteration);
		this.#lastCheckAt = this.#startedAt - 1_000 * (options.earlierSeconds ?? 0) * uncheckedShare;
	}

	get checkDue(): boolean {
		if (this.iteration <= Math.max(this.verified.iteration, this.#resumedAt)) return false;
		const hasPassed = (factor: number, since: number): boolean => now() - since >= factor * this.#checkMs;
		// A card may finish a whole test in less than that interval.
		const isCardsTest = this.squarer.cardLimits !== undefined && this.iterations === this.exponent - 2;
		if (this.iteration === this.iterations) return isCardsTest || hasPassed(LAST_INTERVAL_FACTOR, this.#lastCheckAt);
		return hasPassed(INTERVAL_FACTOR, this.#lastCheckAt) && hasPassed(FIRST_INTERVAL_FACTOR, this.#startedAt);
	}

	advance(count: number): number {
		const squarings = Math.min(count, this.iterations - this.iteration);
		this.shift = this.squarer.squareMinusTwo(squarings, this.shift);
		this.count(squarings);
		return squarings;
	}

	/**
	 * Runs the Jacobi error check. The Jacobi symbol (s(i) - 2 | 2^p - 1) is -1 for i = 1 and normally stays so:
	 * s(i+1) - 2 = (s(i) - 2)(s(i) + 2), and the second factor is the square of s(i-1). The symbol becomes 0 if that
	 * square shares a factor with 2^p - 1, which occurs for small p, so 0 is accepted too.
	 */
	async check(pause: Pause): Promise<boolean> {
		const point = this.point();
		// Reload the residue, so that the test continues from exactly the bytes that are checked.
		this.load(point);
		const residue = unshiftedBytes(point, this.exponent);
		const started = now();
		this.#pointUnderCheck = point;

		const symbol = await this.#symbolOf(residue, pause).finally(() => (this.#pointUnderCheck = undefined));
		this.#lastCheckAt = now();
		this.#checkMs = this.#lastCheckAt - started;

		// Only an error leads to s = 2, or to s = 0 before the end. (A transform full of NaN is read as zero.)
		const isEarlyZero = isZero(point.residue) && point.iteration < this.exponent - 2;
		const isTwo = residue[0] === 2 && isZero(residue.subarray(1));
		if (symbol === 1 || isTwo || isEarlyZero) return false;

		this.verified = point;
		return true;
	}

	async #symbolOf(residue: Uint8Array, pause: Pause): Promise<number> {
		if (this.#checkMs <= MAX_BLOCKING_MS) return lucasLehmerSymbol(residue, this.exponent);
		return runInThread(HALF_GCD_MODULE, lucasLehmerSymbol, [residue, this.exponent], pause);
	}

	override result(): Unshifted {
		this.#final = this.point();
		return super.result();
	}

	protected override point(): Point {
		const point = this.#final ?? this.#pointUnderCheck ?? super.point();
		// Check the counters first, or a newly corrupted shift would get a valid checksum.
		this.assertCountersAgree();
		return point;
	}
}
