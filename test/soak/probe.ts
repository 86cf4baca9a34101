// The soak test loads this file into its daemons with `--import`. On SIGUSR2 it collects garbage,
// and reports the memory and resources in use to the parent process. The trigger is a signal
// because the daemon itself handles IPC messages from the parent.
import { getHeapSpaceStatistics } from "node:v8";
import { isMainThread } from "node:worker_threads";

/** What a process reports about itself. */
export interface ProbeReport {
	/** The size of the objects on the heap, excluding code. */
	readonly heap: number;
	/**
	 * The size of compiled code. It can grow for hours, because functions are compiled when they have
	 * run often enough.
	 */
	readonly code: number;
	/** The memory that V8 has reserved for the heap. */
	readonly committed: number;
	/** Buffers and other memory outside the heap. */
	readonly external: number;
	readonly timers: number;
	/** Other resources of the event loop. */
	readonly handles: number;
}

/** Machine code and bytecode with their metadata. */
const CODE_SPACES = /^(?:code|trusted)_/;

if (isMainThread) process.on("SIGUSR2", () => process.send?.(measure()));

function measure(): ProbeReport {
	globalThis.gc?.();
	const { heapUsed, heapTotal, external } = process.memoryUsage();
	const spaces = getHeapSpaceStatistics().filter(({ space_name }) => CODE_SPACES.test(space_name));
	const code = spaces.reduce((sum, { space_used_size }) => sum + space_used_size, 0);
	const resources = process.getActiveResourcesInfo();
	const timers = resources.filter((kind) => kind === "Timeout" || kind === "Immediate").length;
	return { heap: heapUsed - code, code, committed: heapTotal, external, timers, handles: resources.length - timers };
}
