// Pauses a node's computations without notifying its state machine (the core), so that the node stays connected and
// keeps its reservations. A pause aborts each running test or proof check, which makes the engine save its progress. On
// resume, the same request is sent to the engine again, and continues from the save file.
import type { Engine } from "../../engine/engine.ts";

export class PauseGate {
	#isPaused = false;
	/** The number of whileStopped() calls in progress. */
	#holds = 0;
	readonly #tests = new Set<{ readonly exponent: number; readonly hasProof: boolean }>();
	readonly #running = new Map<AbortController, Promise<unknown>>();
	readonly #waiting = new Set<() => void>();

	/**
	 * The number of engine requests in progress. During a pause, this counts the requests that are still saving their
	 * work.
	 */
	get runningCount(): number {
		return this.#running.size;
	}

	/** Wraps an engine so that pause() interrupts its tests and proof checks, and resume() continues them. */
	guard<Guarded extends Engine>(engine: Guarded): Guarded {
		return {
			...engine,
			test: (exponent, options) => {
				const test = { exponent, hasProof: options?.proof !== undefined };
				this.#tests.add(test);
				const result = this.#run(options?.signal, (signal) => engine.test(exponent, { ...options, signal }));
				return result.finally(() => this.#tests.delete(test));
			},
			verifyProof: (file, options) =>
				this.#run(options?.signal, (signal) => engine.verifyProof(file, { ...options, signal })),
		};
	}

	isTestingWithoutProof(exponent: number): boolean {
		return this.#tests.values().some((test) => test.exponent === exponent && !test.hasProof);
	}

	/** Interrupts all computations until resume(). Resolves when they have stopped. */
	pause(): Promise<void> {
		this.#isPaused = true;
		return this.#stopRequests();
	}

	/** Suspends all requests while `action` changes save files. The user's pause state is unaffected. */
	async whileStopped<Result>(action: () => Promise<Result>): Promise<Result> {
		this.#holds++;
		try {
			await this.#stopRequests();
			return await action();
		} finally {
			this.#holds--;
			for (const wake of this.#waiting) wake();
		}
	}

	async #stopRequests(): Promise<void> {
		for (const abort of this.#running.keys()) abort.abort();
		await Promise.allSettled(this.#running.values());
	}

	resume(): void {
		this.#isPaused = false;
		for (const wake of this.#waiting) wake();
	}

	async #run<Result>(
		cancel: AbortSignal | undefined,
		request: (signal: AbortSignal) => Promise<Result>,
	): Promise<Result> {
		for (;;) {
			cancel?.throwIfAborted();
			if (this.#isPaused || this.#holds > 0) {
				await this.#untilResumedOr(cancel);
				continue;
			}
			const abort = new AbortController();
			const onCancel = (): void => abort.abort(cancel?.reason);
			cancel?.addEventListener("abort", onCancel);
			try {
				const result = request(abort.signal);
				this.#running.set(abort, result);
				return await result;
			} catch (error) {
				if (!abort.signal.aborted) throw error;
			} finally {
				this.#running.delete(abort);
				cancel?.removeEventListener("abort", onCancel);
			}
		}
	}

	#untilResumedOr(cancel: AbortSignal | undefined): Promise<void> {
		return new Promise((resolve) => {
			const wake = (): void => {
				this.#waiting.delete(wake);
				cancel?.removeEventListener("abort", wake);
				resolve();
			};
			this.#waiting.add(wake);
			cancel?.addEventListener("abort", wake);
		});
	}
}
