// Checks the folder that `backup` is about to write to: that it is this node's, and that it keeps secrets.
import { chmodSync, existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join, sep } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { writerPidOf } from "../../platform/atomic-file.ts";
import { OWNER_ONLY_FOLDER } from "../../platform/private-mode.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { makeFolder } from "../../storage/data-folder.ts";
import { hasIdentity, readPublicKey } from "../../storage/identity.ts";
import { KEY_FILE } from "../../storage/private-network.ts";
import { commandsIn } from "../club/option-files.ts";
import { kindOfRecord } from "./file-rules.ts";
import { type Kinship, kinshipOf, NAME_FILE, textOf } from "./kinship.ts";

/** What an operating system puts into an empty folder or disk. */
const CLUTTER = /^(\..*|lost\+found|desktop\.ini|System Volume Information)$/;

/**
 * Creates the folder if it is new. Throws CommandError unless it is new, empty, or an earlier backup of this node.
 * `restore` is the command that restores it.
 */
export function prepareTarget(node: string, backup: string, restore: string): Kinship {
	const refuse = (problem: string, alternative = ""): never => {
		throw new CommandError(`${backup} ${problem}: choose another folder${alternative}`);
	};

	const existing = existsSync(backup) ? backup : dirname(backup);
	if (!existsSync(existing)) throw new CommandError(`there is no folder ${existing}: mount its disk, or create it`);
	if ((realpathSync(existing) + sep).startsWith(realpathSync(node) + sep)) refuse("is inside the node's folder");
	if (existing === backup && !statSync(backup).isDirectory()) refuse("is not a folder");
	if (existsSync(join(backup, "lock.sqlite"))) refuse("is the folder of a node");

	const kinship = kinshipOf(node, backup);
	if (!isBackup(backup)) {
		const names = existing === backup ? readdirSync(backup) : [];
		const isEmpty = names.every((name) => CLUTTER.test(name) || writerPidOf(name) !== undefined);
		if (!isEmpty) refuse("is neither empty nor a backup");
	} else if (!kinship.isSameNode) {
		refuse("is the backup of another node", `, or to get that node back, rename ${node} and run ${restore}`);
	} else if (kinship.isKeyLost) {
		const remedy = `stop the node, and run ${restore} (or, if you wanted a new key, choose another folder)`;
		throw new CommandError(`${node} has lost its key, identity.pem, which the backup keeps: ${remedy}`);
	}

	readPublicKey(node);
	makeFolder(backup, "the backup folder");
	// Some file systems have no modes.
	attempt(() => chmodSync(backup, OWNER_ONLY_FOLDER), undefined);
	return kinship;
}

export function isBackup(folder: string): boolean {
	return attempt(() => hasIdentity(folder), false) || existsSync(join(folder, NAME_FILE));
}

/**
 * The files with a secret that the backup does not hold yet. If other users can read it, its owner accepts the risk by
 * copying these files, and for the first backup by copying identity.pem alone.
 */
export function newSecrets(node: string, club: string | undefined, backup: string): string[] {
	if (!existsSync(join(backup, NAME_FILE))) return hasIdentity(backup) ? [] : [join(node, "identity.pem")];

	const secretsIn = (folder: string, name: string): string[] => {
		const kind = name === KEY_FILE ? "key" : kindOfRecord(name);
		if (kind === "options") return commandsIn(join(folder, name));
		return kind === "key" || kind === "password" ? [textOf(folder, name)?.trim() ?? ""] : [];
	};
	const held = new Set(readdirSync(backup).flatMap((name) => secretsIn(backup, name)));

	const files = [
		...readdirSync(node).map((name) => [node, name] as const),
		...(club ? [[club, KEY_FILE] as const] : []),
	];
	const exposed = files.filter(([folder, name]) => secretsIn(folder, name).some((secret) => !held.has(secret)));
	return exposed.map(([folder, name]) => join(folder, name));
}

export function exposureError(files: readonly string[], backup: string): CommandError {
	const remedy = `mount its disk with umask=077, or accept that by copying ${files.join(" and ")} into it`;
	return new CommandError(`other users could read the node's keys in ${backup}: ${remedy}`);
}
