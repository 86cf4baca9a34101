// A member's options have one home: join-options.json in the folder of its node. This file finds that folder, adds the
// command line to what is stored there, and stores the result.
import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { fieldsOf } from "../../common/loose-json.ts";
import { hasOtherOwner } from "../../control/host-folder.ts";
import { hasMarker, setMarker } from "../../control/markers.ts";
import { findNodes } from "../../control/occupants.ts";
import { isCardKernel } from "../../engine/limits.ts";
import { NODE_OPTIONS, type NodeConfig } from "../../options/options.ts";
import { environmentName, gatherOptions, takesFalse, UsageError } from "../../options/reading.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { readTextSync } from "../../platform/locked-files.ts";
import { makeFolder } from "../../storage/data-folder.ts";
import { remoteHolder } from "../../storage/folder-lease.ts";
import { nodeFoldersIn } from "../../storage/idle-folders.ts";
import { COPY_FILE } from "../../storage/private-network.ts";
import { excludedBy, OPTIONS_FILE } from "./option-files.ts";
import { COMMAND_OPTIONS, folderFields, type Folders, readFolders, withPathsMoved } from "./stored-paths.ts";
import { hasRandomId } from "./tcp-member.ts";

const STORED_OPTIONS = Object.keys(NODE_OPTIONS).filter((name) => !["data-dir", "forget-peers"].includes(name));
/** The options that name a node's folder. */
export const CHOOSING_OPTIONS = ["port", "id", "job"];
/** A `join` with a file does not repeat this one, or a single such run would stop the node at the end of every range. */
const ONE_RUN_OPTION = "exit-when-done";

/** Options as yargs returns them. */
type CommandLine = Readonly<Record<string, unknown>>;

interface Stored {
	readonly options: CommandLine;
	readonly folders: Folders;
}

export function folderNameOf({ job, id, port }: NodeConfig): string {
	return `node-${job ?? id ?? port}`;
}

/** yargs reads --no-OPTION as false, even for an option with a value. Undefined hides the stored value instead. */
export function markRemovedOptions(argv: Record<string, unknown>): void {
	for (const [name, option] of Object.entries(NODE_OPTIONS)) {
		// As a value, false also overrides the environment and the config file.
		if (argv[name] !== false || takesFalse(option)) continue;
		if (CHOOSING_OPTIONS.includes(name)) throw new UsageError(`--${name} names the node, so it cannot be removed`);
		argv[name] = undefined;
	}
}

/**
 * The stored options of the node that is meant, apart from those that the command line replaces. Undefined if the node
 * is new. A job stores none.
 */
export function readStoredOptions(config: NodeConfig, typed: CommandLine): Stored | undefined {
	const folder = typeof config.job === "number" ? undefined : findOwnFolder(config, typed);
	if (folder === undefined) return undefined;

	const file = join(folder, OPTIONS_FILE);
	const text = existsSync(file) ? readTextSync(file) : "{}";
	const stored = attempt(() => fieldsOf(JSON.parse(text)), undefined);
	if (stored === undefined) {
		throw new UsageError(`${file} is damaged: restore a backup, or delete it and repeat your options`);
	}

	const replaced = [...Object.keys(typed), ...excludedBy((name) => config.given.has(name))];
	if (typed["file"] !== undefined) replaced.push(ONE_RUN_OPTION);
	if (losesLastDevice(stored, replaced, config) && String(stored["workers"]) === "0") replaced.push("workers");
	const losesCards = replaced.includes("gpu") && config.gpu.length === 0;
	if (losesCards && isCardKernel(String(stored["kernel"]))) replaced.push("kernel");

	const isKept = ([name]: [string, unknown]): boolean => STORED_OPTIONS.includes(name) && !replaced.includes(name);
	const kept = withPathsMoved(Object.fromEntries(Object.entries(stored).filter(isKept)), homeOf(config), process.cwd());

	// The port may have been in a config file that is now removed or rewritten.
	const options = gatherOptions(NODE_OPTIONS, { ...kept, ...typed }, process.env);
	const isFound = basename(folder) === folderNameOf(config) || CHOOSING_OPTIONS.some((name) => options.has(name));
	const folders = readFolders(stored, kept, homeOf(config));
	return { options: { ...(!isFound && { port: portOf(folder) }), ...kept }, folders };
}

