// Lets the tests of real processes shorten the long timers that have no option: leases, proof turns, recovery and the
// like. One factor applies to all of them, so they keep their ratios. In production it is always 1.

let scale = 1;

/**
 * Sets the factor by which scaled() shortens timers in this process. Call this before any node starts. Any value that
 * is not between 0 and 1 means real time.
 */
export function setTimerScale(factor: number): void {
	scale = factor > 0 && factor < 1 ? factor : 1;
}

/** Returns `duration`, unless a test has shortened the timers. */
export function scaled(duration: number): number {
	return duration * scale;
}
