// The saves (checkpoint files) of the verification of a proof, which takes hours at record size: minutes for "folding"
// the proof (reducing it to a short claim, see verify-proof.ts), and the rest for a run of plain squarings. A save is
// named after a hash of what its work starts from, so it can never be mistaken for another proof's save.
import { hash } from "node:crypto";
import { join } from "node:path";
import { explainIfRefused } from "../../platform/file-error.ts";
import { withChecksum } from "../checksums.ts";
import { EngineError } from "../engine.ts";
import { now } from "../host/machine.ts";
import { SaveTimer } from "../saves/save-timer.ts";
import { type SaveStore, saveStoreFor, testsFolder } from "../saves/saves.ts";
import { plainBytes, type StageContext, StageSave } from "../saves/stage-save.ts";
import type { Squarer } from "../squaring/squarer.ts";
import { VERIFICATION_PREFIX } from "../work-file.ts";

export interface SaveContext extends StageContext {
	/** The data folder for the verification's checkpoints. Without it, none are written. */
	readonly dataDir?: string | null;
}

/** The result of folding a proof: the start A and the end B of the remaining short claim (verify-proof.ts). */
export interface Folded {
	readonly a: Uint8Array;
	readonly b: Uint8Array;
	/** Saves `a` and `b`, so that a resumed verification need not fold the proof again. */
	readonly save: () => Promise<void>;
}

interface Run {
	/** The number of squarings restored from a save, or 0 if the run starts from the beginning. */
	readonly resumedAt: number;
	/** Call this after each batch of squarings. It writes a save if one is due or the verification has been aborted. */
	readonly onStep: (iteration: number) => Promise<void>;
}

export class VerificationSaves {
	readonly #number: string;
	readonly #md5: string;
	readonly #context: SaveContext;
	// The saves created so far. Each file name includes the save's index in its list, so a second attempt at a failed
	// verification never resumes from the first attempt's possibly wrong state.
	readonly #folds: StageSave<Uint8Array>[] = [];
	readonly #stores: SaveStore[] = [];

	/** `number` is the tested number as text, and `md5` is the hash of the proof file. */
	constructor(number: string, md5: string, context: SaveContext) {
		this.#number = number;
		this.#md5 = md5;
		this.#context = context;
	}

	nextFold(exponent: number): StageSave<Uint8Array> {
		const { dataDir = null } = this.#context;
		const name = `${VERIFICATION_PREFIX}${this.#md5}-${this.#folds.length}.stage`;
		const path = dataDir === null ? undefined : join(testsFolder(dataDir), name);
		const save = new StageSave(path, plainBytes(exponent), this.#context);
		this.#folds.push(save);
		return save;
	}

	/**
	 * Prepares the squarings that check a folded proof: loads `folded.a` into the squarer, or the latest save of those
	 * squarings.
	 */
	async nextRun(squarer: Squarer, folded: Folded, iterations: number): Promise<Run> {
		const { dataDir = null, onWarning, signal } = this.#context;
		const { exponent } = squarer;
		const run = [this.#number, iterations, this.#stores.length, hash("sha256", folded.a)];
		const store = saveStoreFor(dataDir, VERIFICATION_PREFIX + hash("sha256", run.join()), onWarning);
		if (store !== undefined) this.#stores.push(store);
		const saved = await store?.read({ exponent, kind: "PRP", iterations }).catch((error: unknown) => {
			// Verification must also work if the user cannot read the folder of saves.
			if (!(error instanceof EngineError)) throw error;
		});
		squarer.load(saved?.state.current.residue ?? folded.a);
		const resumedAt = saved?.state.current.iteration ?? 0;

		const timer = new SaveTimer(exponent, this.#context);
		let hasSaved = false;
		const onStep = async (iteration: number): Promise<void> => {
			// If the run was long enough to be saved, save its final state too, because the verification may have more work
			// to do.
			const isEndOfLongRun = iteration === iterations && (hasSaved || resumedAt > 0);
			if (store === undefined || !(signal.aborted || timer.isDue || isEndOfLongRun)) return;

			const startedAt = now();
			if (!hasSaved) await folded.save();
			hasSaved = true;

			// Reuse the save format of a probable-prime test (PRP). Only `current` is used to resume.
			const current = withChecksum({ iteration, shift: 0, residue: squarer.readBytes() });
			const state = { kind: "PRP", exponent, current, verified: current } as const;
			const history = { seconds: 0, errors: 0, roundOff: 0 };
			const refusal = await explainIfRefused(store.write({ iterations, state, history }));
			if (refusal !== undefined) {
				onWarning(`${this.#number}: cannot save the progress of its proof verification: ${refusal}`, "save-failed");
			}
			timer.recordSave(startedAt);
		};
		return { resumedAt, onStep };
	}

	/** Deletes all of this verification's saves. Call it once the verification has ended. */
	async remove(): Promise<void> {
		for (const save of [...this.#folds, ...this.#stores]) await explainIfRefused(save.remove());
	}
}
