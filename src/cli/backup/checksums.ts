// Records the hashes of the copies whose content does not show whether it is intact. If such a copy and the node's file
// differ later, the hash shows when it is the copy that was damaged.
import { hash } from "node:crypto";
import { statSync } from "node:fs";
import { join } from "node:path";
import { hashFile } from "../../engine/proof-header.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { isSystemError } from "../../platform/file-error.ts";
import { readStart } from "../../platform/read-up-to.ts";
import { type Pair, pairOf } from "./file-rules.ts";
import { textOf } from "./kinship.ts";
import { filesOf } from "./node-files.ts";

const CHECKSUMS_FILE = "checksums.txt";
const KINDS: readonly Pair["kind"][] = ["log", "options", "password", "new-proof", "prime-proof"];

/** Whether the node's file has all that was copied to the backup, whatever has become of the copy since. */
export async function isAsBackedUp(pair: Pair): Promise<boolean> {
	return KINDS.includes(pair.kind) && isRecorded(pair.backup, await lineOf(pair, pair.own));
}

/** Whether the copy is listed with another hash. It is then damaged, unless the latest backup was interrupted. */
export async function failsChecksum(pair: Pair): Promise<boolean> {
	const lines = textOf(pair.backup, CHECKSUMS_FILE)?.split("\n") ?? [];
	const line = lines.find((each) => each.endsWith(` ${pair.path}`));
	return line !== undefined && `${line}\n` !== (await lineOf(pair, pair.copy, Number(line.split(" ")[1]) || 0));
}

/** Lists each copy that agrees with the node's file, or with its earlier hash. */
export async function recordChecksums(node: string, backup: string): Promise<void> {
	const lines: string[] = [];
	const pairs = Array.from(filesOf(backup), (path) => pairOf(node, backup, path));
	for (const pair of pairs.filter(({ kind }) => KINDS.includes(kind))) {
		const line = await lineOf(pair, pair.copy);
		if (isRecorded(backup, line) || line === (await lineOf(pair, pair.own))) lines.push(line);
	}

	writeAtomicallySync(join(backup, CHECKSUMS_FILE), lines.join(""), { mode: 0o600, isShared: true });
}

function isRecorded(backup: string, line: string): boolean {
	return line !== "" && textOf(backup, CHECKSUMS_FILE)?.includes(line) === true;
}

/** The line for one file of the pair; empty if that is unreadable. A log may have grown, so its copy's length counts. */
async function lineOf({ kind, path, copy }: Pair, file: string, length?: number): Promise<string> {
	try {
		if (kind !== "log") return `${await hashFile(file)} ${path}\n`;

		const size = length ?? statSync(copy).size;
		return `${hash("sha256", readStart(file, size), "base64url")} ${size} ${path}\n`;
	} catch (error) {
		if (!isSystemError(error)) throw error;
		return "";
	}
}
