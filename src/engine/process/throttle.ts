// Implements the option `throttle`: blocks the compute process for a part of the time to keep the processor or the
// graphics card cool. Messages wait meanwhile.
import { cpuSeconds, now } from "../host/machine.ts";
import type { ComputeSettings } from "./messages.ts";

const INTERVAL_MS = 50;
const MAX_PAUSE_MS = 1_000;
/** The weight of the earlier intervals in the moving average of the slowdown. */
const OLD_WEIGHT = 0.9;

/**
 * Starts the pauses, and returns a function that tells by what factor they have recently prolonged the work. That is
 * less than 100 / `throttle` on a busy machine, because pauses are proportional to CPU time, not to elapsed time.
 */
export function startThrottling({ throttle, threads, gpu }: ComputeSettings, isWorking: () => boolean): () => number {
	if (throttle === 100) return () => 1;

	const pauseFor = (workedMs: number): number => Math.min(workedMs * (100 / throttle - 1), MAX_PAUSE_MS);
	const neverNotified = new Int32Array(new SharedArrayBuffer(4));
	const recent = { runningMs: INTERVAL_MS, pausedMs: pauseFor(INTERVAL_MS) };
	let resumed = { at: now(), cpuSeconds: cpuSeconds() };
	setInterval(() => {
		const cpuMs = (1_000 * (cpuSeconds() - resumed.cpuSeconds)) / threads;
		// While a card works, its process only waits.
		const pauseMs = pauseFor(gpu !== undefined && isWorking() ? now() - resumed.at : cpuMs);
		if (isWorking()) {
			recent.runningMs = OLD_WEIGHT * recent.runningMs + now() - resumed.at;
			recent.pausedMs = OLD_WEIGHT * recent.pausedMs + pauseMs;
		}
		Atomics.wait(neverNotified, 0, 0, pauseMs);
		resumed = { at: now(), cpuSeconds: cpuSeconds() };
	}, INTERVAL_MS).unref();
	return () => 1 + recent.pausedMs / recent.runningMs;
}
