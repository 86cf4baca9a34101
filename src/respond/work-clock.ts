// Measures the time that counts against the limits of a user's code. That is CPU time, so that a busy machine does not
// make a function look endless.

/** Real time may exceed a CPU time limit by this factor. That stops code that only waits, and so uses no CPU time. */
export const MAX_SLOWDOWN = 10;
/** The most real time that is counted between two readings. A longer gap suggests that the machine was suspended. */
const MAX_GAP_MS = 1_000;

/** What process.cpuUsage() returns, in microseconds. */
export type ReadUsage = () => { readonly user: number; readonly system: number };

/** Returns a function that reports the milliseconds to charge against a time limit since its last call. */
export function startWorkClock(readUsage: ReadUsage, now = (): number => performance.now()): () => number {
	const read = () => {
		const { user, system } = readUsage();
		return { processorMs: (user + system) / 1_000, realMs: now() };
	};
	let latest = read();
	return () => {
		const before = latest;
		latest = read();
		const realMs = Math.max(0, latest.realMs - before.realMs);
		// Cap the CPU time at the elapsed real time, which several threads together can exceed.
		const processorMs = Math.min(latest.processorMs - before.processorMs, realMs);
		return Math.max(processorMs, Math.min(realMs, MAX_GAP_MS) / MAX_SLOWDOWN);
	};
}
