// Lets the tests of real processes shorten long timers that have no option, such as leases.

/** Returns a table of durations in which each is multiplied by `factor`. */
export function scaleTiming<Timing extends Readonly<Record<string, number>>>(timing: Timing, factor = 1): Timing {
	return Object.fromEntries(Object.entries(timing).map(([name, duration]) => [name, duration * factor])) as Timing;
}
