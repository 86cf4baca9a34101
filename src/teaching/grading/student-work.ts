// Chooses the solution among the files of one student, and reads it with the files that it imports,
// by the names that they had before the upload. Every student gets a row, and every solution either
// gets one or is named in its student's.
import {
	hasStandardName,
	isBackup,
	isTestFile,
	ownerIn,
	parsePlatformName,
	plainPath,
	type Platform,
	versionIn,
} from "./file-names.ts";
import { folderOf } from "./file-source.ts";
import { type Entry, explainMissingWork, isSolution, isSource, leavesOf, listPaths } from "./folder-tree.ts";
import { importedPaths, type ReadFile, readSubmission, type Submission, type Unreadable } from "./submissions.ts";

export type OwnFile = ReturnType<typeof filesOf>[number];

export interface Student {
	readonly entries: readonly Entry[];
	readonly files: readonly OwnFile[];
	/** Files beside the student's that anybody may import. */
	readonly helpers: readonly OwnFile[];
}

const MAX_NAMED_PROBLEMS = 10;

/** Higher is better. Each decides only among the files that are equal by those before it. */
type Preferences = readonly ((file: OwnFile) => number | boolean)[];

const PREFERENCES: Preferences = [
	({ attempt }) => attempt,
	// Under a name that only resembles Canvas's, an empty function may be another student's.
	({ respond, upload, name }) => respond !== "starter" || (upload > 0 && ownerIn(name) !== ""),
	({ name }) => !isBackup(name),
	({ respond, name }) => respond !== undefined || (hasStandardName(name) && /respond[^/]*$/i.test(name)),
	({ name }) => hasStandardName(name),
	({ isSuperseded }) => !isSuperseded,
	({ name }) => -name.split("/").length,
];

/** A file's `name` becomes its path within the student's work, without what a platform has added. */
export function filesOf(entries: readonly Entry[], platforms: readonly Platform[], folderName = "") {
	const files = entries.flatMap((entry) => {
		const ownName = entry.children === null ? entry.name : folderName;
		const { original = ownName, student, attempt = 0, upload = 0 } = parsePlatformName(entry.name, platforms) ?? {};
		return leavesOf(entry).map((file) => {
			const name = `${original}/${file.path.slice(entry.path.length)}`.split("/").filter(Boolean).join("/");
			return { ...file, ...versionIn(name), name, plain: plainPath(name), student, attempt, upload };
		});
	});
	const series = Map.groupBy(files.filter(isSource), (file) => file.series);
	return files.map((file) => {
		// Canvas never gives two uploads the same name, so those may be different people's.
		const others = series
			.get(file.series)
			?.filter(({ name, attempt }) => name !== file.name && attempt === file.attempt);
		const isSuperseded = others?.some((other) => (other.upload - file.upload || other.version - file.version) > 0);
		return { ...file, isSuperseded };
	});
}

/** There are several rows if nothing tells which solution is meant, or if `gradesAll` is set. */
export async function readWork(student: Student, read: ReadFile, gradesAll: boolean) {
	const { entries, files } = student;
	const isLikely = (file: OwnFile): boolean => isSolution(file) || /(^|\/)respond[^/]*$/i.test(file.name);
	const sources = files.filter((file) => isSolution(file) || (isSource(file) && !isTestFile(file.name)));
	// Without a clear solution any source file will do, since the checker can say what it lacks.
	const isClear = sources.some((file) => isLikely(file) && file.respond !== "starter");
	const candidates = bestOf(sources, [(file) => (isClear ? isLikely(file) : file.respond !== undefined)]);
	const parts = new Set(candidates.flatMap((main) => importsOf(main, files).filter((each) => isHelperOf(main, each))));
	const equals = bestOf(candidates, [(file) => !parts.has(file), ...PREFERENCES]);
	const preferred = areRenamings(equals) ? bestOf(equals, [({ upload }) => upload]) : equals;
	const best = candidates.filter((file) =>
		preferred.some((each) => each.name === file.name && each.attempt === file.attempt),
	);
	const chosen = candidates.filter((file) => best.includes(file) || (gradesAll && isSolution(file)));
	const unread = files.filter((file) => file.problem !== undefined && !chosen.includes(file));
	const problems = unread.slice(0, MAX_NAMED_PROBLEMS).map(({ path, problem }) => `${path} was not read: ${problem}.`);
	const isUsable = chosen.some((file) => isSolution(file) || file.respond !== undefined) || chosen.length === 1;
	if (!isUsable) return { submissions: [await explainMissingWork(entries, read)], notes: problems };

	const imported = new Set(chosen.flatMap((main) => importsOf(main, files)));
	const rest = sources.filter((file) => !chosen.includes(file));
	const others = rest.filter(
		(file) => !imported.has(file) && (isSolution(file) || (mayBeSolution(file) && !parts.has(file))),
	);
	const included = rest.filter((file) => imported.has(file) && isSolution(file));
	const [notes, remarks] = [[...problems], [...problems]];
	if (included.length > 0) remarks.push(`Graded with ${listPaths(included)}.`);
	if (others.length > 0) {
		remarks.push(`Passed over: ${listPaths(others)}.`);
		notes.push(`Assumed that the solution is ${listPaths(chosen)}, and not ${listPaths(others)}.`);
	}
	if (best.length > 1) notes.push(`Assumed that one student wrote ${listPaths(best)}. Each has a row.`);
	if (files.some(({ attempt }) => attempt > best[0]!.attempt)) {
		notes.push(`Graded ${listPaths(best)}, since no solution was found in a later attempt.`);
	}
	const submissions: (Submission | Unreadable)[] = [];
	for (const main of chosen) submissions.push({ ...(await readMain(main, student, read)), notice: remarks.join(" ") });
	return { submissions, notes };
}

