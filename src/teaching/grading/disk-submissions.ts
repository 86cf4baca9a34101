// Reads submissions (submissions.ts) from this machine's files.
import { readdir, readFile, stat } from "node:fs/promises";
import { join, sep } from "node:path";
import {
	isClutter,
	MAX_SOURCE_BYTES,
	readSubmission,
	readSubmissions,
	type Submission,
	type Unreadable,
} from "./submissions.ts";

/** Symbolic links may form a circle. */
const MAX_DEPTH = 8;

export function readSubmissionFile(file: string): Promise<Submission | Unreadable> {
	return readSubmission(file.replaceAll(sep, "/"), readSource);
}

/** The names of the submissions begin with that of the folder. */
export async function readSubmissionFolder(folder: string): Promise<(Submission | Unreadable)[]> {
	const found = await readSubmissions(await listFiles(folder, 0), (path) => readSource(join(folder, path)));
	return found.map((each) => ({ ...each, file: join(folder, each.file).replaceAll(sep, "/") }));
}

async function listFiles(folder: string, depth: number): Promise<string[]> {
	const paths: string[] = [];
	for (const name of await readdir(folder)) {
		if (isClutter(name)) continue;
		const stats = await stat(join(folder, name)).catch(() => null);
		if (stats?.isDirectory() !== true) paths.push(name);
		else if (depth < MAX_DEPTH) {
			const inside = await listFiles(join(folder, name), depth + 1).catch(() => []);
			// An empty folder is a student who has handed in nothing.
			paths.push(...(inside.length === 0 ? [""] : inside).map((path) => `${name}/${path}`));
		}
	}
	return paths;
}

async function readSource(path: string): Promise<Uint8Array> {
	const stats = await stat(path);
	if (!stats.isFile()) throw new Error("it is not a regular file");
	if (stats.size > MAX_SOURCE_BYTES) throw new Error(`it has more than ${MAX_SOURCE_BYTES / 1e6} MB`);
	return readFile(path);
}
