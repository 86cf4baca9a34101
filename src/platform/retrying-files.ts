// Wrappers of Node's functions that open, read, write, rename and remove files. On Windows they are retried for a few
// seconds while their file is locked (locked-files.ts).
// They obey the fences of write-fence.ts: nothing is changed in a folder that is lost or out of reach, and a file in
// such a folder is never reported as missing.
import * as fs from "node:fs";
import * as promises from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { IS_WINDOWS, withRetries, withRetriesSync } from "./locked-files.ts";
import { DEFAULT_LIMIT_MIB, readUpTo } from "./read-up-to.ts";
import { checkFences, fenced, fencedSync, fencesAround } from "./write-fence.ts";

const never = (): boolean => false;
const readBytesSync = (path: string) => readUpTo(path, DEFAULT_LIMIT_MIB);
const readBytes = (path: string) => promises.readFile(path);

export const readFileSync = fencedSync(
	withPathInErrors(IS_WINDOWS ? withRetriesSync(readBytesSync) : readBytesSync),
	never,
);
/** Reads a file that a user has named. Fails with EFBIG beyond `maxMib`, even on an endless device. */
export const readLimitedSync = fencedSync(withPathInErrors(IS_WINDOWS ? withRetriesSync(readUpTo) : readUpTo), never);
export const writeFileSync = fencedSync(
	withPathInErrors(IS_WINDOWS ? withRetriesSync(fs.writeFileSync) : fs.writeFileSync),
);
export const appendFileSync = fencedSync(IS_WINDOWS ? withRetriesSync(fs.appendFileSync) : fs.appendFileSync);
export const truncateSync = fencedSync(fs.truncateSync);
export const openSync = fencedSync(IS_WINDOWS ? withRetriesSync(fs.openSync) : fs.openSync, isOpenedToWrite);
export const renameSync = fencedSync(IS_WINDOWS ? withRetriesSync(fs.renameSync) : fs.renameSync);
export const rmSync = fencedSync(IS_WINDOWS ? withRetriesSync(fs.rmSync) : fs.rmSync);
export const open = fenced(IS_WINDOWS ? withRetries(openHandle) : openHandle, isOpenedToWrite);
export const readFile = fenced(IS_WINDOWS ? withRetries(readBytes) : readBytes, never);
export const writeFile = fenced(promises.writeFile);
export const copyFile = fenced(promises.copyFile);
export const rename = fenced(IS_WINDOWS ? withRetries(promises.rename) : promises.rename);
export const rm = fenced(IS_WINDOWS ? withRetries(promises.rm) : promises.rm);

/**
 * Creates a folder and its parents if they are missing. Throws if the path is in a locked data folder whose disk has
 * disappeared, instead of recreating that folder.
 */
export function ensureFolder(path: string, mode?: number): void {
	if (fencesAround(path).length === 0) {
		fs.mkdirSync(path, { recursive: true, mode });
		return;
	}

	const exists = fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
	checkFences(path);
	if (exists) return;

	// Create one level at a time. If the disk has just been unmounted, a recursive mkdir would recreate the whole path on
	// the wrong disk.
	ensureFolder(dirname(path), mode);
	try {
		fs.mkdirSync(path, { mode });
	} catch (error) {
		// Another compute process may have created the folder first.
		if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) throw error;
	}
}

/** Yarn's Plug'n'Play replaces Node's file handles with its own, which lack sync() and `await using`. */
async function openHandle(...args: Parameters<typeof promises.open>): Promise<promises.FileHandle> {
	const file = await promises.open(...args);
	if (!("pnp" in process.versions)) return file;

	return Object.assign(file, { sync: () => promisify(fs.fsync)(file.fd), [Symbol.asyncDispose]: () => file.close() });
}

function isOpenedToWrite(_path: fs.PathLike, flags: fs.OpenMode = "r", _mode?: fs.Mode | null): boolean {
	return flags !== "r";
}

/**
 * Errors of read() and write(), such as EISDIR and ENOSPC, do not name the file. This adds the action's first argument
 * to them as `path`.
 */
function withPathInErrors<Args extends unknown[], Result>(action: (...args: Args) => Result) {
	return (...args: Args): Result => {
		try {
			return action(...args);
		} catch (error) {
			const [path] = args;
			if (error instanceof Error && "syscall" in error && !("path" in error) && typeof path === "string") {
				Object.assign(error, { path });
			}
			throw error;
		}
	};
}
