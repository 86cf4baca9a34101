// Lets the tests of real processes shorten long timers that have no option, such as leases. One factor applies to every
// duration that is passed to scaled(). It is 1 unless a test sets it, as with GIMPS_TEST_TIMER_SCALE (cli/main.ts).

let scale = 1;

/**
 * Sets the factor by which scaled() shortens timers in this process. Call this before any node starts. Any value that
 * is not between 0 and 1 leaves the timers unchanged.
 */
export function setTimerScale(factor: number): void {
	scale = factor > 0 && factor < 1 ? factor : 1;
}

/** Returns `duration`, unless a test has shortened the timers. */
export function scaled(duration: number): number {
	return duration * scale;
}
