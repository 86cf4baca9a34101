// The first stage of grading, for both the CLI and the grading page. It opens a "download" (the folder or zip archive
// with a class's submissions), divides it into students (students.ts), and reads each student's solutions
// (student-work.ts). The optional "template" is the set of files that the lecturer gave to every student; unchanged
// copies of them earn no points.
import { DAMAGED } from "./zip.ts";
import { FilesWithArchives } from "./archives.ts";
import { hasStandardName, isDocument, parsePlatformName, PLATFORMS } from "./file-names.ts";
import { type FileSource, isOtherArchive, isRoster, isZip, NOT_A_ZIP } from "./file-source.ts";
import { type Entry, isSource, leavesOf, readTree } from "./folder-tree.ts";
import { findHandouts, markTemplateFiles } from "./handouts.ts";
import { identify } from "./identity.ts";
import type { Layout } from "./layouts.ts";
import { Rosters } from "./rosters.ts";
import { readWork, type Student, type Work } from "./student-work.ts";
import { detectPlatforms, findListedStudents, findStudents } from "./students.ts";
import { languageOf, type Submission, type Unreadable } from "./submissions.ts";
import { applyTemplate, normalize, type Template } from "./template.ts";

export interface ClassWork {
	readonly studentCount: number;
	readonly works: readonly Work[];
	/** Notes for the lecturer about the assumptions that were made. */
	readonly notes: readonly string[];
}

/** Thrown if the chosen folder or archive cannot be read at all, so its students are unknown. */
export class DownloadError extends Error {
	override readonly name = "DownloadError";
	readonly path: string;
	readonly problem: string;

	constructor(path: string, problem: string) {
		const remedy = problem === DAMAGED ? "; download it again" : "";
		super(`${path} cannot be read: ${problem}${remedy}`);
		this.path = path;
		this.problem = problem;
	}
}

/** A folder, zip archive or single file that the lecturer chose to grade. */
export interface Download {
	readonly tree: Entry;
	readonly files: FilesWithArchives;
	/** Set if the path is a single submission rather than a folder or zip to search. */
	readonly submission?: Submission | Unreadable;
}

/**
 * Opens a folder (whose path is "" or ends with a slash) or a zip archive. `path` prefixes the names of its
 * submissions. Rejects with a DownloadError.
 */
export async function openDownload(path: string, source: FileSource): Promise<Download> {
	const files = new FilesWithArchives(source, path);
	const tree = await readTree(path, files);
	refuseUnreadable(tree);
	return { tree, files };
}

/**
 * Reads all the chosen folders and archives as one class. They must be read together, because submissions are compared
 * with each other to infer the students' names and, if there is no template, which files were handouts.
 */
export async function readClass(
	downloads: readonly Download[],
	layout: Layout,
	template?: Template,
): Promise<ClassWork> {
	const unmarked = downloads.map(({ tree }) => tree);
	const trees = template ? unmarked.map((tree) => applyTemplate(tree, template)) : markTemplateFiles(unmarked);
	const parts = trees.map((tree, index) => ({
		...downloads[index]!,
		...studentsIn(tree, layout, template !== undefined, trees.length > 1),
	}));
	const allStudents = parts.flatMap(({ students }) => students);

	const { identities, rosterNotes } = await identifyAll(parts, layout);
	const gradesAll = layout === "files";
	const handouts = findHandouts(gradesAll || template ? [] : allStudents);
	const notes = [...parts.flatMap((part) => part.notes), ...rosterNotes, ...handouts.notes];
	if (template) notes.push(describeTemplate(trees, downloads, template));

	const works: Work[] = [];
	for (const { students, tree, files, submission } of parts) {
		const unsorted: Work[] = [];
		for (const student of students) {
			const identity = identities.get(student)!;
			if (submission === undefined) {
				const own = await readWork(student, files.read, { identity, handouts: handouts.paths, template, gradesAll });
				unsorted.push(...own.works);
				notes.push(...own.notes);
			} else {
				const solutions = [
					{ submission, name: tree.name, isMeant: true, isUnchanged: isUnchanged(submission, template) },
				];
				unsorted.push({ student: identity, solutions, passedOver: [], problems: [] });
			}
		}

		works.push(...sortByFile(unsorted));
		if (files.withUnknownCodePage.length > 0) notes.push(describeCodePage(files.withUnknownCodePage));
		files.release();
	}

	return { studentCount: allStudents.length, works, notes };
}

