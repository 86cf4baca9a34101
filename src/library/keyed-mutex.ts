// Runs tasks that have the same key one after another, in the order of their arrival.

export class KeyedMutex {
	/** For each key in use, a promise that resolves when all of its tasks so far have ended. */
	readonly #tails = new Map<string, Promise<unknown>>();

	/**
	 * Runs the task after all earlier tasks with the same key. If the signal is aborted during the wait, the task never
	 * runs, and the promise rejects immediately.
	 */
	run<Result>(key: string, signal: AbortSignal, task: () => Promise<Result>): Promise<Result> {
		const earlier = this.#tails.get(key);
		const result = earlier === undefined ? task() : unlessAborted(earlier, signal).then(task);
		const tail: Promise<unknown> = Promise.allSettled([earlier, result]).then(() => {
			return this.#tails.get(key) === tail && this.#tails.delete(key);
		});
		this.#tails.set(key, tail);
		return result;
	}
}

async function unlessAborted(promise: Promise<unknown>, signal: AbortSignal): Promise<void> {
	signal.throwIfAborted();
	const { promise: aborted, resolve: onAbort } = Promise.withResolvers<unknown>();
	signal.addEventListener("abort", onAbort);
	await Promise.race([promise, aborted]);
	signal.removeEventListener("abort", onAbort);
	signal.throwIfAborted();
}
