// Stores the saves (checkpoint files) of a long computation in the data folder. The latest two are kept, and each is
// written under a temporary name and then renamed, so that a readable save survives a crash or power failure at any
// moment. save-file.ts defines their format.
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { discard, recordDiscard } from "../discards.ts";
import { EngineError, type TestKind } from "../engine.ts";
import { readIfPresent, writeAtomically } from "../../platform/atomic-file.ts";
import { isDiskFull, isSystemError } from "../../platform/file-error.ts";
import { rename } from "../../platform/retrying-files.ts";
import { decodeSave, encodeSave, InvalidSaveError } from "./save-file.ts";
import type { Save, SequenceState } from "./save.ts";
import { workFileAt } from "../work-file.ts";

/**
 * The result of a test that took less time than this is not worth a save, unless it is a prime: the test is simply
 * repeated if necessary.
 */
export const SHORT_TEST_SECONDS = 60;

/** Returns a generous size limit for a save, which has a header and up to five residues of exponent / 8 bytes. */
export function maxSaveBytes(exponent: number): number {
	return exponent + 2 ** 24;
}

export function testsFolder(dataDir: string): string {
	return join(dataDir, "tests");
}

/** The name of the saves of a whole test, such as M86243-ll. */
export function saveName(exponent: number, kind: TestKind): string {
	return `M${exponent}-${kind.toLowerCase()}`;
}

/** Returns the store for the saves with this name, or undefined if there is no data folder to save to. */
export function saveStoreFor(
	dataDir: string | null,
	name: string,
	onWarning: (line: string) => void,
): SaveStore | undefined {
	return dataDir === null ? undefined : new SaveStore(testsFolder(dataDir), name, onWarning);
}

export function hasSave(dataDir: string | null, exponent: number, kind: TestKind): boolean {
	return saveStoreFor(dataDir, saveName(exponent, kind), () => {})?.exists ?? false;
}

/** The bounds of a P-1 that has a save, if there is one. B2 is known only in the second stage. */
export function savedBounds(dataDir: string | null, exponent: number): { b1: number; b2?: number } | undefined {
	const names = dataDir === null ? [] : attempt(() => readdirSync(testsFolder(dataDir)), []);
	const runs = names
		.map(workFileAt)
		.flatMap((file) => (file.kind === "save" && file.exponent === exponent && !file.isPrevious ? file.run : []));
	// The runs of the two stages have names like p-1-5000 and p-1-5000-150000.
	const numberAfter = (prefix: string): number | undefined =>
		runs.flatMap((run) => (run.startsWith(prefix) ? Number(run.slice(prefix.length)) : [])).find(Number.isInteger);

	const b1 = numberAfter("p-1-");
	if (b1 === undefined) return undefined;

	const b2 = numberAfter(`p-1-${b1}-`);
	return b2 === undefined ? { b1 } : { b1, b2 };
}

interface SavedWork extends Pick<SequenceState, "exponent" | "kind"> {
	/** Number of squarings requested. Default: any number. */
	readonly iterations?: number;
}

export class SaveStore {
	readonly #latest: string;
	readonly #previous: string;
	readonly #onWarning: (line: string) => void;

	constructor(folder: string, name: string, onWarning: (line: string) => void) {
		this.#latest = join(folder, `${name}.save`);
		this.#previous = join(folder, `${name}.previous.save`);
		this.#onWarning = onWarning;
	}

	/** Whether there is a save. It may be damaged. */
	get exists(): boolean {
		return existsSync(this.#latest) || existsSync(this.#previous);
	}

	/**
	 * Writes a save, keeping the one before it as a backup. Rejects with the system's error if the folder cannot be
	 * written.
	 */
	async write(save: Save): Promise<void> {
		try {
			await writeAtomically(this.#latest, encodeSave(save), this.#previous);
		} catch (error) {
			if (!isDiskFull(error) || !existsSync(this.#latest)) throw error;
			// Removing the older save frees space for the new one.
			await discard(this.#previous);
			await writeAtomically(this.#latest, encodeSave(save), this.#previous);
		}
	}

	/**
	 * Returns the newest valid save of this work, or undefined. Rejects with EngineError if the system cannot read the
	 * files.
	 */
	async read(wanted: SavedWork): Promise<Save | undefined> {
		try {
			return (await this.#readFrom(this.#latest, wanted)) ?? (await this.#readFrom(this.#previous, wanted));
		} catch (error) {
			throw isSystemError(error) ? new EngineError(`cannot read the saved test: ${error.message}`) : error;
		}
	}

	async #readFrom(path: string, { exponent, kind, iterations }: SavedWork): Promise<Save | undefined> {
		const bytes = await readIfPresent(path, maxSaveBytes(exponent));
		if (bytes === undefined) return undefined;

		try {
			const save = decodeSave(bytes);
			const isSame = save.state.exponent === exponent && save.state.kind === kind;
			if (isSame && (iterations === undefined || save.iterations === iterations)) return save;
			this.#onWarning(`${path} belongs to a different test`);
		} catch (error) {
			if (!(error instanceof InvalidSaveError)) throw error;
			// Moves the damaged file aside. Otherwise the next write would make it the previous save, overwriting the good
			// one.
			await rename(path, `${path}.refused`);
			this.#onWarning(`${path} is refused: ${error.message}`);
		}

		return undefined;
	}

	/** Moves the newest save aside, because a computation has found it wrong. */
	async refuseLatest(): Promise<void> {
		const path = [this.#latest, this.#previous].find((each) => existsSync(each));
		if (path === undefined) return;

		recordDiscard(path);
		await rename(path, `${path}.refused`);
	}

	/** `isShort` is true at the end of a short test. */
	async remove({ isShort = false } = {}): Promise<void> {
		await discard(this.#previous, { isShort });
		await discard(this.#latest, { isShort });
	}
}
