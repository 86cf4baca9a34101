// Shortens the long timers of a real process (src/common/timer-scale.ts).
import { onTestFinished } from "vitest";
import { setTimerScale } from "../../src/common/timer-scale.ts";
import { isFullSweep } from "./long.ts";

/**
 * The environment of a process whose long timers take a quarter of their time. The full sweeps keep real time. A host
 * with fast timers would take over the folder of one with a real-time heartbeat, so don't mix them.
 */
export const FAST_TIMERS: Readonly<Record<string, string>> = isFullSweep ? {} : { GIMPS_TEST_TIMER_SCALE: "0.25" };

/** Shortens the timers of this process likewise, until the current test ends. */
export function useFastTimers(): void {
	setTimerScale(Number(FAST_TIMERS["GIMPS_TEST_TIMER_SCALE"]));
	onTestFinished(() => setTimerScale(1));
}
