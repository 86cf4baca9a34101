// Wrappers of Node's functions that open, read, write, rename and remove files. On Windows they are
// retried for a few seconds while their file is locked (locked-files.ts).
// They obey the fences of write-fence.ts: nothing is changed in a folder that is lost or out of
// reach, and a file in such a folder is never reported as missing.
import * as fs from "node:fs";
import * as promises from "node:fs/promises";
import { dirname } from "node:path";
import { IS_WINDOWS, withRetries, withRetriesSync } from "./locked-files.ts";
import { checkFences, fencesAround } from "./write-fence.ts";

const never = (): boolean => false;
const readBytesSync = (path: string) => fs.readFileSync(path);
const readBytes = (path: string) => promises.readFile(path);

export const readFileSync = fencedSync(
	withPathInErrors(IS_WINDOWS ? withRetriesSync(readBytesSync) : readBytesSync),
	never,
);
/**
 * Reads a file that a user has named. Fails with EFBIG beyond `maxMib`, also on a device that never
 * ends.
 */
export const readLimitedSync = fencedSync(withPathInErrors(IS_WINDOWS ? withRetriesSync(readUpTo) : readUpTo), never);
export const writeFileSync = fencedSync(
	withPathInErrors(IS_WINDOWS ? withRetriesSync(fs.writeFileSync) : fs.writeFileSync),
);
export const appendFileSync = fencedSync(IS_WINDOWS ? withRetriesSync(fs.appendFileSync) : fs.appendFileSync);
export const truncateSync = fencedSync(fs.truncateSync);
export const openSync = fencedSync(IS_WINDOWS ? withRetriesSync(fs.openSync) : fs.openSync, isOpenedToWrite);
export const renameSync = fencedSync(IS_WINDOWS ? withRetriesSync(fs.renameSync) : fs.renameSync);
export const rmSync = fencedSync(IS_WINDOWS ? withRetriesSync(fs.rmSync) : fs.rmSync);
export const open = fenced(IS_WINDOWS ? withRetries(promises.open) : promises.open, isOpenedToWrite);
export const readFile = fenced(IS_WINDOWS ? withRetries(readBytes) : readBytes, never);
export const writeFile = fenced(promises.writeFile);
export const copyFile = fenced(promises.copyFile);
export const rename = fenced(IS_WINDOWS ? withRetries(promises.rename) : promises.rename);
export const rm = fenced(IS_WINDOWS ? withRetries(promises.rm) : promises.rm);

/** Creates a folder and its parents if they are missing, but never in the place of an absent disk. */
export function ensureFolder(path: string): void {
	if (fencesAround(path).length === 0) return void fs.mkdirSync(path, { recursive: true });
	const exists = fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
	checkFences(path);
	if (exists) return;
	// One level at a time, because the disk may go at any moment.
	ensureFolder(dirname(path));
	try {
		fs.mkdirSync(path);
	} catch (error) {
		// Another compute process may have been faster.
		if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) throw error;
	}
}

function isOpenedToWrite(_path: fs.PathLike, flags: fs.OpenMode = "r", _mode?: fs.Mode | null): boolean {
	return flags !== "r";
}

/** Checks the fences around the action's first argument: before a write, and after any failure. */
function fencedSync<Args extends unknown[], Result>(
	action: (...args: Args) => Result,
	isWrite: (...args: NoInfer<Args>) => boolean = () => true,
) {
	return (...args: Args): Result => {
		if (typeof args[0] === "string" && isWrite(...args)) checkFences(args[0]);
		try {
			return action(...args);
		} catch (error) {
			return rethrow(error, args[0]);
		}
	};
}

function fenced<Args extends unknown[], Result>(
	action: (...args: Args) => Promise<Result>,
	isWrite?: (...args: NoInfer<Args>) => boolean,
) {
	const checked = fencedSync(action, isWrite);
	return async (...args: Args): Promise<Result> => checked(...args).catch((error: unknown) => rethrow(error, args[0]));
}

function rethrow(error: unknown, path: unknown): never {
	if (typeof path === "string") checkFences(path);
	throw error;
}

function readUpTo(path: string, maxMib: number): Buffer {
	const file = fs.openSync(path, "r");
	try {
		const chunks: Buffer[] = [];
		// Pipes and devices have no size, so their bytes are counted as they come.
		const { size } = fs.fstatSync(file);
		for (let total = 0; Math.max(size, total) <= maxMib * 1_048_576;) {
			const chunk = Buffer.allocUnsafe(Math.max(size - total, 65_536));
			const count = fs.readSync(file, chunk);
			if (count === 0) return Buffer.concat(chunks);
			chunks.push(chunk.subarray(0, count));
			total += count;
		}
		const message = `${path} is larger than the limit of ${maxMib} MiB: check that it is the right file`;
		throw Object.assign(new Error(message), { code: "EFBIG", syscall: "read" });
	} finally {
		fs.closeSync(file);
	}
}

/**
 * Errors of read() and write(), such as EISDIR and ENOSPC, do not name the file. This adds the
 * action's first argument to them as `path`.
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

export function syncFileSync(path: string): void {
	const file = fs.openSync(path, "r+");
	try {
		fs.fsyncSync(file);
	} finally {
		fs.closeSync(file);
	}
}

/** Makes renames in this folder survive a power cut, on systems that can sync folders. */
export function syncFolderSync(path: string): void {
	let folder: number | undefined;
	try {
		folder = fs.openSync(path, "r");
		fs.fsyncSync(folder);
	} catch (error) {
		if (!isUnsyncable(error)) throw error;
	} finally {
		if (folder !== undefined) fs.closeSync(folder);
	}
}

/**
 * Whether the error means that a folder cannot be synced, as on Windows, in VirtualBox shared
 * folders, on old CIFS mounts, or without read permission.
 */
export function isUnsyncable(error: unknown): boolean {
	return /^(EINVAL|ENOTSUP|EOPNOTSUPP|ENOSYS|EBADF|EISDIR|EACCES|EPERM)$/.test(
		(error as NodeJS.ErrnoException).code ?? "",
	);
}
