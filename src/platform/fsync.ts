// Forces files and folders onto the disk, so that they survive a power cut.
import { closeSync, fsyncSync, openSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { open } from "./retrying-files.ts";

/** Does nothing under Node's permission model (--permission), which forbids fsync. */
export async function sync(file: FileHandle): Promise<void> {
	if (process.permission === undefined) await file.sync();
}

export function syncFileSync(path: string, flags = "r+"): void {
	const file = openSync(path, flags);
	try {
		fsyncSync(file);
	} finally {
		closeSync(file);
	}
}

/** Makes renames in the folder survive a power cut. */
export async function syncFolder(path: string): Promise<void> {
	try {
		await using folder = await open(path, "r");
		await sync(folder);
	} catch (error) {
		ignoreIfUnsyncable(error);
	}
}

export function syncFolderSync(path: string): void {
	try {
		syncFileSync(path, "r");
	} catch (error) {
		ignoreIfUnsyncable(error);
	}
}

/** A folder cannot be synced on Windows, in VirtualBox shared folders, on old CIFS mounts, or if it is unreadable. */
function ignoreIfUnsyncable(error: unknown): void {
	const { code = "" } = error as NodeJS.ErrnoException;
	if (!/^(EINVAL|ENOTSUP|EOPNOTSUPP|ENOSYS|EBADF|EISDIR|EACCES|EPERM)$/.test(code)) throw error;
}
