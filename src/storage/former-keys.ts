// Lists the signing keys that a node has used and retired, so that results published under them can still be recognized
// as its own. identity.ts keeps each retired key in the node's folder as identity.pem.REASON-TIME.
import { createPublicKey } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readFileSync } from "../platform/retrying-files.ts";

/** The public keys that the node has retired, for any reason or this one, oldest first. Skips unreadable files. */
export function readFormerPublicKeys(folder: string, reason = ""): string[] {
	const names = namesByAge(folder).filter((name) => name.startsWith(`identity.pem.${reason}`));
	return publicKeysIn(folder, names);
}

/**
 * The keys that were retired since the node's last wrong result. Older keys are excluded because any of them may have
 * produced that result: a new key republishes the results of a key whose journal has forked.
 */
export function readKeysSinceLastMistake(folder: string): string[] {
	const names = namesByAge(folder).filter((name) => /\.(copied|forked|given-up|mistaken|replaced)-/.test(name));
	const lastMistake = names.findLastIndex((name) => name.includes(".mistaken-"));
	return publicKeysIn(folder, names.slice(lastMistake + 1));
}

/** The file names of the retired keys, oldest first. */
function namesByAge(folder: string): string[] {
	const timeIn = (name: string): string => name.replace(/^\D+/, "");
	const names = readdirSync(folder).filter((name) => name.startsWith("identity.pem."));
	return names.sort((a, b) => timeIn(a).localeCompare(timeIn(b)));
}

function publicKeysIn(folder: string, names: readonly string[]): string[] {
	return names.flatMap((name) => publicKeyIn(join(folder, name)) ?? []);
}

/** Undefined if the key's file is missing or damaged. */
export function publicKeyIn(file: string): string | undefined {
	return attempt(() => createPublicKey(readFileSync(file)).export({ format: "jwk" }).x, undefined);
}
