// Two ways for a process to keep handling messages during a long calculation: run the calculation in a worker thread,
// or pause it regularly.
import { once } from "node:events";
import { extname } from "node:path";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { now } from "./machine.ts";
import { hasRoomForThread } from "../../platform/thread-limit.ts";

const POLL_INTERVAL_MS = 50;
const MAIN = new URL(`./thread-main${extname(import.meta.url)}`, import.meta.url);

/**
 * Calls a function in a new worker thread. `module` is the URL of the module that exports it. While waiting, this calls
 * pause() regularly; if that rejects, the thread is terminated. If no more threads can be started, the function runs in
 * this thread and blocks it.
 */
export async function runInThread<Args extends unknown[], Result>(
	module: string,
	calculate: (...args: Args) => Result,
	args: Args,
	pause: Pause,
): Promise<Result> {
	if (!hasRoomForThread()) return calculate(...args);

	const thread = new Worker(MAIN, { workerData: { module, name: calculate.name, args } });
	const answer = once(thread, "message");
	try {
		for (;;) {
			const messages = await Promise.race([answer, sleep(POLL_INTERVAL_MS)]);
			if (messages !== undefined) return messages[0];
			// now() treats a long gap between two calls as a suspension of the process, so it is also called while this
			// thread only waits.
			now();
			await pause();
		}
	} finally {
		await thread.terminate();
	}
}

export function yieldToEventLoop(): Promise<void> {
	return setImmediate();
}

/**
 * Called between the steps of a long calculation. It lets the process handle messages, and rejects once the calculation
 * is aborted.
 */
export type Pause = () => Promise<void>;

export function pauseUnlessAborted(signal: AbortSignal): Pause {
	return async () => {
		await yieldToEventLoop();
		signal.throwIfAborted();
	};
}
