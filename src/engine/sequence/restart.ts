// Repeats a computation whose state has been damaged in memory (checksums.ts). It continues from its latest good save,
// as it would after a crash.
import { DamagedStateError } from "../checksums.ts";
import { type OnWarning, UnreliableError } from "../engine.ts";

/** The restart limit. One fault can need three restarts: one for the memory and one for each of the two saves. */
const MAX_RESTARTS = 5;

interface RestartContext {
	readonly signal: AbortSignal;
	readonly onWarning?: OnWarning;
}

/**
 * Calls `compute` until it ends without DamagedStateError. `compute` must read its save again each time. Rejects with
 * EngineError if the damage keeps returning.
 */
export async function restartAfterDamage<Result>(
	exponent: number,
	{ signal, onWarning }: RestartContext,
	compute: (isRestart: boolean) => Promise<Result>,
): Promise<Result> {
	for (let restarts = 0; ; restarts++) {
		try {
			return await compute(restarts > 0);
		} catch (error) {
			if (!(error instanceof DamagedStateError)) throw error;
			if (restarts === MAX_RESTARTS) {
				throw new UnreliableError(`M${exponent}: its result is withheld, because ${error.message}`);
			}
			// If the work was aborted, report a failed save: the corrupted state could not be written before stopping.
			const kind = signal.aborted ? "save-failed" : undefined;
			onWarning?.(`M${exponent}: check failed: ${error.message}, rolling back to the last good state on disk`, kind);
			signal.throwIfAborted();
		}
	}
}
