// Cuts long runs of squarings into steps, between which the process handles messages. A step is measured in time,
// because a graphics card does hundreds of squarings while a core does one.
import { now } from "./machine.ts";

/** The target duration of a step. */
export const STEP_MS = 60;
/** The first step squares about this many bits in total, which takes a core a few milliseconds. */
const FIRST_STEP_BITS = 2e7;

export function firstStepLength(exponent: number): number {
	return Math.max(1, Math.floor(FIRST_STEP_BITS / exponent));
}

/**
 * Returns the number of squarings that take STEP_MS, but at most four times the previous number: a step during which
 * the machine was suspended may seem to take no time.
 */
export function nextStepLength(previous: number, msPerSquaring: number): number {
	return Math.max(1, Math.min(4 * previous, Math.floor(STEP_MS / msPerSquaring)));
}

export interface Step {
	/** The squarings that are done after this step, those in it, and the time of each. */
	readonly done: number;
	readonly count: number;
	readonly msPerSquaring: number;
}

/** Does the squarings from `from` up to `to`, and yields after each step. `square` does `count` after `done` others. */
export function* inSteps(
	{ exponent, from, to }: { readonly exponent: number; readonly from: number; readonly to: number },
	square: (done: number, count: number) => void,
): Generator<Step> {
	let length = firstStepLength(exponent);
	for (let done = from; done < to;) {
		const count = Math.min(length, to - done);
		const before = now();
		square(done, count);
		const msPerSquaring = (now() - before) / count;

		done += count;
		length = nextStepLength(length, msPerSquaring);
		yield { done, count, msPerSquaring };
	}
}
