// Runs one task on a compute engine, for the commands test, factor, certify, verify and work. The
// engine saves its state when the user presses Ctrl-C. Unless the task needs no lock, the data
// folder is locked while the engine runs, so that two processes never use the same save file.
import { createEngine } from "../engine/create-engine.ts";
import type { Engine, EngineOptions } from "../engine/engine.ts";
import { CommandError, untilInterrupted } from "../platform/shutdown.ts";
import { type FolderLock, lockFolder } from "../storage/data-folder.ts";
import { StorageError } from "../storage/types.ts";

const SLOW_SAVE_MESSAGE =
	"saving, which can take minutes on a busy machine; press Ctrl-C again to exit without waiting";

export interface TaskOptions extends Omit<EngineOptions, "workers"> {
	readonly workers?: number;
	readonly dataDir: string;
	/**
	 * The option that chooses the folder, for the error message if it is locked. Default: --data-dir.
	 */
	readonly folderOption?: string;
	/** Set for tasks whose save files several processes can share. */
	readonly needsNoLock?: true;
}

/**
 * Returns undefined if the user interrupted the task. Rejects with EngineError if the engine cannot
 * do it.
 */
export async function withEngine<T>(
	options: TaskOptions,
	task: (engine: Engine, signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
	const lock = options.needsNoLock ? undefined : lockDataDir(options);
	const engine = await createEngine({ workers: 1, ...options });
	try {
		return await untilInterrupted((signal) => task(engine, signal), SLOW_SAVE_MESSAGE);
	} finally {
		await engine.close();
		lock?.release();
	}
}

function lockDataDir({ dataDir, folderOption = "--data-dir" }: TaskOptions): FolderLock {
	try {
		return lockFolder(dataDir);
	} catch (error) {
		if (!(error instanceof StorageError) || error.code !== "in-use") throw error;
		throw new CommandError(`${error.message}: stop that process first, or give another folder with ${folderOption}`);
	}
}
