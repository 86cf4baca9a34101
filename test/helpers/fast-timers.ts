// Shortens the long timers of a real process (GIMPS_TEST_TIMER_SCALE in src/cli/main.ts).
import { isFullSweep } from "./long.ts";

export const TIMER_SCALE = isFullSweep ? 1 : 0.25;

/**
 * The environment of a process whose long timers take a quarter of their time. The full sweeps keep real time. A host
 * with fast timers would take over the folder of one with a real-time heartbeat, so don't mix them.
 */
export const FAST_TIMERS: Readonly<Record<string, string>> = { GIMPS_TEST_TIMER_SCALE: String(TIMER_SCALE) };
