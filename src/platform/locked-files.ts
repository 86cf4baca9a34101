// Waits for a file that another program has locked. On Windows a virus scanner, an indexer or a backup program briefly
// locks files, especially newly written ones.
import { setTimeout as sleep } from "node:timers/promises";
import { DEFAULT_LIMIT_MIB, readUpTo } from "./read-up-to.ts";

/** How long to retry a locked file: less than the 5 s after which Windows kills a process whose window was closed. */
const RETRY_TIMEOUT_MS = 3_000;
const RETRY_INTERVAL_MS = 20;

export const IS_WINDOWS = process.platform === "win32";

const readText = (path: string): string => readUpTo(path, DEFAULT_LIMIT_MIB).toString();
export const readTextSync = IS_WINDOWS ? withRetriesSync(readText) : readText;

/** Returns a function that repeats the action while its file is locked. After the timeout it throws the last error. */
export function withRetries<Args extends unknown[], Result>(action: (...args: Args) => Promise<Result>) {
	return async (...args: Args): Promise<Result> => {
		const deadline = performance.now() + RETRY_TIMEOUT_MS;
		for (;;) {
			try {
				return await action(...args);
			} catch (error) {
				if (!isLocked(error) || performance.now() > deadline) throw error;
				await sleep(RETRY_INTERVAL_MS);
			}
		}
	};
}

export function withRetriesSync<Args extends unknown[], Result>(action: (...args: Args) => Result) {
	return (...args: Args): Result => {
		const deadline = performance.now() + RETRY_TIMEOUT_MS;
		for (;;) {
			try {
				return action(...args);
			} catch (error) {
				if (!isLocked(error) || performance.now() > deadline) throw error;
				// Sleep synchronously: nothing ever notifies this buffer, so the wait always times out.
				Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_INTERVAL_MS);
			}
		}
	};
}

/**
 * Whether the error is one that Windows reports for a file that is locked or about to be deleted. A permission that is
 * really missing looks the same.
 */
function isLocked(error: unknown): boolean {
	return /^(EACCES|EBUSY|EPERM)$/.test((error as NodeJS.ErrnoException).code ?? "");
}
