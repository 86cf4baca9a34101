// Creates the data folder and locks it, so that only one process uses it at a time. The lock is
// SQLite's lock on an empty database. The operating system releases it when the process ends, even
// after a crash, so there are no stale locks. A second attempt in the same process fails too.
import { accessSync, constants, existsSync, mkdirSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { attempt } from "../common/attempt.ts";
import { StorageError } from "./types.ts";
import { explainSqlite, isBusy, isSqliteError, lacksLocks, openSqlite } from "./sqlite.ts";
import { atExit } from "../platform/at-exit.ts";
import { explainFileError } from "../platform/file-error.ts";
import { rmSync, writeFileSync } from "../platform/retrying-files.ts";

/** isLocked() takes the lock for an instant, which must not make a start fail. */
const LOCK_WAIT_MS = 250;
/** The same for two simultaneous calls of isLocked(). */
const PROBE_WAIT_MS = 10;

/**
 * Creates the folder and its parents if they are missing. Throws StorageError if it cannot be used.
 */
export function makeFolder(folder: string, description = "the data folder"): void {
	try {
		mkdirSync(folder, { recursive: true });
		accessSync(folder, constants.W_OK | constants.X_OK);
	} catch (error) {
		throw new StorageError("unusable", `cannot use ${description}: ${explainFileError(error, folder, true)}`);
	}
}

export type FolderLock = ReturnType<typeof lockFolder>;

/**
 * Creates the folder if it is missing, and locks it until release() is called or the process ends.
 * Throws StorageError if another process holds the lock.
 */
export function lockFolder(folder: string): { readonly release: () => void } {
	makeFolder(folder);
	const pidFile = join(folder, "lock.pid");
	let database: DatabaseSync | undefined;
	try {
		database = openSqlite(join(folder, "lock.sqlite"));
		takeLock(database, LOCK_WAIT_MS);
		// For the error message of a second process. After a crash this file remains, but the lock does
		// not.
		writeFileSync(pidFile, `${process.pid} ${hostname()}\n`);
	} catch (error) {
		if (database?.isOpen) database.close();
		if (isBusy(error) && !lacksLocks(folder)) {
			throw new StorageError("in-use", `the data folder ${folder} is in use by process ${describeHolder(pidFile)}`);
		}
		const reason = isSqliteError(error) ? explainSqlite(error, join(folder, "lock.sqlite")) : explainFileError(error);
		throw new StorageError("unusable", `cannot lock the data folder: ${reason}`);
	}
	const release = (): void => {
		cancelRelease();
		if (!database.isOpen) return;
		rmSync(pidFile, { force: true });
		database.close();
	};
	// This reference also keeps the database from being garbage-collected, which would release the
	// lock.
	const cancelRelease = atExit(release);
	return { release };
}

/**
 * Whether a process holds the lock. Its id would not tell: another process may have it after a crash,
 * and it means nothing outside its container. Undefined if the lock cannot be tried, as in the folder
 * of another user.
 */
export function isLocked(folder: string): boolean | undefined {
	if (!existsSync(join(folder, "lock.pid"))) return false;
	let database: DatabaseSync | undefined;
	try {
		accessSync(join(folder, "lock.sqlite"), constants.W_OK);
		database = openSqlite(join(folder, "lock.sqlite"));
		takeLock(database, PROBE_WAIT_MS);
		return false;
	} catch (error) {
		return isBusy(error) ? true : undefined;
	} finally {
		database?.close();
	}
}

/** The id of the process that took the lock last; 0 if it has released it. */
export function lockHolder(folder: string): number {
	return attempt(() => Number.parseInt(readFileSync(join(folder, "lock.pid"), "utf8")), 0) || 0;
}

function takeLock(database: DatabaseSync, waitMs: number): void {
	// Nothing is ever written to this database, so it needs no journal file.
	database.exec(`PRAGMA busy_timeout = ${waitMs}; PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE`);
}

/** The process id, with the host name if that differs from ours, as in another container. */
function describeHolder(path: string): string {
	const text = attempt(() => readFileSync(path, "utf8"), "(unknown)");
	const [pid = "(unknown)", host] = text.trim().split(" ");
	return host === undefined || host === hostname() ? pid : `${pid} on ${host}`;
}
