// How grading reaches the disk, or the files that a browser was given.
import type { Bytes } from "./archive-bytes.ts";

/** What tools and archives leave in a folder. */
const CLUTTER =
	/^(\.(?![ ,])|(__MACOSX|__pycache__|node_modules|site-packages|venv|gimps-data|gimps-class|pyodide\.js|Thumbs\.db|desktop\.ini)$)|\.d\.ts$/;

/** The path of a folder ends with a slash. */
export interface FileSource {
	/** Returns the names in a folder; those of folders end with a slash. */
	readonly list: (folder: string) => readonly string[];
	readonly read: (path: string) => Promise<Uint8Array | null>;
	/** For an archive, which may be too large to read at once. */
	readonly open: (path: string) => Promise<Bytes>;
}

/** The names in each folder that these paths lead through. */
export function foldersOf(paths: Iterable<string>): ReadonlyMap<string, ReadonlySet<string>> {
	const folders = new Map<string, Set<string>>();
	for (const path of paths) {
		for (const { 0: name, index } of path.matchAll(/[^/]+\/?/g)) {
			const folder = path.slice(0, index);
			folders.set(folder, (folders.get(folder) ?? new Set<string>()).add(name));
		}
	}
	return folders;
}

/** With the final slash; "" for a plain name. */
export function folderOf(path: string): string {
	return path.slice(0, path.lastIndexOf("/") + 1);
}

export function baseName(path: string): string {
	return path.slice(folderOf(path).length);
}

/** A notebook, or code in a language that the grader does not run. */
export function isOtherCode(path: string): boolean {
	return /\.(ipynb|pyw|[jt]sx|java|kt|scala|go|rs|c|cc|cpp|cs|rb|php|swift|hs)$/i.test(path);
}

/** A text file that the grader does not run, but searches for a solution. */
export function mayContainCode(path: string): boolean {
	return isOtherCode(path) || /\.(txt|md|rtf|html?)$/i.test(path);
}

export function isZip(path: string): boolean {
	return /\.zip$/i.test(path);
}

export const NOT_A_ZIP = "the archive is not a zip; extract it and try again";

export function isOtherArchive(path: string): boolean {
	return /\.(tar|t?gz|bz2|xz|zst|7z|rar)$/i.test(path);
}

/** Gradescope's list of who has handed in which folder. */
export function isRoster(path: string): boolean {
	return /(^|\/)submission_metadata\.yml$/.test(path);
}

/** The text file that Blackboard adds to each attempt. */
export function isReceipt(path: string): boolean {
	return /_\d{4}(-\d\d){5}\.txt$/.test(path);
}

export function isClutter(name: string): boolean {
	return CLUTTER.test(name);
}
