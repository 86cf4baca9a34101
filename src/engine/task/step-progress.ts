// Reports the progress of the work that is not a sequence of squarings. FFT tuning and the gcd that ends P-1 factoring
// run in a worker thread and cannot report progress themselves. So their completed fraction is estimated from the time
// spent, and approaches 1 if the step takes longer than expected.
import { now } from "../host/machine.ts";
import { type Pause, pauseUnlessAborted } from "../host/thread-task.ts";
import { PROGRESS_INTERVAL_MS, type WorkContext } from "../sequence/sequence-run.ts";

/** The duration of each step on a typical machine. */
const EXPECTED_SECONDS = {
	tuning: (exponent: number): number => 1 + exponent / 5e6,
	gcd: (exponent: number): number => 0.9 * (exponent / 1e6) ** 1.2,
} as const;
/** At least this share of the expected time is assumed to remain. */
const MIN_REMAINING_SHARE = 0.1;

/**
 * Returns the Pause callback for a step that begins now. It reports to `onStep`, and rejects once the work is aborted.
 */
export function reportingPause(
	exponent: number,
	kind: keyof typeof EXPECTED_SECONDS,
	{ signal, onStep }: Pick<WorkContext, "signal" | "onStep">,
): Pause {
	const pause = pauseUnlessAborted(signal);
	const expected = EXPECTED_SECONDS[kind](exponent);
	const started = now();
	let lastReportAt = started;
	return () => {
		if (now() - lastReportAt >= PROGRESS_INTERVAL_MS) {
			lastReportAt = now();
			const spent = (lastReportAt - started) / 1_000;
			const secondsToGo = Math.max(expected - spent, MIN_REMAINING_SHARE * expected);
			onStep?.({ exponent, kind, done: spent / (spent + secondsToGo), secondsToGo });
		}
		return pause();
	};
}

/**
 * Returns the callback for work that knows its completed fraction. It passes that on at intervals, with the time that
 * the rest takes. The speed is measured from the first call, because resumed work does not begin at 0.
 */
export function measuredProgress(report: (done: number, secondsToGo: number) => void): (done: number) => void {
	let first: { done: number; at: number } | undefined;
	let lastReportAt = now();
	return (done) => {
		first ??= { done, at: now() };
		if (done === first.done || now() - lastReportAt < PROGRESS_INTERVAL_MS) return;
		lastReportAt = now();
		report(done, (((lastReportAt - first.at) / 1_000) * (1 - done)) / (done - first.done));
	};
}
