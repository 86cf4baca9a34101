// Finds a stack depth at which the squaring code runs fast. A processor delays a load if a recent store, such as a
// register spilled to the stack, has an address with the same last 12 bits ("4K aliasing"). At some stack addresses
// this makes a kernel 10 % slower or more. So StackTuner makes its calls at several depths in turn and times them (a
// trial), and then uses the fastest depth for a while.
import { now } from "../host/machine.ts";

/**
 * The stack depths to try are this many stack frames apart, so that all lie within 4,096 bytes, after which the effect
 * repeats.
 */
const FRAMES_APART = 10;
const DEPTHS = 4;
const CALLS_PER_TRIAL = 3 * DEPTHS;
/** Calls shorter than this are left out of a trial, because they cannot be timed accurately. */
const MIN_TIMED_MS = 1;
/**
 * Calls between two trials: this doubles up to the maximum. Trials are repeated because V8's compiler changes the size
 * of the callers' stack frames.
 */
const FIRST_PAUSE_CALLS = 40;
const MAX_PAUSE_CALLS = 1_000;

export class StackTuner {
	/** For each depth, the shortest time per unit of work in the current trial. */
	readonly #bestMs = new Float64Array(DEPTHS).fill(Number.POSITIVE_INFINITY);
	#trialCalls = 0;
	#fastestDepth = 0;
	#callsUntilTrial = 0;
	#pauseCalls = FIRST_PAUSE_CALLS;

	/**
	 * Runs `call` at the fastest known stack depth, or at the next depth to be timed during a trial. `work` is the amount
	 * of work in the call, which makes timings comparable.
	 */
	run(work: number, call: () => void): void {
		const isTrial = this.#callsUntilTrial === 0;
		const depth = isTrial ? this.#trialCalls % DEPTHS : this.#fastestDepth;
		const start = now();
		callBelow(depth * FRAMES_APART, call);

		const ms = now() - start;
		if (!isTrial) this.#callsUntilTrial--;
		else if (ms >= MIN_TIMED_MS) this.#record(depth, ms / work);
	}

	#record(depth: number, ms: number): void {
		this.#bestMs[depth] = Math.min(this.#bestMs[depth] ?? ms, ms);
		this.#trialCalls++;
		if (this.#trialCalls < CALLS_PER_TRIAL) return;

		this.#fastestDepth = this.#bestMs.indexOf(Math.min(...this.#bestMs));
		this.#bestMs.fill(Number.POSITIVE_INFINITY);
		this.#trialCalls = 0;
		this.#callsUntilTrial = this.#pauseCalls;
		this.#pauseCalls = Math.min(2 * this.#pauseCalls, MAX_PAUSE_CALLS);
	}
}

/** Makes the call below this many additional stack frames. */
function callBelow(frames: number, call: () => void): void {
	if (frames > 0) callBelow(frames - 1, call);
	else call();
}
