// The paths in a member's stored options start from the folder that contains the data folder, where `join` usually runs.
// So they lead to the same files from any other folder, and after that whole folder has been moved.
import { statSync } from "node:fs";
import { relative, resolve, sep } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { shellWord } from "../../common/shell-word.ts";

const FILE_OPTIONS = ["config", "network-key", "http-password-file", "respond"];
const COMMAND_OPTIONS = ["program", "on-prime", "on-warning"];

/** Rewrites the paths of files that start from the folder `from`, so that they can be used in the folder `to`. */
export function withPathsMoved(
	options: Readonly<Record<string, unknown>>,
	from: string,
	to: string,
): Record<string, unknown> {
	const movePath = (path: string): string => {
		const file = resolve(from, path);
		if (from === to || !attempt(() => statSync(file).isFile(), false)) return path;
		return file.startsWith(to + sep) ? `.${sep}${relative(to, file)}` : file;
	};
	const moveProgram = (path: string): string => (movePath(path) === path ? path : quoted(movePath(path)));

	const move = (name: string, value: unknown): unknown => {
		if (Array.isArray(value)) return value.map((each) => move(name, each));
		if (typeof value !== "string") return value;
		if (FILE_OPTIONS.includes(name)) return movePath(value);
		// A first word without a slash is looked up in PATH.
		return COMMAND_OPTIONS.includes(name) ? value.replace(/^\S+[/\\]\S+/, moveProgram) : value;
	};
	return Object.fromEntries(Object.entries(options).map(([name, value]) => [name, move(name, value)]));
}

function quoted(path: string): string {
	return process.platform === "win32" ? path.replace(/.*\s.*/, '"$&"') : shellWord(path);
}
