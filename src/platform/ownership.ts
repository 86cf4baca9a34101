// Who owns a file, and who else can reach it.
import { lchownSync, lstatSync, statSync } from "node:fs";
import { dirname, join, sep } from "node:path";
import { attempt } from "../common/attempt.ts";

/** Gives what root has made to the owner of `existing`: the path, and the new folders above it. */
export function giveToOwnerOf(existing: string, path: string): void {
	if (process.getuid?.() !== 0 || join(existing, sep).startsWith(join(path, sep))) return;

	const { uid, gid } = statSync(existing);
	// Some file systems have no owners.
	attempt(() => uid !== 0 && lstatSync(path).uid === 0 && lchownSync(path, uid, gid), undefined);
	giveToOwnerOf(existing, dirname(path));
}

/** Whether every user can enter the folder. Its path must be absolute. */
export function isOpenToAll(folder: string): boolean {
	return (statSync(folder).mode & 0o001) !== 0 && (dirname(folder) === folder || isOpenToAll(dirname(folder)));
}
