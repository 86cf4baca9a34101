// The engine's access to the machine: processor time, its share of the memory, and a clock that stops while the process
// is suspended.
import { memoryBytes } from "../../platform/resources.ts";

/**
 * A gap between two now() calls counts as a suspension if it exceeds MIN_SUSPENSION_MS and is UNUSUAL_FACTOR times
 * longer than recent gaps.
 */
const MIN_SUSPENSION_MS = 3_000;
const UNUSUAL_FACTOR = 10;
/** Each call of now() multiplies `longestGapMs`, the longest recent time between two calls, by this factor. */
const GAP_DECAY = 0.99;
let lastCallMs = 0;
let suspendedMs = 0;
let longestGapMs = 0;

/**
 * Monotonic milliseconds during which this process could run. Time in which it was suspended (Ctrl-Z, `docker pause`)
 * or the machine slept is left out, because it would distort the measured speeds. Call it often during work, so that
 * long gaps are only suspensions. It uses process.uptime(), because the first performance.now() of a process takes 5
 * ms.
 */
export function now(): number {
	const time = process.uptime() * 1_000;
	const gap = time - lastCallMs;
	if (gap > Math.max(MIN_SUSPENSION_MS, UNUSUAL_FACTOR * longestGapMs)) suspendedMs += gap;

	// Record this gap between calls even if it was treated as a suspension. Otherwise, if each step of the work takes
	// several seconds, every step would be mistaken for a suspension.
	longestGapMs = Math.max(gap, GAP_DECAY * longestGapMs);
	lastCallMs = time;
	return time - suspendedMs;
}

/** Processor time in seconds of all threads of this process since its start. */
export function cpuSeconds(): number {
	const { user, system } = process.cpuUsage();
	return (user + system) / 1e6;
}

/**
 * The default share of the memory for P-1 factoring, which is faster the more it has. The rest is for tests and other
 * programs.
 */
const MEMORY_SHARE = 1 / 4;
const MIB = 2 ** 20;

/** What P-1 leaves free for the operating system and our own processes, whatever --memory says. */
const RESERVE = { share: 0.1, mib: 256 } as const;

/** The most memory that P-1 may use, given the physical memory and any container, systemd or Slurm limit. */
export function maxMemoryMib(): number {
	return Math.max(defaultMemoryMib(), Math.floor((memoryBytes() * (1 - RESERVE.share)) / MIB) - RESERVE.mib);
}

export function defaultMemoryMib(): number {
	return Math.floor((memoryBytes() * MEMORY_SHARE) / MIB);
}