/**
 * Whether a submission is just a copy of a file in the lecturer's template. Unedited starter code counts as changed if
 * it imports code that the student wrote.
 */
function isUnchanged(submission: Download["submission"], template: Template | undefined): boolean {
	if (template === undefined || submission === undefined || "reason" in submission) return false;
	const { file, code, helpers } = submission;
	const isStarter = hasStandardName(file) && template.starters.has(normalize(code));
	return [code, ...(isStarter ? Object.values(helpers) : [])].every((text) => template.contents.has(normalize(text)));
}

/**
 * Reports how many files match the template. A count of 0 tells the lecturer that the template may be the wrong one.
 */
function describeTemplate(trees: readonly Entry[], downloads: readonly Download[], template: Template): string {
	const inFolders = trees.flatMap(leavesOf).filter(({ unchanged }) => unchanged);
	const count = inFolders.length + downloads.filter(({ submission }) => isUnchanged(submission, template)).length;
	if (count === 0) return "No submitted file matches the template.";
	return `${count} submitted ${count === 1 ? "file matches the template and earns" : "files match the template and earn"} no points.`;
}

function studentsIn(
	tree: Entry,
	layout: Layout,
	hasTemplate: boolean,
	isListed: boolean,
): ReturnType<typeof findStudents> {
	if (tree.children !== null) return (isListed ? findListedStudents : findStudents)(tree, layout, hasTemplate);
	return { students: [{ platforms: [], entries: [tree], files: [], helpers: [] }], notes: [] };
}

async function identifyAll(parts: readonly (Download & { readonly students: readonly Student[] })[], layout: Layout) {
	const isPathList = parts.length > 1;
	// With a shell pattern such as download/*, the arguments themselves have the names that the learning platform
	// generated, so detect the platform from them.
	const children = parts.map(({ tree }) => ({ ...tree, name: /([^/]*)\/?$/.exec(tree.path)![1]!, children: null }));
	const listedPlatforms = isPathList ? detectPlatforms({ name: "", path: "", children }, layout) : [];
	const origins = parts.flatMap(({ tree, files, students }) => {
		const rosterPaths = leavesOf(tree).flatMap(({ path }) => (isRoster(path) ? path : []));
		const rosters = new Rosters(files.read, rosterPaths);
		return students.map((student) => ({
			student,
			paths: student.entries.map(({ path }) => path),
			platforms: student.platforms.length > 0 ? student.platforms : listedPlatforms,
			rosters,
		}));
	});
	const identities = await identify(origins, isPathList);
	return {
		identities: new Map(origins.map(({ student }, index) => [student, identities[index]!])),
		rosterNotes: new Set([...new Set(origins.map(({ rosters }) => rosters))].flatMap(({ notes }) => notes)),
	};
}

function sortByFile(works: readonly Work[]): Work[] {
	const { compare } = new Intl.Collator("en", { numeric: true });
	const fileOf = ({ solutions }: Work): string => solutions[0]!.submission.file;
	return works.toSorted((a, b) => compare(fileOf(a), fileOf(b)));
}

/** Throws a DownloadError for a single file that may be a whole class, such as submissions.tar.gz. */
export function refuseUnknownFile(path: string): void {
	if (path === "" || path.endsWith("/") || isZip(path) || isDocument(path) || languageOf(path) !== null) return;
	throw new DownloadError(
		path,
		isOtherArchive(path) ? NOT_A_ZIP : "it is not a folder, a zip, or a .py, .ts or .js file",
	);
}

/**
 * Throws DownloadError if the chosen folder or archive is unreadable. Also throws if all it contains is one unreadable
 * archive, unless that is named as a student's submission.
 */
function refuseUnreadable(tree: Entry): void {
	const [only, second] = leavesOf(tree);
	if (only?.problem === undefined || second !== undefined || isSource(only)) return;
	const isOfStudent = only.path.split("/").some((name) => parsePlatformName(name, PLATFORMS) !== undefined);
	if (only === tree || !isOfStudent) throw new DownloadError(only.path, only.problem);
}

function describeCodePage([first, ...others]: readonly string[]): string {
	const where = others.length === 0 ? first : `${first} and ${others.length} more`;
	return `Some names in ${where} are in an unknown code page, so some characters may be wrong.`;
}

/** Returns the introduction to the grade table: the number of students found, and the assumptions made. */
export function describeClass({ studentCount, notes }: ClassWork): string[] {
	return [`Found ${studentCount} ${studentCount === 1 ? "student" : "students"}.`, ...notes];
}
