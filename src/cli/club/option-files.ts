// Compares and unites two versions of the file with a member's stored options (stored-options.ts).
import { basename } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { fieldsOf } from "../../common/loose-json.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { readTextSync } from "../../platform/locked-files.ts";

export const OPTIONS_FILE = "join-options.json";

/** The stored options that give way to the given ones, because --cores and its two alternatives exclude each other. */
export function excludedBy(isGiven: (name: string) => boolean): string[] {
	const alternatives = ["workers", "threads"];
	return [...(isGiven("cores") ? alternatives : []), ...(alternatives.some(isGiven) ? ["cores"] : [])];
}

/** If `own` is a file of options that the node has lost and started again: the options that only its copy has. */
export function lostOptions(own: string, copy: string): [string, unknown][] {
	if (basename(own) !== OPTIONS_FILE) return [];

	const [ours, saved] = [own, copy].map(read);
	if (ours === undefined || saved === undefined || ours["created"] === saved["created"]) return [];

	const replaced = [...Object.keys(ours), ...excludedBy((name) => name in ours)];
	return Object.entries(saved).filter(([name]) => !replaced.includes(name));
}

/** Adds the lost options to the node's own file. */
export function uniteOptions(own: string, copy: string): void {
	const united = { ...read(own), ...Object.fromEntries(lostOptions(own, copy)), created: read(copy)?.["created"] };
	writeAtomicallySync(own, `${JSON.stringify(united)}\n`, { mode: 0o600 });
}

function read(path: string): Readonly<Record<string, unknown>> | undefined {
	return attempt(() => fieldsOf(JSON.parse(readTextSync(path))), undefined);
}
