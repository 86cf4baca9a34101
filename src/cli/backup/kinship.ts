// Decides whether a backup is that of a node. Their keys normally show this, but either of them may have lost its key.
import { realpathSync } from "node:fs";
import { hostname } from "node:os";
import { basename, join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { notedKeys } from "../../gimps/authors.ts";
import { readTextSync } from "../../platform/locked-files.ts";
import { publicKeyIn, readFormerPublicKeys } from "../../storage/former-keys.ts";
import { MARKER_FILE } from "../../storage/private-network.ts";

/** In a backup: the name of the node's folder, such as node-5001, and in a second line where that folder is. */
export const NAME_FILE = "backup-of.txt";

export interface Kinship {
	/** The node's key in its backup; undefined if that file is missing or damaged. */
	readonly key: string | undefined;
	/** The keys whose files are in either folder. */
	readonly ownKeys: readonly string[];
	/** Whether the backup has a key that the node has neither in use nor retired. */
	readonly isKeyLost: boolean;
	/** Whether both have ever had the same key, or the backup was made of this very folder. */
	readonly isSameNode: boolean;
}

export function kinshipOf(node: string, backup: string): Kinship {
	const [own, saved] = [currentKeyIn(node), currentKeyIn(backup)];
	// A changed character in a key's file can make another valid key, with which the node has never run.
	const noted = notedKeys(backup);
	const isAltered = noted.includes(own ?? "") && ![...noted, ...keysIn(node)].includes(saved ?? "");
	const key = isAltered ? undefined : saved;

	const everHad = [...keysIn(node), ...notedKeys(node)];
	const isInSamePlace = textOf(backup, NAME_FILE) === attempt(() => describeFolder(node), null);
	return {
		key,
		ownKeys: [...keysIn(node), ...keysIn(backup)],
		isKeyLost: key !== undefined && (own === undefined || !keysIn(node).includes(key)),
		isSameNode:
			[...keysIn(backup), ...noted].some((each) => everHad.includes(each)) ||
			(isInSamePlace && textOf(node, MARKER_FILE) === textOf(backup, MARKER_FILE)),
	};
}

/** The content of NAME_FILE. */
export function describeFolder(node: string): string {
	const path = realpathSync(node);
	return `${basename(path)}\n${hostname()}:${path}\n`;
}

export function currentKeyIn(folder: string): string | undefined {
	return publicKeyIn(join(folder, "identity.pem"));
}

/** The public keys of the folder's readable key files. */
export function keysIn(folder: string): string[] {
	const current = currentKeyIn(folder);
	return [...attempt(() => readFormerPublicKeys(folder), []), ...(current === undefined ? [] : [current])];
}

export function textOf(folder: string, name: string): string | undefined {
	return attempt(() => readTextSync(join(folder, name)), undefined);
}
