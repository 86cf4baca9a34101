// Lets end-to-end tests shorten long timers that have no command-line option, such as those for leases, proof checks
// and recovery. One factor scales them all, so they keep their ratios. In production the factor is always 1.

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
