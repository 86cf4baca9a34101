// Creates the data folder and locks it, so that only one process uses it at a time. The lock is
// SQLite's lock on an empty database. The operating system releases it when the process ends, even
// after a crash, so there are no stale locks. A second attempt in the same process fails too.
import { accessSync, constants, mkdirSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { attempt } from "../common/attempt.ts";
import { StorageError } from "./types.ts";
import { explainSqlite, isBusy, isSqliteError, lacksLocks, openSqlite } from "./sqlite.ts";
import { atExit } from "../platform/at-exit.ts";
import { explainFileError } from "../platform/file-error.ts";
import { rmSync, writeFileSync } from "../platform/retrying-files.ts";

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
		// Nothing is ever written to this database, so it needs no journal file.
		database.exec("PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE");
		// For the error message of a second process. After a crash this file remains, but the lock does
		// not.
		writeFileSync(pidFile, `${process.pid} ${hostname()}\n`);
	} catch (error) {
		if (database?.isOpen) database.close();
		if (isBusy(error) && !lacksLocks(folder))
			throw new StorageError("in-use", `the data folder ${folder} is in use by process ${describeHolder(pidFile)}`);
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

/** The process id, with the host name if that differs from ours, as in another container. */
function describeHolder(path: string): string {
	const text = attempt(() => readFileSync(path, "utf8"), "(unknown)");
	const [pid = "(unknown)", host] = text.trim().split(" ");
	return host === undefined || host === hostname() ? pid : `${pid} on ${host}`;
}
