// Keeps a process from writing to a folder that another host has taken over. The folder's lease
// (storage/folder-lease.ts) is a file with a random token of its holder. Before each write, the
// functions of retrying-files.ts read that file, and fail if the token is gone. No clock is asked,
// because none can be trusted to show that the process or its machine was suspended.
import { resolve, sep } from "node:path";
import { isSystemError } from "./file-error.ts";
import { readTextSync } from "./locked-files.ts";

/** Plain data, so that a child process can obey the fences of its parent. The paths are absolute. */
export interface Fence {
	/** Everything below this folder is protected. */
	readonly folder: string;
	readonly leaseFile: string;
	readonly token: string;
}

/** By the path of the lease. Like a lock, a fence belongs to the whole process. */
const fences = new Map<string, { readonly fence: Fence; readonly onLost: () => void }>();

/** `onLost` is called whenever a write is refused. */
export function addFence(fence: Fence, onLost: () => void = () => {}): void {
	fences.set(fence.leaseFile, { fence, onLost });
}

export function removeFence(leaseFile: string): void {
	fences.delete(leaseFile);
}

export function fencesAround(path: string): Fence[] {
	if (fences.size === 0) return [];
	const inside = resolve(path) + sep;
	return Array.from(fences.values(), ({ fence }) => fence).filter(({ folder }) => inside.startsWith(folder + sep));
}

/** Throws a system error if the path is in a lost folder, or if the lease cannot be read. */
export function checkFences(path: string): void {
	for (const fence of fencesAround(path)) {
		if (hasToken(fence)) continue;
		fences.get(fence.leaseFile)?.onLost();
		const message = `${fence.folder} no longer belongs to this process`;
		throw Object.assign(new Error(message), { code: "ESTALE", syscall: "write", path: fence.folder });
	}
}

/** A missing lease is lost, too: another host may have taken the folder, and released it since. */
export function hasToken({ leaseFile, token }: Fence): boolean {
	try {
		return readTextSync(leaseFile).includes(token);
	} catch (error) {
		if (isSystemError(error) && (error.code === "ENOENT" || error.code === "ENOTDIR")) return false;
		throw error;
	}
}
