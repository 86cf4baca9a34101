// Collects the solutions among one student's files, and reads each together with the files that it imports. Imports are
// resolved by the file names from before the upload, which a learning platform may have changed. All distinct solutions
// are graded, whatever their names, and the best one counts (grade-class.ts). The others are listed in the student's
// row of the grade table.
//
// The template is the set of files that the lecturer gave out. It consists of starters, which students fill in, and
// handouts, such as examples. An attempt is one round of submitting, on platforms that keep several.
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
import { baseName, folderOf } from "./file-source.ts";
import {
	type Entry,
	explainMissingWork,
	isSolution,
	isSource,
	leavesOf,
	listPaths,
	type OwnFile,
} from "./folder-tree.ts";
import type { Identity } from "./identity.ts";
import { MAX_SOLUTIONS } from "./limits.ts";
import { importedPaths } from "../../respond/source-text.ts";
import { type ReadFile, readSubmission, type Submission, type Unreadable } from "./submissions.ts";
import type { Template } from "./template.ts";
import { findUnchecked } from "./unchecked-files.ts";

export interface Student {
	/** The learning platforms that may have generated the names of `entries`. */
	readonly platforms: readonly Platform[];
	readonly entries: readonly Entry[];
	readonly files: readonly OwnFile[];
	/** Shared files next to the student's own, which any student may import. */
	readonly helpers: readonly OwnFile[];
}

export interface Solution {
	readonly submission: Submission | Unreadable;
	/** The solution's path within the student's work. */
	readonly name: string;
	/**
	 * Whether the file is clearly meant as a solution. If not, the grade table mentions it only if it has the best score.
	 */
	readonly isMeant: boolean;
	/** true for an unchanged file of the template, which scores 0 without being run. */
	readonly isUnchanged?: boolean;
	/** Warnings for the grade table, shown if this solution decides the score. */
	readonly caveats?: readonly string[];
}

/** A student's submitted work, which becomes one row of the grade table. */
export interface Work {
	readonly student: Identity;
	/** The solutions to grade; never empty. If scores tie, the first one wins. */
	readonly solutions: readonly Solution[];
	/** The paths of solutions that are not graded: earlier attempts, untouched starters, and copies. */
	readonly passedOver: readonly string[];
	/** A sentence for each file that was left out, although it might be a solution. */
	readonly problems: readonly string[];
	/**
	 * Notes about other files that might have scored higher. The grade table shows them only if a required rule does not
	 * pass.
	 */
	readonly doubts?: readonly string[];
}

const MAX_NAMED_PROBLEMS = 10;

/** Sort criteria in order of priority: each breaks the ties of those before it. Higher values are better. */
type Ranking = readonly ((file: OwnFile) => number | boolean)[];

/**
 * Ranks files by how likely they are to be the solution. It only breaks ties in score, and selects the files to skip if
 * there are too many.
 */
const LIKELIEST_FIRST: Ranking = [
	isSolution,
	({ name }) => !isBackup(name),
	({ name }) => hasStandardName(name),
	({ isSuperseded }) => !isSuperseded,
	({ name }) => -name.split("/").length,
	({ upload }) => upload,
];

/** Sort criteria that put a student's main solution first: the file that the lecturer would expect to be graded. */
const MAIN_FIRST: Ranking = [
	isSolution,
	({ name }) => !isBackup(name),
	({ name }) => hasStandardName(name),
	({ name }) => -name.split("/").length,
];

/**
 * Lists a student's files. Each file's `name` becomes its path within the student's work, without what a platform has
 * added.
 */
export function filesOf(entries: readonly Entry[], platforms: readonly Platform[], folderName = ""): OwnFile[] {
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
		// Find the other versions of this file. Skip files with exactly the same name: Canvas would have renamed a second
		// upload, so they may belong to different people.
		const others = series
			.get(file.series)
			?.filter(({ name, attempt }) => name !== file.name && attempt === file.attempt);
		const isSuperseded = others?.some((other) => (other.upload - file.upload || other.version - file.version) > 0);
		return { ...file, isSuperseded };
	});
}

interface WorkOptions {
	readonly identity: Identity;
	/**
	 * The paths of files that the lecturer appears to have handed out. Solutions may import them, but they are not
	 * graded.
	 */
	readonly handouts: ReadonlySet<string>;
	readonly template: Template | undefined;
	readonly gradesAll: boolean;
}

/**
 * Reads a student's solutions, with notes for the lecturer. Returns one Work, or one for each solution if `gradesAll`
 * is set.
 */
