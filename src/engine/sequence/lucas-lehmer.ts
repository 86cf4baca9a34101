// The Lucas-Lehmer test: with s(0) = 4 and s(i+1) = s(i)^2 - 2 modulo 2^p - 1, the number 2^p - 1
// is prime if and only if s(p-2) = 0. For example, p = 5 gives 4, 14, 8, 0, so 31 is prime.
//
// To catch hardware errors, the test occasionally computes a Jacobi symbol. That is a sign which
// can be computed from s(i), and after the start it is never +1 in a correct test. An error makes
// it +1 with probability 1/2. The base class handles rollback and the random bit rotation
// ("shift").
import { now } from "../host/machine.ts";
import { type Pause, runInThread } from "../host/thread-task.ts";
import { HALF_GCD_MODULE, jacobi } from "../integers/half-gcd.ts";
import { bytesToBigInt, isZero, smallResidue } from "../integers/residue-bytes.ts";
import { Sequence, type SequenceOptions, unshifted } from "./sequence.ts";

/**
 * The minimum time between two checks, as a multiple of the time that one takes. The last check may
 * come sooner, as no other follows it.
 */
const INTERVAL_FACTOR = 200;
const LAST_INTERVAL_FACTOR = 50;
/**
 * The expected time of the first check: 7 ms at 30,000 bits, 450 ms at a million bits, 7 s at ten
 * million bits.
 */
const MS_AT_A_MILLION = 450;
const TIME_EXPONENT = 1.2;
/** A longer check runs in a thread, so that the process can handle messages. */
const MAX_BLOCKING_MS = 300;

export class LucasLehmer extends Sequence {
	readonly kind = "LL";
	/** When the last check ended, and how long it took. */
	#lastCheckAt = now();
	#checkMs: number;

	constructor(options: SequenceOptions) {
		super(options, smallResidue(4, options.squarer.exponent));
		this.#checkMs = MS_AT_A_MILLION * (this.exponent / 1_000_000) ** TIME_EXPONENT;
	}

	get checkDue(): boolean {
		const factor = this.iteration === this.iterations ? LAST_INTERVAL_FACTOR : INTERVAL_FACTOR;
		return this.iteration > this.verified.iteration && now() - this.#lastCheckAt >= factor * this.#checkMs;
	}

	advance(count: number): number {
		const squarings = Math.min(count, this.iterations - this.iteration);
		this.shift = this.squarer.squareMinusTwo(squarings, this.shift);
		this.iteration += squarings;
		return squarings;
	}

	/**
	 * The Jacobi symbol (s(i) - 2 | 2^p - 1) is -1 for i = 1 and normally stays so: s(i+1) - 2 =
	 * (s(i) - 2)(s(i) + 2), and the second factor is the square of s(i-1). The symbol becomes 0 if
	 * that square shares a factor with 2^p - 1, which occurs for small p, so 0 is accepted too.
	 */
	async check(pause: Pause): Promise<boolean> {
		const point = this.point();
		// Continues from exactly the bytes that are checked, so that an error in reading them cannot go
		// unnoticed.
		this.squarer.load(point.residue);
		const modulus = (1n << BigInt(this.exponent)) - 1n;
		const sMinusTwo = (bytesToBigInt(unshifted(point, this.exponent).residue) + modulus - 2n) % modulus;
		const started = now();
		const isLong = this.#checkMs > MAX_BLOCKING_MS;
		const symbol = isLong
			? await runInThread(HALF_GCD_MODULE, jacobi, [sMinusTwo, modulus], pause)
			: jacobi(sMinusTwo, modulus);
		this.#lastCheckAt = now();
		this.#checkMs = this.#lastCheckAt - started;
		// Only an error leads to s = 2, or to s = 0 before the end. (A transform full of NaN is read as
		// zero.)
		const isEarlyZero = isZero(point.residue) && point.iteration < this.exponent - 2;
		if (symbol === 1 || sMinusTwo === 0n || isEarlyZero) return false;
		this.verified = point;
		return true;
	}
}
