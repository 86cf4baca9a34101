// Machines that share a home folder also share the default data folder. A node whose folder there belongs to another
// machine uses this machine's "host folder", gimps-data/host-NAME, which daemon/shared-home.ts creates.
//
// All commands follow one rule: what is in the host folder is used there, and everything else is in gimps-data.
// An explicit --data-dir is always taken literally.
import { existsSync, readdirSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { isSameMachine, type Machine, thisMachine } from "../platform/machine.ts";
import { readLimitedSync } from "../platform/retrying-files.ts";
import { DATA_DIR } from "./work-files.ts";

/** In a node's folder: the name of its owner, so that no other machine takes the folder while the owner is off. */
const OWNER_FILE = "host.txt";
/** In a node's folder or a host folder: the Machine that used it last, by which a renamed machine finds it again. */
const MACHINE_FILE = "machine.json";
const PREFIX = "host-";

/** The part of a command's config that names the data folder. Without `given`, the folder counts as explicit. */
export interface DataDirChoice {
	readonly "data-dir": string;
	readonly given?: ReadonlySet<string> | undefined;
}

/** The default data folder, even if the config has moved to a host folder in it. Undefined with --data-dir. */
export function sharedFolderOf({ "data-dir": dataDir, given }: DataDirChoice): string | undefined {
	if (given?.has("data-dir") !== false) return undefined;
	return [dataDir, dirname(dataDir)].find((folder) => basename(folder) === DATA_DIR);
}

/** This machine's host folder; undefined if it has none, or if the data folder is explicit. */
export function findHostFolder(choice: DataDirChoice): string | undefined {
	const shared = sharedFolderOf(choice);
	if (shared === undefined) return undefined;
	const folders = hostFoldersIn(shared);
	return folders.find((folder) => basename(folder) === hostFolderName()) ?? folders.find(wasLastUsedHere);
}

export function hostFoldersIn(dataDir: string): string[] {
	return attempt(() => readdirSync(dataDir), [])
		.filter((name) => name.startsWith(PREFIX))
		.map((name) => join(dataDir, name));
}

/** The name of a host folder. It omits the host's domain, which may change with the network. */
export function hostFolderName(host = hostname()): string {
	return PREFIX + encodeURIComponent(host.toLowerCase().replace(/\.\D.*/, ""));
}

/** Returns the host folder if this machine has one that `isWanted`, and otherwise the config's data folder. */
export function chooseDataDir(choice: DataDirChoice, isWanted: (hostFolder: string) => boolean): string {
	const hostFolder = findHostFolder(choice);
	return hostFolder !== undefined && isWanted(hostFolder) ? hostFolder : choice["data-dir"];
}

/** The data folder for the node whose folder has this name, such as "node-5001". It is never a new host folder. */
export function dataDirOfNode(choice: DataDirChoice, name: string): string {
	return chooseDataDir(
		choice,
		(hostFolder) => existsSync(join(hostFolder, name)) || hasOtherOwner(join(choice["data-dir"], name)),
	);
}

/** The folder of the node with this name, followed by the data folders that contain it. */
export function foldersAround(choice: DataDirChoice, name: string): string[] {
	const dataDir = choice["data-dir"];
	return [join(dataDir, name), dataDir, sharedFolderOf(choice) ?? []].flat();
}

export function hasOtherOwner(nodeFolder: string): boolean {
	return isOtherHost(readSmallFile(join(nodeFolder, OWNER_FILE))) && !wasLastUsedHere(nodeFolder);
}

export function isOtherHost(host: string): boolean {
	return host !== "" && hostFolderName(host) !== hostFolderName();
}

/** Reserves a node's folder for the machine that is using it. Write errors are ignored. */
export function noteOwner(nodeFolder: string, host: string): void {
	attempt(() => writeAtomicallySync(join(nodeFolder, OWNER_FILE), `${host}\n`), undefined);
}

/** Records that this machine is using a node's folder or a host folder. Write errors are ignored. */
export function noteMachine(folder: string): void {
	const [file, text] = [join(folder, MACHINE_FILE), JSON.stringify(thisMachine(folder))];
	if (readSmallFile(file) !== text) attempt(() => writeAtomicallySync(file, `${text}\n`), undefined);
	const owner = readSmallFile(join(folder, OWNER_FILE));
	if (isOtherHost(owner)) noteOwner(folder, hostname());
}

function wasLastUsedHere(folder: string): boolean {
	const last: Machine = Object(attempt(() => JSON.parse(readSmallFile(join(folder, MACHINE_FILE))), undefined));
	if (typeof last.host !== "string") return false;
	// A host folder keeps its first name, so only this record has the present one. A node's folder has OWNER_FILE.
	const hasThisName = basename(folder).startsWith(PREFIX) && hostFolderName(last.host) === hostFolderName();
	return hasThisName || isSameMachine(last, thisMachine(folder));
}

function readSmallFile(file: string): string {
	return attempt(() => readLimitedSync(file, 1).toString().trim(), "");
}
