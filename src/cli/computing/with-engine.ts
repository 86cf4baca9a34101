// Runs one task on a compute engine, for the commands test, factor, certify, verify and work. The engine saves its
// state when the user presses Ctrl-C. Unless the task needs no lock, the data folder is locked while the engine runs,
// so that two processes never use the same save file. If the folder becomes unavailable or another host takes it over,
// the task is aborted.
import { createEngine } from "../../engine/create-engine.ts";
import type { Engine, EngineOptions } from "../../engine/engine.ts";
import { CommandError, untilInterrupted } from "../../platform/shutdown.ts";
import { type FolderLock, lockFolder } from "../../storage/data-folder.ts";
import type { LeaseOptions } from "../../storage/folder-lease.ts";
import { StorageError } from "../../storage/types.ts";

const SLOW_SAVE_MESSAGE =
	"saving, which can take minutes on a busy machine; press Ctrl-C again to exit without waiting";

export interface TaskOptions extends Omit<EngineOptions, "workers">, Pick<LeaseOptions, "timing"> {
	readonly workers?: number;
	readonly dataDir: string;
	/** The option that chooses the folder, for the error message if it is locked. Default: --data-dir. */
	readonly folderOption?: string;
	/** The parent folder of `dataDir`, if the task writes there too. */
	readonly protects?: string;
	/** Skips locking the data folder, for tasks whose save files several processes can share. */
	readonly needsNoLock?: true;
	/** Default: createEngine(). */
	readonly create?: ((options: EngineOptions) => Promise<Engine>) | undefined;
}

/**
 * Runs the task on a new engine. Returns undefined if the user interrupted the task. Rejects with EngineError if the
 * engine cannot do it.
 */
export async function withEngine<T>(
	options: TaskOptions,
	task: (engine: Engine, signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
	const lost = new AbortController();
	const lock = options.needsNoLock ? undefined : await lockDataDir(options, (error) => lost.abort(error));

	const engine = await (options.create ?? createEngine)({ workers: 1, ...options });
	try {
		const run = (interrupt: AbortSignal): Promise<T> => task(engine, AbortSignal.any([interrupt, lost.signal]));
		return await untilInterrupted(run, SLOW_SAVE_MESSAGE);
	} catch (error) {
		// If the data folder was lost, report that cause instead of the task's error, which may be just a failed write.
		throw lost.signal.aborted ? new CommandError((lost.signal.reason as StorageError).message) : error;
	} finally {
		await engine.close();
		lock?.release();
	}
}

async function lockDataDir(options: TaskOptions, onLost: (error: StorageError) => void): Promise<FolderLock> {
	const { dataDir, folderOption = "--data-dir", protects, timing, onLog } = options;
	const onWait = (holder: string, seconds: number): void =>
		onLog?.(`${holder} has locked ${dataDir}, but is unresponsive: taking over the folder in ${seconds} s`);

	const onAway = (seconds: number): void =>
		onLog?.(`${dataDir} is unavailable: writes are on hold, and work will stop unless it is back in ${seconds} s`);
	const onBusy = (reason: string): void => onLog?.(`${reason}: this requeued job will wait until it is free`);
	const onBack = (): void => onLog?.(`${dataDir} is available again`);
	try {
		return await lockFolder(dataDir, { protects, timing, onWait, onBusy, onAway, onBack, onLost });
	} catch (error) {
		if (!(error instanceof StorageError) || error.code !== "in-use") throw error;
		throw new CommandError(`${error.message}: stop that process first, or choose another folder with ${folderOption}`);
	}
}
