// Forces files and folders onto the disk, so that they survive a power cut.
import * as fs from "node:fs";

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
 * Whether the error means that a folder cannot be synced, as on Windows, in VirtualBox shared folders, on old CIFS
 * mounts, or without read permission.
 */
export function isUnsyncable(error: unknown): boolean {
	return /^(EINVAL|ENOTSUP|EOPNOTSUPP|ENOSYS|EBADF|EISDIR|EACCES|EPERM)$/.test(
		(error as NodeJS.ErrnoException).code ?? "",
	);
}
