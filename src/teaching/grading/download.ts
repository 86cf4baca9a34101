// Reads a folder or a zip archive into the rows of the table, for the command and for the page alike.
import { decodeSource } from "../../common/text-encoding.ts";
import { FilesWithArchives } from "./archives.ts";
import { isDocument, parsePlatformName, PLATFORMS } from "./file-names.ts";
import { type FileSource, isOtherArchive, isRoster, isZip, NOT_A_ZIP } from "./file-source.ts";
import { type Entry, isSource, leavesOf, readTree } from "./folder-tree.ts";
import type { Layout } from "./layouts.ts";
import { readWork, type Work } from "./student-work.ts";
import { findStudents } from "./students.ts";
import { languageOf, type ReadFile } from "./submissions.ts";

export interface ClassWork {
	readonly studentCount: number;
	readonly works: readonly Work[];
	/** What was assumed. */
	readonly notes: readonly string[];
}

/** What was chosen cannot be read at all, so nobody knows which students are in it. */
export class DownloadError extends Error {
	override readonly name = "DownloadError";
	readonly path: string;
	readonly problem: string;

	constructor(path: string, problem: string) {
		const remedy = problem.endsWith("damaged") ? "; download it again" : "";
		super(`${path} cannot be read: ${problem}${remedy}`);
		this.path = path;
		this.problem = problem;
	}
}

/** A folder's name in Gradescope's roster, and the name of its first submitter. */
const ROSTER_ENTRY = /^(submission_\d+):\s+:submitters:\s+- :name: ["']?(.+?)["']?\s*$/gm;

/**
 * The path of a folder ends with a slash, or is "". The names of the submissions begin with it.
 * Rejects with a DownloadError.
 */
export async function readClass(path: string, source: FileSource, layout: Layout): Promise<ClassWork> {
	const files = new FilesWithArchives(source, path);
	const tree = await readTree(path, files);
	refuseUnreadable(tree);
	const { students, notes } = findStudents(tree, layout);
	const names = await readRosters(tree, files.read);
	const works: Work[] = [];
	for (const student of students) {
		const name = names.get(student.name) ?? student.name;
		const own = await readWork({ ...student, name }, files.read, layout === "files");
		works.push(...own.works);
		notes.push(...own.notes);
	}
	if (files.withUnknownCodePage.length > 0) notes.push(describeCodePage(files.withUnknownCodePage));
	const { compare } = new Intl.Collator("en", { numeric: true });
	const fileOf = ({ solutions }: Work): string => solutions[0]!.submission.file;
	return { studentCount: students.length, works: works.toSorted((a, b) => compare(fileOf(a), fileOf(b))), notes };
}

/** Throws a DownloadError for a single file that may be a whole class, such as submissions.tar.gz. */
export function refuseUnknownFile(path: string): void {
	if (path === "" || path.endsWith("/") || isZip(path) || isDocument(path) || languageOf(path) !== null) return;
	throw new DownloadError(
		path,
		isOtherArchive(path) ? NOT_A_ZIP : "it is not a folder, a zip, or a .py, .ts or .js file",
	);
}

/** A folder or zip that has nothing but an unreadable archive is only the wrapper of the download. */
function refuseUnreadable(tree: Entry): void {
	const [only, second] = leavesOf(tree);
	if (only?.problem === undefined || second !== undefined || isSource(only)) return;
	const isOfStudent = only.path.split("/").some((name) => parsePlatformName(name, PLATFORMS) !== undefined);
	if (only === tree || !isOfStudent) throw new DownloadError(only.path, only.problem);
}

/** The students' names by those of their folders. */
async function readRosters(tree: Entry, read: ReadFile): Promise<Map<string, string>> {
	const names = new Map<string, string>();
	for (const { path } of leavesOf(tree).filter((file) => isRoster(file.path))) {
		// Without the roster, the students keep the names of their folders.
		const text = decodeSource((await read(path).catch(() => null)) ?? new Uint8Array());
		for (const [, folder, name] of text.matchAll(ROSTER_ENTRY)) if (!names.has(folder!)) names.set(folder!, name!);
	}
	return names;
}

export function describeCodePage([first, ...others]: readonly string[]): string {
	const where = others.length === 0 ? first : `${first} and ${others.length} more`;
	return `Some names in ${where} are in an unknown code page, so their letters may be wrong.`;
}

/** The sentences that a lecturer should read before the grades. */
export function describeClass({ studentCount, notes }: ClassWork): string[] {
	return [`Found ${studentCount} ${studentCount === 1 ? "student" : "students"}.`, ...notes];
}