/** Whether the names differ, but none can be a person's, as with solution.py and solution_final.py. */
export function areRenamings(files: readonly OwnFile[]): boolean {
	const names = new Set(files.map(({ name }) => name));
	return names.size === files.length && files.every(({ name }) => ownerIn(name.split("/")[0]!) === "");
}

function readMain(main: OwnFile, { entries, files, helpers }: Student, read: ReadFile) {
	// A solution in a folder may also import the files of its clone, which the tree leaves out.
	const isInFolder = entries.every(({ path }) => path !== main.path);
	return readSubmission(main.path, read, async (path) => {
		const found = findImport(main, path, [...files, ...helpers]);
		if (found !== undefined) return found === main ? null : read(found.path);
		return isInFolder ? read(folderOf(main.path) + path) : null;
	});
}

/** Any default export of JavaScript may be the function. */
function mayBeSolution({ name, respond, source }: OwnFile): boolean {
	return respond === "exports" && source?.language === "js" && !name.includes(".config.");
}

/** The files that `main` imports, also through other files. */
export function importsOf(main: OwnFile, files: readonly OwnFile[]): OwnFile[] {
	const found = new Set([main]);
	for (const { name, source } of found) {
		const paths = source ? importedPaths(source, name.slice(folderOf(main.name).length)) : [];
		for (const path of new Set(paths)) found.add(findImport(main, path, files) ?? main);
	}
	return [...found].slice(1);
}

function findImport(main: OwnFile, relativePath: string, files: readonly OwnFile[]): OwnFile | undefined {
	const wanted = folderOf(main.name) + relativePath;
	const lowerCase = wanted.normalize().toLowerCase();
	const matches = files.filter(({ name, plain }) => name === wanted || plain === lowerCase);
	const own = matches.filter((file) => isSource(file) && (file.student ?? main.student) === main.student);
	return bestOf(own, [
		({ attempt }) => attempt,
		({ upload }) => (upload === main.upload ? Infinity : upload),
		({ name, version }) => (name === wanted ? Infinity : version),
	])[0];
}

/** An imported file is a helper, unless it is the solution and the importer only runs or tests it. */
function isHelperOf(importer: OwnFile, imported: OwnFile): boolean {
	if (isBackup(importer.name)) return false;
	if (importer.name.endsWith("node.py") && importer.respond !== "defines") return false;
	if (hasStandardName(importer.name) || imported.respond === undefined || imported.respond === "starter") return true;
	if (!hasStandardName(imported.name)) return importer.respond !== undefined;
	return importer.respond === "defines" && importer.attempt >= imported.attempt;
}

function bestOf(files: readonly OwnFile[], preferences: Preferences): readonly OwnFile[] {
	return preferences.reduce((best, prefer) => {
		const highest = best.reduce((score, file) => Math.max(score, Number(prefer(file))), -Infinity);
		return best.filter((file) => Number(prefer(file)) === highest);
	}, files);
}