export async function readWork(
	found: Student,
	read: ReadFile,
	{ identity, handouts, template, gradesAll }: WorkOptions,
) {
	const student = { ...found, files: found.files.map((file) => resolveStarter(file, found)) };
	const isHandout = ({ path, unchanged }: Entry): boolean => handouts.has(path) || unchanged === "handout";
	const files = student.files.filter((file) => !isHandout(file));
	const candidates = ranked(candidatesAmong(files), LIKELIEST_FIRST);
	const current = gradesAll
		? candidates.filter((file, index) => index === 0 || isSolution(file))
		: currentOf(candidates);
	const unread = files.filter((file) => file.problem !== undefined && !current.includes(file));
	const problems = unread
		.slice(0, MAX_NAMED_PROBLEMS)
		.map(({ path, problem }) => `${path} could not be read: ${problem}.`);
	const unchecked = await findUnchecked(
		files.filter((file) => !candidates.includes(file)),
		read,
		template,
	);
	const hasOnlyStarter = current.some(isStarter) && current.filter(isSolution).every(isStarter);
	const doubts = [
		...listNames("Not checked", hasOnlyStarter ? unchecked.documents : unchecked.solutions),
		...listNames(
			"Skipped as a handout",
			student.files.filter(({ path }) => handouts.has(path)),
		),
	];
	const workOf = (solutions: readonly Solution[], passedOver: readonly OwnFile[] = []): Work => ({
		student: identity,
		solutions,
		passedOver: passedOver.map(({ path }) => path),
		problems,
		doubts,
	});
	// If a file is unreadable and no readable one has the student's own code, the solution is probably the unreadable
	// file.
	const isWorkUnread = unread.length > 0 && !current.some(isWritten);
	if (current.length === 0 || isWorkUnread) {
		const handout = student.files.find(isHandout);
		const submission =
			handout !== undefined && unread.length === 0
				? { file: student.entries[0]!.path, reason: `No solution was found other than the handout ${handout.name}.` }
				: await explainMissingWork(
						student.entries.filter((entry) => !isHandout(entry)),
						read,
					);
		const name = files.find(({ path }) => path === submission.file)?.name ?? "";
		const others = unchecked.solutions.filter(({ path }) => path !== submission.file);
		const work = {
			...workOf([{ submission, name, isMeant: true }]),
			problems: [],
			doubts: listNames("Not checked", others),
		};
		return { works: [work], notes: problems };
	}

	const graded = new Map<OwnFile, Solution>();
	const contents = new Set<string>();
	const skipped: OwnFile[] = [];
	const [unrunnable] = hasOnlyStarter ? unchecked.solutions : [];
	if (unrunnable !== undefined) {
		const names = unchecked.solutions.map(({ name }) => name).join(", ");
		const reason = `The starter is untouched. The solution may be in ${names}, which the grader cannot run.`;
		graded.set(unrunnable, { submission: { file: unrunnable.path, reason }, name: unrunnable.name, isMeant: true });
	}
	const main = ranked([...current, ...candidates.filter(isStarter)], MAIN_FIRST)[0]!;
	for (const file of current) {
		if (unrunnable !== undefined && isStarter(file)) continue;

		const submission = await readMain(file, student, read);
		const content = JSON.stringify({ ...submission, file: "" });
		if (!gradesAll && contents.has(content)) continue;

		contents.add(content);
		if (!gradesAll && graded.size === MAX_SOLUTIONS) {
			skipped.push(file);
		} else {
			const caveats = gradesAll ? [] : caveatsOf(file, main, student, isHandout);
			const isUnchanged = file.unchanged !== undefined;
			graded.set(file, { submission, name: file.name, isMeant: isSolution(file), isUnchanged, caveats });
		}
	}
	if (skipped.some(isSolution)) problems.push(`Only ${MAX_SOLUTIONS} of ${identity.name}'s solutions were graded.`);
	const notes = [...problems];
	if (gradesAll) return { works: [...graded.values()].map((solution) => workOf([solution])), notes };
	if (files.some(({ attempt }) => attempt > current[0]!.attempt)) {
		notes.push(`Graded ${current[0]!.path}, since no solution was found in a later attempt.`);
	}
	const passedOver = files.filter((file) => isSolution(file) && !graded.has(file));
	notes.push(...describeAssumptions(current, passedOver));
	return { works: [workOf([...graded.values()], passedOver)], notes };
}

/**
 * Decides whether an unchanged file from the lecturer's template counts as unedited starter code. A main file that
 * imports code written by the student counts as their work instead.
 */
function resolveStarter(file: OwnFile, { files, helpers }: Student): OwnFile {
	if (file.unchanged === undefined) return file;
	const isMain = hasStandardName(file.name);
	// If the student merely copied one of the lecturer's examples over the main file, treat it as starter code, which
	// scores 0.
	if (file.unchanged === "handout") {
		return isMain && !file.name.includes("/") ? { ...file, unchanged: "starter", respond: "starter" } : file;
	}
	const hasOwnCode = isMain && importsOf(file, [...files, ...helpers]).some(({ unchanged }) => unchanged === undefined);
	return hasOwnCode ? { ...file, unchanged: undefined } : { ...file, respond: "starter" };
}

/**
 * Lists warnings for the lecturer in case the score comes from `file`: for example, that it is not the student's main
 * answer, or that it imports a handout.
 */
