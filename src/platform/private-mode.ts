// The mode for folders that hold private data.
import { existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";

export const OWNER_ONLY_FOLDER = 0o700;
const SET_GROUP_ID = 0o2000;
const GROUP_BITS = 0o070;

/**
 * Returns mode 700, unless the folder is inside one with the setgid bit. That bit marks a folder that is shared on
 * purpose, such as a project's on a compute cluster, or a volume in Kubernetes. Its group then keeps its access.
 */
export function privateMode(folder: string): number {
	let parent = dirname(resolve(folder));
	while (!existsSync(parent) && parent !== dirname(parent)) parent = dirname(parent);

	const mode = statSync(parent, { throwIfNoEntry: false })?.mode ?? 0;
	return (mode & SET_GROUP_ID) === 0 ? OWNER_ONLY_FOLDER : OWNER_ONLY_FOLDER | (mode & GROUP_BITS);
}
