// Protects the results of `gimps-node work` against a full disk. Until a result is written, it may exist only in
// memory, and would then be lost with the process. So a file of random bytes reserves some space, and is deleted when a
// write fails. If that is not enough, the write is retried until the user frees space.
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import { isDiskFull } from "../platform/file-error.ts";
import { rmSync, writeFileSync } from "../platform/retrying-files.ts";
import { retryAfterOutage } from "../platform/write-fence.ts";
import type { FolderOptions } from "./worktodo-file.ts";

/**
 * The size of the file that reserves disk space. It is enough for many results, and for rewriting a worktodo.txt with a
 * few hundred assignments.
 */
const RESERVE_BYTES = 65_536;
const RETRY_INTERVAL_MS = 1_000;

export function createDiskReserve({ folder, dataDir, signal, log }: FolderOptions) {
	const path = join(dataDir, "reserve");
	let isFull = false;
	return {
		isFull: (): boolean => isFull,
		/** Creates the file that reserves disk space, if it is missing and there is space for it. */
		refill: (): void => {
			try {
				// The bytes are random because some file systems compress files.
				if (!existsSync(path)) writeFileSync(path, randomBytes(RESERVE_BYTES));
			} catch {
				attempt(() => rmSync(path, { force: true }), undefined);
			}
		},
		/**
		 * Retries the action while the disk is full or unavailable, until the signal is aborted. `onWait` is called before
		 * each wait for space.
		 */
		retryWhileFull: async <T>(action: () => T | Promise<T>, onWait?: () => void): Promise<T> => {
			for (;;) {
				try {
					const result = await retryAfterOutage(folder, signal, action);
					isFull = false;
					return result;
				} catch (error) {
					if (!isDiskFull(error)) throw error;
					if (existsSync(path)) {
						rmSync(path);
						continue;
					}

					onWait?.();
					if (!isFull) log(`the disk containing ${folder} is full; keeping results in memory until space is available`);
					isFull = true;
					if (signal?.aborted === true) throw error;
					await sleep(RETRY_INTERVAL_MS, undefined, { signal }).catch(() => {});
				}
			}
		},
	};
}
