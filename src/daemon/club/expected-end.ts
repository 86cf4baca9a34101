// Estimates how long a club (the nodes that share a search) needs to finish its range of exponents. The pace is
// measured from recent results, which accounts for nightly pauses, double checks, and exponents eliminated by a factor.
// Until there are enough results, the speed of the running tests is used instead. This file does no I/O.
import { sum } from "../../common/sum.ts";
import type { ResultBatch } from "../../search/journal-summaries.ts";

/** The time of a test grows approximately with this power of the exponent. */
const TEST_TIME_POWER = 2.1;
/** How many recent batches of results, per working machine, are used to measure the club's pace. */
const BATCHES_PER_MACHINE = 16;
const MIN_BATCHES = 3;
const MIN_TESTS = 8;

export interface Progress {
	/** The current time in Unix seconds. */
	readonly now: number;
	/** The remaining work, as the `count` of exponents left near each `exponent`. */
	readonly left: readonly { readonly exponent: number; readonly count: number }[];
	/** The batches with results in the range, oldest first. */
	readonly batches: readonly ResultBatch[];
	readonly workingMachines: number;
	/**
	 * The tests in progress. `seconds` is the time of the whole test, pauses included; not a positive number if it is
	 * unknown.
	 */
	readonly running: readonly { readonly exponent: number; readonly done: number; readonly seconds: number }[];
}

/** Estimates the time until the range is done; null if the club's pace is unknown. */
export function timeLeft(progress: Progress): { readonly seconds: number; readonly isFirstGuess: boolean } | null {
	const { left } = progress;
	const running = withAllTimes(progress.running);
	const measured = paceOfResults(progress);
	const pace = measured ?? sum(running.map(({ exponent, seconds }) => workOf(exponent) / seconds));
	if (pace === 0) return null;

	const open = sum(left.map(({ exponent, count }) => count * workOf(exponent)));
	const begun = sum(running.map(({ exponent, done }) => done * workOf(exponent)));

	// A test cannot be split between machines, so the slowest running test is a lower bound.
	const slowest = running.reduce((most, { done, seconds }) => Math.max(most, (1 - done) * seconds), 0);
	return { seconds: Math.max(slowest, (open - begun) / pace), isFirstGuess: measured === null };
}

/** Fills in unknown test durations with the average of the known ones. Returns [] if none is known. */
function withAllTimes(running: Progress["running"]): Progress["running"] {
	const isKnown = ({ seconds }: Progress["running"][number]): boolean => seconds > 0 && Number.isFinite(seconds);
	const known = running.filter(isKnown);
	if (known.length === 0) return [];
	const average = sum(known.map(({ seconds }) => seconds)) / known.length;
	return running.map((test) => (isKnown(test) ? test : { ...test, seconds: average }));
}

function paceOfResults({ now, batches, workingMachines }: Progress): number | null {
	const [oldest, ...later] = batches.slice(-BATCHES_PER_MACHINE * Math.max(1, workingMachines));
	if (oldest === undefined || later.length < MIN_BATCHES || now <= oldest.time) return null;
	if (sum(later.map(({ tested }) => tested.length)) < MIN_TESTS) return null;
	return sum(later.flatMap(({ tested, factored }) => [...tested, ...factored]).map(workOf)) / (now - oldest.time);
}

const workOf = (exponent: number): number => exponent ** TEST_TIME_POWER;
