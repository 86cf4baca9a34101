// The saves (checkpoint files) of the verification of a proof, which takes hours at record size.
// Nearly all of that time goes into runs of plain squarings. A save is named after the hash of the
// value from which its run starts, so it can never be taken for that of another proof.
import { hash } from "node:crypto";
import { explainIfRefused } from "../../platform/file-error.ts";
import { EngineError } from "../engine.ts";
import { now } from "../host/machine.ts";
import { bigIntToBytes, bytesToBigInt } from "../integers/residue-bytes.ts";
import { type SaveStore, saveStoreFor, VERIFICATION_PREFIX } from "../saves/saves.ts";
import { saveIntervalFor, type WorkContext } from "../sequence/sequence-run.ts";
import type { Squarer } from "../squaring/squarer.ts";

/** Without `dataDir`, nothing is saved. */
export type SaveContext = Pick<WorkContext, "onWarning" | "signal"> &
	Partial<Pick<WorkContext, "dataDir" | "saveBytesPerDay" | "saveIntervalMs">>;

interface Run {
	/** The squarings that earlier processes have done. */
	readonly resumedAt: number;
	/** Call this after each step. It saves when that is due, or the work has been aborted. */
	readonly onStep: (iteration: number) => Promise<void>;
}

export class VerificationSaves {
	readonly #number: string;
	readonly #context: SaveContext;
	readonly #stores: SaveStore[] = [];

	/** `number` is the text of the number whose test the proof is for. */
	constructor(number: string, context: SaveContext) {
		this.#number = number;
		this.#context = context;
	}

	/** Loads the start value into the squarer, or the latest saved value of that run. */
	async begin(squarer: Squarer, start: bigint, iterations: number): Promise<Run> {
		const { dataDir = null, onWarning, signal } = this.#context;
		const { exponent } = squarer;
		const toBytes = (value: bigint): Uint8Array => bigIntToBytes(value, Math.ceil(exponent / 8));
		// The runs are numbered, because a proof that fails may be verified again, and that attempt
		// must not inherit an error of the first.
		const run = [this.#number, iterations, this.#stores.length, hash("sha256", toBytes(start))];
		const store = saveStoreFor(dataDir, VERIFICATION_PREFIX + hash("sha256", run.join()), onWarning);
		if (store !== undefined) this.#stores.push(store);
		const saved = await store?.read({ exponent, kind: "PRP", iterations }).catch((error: unknown) => {
			// A proof can be verified in a folder that this user may not read.
			if (!(error instanceof EngineError)) throw error;
		});
		squarer.load(saved ? bytesToBigInt(saved.state.current.residue) : start);

		const intervalMs = saveIntervalFor(exponent, this.#context);
		let savedAt = now();
		const onStep = async (iteration: number): Promise<void> => {
			if (store === undefined || (!signal.aborted && now() - savedAt < intervalMs)) return;
			// This borrows the format of a probable-prime test (PRP). Only `current` is used to resume.
			const current = { iteration, shift: 0, residue: toBytes(squarer.read()) };
			const state = { kind: "PRP", exponent, current, verified: current } as const;
			const history = { seconds: 0, errors: 0, roundOff: 0 };
			const refusal = await explainIfRefused(store.write({ iterations, state, history }));
			if (refusal !== undefined) {
				onWarning(`${this.#number}: cannot save the check of its proof: ${refusal}`, "save-failed");
			}
			savedAt = now();
		};
		return { resumedAt: saved?.state.current.iteration ?? 0, onStep };
	}

	/** Call this once the verification has ended. */
	async remove(): Promise<void> {
		for (const store of this.#stores) await explainIfRefused(store.remove());
	}
}
