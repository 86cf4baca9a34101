// Describes all files of a folder, to show that a command has changed none.
import { hash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

/** The hash of each file, by its relative path. */
export function contentsOf(folder: string): Record<string, string> {
	const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
	const paths = files.map(({ parentPath, name }) => join(parentPath, name));
	return Object.fromEntries(paths.map((path) => [relative(folder, path), hash("sha256", readFileSync(path))]));
}
