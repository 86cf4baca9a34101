// The paths in a member's stored options start from the folder that contains the data folder, where `join` usually runs.
// So they lead to the same files from any other folder, and after that whole folder has been moved. A stored command
// is never changed: it runs in the folder where it was given, which is stored beside it.
import { statSync } from "node:fs";
import { relative, resolve, sep } from "node:path";
import { attempt } from "../../common/attempt.ts";

export const FILE_OPTIONS = ["config", "network-key", "http-password-file", "respond"];
export const COMMAND_OPTIONS = ["program", "on-prime", "on-warning"];
/** The options whose folder is stored. A config file may contain commands. */
const OPTIONS_WITH_FOLDER = [...COMMAND_OPTIONS, "config"];

type Fields = Readonly<Record<string, unknown>>;
/** Absolute paths, by the name of an option. */
export type Folders = Readonly<Record<string, string>>;

/** Rewrites the paths of files that start from the folder `from`, so that they can be used in the folder `to`. */
export function withPathsMoved(options: Fields, from: string, to: string): Record<string, unknown> {
	const move = (name: string, path: unknown): unknown => {
		if (from === to || typeof path !== "string" || !FILE_OPTIONS.includes(name)) return path;
		return attempt(() => statSync(resolve(from, path)).isFile(), false) ? pathFrom(to, resolve(from, path)) : path;
	};
	return Object.fromEntries(Object.entries(options).map(([name, value]) => [name, move(name, value)]));
}

/** Reads the folders of the `kept` options from the stored fields. */
export function readFolders(stored: Fields, kept: Fields, home: string): Folders {
	const names = OPTIONS_WITH_FOLDER.filter((name) => name in kept);
	const folderOf = (field: unknown): string => (typeof field === "string" ? resolve(home, field) : home);
	return Object.fromEntries(names.map((name) => [name, folderOf(stored[`${name}-folder`])]));
}

/** The fields that store the folders of these options. An option without an earlier folder has been given here. */
export function folderFields(options: Fields, earlier: Folders, home: string): Record<string, string> {
	const names = OPTIONS_WITH_FOLDER.filter((name) => options[name] !== undefined);
	return Object.fromEntries(names.map((name) => [`${name}-folder`, pathFrom(home, earlier[name] ?? process.cwd())]));
}

function pathFrom(folder: string, path: string): string {
	return (path + sep).startsWith(folder + sep) ? `.${sep}${relative(folder, path)}` : path;
}
