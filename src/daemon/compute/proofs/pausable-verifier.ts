// Verifies proofs on an engine, except while the node is paused. A pause aborts each verification, which makes the
// engine save its progress. Afterwards the same request continues from the save file, so its caller gets one answer.
import type { Engine } from "../../../engine/engine.ts";

export class PausableVerifier {
	readonly #engine: Pick<Engine, "verifyProof">;
	readonly #running = new Set<Promise<unknown>>();
	/** Aborted for as long as the pause lasts. */
	#pause = new AbortController();
	#resumed = Promise.withResolvers<void>();

	constructor(engine: Pick<Engine, "verifyProof">) {
		this.#engine = engine;
	}

	readonly verifyProof: Engine["verifyProof"] = async (file, options) => {
		for (;;) {
			while (this.#pause.signal.aborted) await this.#resumed.promise;
			const { signal } = this.#pause;
			const request = this.#engine.verifyProof(file, { ...options, signal });
			this.#running.add(request);

			try {
				return await request;
			} catch (error) {
				if (!signal.aborted) throw error;
			} finally {
				this.#running.delete(request);
			}
		}
	};

	/** Resolves when the running verifications have stopped. */
	async pause(): Promise<void> {
		this.#pause.abort();
		await Promise.allSettled(this.#running);
	}

	resume(): void {
		if (!this.#pause.signal.aborted) return;
		this.#pause = new AbortController();
		this.#resumed.resolve();
		this.#resumed = Promise.withResolvers();
	}
}
