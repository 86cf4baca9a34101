// Compares and unites two versions of the file with a member's stored options (stored-options.ts).
import { attempt } from "../../common/attempt.ts";
import { fieldsOf } from "../../common/loose-json.ts";
import { NODE_OPTIONS } from "../../options/options.ts";
import { readConfig } from "../../options/reading.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { readTextSync } from "../../platform/locked-files.ts";
import { COMMAND_OPTIONS, FILE_OPTIONS } from "./stored-paths.ts";

export const OPTIONS_FILE = "join-options.json";

/** The stored options that give way to the given ones, because --cores and its two alternatives exclude each other. */
export function excludedBy(isGiven: (name: string) => boolean): string[] {
	const alternatives = ["workers", "threads"];
	return [...(isGiven("cores") ? alternatives : []), ...(alternatives.some(isGiven) ? ["cores"] : [])];
}

/** If the node has lost `own` and started it again: the options that only its copy has. */
export function lostOptions(own: string, copy: string): [string, unknown][] {
	const [ours, saved] = [own, copy].map(read);
	if (ours === undefined || saved === undefined || ours["created"] === saved["created"]) return [];

	const replaced = [...Object.keys(ours), ...excludedBy((name) => name in ours)];
	return Object.entries(saved).filter(([name]) => !replaced.includes(name));
}

/** Whether the file is not JSON, or has an unknown option or an invalid value. The files that it names are not read. */
export function hasMistake(path: string): boolean {
	const fields = read(path);
	const isKnown = (name: string): boolean => name === "created" || name.replace(/-folder$/, "") in NODE_OPTIONS;
	if (fields === undefined || !Object.keys(fields).every(isKnown)) return true;

	const values = Object.entries(fields).filter(([name]) => !FILE_OPTIONS.includes(name));
	return attempt(() => readConfig(NODE_OPTIONS, Object.fromEntries(values), {}), undefined) === undefined;
}

/** The stored commands, which may hold secrets. */
export function commandsIn(path: string): string[] {
	return COMMAND_OPTIONS.flatMap((name) => read(path)?.[name] ?? []).map(String);
}

/** Adds the lost options to the node's own file. */
export function uniteOptions(own: string, copy: string): void {
	const united = { ...read(own), ...Object.fromEntries(lostOptions(own, copy)), created: read(copy)?.["created"] };
	writeAtomicallySync(own, `${JSON.stringify(united)}\n`, { mode: 0o600 });
}

function read(path: string): Readonly<Record<string, unknown>> | undefined {
	return attempt(() => fieldsOf(JSON.parse(readTextSync(path))), undefined);
}