function caveatsOf(file: OwnFile, main: OwnFile, student: Student, isHandout: (file: Entry) => boolean): string[] {
	const caveats: string[] = [];
	if (file !== main) {
		caveats.push(`The score comes from ${file.name}, not from ${main.name}.`);
	} else if (isBackup(baseName(file.name)) && ownerIn(file.name) === "") {
		caveats.push(`The score comes from ${file.name}, which may not be the student's answer.`);
	}

	if (student.files.some(({ attempt }) => attempt > file.attempt)) {
		caveats.push("The score comes from an earlier attempt.");
	}

	const borrowed = importsOf(file, [...student.files, ...student.helpers]).filter(
		(each) => (isHandout(each) || each.unchanged !== undefined) && isSolution(each),
	);
	return [...caveats, ...listNames("The score may come from an imported handout", borrowed)];
}

function listNames(label: string, files: readonly OwnFile[]): string[] {
	return files.length === 0 ? [] : [`${label}: ${files.map(({ name }) => name).join(", ")}.`];
}

/**
 * Returns notes for the lecturer about files that may belong to another person, and about solutions that a later upload
 * replaced.
 */
function describeAssumptions(current: readonly OwnFile[], passedOver: readonly OwnFile[]): string[] {
	const notes: string[] = [];
	const [main, ...others] = current.filter((file) => isSolution(file) && !isBackup(file.name) && !file.isSuperseded);
	const ownerOf = ({ name }: OwnFile): string => name.split("/").map(ownerIn).join("").replaceAll(/\P{L}/gu, "");
	const isEquallyLikely = (file: OwnFile): boolean => LIKELIEST_FIRST.every((score) => score(file) === score(main!));
	const doubtful = others.filter(
		(file) => file.name === main!.name || ownerOf(file) !== ownerOf(main!) || isEquallyLikely(file),
	);
	if (doubtful.length > 0) {
		notes.push(`Assumed that one student wrote ${listPaths([main!, ...doubtful])}. They share one row.`);
	}

	const codes = new Set(current.map(({ source }) => source?.code));
	const replaced = passedOver.filter((file) => isWritten(file) && !codes.has(file.source?.code));
	if (replaced.length > 0) notes.push(`Assumed that ${current[0]!.path} replaces the earlier ${listPaths(replaced)}.`);
	return notes;
}

/**
 * The files that may define `respond`. A student's only source file always qualifies, so that the checker can say what
 * it lacks.
 */
function candidatesAmong(files: readonly OwnFile[]): readonly OwnFile[] {
	const sources = files.filter((file) => isSolution(file) || (isSource(file) && !isTestFile(file.name)));
	const candidates = sources.filter(
		(file) => isSolution(file) || file.respond !== undefined || /(^|\/)respond[^/]*$/i.test(file.name),
	);
	return candidates.length === 0 && sources.length === 1 ? sources : candidates;
}

/**
 * Selects the files to grade: those from the student's latest submission attempt that contains a solution. Unedited
 * starter code is dropped if there is a real solution.
 */
function currentOf(candidates: readonly OwnFile[]): readonly OwnFile[] {
	const attempts = candidates.some(isSolution) ? candidates.filter(isSolution) : candidates;
	const latest = Math.max(...attempts.map(({ attempt }) => attempt));
	const ofLatest = candidates.filter(({ attempt }) => attempt === latest);

	// Canvas renames a file that is handed in again: respond.py becomes respond-1.py.
	const replaces = (later: OwnFile, file: OwnFile): boolean =>
		later.plain === file.plain && later.name !== file.name && later.upload > file.upload && !isStarter(later);
	const current = ofLatest.filter((file) => !ofLatest.some((other) => replaces(other, file)));
	const hasOwnSolution = current.some((file) => isSolution(file) && !isStarter(file));
	return hasOwnSolution ? current.filter((file) => !isStarter(file)) : current;
}

function isStarter({ respond }: OwnFile): boolean {
	return respond === "starter";
}

function isWritten(file: OwnFile): boolean {
	return file.respond !== "starter" && (isSolution(file) || file.respond !== undefined);
}

function readMain(main: OwnFile, { entries, files, helpers }: Student, read: ReadFile) {
	// A solution in a folder may also import files of a cloned repository. Those are not in `files`, so they are read by
	// path.
	const isInFolder = entries.every(({ path }) => path !== main.path);
	return readSubmission(main.path, read, async (path) => {
		const found = findImport(main, path, [...files, ...helpers]);
		if (found !== undefined) return found === main ? null : read(found.path);
		return isInFolder ? read(folderOf(main.path) + path) : null;
	});
}

/** The files that `main` imports, directly or indirectly. */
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
	return ranked(own, [
		({ attempt }) => attempt,
		({ upload }) => (upload === main.upload ? Infinity : upload),
		({ name, version }) => (name === wanted ? Infinity : version),
	])[0];
}

/** Sorts files by a ranking, best first. */
export function ranked(files: readonly OwnFile[], ranking: Ranking): readonly OwnFile[] {
	const compare = (a: OwnFile, b: OwnFile): number => {
		const decisive = ranking.find((score) => score(a) !== score(b));
		return decisive === undefined ? 0 : Number(decisive(b)) - Number(decisive(a));
	};
	return files.toSorted(compare);
}
