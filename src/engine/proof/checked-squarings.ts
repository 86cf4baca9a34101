// Squares a given value modulo 2^p - 1 many times. It reuses the probable-prime test's sequence, so it has the same
// error check, and can be stopped and resumed.
import type { TestProgress } from "../engine.ts";
import { pauseUnlessAborted } from "../host/thread-task.ts";
import type { SaveStore } from "../saves/saves.ts";
import { openPrpSave } from "../sequence/open-prp-save.ts";
import { ProbablePrime } from "../sequence/prp.ts";
import { restartAfterDamage } from "../sequence/restart.ts";
import { type FinishedRun, runSequence, type WorkContext } from "../sequence/sequence-run.ts";
import type { Unshifted } from "../sequence/shifts.ts";

interface Squarings {
	readonly exponent: number;
	/** Returns the start value. Called again if the run has to restart. */
	readonly start: () => Promise<Unshifted>;
	readonly squarings: number;
	/**
	 * The store for this run's checkpoints, which are deleted when the run ends. The store's name must be unique to the
	 * start value.
	 */
	readonly store: SaveStore | undefined;
	/** The kind of work shown in progress reports. */
	readonly kind: "cert" | "verify";
}

/**
 * Runs the squarings with the Gerbicz check. If aborted, it saves and rejects with the signal's reason. Rejects with
 * EngineError on an unreliable machine.
 */
export function squareChecked(
	{ exponent, start, squarings: iterations, store, kind }: Squarings,
	context: WorkContext,
): Promise<FinishedRun> {
	return restartAfterDamage(exponent, context, async () => {
		const saved = await openPrpSave(store, { exponent, iterations }, context);
		const options = { iterations, start: await start(), resume: saved?.state };
		const squarer = await context.squarers.fastest(exponent, { iterations, pause: pauseUnlessAborted(context.signal) });
		const onProgress = (progress: TestProgress): void => context.onProgress({ ...progress, kind });
		const sequence = new ProbablePrime({ ...options, squarer });
		const run = await runSequence(sequence, { ...context, onProgress, store, history: saved?.history });

		await store?.remove();
		return run;
	});
}
