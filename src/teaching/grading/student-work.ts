// Chooses the solution among the files of one student, and reads it with the files that it imports,
// by the names that they had before the upload. Every student gets at least one row.
import {
	folderOf,
	hasStandardName,
	isBackup,
	isTestFile,
	parsePlatformName,
	plainPath,
	versionIn,
} from "./file-names.ts";
import { type Entry, isSolution, leavesOf } from "./folder-tree.ts";
import { languageOf, type ReadFile, readSubmission, type Submission, type Unreadable } from "./submissions.ts";

export interface Work {
	/** More than one only if nothing tells which of several solutions is meant. */
	readonly submissions: readonly (Submission | Unreadable)[];
	/** What was assumed. */
	readonly notes: readonly string[];
}

/** Its `name` is the path within the student's work, without what the platform has added. */
interface OwnFile extends Entry {
	readonly attempt: number;
	readonly upload: number;
	/** It is in a folder that belongs to this student alone. */
	readonly isInOwnFolder: boolean;
}

/** Higher is better. */
type Preference = (file: OwnFile) => number | boolean;

/** Each one decides only among the files that are equal by those before it. */
const PREFERENCES: readonly Preference[] = [
	({ attempt }) => attempt,
	({ respond }) => respond !== "starter",
	({ name }) => !isBackup(name),
	({ respond, name }) => respond !== undefined || /(^|\/)respond/i.test(name),
	({ name }) => hasStandardName(name),
	({ respond, name }) => respond !== undefined || hasStandardName(name),
	({ name }) => !/(^|\/)(dist|build)\//.test(name),
	({ upload }) => upload,
	({ name }) => -name.split("/").length,
	({ name }) => versionIn(name),
];
const ARCHIVE = /\.(zip|tar|t?gz|bz2|xz|7z|rar)$/i;

/** `entries` are the files and folders of the class that belong to this student. */
export async function readWork(entries: readonly Entry[], read: ReadFile): Promise<Work> {
	const files = entries.flatMap(ownFilesOf);
	const candidates = [];
	for (const file of findCandidates(files)) candidates.push({ file, ...(await readWithImports(file, files, read)) });
	const helpers = new Set(candidates.flatMap(({ file, imports }) => imports.filter((each) => isHelperOf(file, each))));
	const mainFiles = bestOf(
		candidates.map(({ file }) => file),
		[(file) => !helpers.has(file)],
	);
	const chosen = bestOf(mainFiles, PREFERENCES);
	const isUsable = chosen.length === 1 || chosen.some((file) => isSolution(file) || file.respond !== undefined);
	const written = chosen.find(({ respond }) => respond === "defines" || respond === "exports");
	const notes = files
		.filter(({ path, attempt }) => ARCHIVE.test(path) && (written === undefined || attempt > written.attempt))
		.map(({ path }) => `${path} is an archive: unpack it, and grade again.`);
	if (!isUsable) return { submissions: [await explainMissingWork(entries, files, read)], notes };

	const others = mainFiles.filter((file) => !chosen.includes(file));
	if (others.length > 0) notes.push(`Assumed that the solution is ${listPaths(chosen)}, and not ${listPaths(others)}.`);
	if (chosen.length > 1) notes.push(`Assumed that one student wrote ${listPaths(chosen)}. Each has a row.`);
	if (files.some(({ attempt }) => attempt > chosen[0]!.attempt)) {
		notes.push(`Graded ${listPaths(chosen)}, since no solution was found in a later attempt.`);
	}
	const graded = candidates.filter(({ file }) => chosen.includes(file));
	return { submissions: graded.map(({ submission }) => submission), notes };
}

export function listPaths(entries: readonly Entry[]): string {
	return entries.map(({ path }) => path).join(", ");
}

function ownFilesOf(entry: Entry): OwnFile[] {
	const isInOwnFolder = entry.children !== null;
	const { original = isInOwnFolder ? "" : entry.name, attempt = 0, upload = 0 } = parsePlatformName(entry.name) ?? {};
	return leavesOf(entry).map((file) => {
		const name = [original, file.path.slice(entry.path.length)].filter((part) => part !== "").join("/");
		return { ...file, name, attempt, upload, isInOwnFolder };
	});
}

/** Without a clear solution any source file will do, since the checker can say what it lacks. */
function findCandidates(files: readonly OwnFile[]): OwnFile[] {
	const sources = files.filter(
		(file) => isSolution(file) || (languageOf(file.path) !== null && !isTestFile(file.name)),
	);
	const isLikely = (file: OwnFile): boolean => isSolution(file) || /(^|\/)respond[^/]*$/i.test(file.name);
	if (sources.some((file) => isLikely(file) && file.respond !== "starter")) return sources.filter(isLikely);
	return bestOf(sources, [({ respond }) => respond !== undefined]);
}

async function readWithImports(
	main: OwnFile,
	files: readonly OwnFile[],
	read: ReadFile,
): Promise<{ readonly submission: Submission | Unreadable; readonly imports: readonly OwnFile[] }> {
	const imports: OwnFile[] = [];
	const submission = await readSubmission(main.path, read, async (relativePath) => {
		const wanted = folderOf(main.name) + relativePath;
		const plain = wanted.normalize().toLowerCase();
		const [found] = bestOf(
			files.filter(({ name }) => name === wanted || plainPath(name) === plain),
			[({ attempt }) => attempt, ({ upload }) => upload, ({ name }) => name === wanted, ({ name }) => versionIn(name)],
		);
		// A solution may also import the files of its clone, which the tree leaves out.
		if (found === undefined) return main.isInOwnFolder ? read(folderOf(main.path) + relativePath) : null;
		if (found === main) return null;
		imports.push(found);
		return read(found.path);
	});
	return { submission, imports };
}

/** An imported file is a helper, unless it is the solution and the importer only runs or tests it. */
function isHelperOf(importer: OwnFile, imported: OwnFile): boolean {
	if (isBackup(importer.name)) return false;
	if (importer.name.endsWith("node.py") && importer.respond !== "defines") return false;
	if (hasStandardName(importer.name) || imported.respond === undefined || imported.respond === "starter") return true;
	if (!hasStandardName(imported.name)) return importer.respond !== undefined;
	return importer.respond === "defines" && importer.attempt >= imported.attempt;
}

async function explainMissingWork(
	entries: readonly Entry[],
	files: readonly OwnFile[],
	read: ReadFile,
): Promise<Submission | Unreadable> {
	const entry = entries.find(({ children }) => children !== null) ?? entries.at(-1)!;
	if (entry.children === null) return readSubmission(entry.path, read, async () => null);
	const sentences = ["The folder has no .py, .ts or .js file with a function respond."];
	if (entries.some(hasClone)) sentences.push("The files that came with the repository do not count.");
	const unread = files.find(({ problem }) => problem !== undefined);
	if (unread !== undefined) sentences.push(`A folder was not read: ${unread.problem}.`);
	return { file: entry.path, reason: sentences.join(" ") };
}

export function hasClone({ isClone, children }: Entry): boolean {
	return isClone ?? children?.some(hasClone) ?? false;
}

function bestOf(files: readonly OwnFile[], preferences: readonly Preference[]): OwnFile[] {
	let best = [...files];
	for (const prefer of preferences) {
		const scores = best.map((file) => Number(prefer(file)));
		const highest = scores.reduce((a, b) => Math.max(a, b), -Infinity);
		best = best.filter((_, index) => scores[index] === highest);
	}
	return best;
}
