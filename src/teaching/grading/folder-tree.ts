// Reads the folder that a lecturer has chosen into a tree, and marks the files that may be
// solutions. The tree has neither clutter nor the files that came with a cloned repository.
import { decodeSource } from "../../common/text-encoding.ts";
import { starterOf } from "../exercise/functions.ts";
import type { Language } from "../exercise/languages.ts";
import { hasStandardName, isClutter, isTestFile } from "./file-names.ts";
import { MAX_DEPTH } from "./limits.ts";
import { isSkeleton, REPOSITORIES, type Repository } from "./repositories.ts";
import { languageOf, type ReadFile } from "./submissions.ts";

/** The disk, or the files that a browser was given. The path of a folder ends with a slash. */
export interface FileSource {
	/** Returns the names in a folder; those of folders end with a slash. */
	readonly list: (folder: string) => readonly string[];
	readonly read: ReadFile;
}

export interface Entry {
	readonly name: string;
	readonly path: string;
	/** null for a file. */
	readonly children: readonly Entry[] | null;
	readonly isClone?: true;
	/** Why the contents of a folder are missing. */
	readonly problem?: string;
	/** What a source file does with `respond`. A file that "exports" it has it by another name, or from an import. */
	respond?: "defines" | "exports" | "starter" | undefined;
}

const DEFINES_RESPOND: Readonly<Record<Language, RegExp>> = {
	py: /^[ \t]*(async\s+)?def\s+respond\b|^respond\s*=/m,
	js: /\b(function|const|let|var)\s+respond\b(?!\s*=\s*require\b)|\bexports\.respond\b/,
};
const EXPORTS_RESPOND: Readonly<Record<Language, RegExp>> = {
	py: /^from \S+ import (\*|.*\brespond\b)/m,
	js: /\bexport\s+default\b|\bexport\s*(\*|\{[^{}]*\b(default|respond)\b)|\bmodule\.exports\s*=/,
};

export async function readTree(path: string, source: FileSource): Promise<Entry> {
	const root = await listFolder({ name: "", path }, source, 0);
	for (const file of leavesOf(root)) file.respond = await inspect(file.path, source.read);
	return root;
}

/** The files and empty folders in an entry, or the entry itself if it is one. */
export function leavesOf(entry: Entry): Entry[] {
	return entry.children === null || entry.children.length === 0 ? [entry] : entry.children.flatMap(leavesOf);
}

/** Whether a file is meant as a solution, although it may not work. */
export function isSolution({ name, children, respond }: Entry): boolean {
	return children === null && (respond === "defines" || respond === "starter" || hasStandardName(name));
}

async function listFolder(place: Pick<Entry, "name" | "path">, source: FileSource, depth: number): Promise<Entry> {
	if (depth > MAX_DEPTH) {
		return { ...place, children: [], problem: `it is deeper than the depth limit of ${MAX_DEPTH} folders` };
	}
	let names: readonly string[];
	try {
		names = source.list(place.path);
	} catch (error) {
		return { ...place, children: [], problem: (error as Error).message };
	}
	const children: Entry[] = [];
	for (const name of names.toSorted()) {
		const child = { name: name.replace(/\/$/, ""), path: place.path + name, children: null };
		if (isClutter(child.name)) continue;
		children.push(name.endsWith("/") ? await listFolder(child, source, depth + 1) : child);
	}
	const folder = { ...place, children };
	const paths = leavesOf(folder).map(({ path }) => path.slice(place.path.length));
	const repository = REPOSITORIES.find(({ landmark }) => paths.some((path) => landmark.test(path)));
	if (repository === undefined) return folder;
	return { ...place, isClone: true, children: await ownFilesIn(folder, repository, source.read) };
}

async function ownFilesIn(clone: Entry, { cameWithIt, skeleton }: Repository, read: ReadFile): Promise<Entry[]> {
	const isUntouched = (await inspect(clone.path + skeleton, read)) === "starter";
	return leavesOf(clone).filter((file) => {
		const path = file.path.slice(clone.path.length);
		return path === skeleton ? !isUntouched : !cameWithIt(path);
	});
}

async function inspect(path: string, read: ReadFile): Promise<Entry["respond"]> {
	const language = languageOf(path);
	if (language === null) return undefined;
	// If this file is graded, its row says why it cannot be read.
	const bytes = await read(path).catch(() => null);
	const code = bytes === null ? "" : decodeSource(bytes);
	if (code.trim() === starterOf(path).trim() || isSkeleton({ code, language })) return "starter";
	if (DEFINES_RESPOND[language].test(code)) return "defines";
	return EXPORTS_RESPOND[language].test(code) && !isTestFile(path) ? "exports" : undefined;
}
