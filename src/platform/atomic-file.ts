// Writes files atomically: readers, and the program after a crash, find the old content or the new one, never a part.
// The new content goes to a temporary file, which is normally synced to the disk, and then renamed over the old one.
// The file keeps its mode and, as far as this process may set them, its owner and group.
//
// A leftover temporary file is removed, never reused. A suspended process that has lost the folder (write-fence.ts) may
// still have it open, and process ids repeat across hosts and containers.
import { chmodSync, chownSync, type Stats, statSync } from "node:fs";
import { dirname } from "node:path";
import { attempt } from "../common/attempt.ts";
import { isSystemError } from "./file-error.ts";
import { ensureFolder, open, rename, renameSync, rm, rmSync, writeFileSync } from "./retrying-files.ts";
import { sync, syncFolder, syncFolderSync } from "./fsync.ts";

/**
 * The process id in the name of a temporary file that a killed writeAtomically() left behind; undefined for other
 * names.
 */
export function writerPidOf(name: string): number | undefined {
	const [, pid] = /\.(\d+)\.tmp$/.exec(name) ?? [];
	return pid === undefined ? undefined : Number(pid);
}

/**
 * Writes a file atomically, creating its folder if necessary. With `backupPath` the old file is moved there first, so
 * that for a moment there is no file at `path`.
 */
export async function writeAtomically(
	path: string,
	pieces: Iterable<Uint8Array | string> | AsyncIterable<Uint8Array | string>,
	backupPath?: string,
): Promise<void> {
	const folder = dirname(path);
	ensureFolder(folder);

	const temporary = `${path}.${process.pid}.tmp`;
	await rm(temporary, { force: true });

	const old = statsOfFile(path);
	const file = await open(temporary, "w", old?.mode);
	try {
		if (old !== undefined) copyAccess(old, temporary);
		for await (const piece of pieces) await file.writeFile(piece);
		await sync(file);
	} catch (error) {
		// Remove the temporary file, which on a full disk would take space that other files need.
		await rm(temporary, { force: true });
		throw error;
	} finally {
		await file.close();
	}

	try {
		if (backupPath !== undefined) await ifPresent(rename(path, backupPath));
		await rename(temporary, path);
	} catch (error) {
		await rm(temporary, { force: true });
		throw error;
	}

	await syncFolder(folder);
}

/** Removes a folder with its files, all or none. Anything that a killed process leaves behind has a temporary name. */
export async function removeAtomically(folder: string): Promise<void> {
	const temporary = `${folder}.${process.pid}.tmp`;
	// Rename the folder before removing it. If that fails, because it is missing or (on Windows) contains an open file,
	// remove it in place.
	const path = await rename(folder, temporary).then(
		() => temporary,
		() => folder,
	);
	await rm(path, { recursive: true, force: true });
}

interface SmallFileOptions {
	/** Whether the file must survive a power cut. */
	readonly isDurable?: boolean;
	/** The mode of a file that may hold a secret. Such a file inherits nothing from the one that it replaces. */
	readonly mode?: number;
	/** Whether to fail, rather than take over, if the file belongs to another user. */
	readonly mustKeepOwner?: boolean;
	/** Whether other processes may write the same file at the same time. */
	readonly isShared?: boolean;
}

/** Writes a small file atomically and synchronously. */
export function writeAtomicallySync(path: string, content: string | Uint8Array, options: SmallFileOptions = {}): void {
	const { isDurable = true, mode, mustKeepOwner = false, isShared = false } = options;
	const old = mode === undefined ? statsOfFile(path) : undefined;
	const temporary = isShared ? `${path}.${crypto.randomUUID()}.new` : `${path}.new`;
	try {
		rmSync(temporary, { force: true });
		writeFileSync(temporary, content, { mode: mode ?? old?.mode, flush: isDurable });
		if (old !== undefined) copyAccess(old, temporary);
		if (old !== undefined && mustKeepOwner && old.uid !== process.getuid?.()) chownSync(temporary, old.uid, old.gid);
		renameSync(temporary, path);
	} catch (error) {
		rmSync(temporary, { force: true });
		throw error;
	}

	if (isDurable) syncFolderSync(dirname(path));
}

function statsOfFile(path: string): Stats | undefined {
	const stats = attempt(() => statSync(path), undefined);
	return stats?.isFile() === true ? stats : undefined;
}

/** Failures are ignored, because some file systems have no modes or owners. Only root may give a file away. */
function copyAccess({ mode, uid, gid }: Stats, path: string): void {
	attempt(() => chmodSync(path, mode), undefined);
	attempt(() => chownSync(path, process.getuid?.() === 0 ? uid : -1, gid), undefined);
}

/**
 * Reads a file; undefined if it is missing. A file larger than `maxBytes` cannot be one that this program wrote. It is
 * not read, and appears empty, so that the caller handles it like any other damaged file.
 */
export async function readIfPresent(path: string, maxBytes = 2 ** 26): Promise<Buffer<ArrayBuffer> | undefined> {
	await using file = await ifPresent(open(path, "r"));
	if (file === undefined) return undefined;
	return (await file.stat()).size > maxBytes ? Buffer.alloc(0) : await file.readFile();
}

async function ifPresent<T>(action: Promise<T>): Promise<T | undefined> {
	try {
		return await action;
	} catch (error) {
		if (isSystemError(error) && error.code === "ENOENT") return undefined;
		throw error;
	}
}
