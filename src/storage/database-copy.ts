// Copies a database that a process on another host may have open. SQLite cannot share a database with a write-ahead log
// between hosts: even a reader would rebuild the log's index under the writer.
import { copyFileSync, existsSync } from "node:fs";
import { dirname } from "node:path";
import { attempt } from "../common/attempt.ts";
import { explainFileError, isMissingFile, isSystemError } from "../platform/file-error.ts";
import { readStart } from "../platform/read-up-to.ts";
import { renameSync, rmSync } from "../platform/retrying-files.ts";
import { syncFileSync, syncFolderSync } from "../platform/fsync.ts";
import { StorageError } from "./types.ts";

/**
 * The size of the write-ahead log's header, which changes whenever the log is reset:
 * https://sqlite.org/fileformat.html#walformat
 */
const LOG_HEADER_BYTES = 32;
/**
 * How many times a copy is attempted. It is retried if the write-ahead log was reset meanwhile, which happens after
 * about 4 MB of writes.
 */
const MAX_ATTEMPTS = 10;

/**
 * Copies the main database file, and then its write-ahead log. Unless the log was reset in between, it contains every
 * page that changed in the main file meanwhile, so the copy is consistent. Throws StorageError.
 */
export function copyDatabase(from: string, to: string): void {
	try {
		for (let attempts = 0; attempts < MAX_ATTEMPTS; attempts++) {
			const header = logHeader(from);
			copyFileSync(from, to);
			rmSync(`${to}-wal`, { force: true });
			attempt(() => copyFileSync(`${from}-wal`, `${to}-wal`), undefined, isMissingFile);
			if (logHeader(from) === header) return;
		}
	} catch (error) {
		if (!isSystemError(error)) throw error;
		throw new StorageError("unusable", `cannot copy the database: ${explainFileError(error, to)}`);
	}

	throw new StorageError("unusable", `${from} is changing too fast to be read from this host: try again`);
}

/**
 * Replaces the database's files with copies, after this process has taken the folder over from another host. If the
 * process on that host wakes up, anything that its SQLite still writes, even on closing, goes to the deleted originals.
 */
export function detachDatabase(path: string): void {
	if (!existsSync(path)) return;

	const copy = `${path}.copy`;
	try {
		copyDatabase(path, copy);
		const suffixes = ["", "-wal"].filter((suffix) => existsSync(copy + suffix));
		for (const suffix of suffixes) syncFileSync(copy + suffix);

		// Replace the main file first: once SQLite on the other host sees that file replaced, it leaves the write-ahead log
		// alone.
		for (const suffix of suffixes) renameSync(copy + suffix, path + suffix);
		rmSync(`${path}-shm`, { force: true });
		syncFolderSync(dirname(path));
	} finally {
		for (const suffix of ["", "-wal"]) rmSync(copy + suffix, { force: true });
	}
}

/** The header of the write-ahead log in hex; empty if there is no log. */
function logHeader(path: string): string {
	const isNotOpened = (error: unknown): boolean => (error as NodeJS.ErrnoException).syscall === "open";
	return attempt(() => readStart(`${path}-wal`, LOG_HEADER_BYTES).toString("hex"), "", isNotOpened);
}