/** The folder in which each command runs. One from a config file runs where that file was given. */
export function commandFoldersOf(argv: CommandLine, folders: Folders): Record<string, string | undefined> {
	const isFromFile = (name: string): boolean => (argv[name] ?? process.env[environmentName(name)]) === undefined;
	return Object.fromEntries(COMMAND_OPTIONS.map((name) => [name, folders[isFromFile(name) ? "config" : name]]));
}

/** Whether the command line gives up the last card or program, without which a stored --workers 0 would test nothing. */
function losesLastDevice(stored: CommandLine, replaced: readonly string[], { gpu, program }: NodeConfig): boolean {
	const earlier = ["gpu", "program"].filter((name) => (stored[name] ?? false) !== false);
	return earlier.length > 0 && earlier.every((name) => replaced.includes(name)) && gpu.length + program.length === 0;
}

/** The folder from which stored paths start. */
export function homeOf(config: NodeConfig): string {
	return resolve(config["data-dir"], "..");
}

/**
 * Another member's folder never counts. It has been renamed, as in node-sophie, or it lacks the marker that `join`
 * leaves beside each node's folder, where a copy does not take it along.
 */
function findOwnFolder(config: NodeConfig, typed: CommandLine): string | undefined {
	const isJob = (folder: string): boolean => existsSync(join(folder, COPY_FILE));
	const isOfOtherMachine = (folder: string): boolean =>
		hasOtherOwner(folder) || (config.lan && remoteHolder(folder) !== undefined);
	const nodes = findNodes(config).filter(
		({ number, folder }) => number !== null && !isJob(folder) && !isOfOtherMachine(folder),
	);
	const named = nodes.find(({ name }) => name === folderNameOf(config));
	if ("service-report" in typed || CHOOSING_OPTIONS.some((option) => config.given.has(option))) return named?.folder;

	const marked = nodes.filter(({ name, folder }) => hasMarker(dirname(folder), `joined-${name}`));
	if (named !== undefined && (marked.length === 0 || marked.includes(named))) return named.folder;

	const inClub = nodes.filter(({ folder }) => !hasRandomId(folder) && existsSync(join(folder, "..", COPY_FILE)));
	const candidates = marked.length === 0 ? inClub : [...marked, ...(named === undefined ? [] : [named])];
	if (candidates.length <= 1) return candidates[0]?.folder;

	throw unclearNode(candidates.map(({ folder }) => folder));
}

/** The port of a node that has stored none. Its folder's name may also be an --id. */
function portOf(folder: string): string {
	const digits = basename(folder).slice("node-".length);
	if (Number(digits) < 1_024 || Number(digits) > 65_535) throw unclearNode([folder]);
	return digits;
}

function unclearNode(folders: readonly string[]): UsageError {
	const names = folders.map((folder) => basename(folder)).join(", ");
	return new UsageError(`${dirname(folders[0]!)} has ${names}: repeat the --port or --id that you joined with`);
}

/** Only its owner can read the file, because a command among the options may hold a secret. */
export function storeOptions(folder: string, argv: CommandLine, home: string, folders: Folders): void {
	const file = join(folder, OPTIONS_FILE);
	// The time of the file's creation lets `backup` tell options that were lost with it from removed ones.
	const created = attempt(() => fieldsOf(JSON.parse(readTextSync(file)))["created"], Date.now());
	const fields = { ...folderFields(argv, folders, home), created };
	const stored = { ...withPathsMoved(argv, process.cwd(), home), ...fields };
	const text = JSON.stringify(stored, [...STORED_OPTIONS, ...Object.keys(fields)]);
	writeAtomicallySync(file, `${text}\n`, { mode: 0o600 });
	setMarker(dirname(folder), `joined-${basename(folder)}`, true);
}

/**
 * Stores the options of a service before it starts, and returns those that its definition can leave out. It keeps them
 * all if the node may yet get another folder.
 */
export function storeForService(folder: string, argv: CommandLine, home: string, folders: Folders): string[] {
	if (remoteHolder(folder) !== undefined || nodeFoldersIn(dirname(folder)).some(hasRandomId)) return [];

	makeFolder(folder);
	storeOptions(folder, argv, home, folders);
	const inDefinition = new Set([...CHOOSING_OPTIONS, "config", ONE_RUN_OPTION]);
	return STORED_OPTIONS.filter((name) => argv[name] !== undefined && !inDefinition.has(name));
}
