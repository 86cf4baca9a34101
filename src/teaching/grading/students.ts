// Finds the students of a class in a folder, for the command and for the page alike. A student is a
// folder, a single file, or all that a learning platform has named after one person. Whenever the
// folder can be read in several ways, a note says what was assumed.
import { hasStandardName, isTestFile, ownerIn, parsePlatformName, versionIn } from "./file-names.ts";
import { type Entry, type FileSource, isSolution, leavesOf, readTree } from "./folder-tree.ts";
import { hasClone, listPaths, readWork, type Work } from "./student-work.ts";
import { languageOf, type ReadFile, readSubmission } from "./submissions.ts";

export interface ClassWork extends Work {
	readonly studentCount: number;
}

interface Search {
	readonly read: ReadFile;
	readonly students: Work[];
	readonly notes: string[];
}

/** Rosters, grades and the metadata of platforms. */
const DATA_FILE = /\.(csv|tsv|xlsx?|ya?ml|json|xml|toml|log)$|^readme\b/i;
const DOCUMENT = /\.(pdf|docx?|odt|md|txt|png|jpe?g)$/i;
const CLASS_FOLDER = /(?<![a-z])(class|section|tutorial|submissions)(?![a-z])/i;

/** `folder` ends with a slash, or is "". The names of the submissions begin with it. */
export async function readClass(folder: string, source: FileSource): Promise<ClassWork> {
	const root = await readTree(folder, source);
	const search: Search = { read: source.read, students: [], notes: [] };
	if (await isOneStudent(root, source.read)) search.students.push(await readWork([root], source.read));
	else await findStudents(root, search);
	const { students, notes } = search;
	for (const { path, problem } of leavesOf(root)) {
		if (problem !== undefined) notes.push(`${path} was not read: ${problem}.`);
	}
	const { compare } = new Intl.Collator("en", { numeric: true });
	return {
		studentCount: students.length,
		submissions: students.flatMap(({ submissions }) => submissions).toSorted((a, b) => compare(a.file, b.file)),
		notes: [...notes, ...students.flatMap((student) => student.notes)],
	};
}

/** The sentences that a lecturer should read before the grades. */
export function describeClass({ studentCount, notes }: ClassWork): string[] {
	return [`Found ${studentCount} ${studentCount === 1 ? "student" : "students"}.`, ...notes];
}

/** The chosen folder is a clone, or has one respond file and nothing that could be someone else's. */
async function isOneStudent(root: Entry, read: ReadFile): Promise<boolean> {
	if (root.isClone === true || root.problem !== undefined) return true;
	const main = root.children!.find(isStandardSolution);
	if (main === undefined) return false;
	const imported = await importsOf([main], root, read);
	return root.children!.every((entry) => {
		if (entry === main || leavesOf(entry).some(({ path }) => imported.has(path))) return true;
		return !hasWork(entry) && (ownerOf(entry) === "" || isTestFile(entry.name));
	});
}

async function findStudents(folder: Entry, search: Search): Promise<void> {
	const { read, students, notes } = search;
	const byPlatform = Map.groupBy(folder.children!, ({ name }) => parsePlatformName(name)?.platform);
	const unlabelled: Entry[] = [];
	for (const [platform, entries] of byPlatform) {
		if (platform === undefined || (platform === "Canvas" && onlyResemblesCanvas(entries))) {
			unlabelled.push(...entries);
			continue;
		}
		notes.push(`Assumed that ${folder.path || "this"} is a download from ${platform}.`);
		for (const own of Map.groupBy(entries, ({ name }) => parsePlatformName(name)!.student).values()) {
			students.push(await readWork(own, read));
		}
	}
	await findUnlabelledStudents(unlabelled, folder, search);
}

/** Names such as cs_101_STUDENT_respond.py would turn a whole class into the uploads of one person. */
function onlyResemblesCanvas(entries: readonly Entry[]): boolean {
	const names = entries.map(({ name }) => parsePlatformName(name)!);
	const isOnePerson = names.every(({ student }) => student === names[0]!.student);
	const solutions = entries.filter(hasWork).map(({ name }) => parsePlatformName(name)!.original);
	// Canvas numbers the files that a student uploads under the same name.
	return isOnePerson && solutions.filter((name) => versionIn(name) === 0).length > 2;
}

/** Without a platform's labels, each entry is a student unless it is a helper, a report or a class. */
async function findUnlabelledStudents(entries: readonly Entry[], folder: Entry, search: Search): Promise<void> {
	const { read, students, notes } = search;
	const imported = await importsOf(entries.filter(isSolution), folder, read);
	const isHelper = (entry: Entry): boolean => !hasWork(entry) && leavesOf(entry).some(({ path }) => imported.has(path));
	const rest = entries.filter((entry) => !isHelper(entry));
	const extras = findExtras(rest, folder.children!.length > 1);
	if (extras.length > 0) notes.push(`Assumed that these are not submissions: ${listPaths(extras)}.`);
	const own = rest.filter((entry) => !extras.includes(entry));
	// Files that lie side by side may share a helper, but none may import another student's work.
	const shared = new Set(
		entries
			.filter(isHelper)
			.flatMap(leavesOf)
			.map(({ path }) => path),
	);
	const readShared: ReadFile = async (path) => (shared.has(folder.path + path) ? read(folder.path + path) : null);
	for (const entry of own) {
		if (isSource(entry)) {
			students.push({ submissions: [await readSubmission(entry.path, read, readShared)], notes: [] });
		} else if (holdsStudents(entry, own.length === 1 && entries.length === folder.children!.length)) {
			notes.push(`Assumed that ${entry.path} is not a student, but has students in it.`);
			await findStudents(entry, search);
		} else students.push(await readWork([entry], read));
	}
}

/** Tests, and files that name either nobody or somebody who has a row anyway. */
function findExtras(entries: readonly Entry[], isOneOfSeveral: boolean): Entry[] {
	const isMain = (entry: Entry): boolean => entry.children !== null || isSolution(entry) || entry.respond !== undefined;
	const owners = new Set(entries.filter(isMain).map(ownerOf));
	const files = entries.filter((entry) => !isMain(entry));
	const isReportOfOwner = (file: Entry): boolean =>
		DOCUMENT.test(file.name) && [...owners].some((owner) => ownerOf(file).startsWith(`${owner} `));
	const extras: Entry[] = [];
	for (const file of [...files.filter(isSource), ...files.filter((each) => !isSource(each))]) {
		const owner = ownerOf(file);
		const isExtra = owner === "" ? !isSource(file) && isOneOfSeveral : owners.has(owner) || isReportOfOwner(file);
		if (isExtra || isTestFile(file.name) || DATA_FILE.test(file.name)) extras.push(file);
		else owners.add(owner);
	}
	return extras;
}

/**
 * Tells an outer folder, such as an unpacked archive or a section, from a student's. It has the work
 * of at least two people. A folder that `isAlone` is probably not a student, so two names are enough.
 */
function holdsStudents({ name, children, isClone }: Entry, isAlone: boolean): boolean {
	if (children === null || isClone === true) return false;
	const isLikely = isAlone || CLASS_FOLDER.test(name);
	const labels = new Set(children.flatMap((entry) => parsePlatformName(entry.name)?.student ?? []));
	const named = children.filter((entry) => ownerOf(entry) !== "");
	const authors = new Set(named.filter(hasWork).map(ownerOf));
	if (authors.size > 1 || children.some((entry) => entry.name === "submission_metadata.yml")) return true;
	if (children.some(isStandardSolution)) return false;
	if (isLikely && labels.size > 0) return true;
	if (authors.size === 0 && children.some((entry) => hasWork(entry) && !holdsStudents(entry, isAlone))) return false;
	const people = new Set(named.filter((entry) => hasWork(entry) || !isSource(entry)).map(ownerOf));
	if (isLikely && people.size > 1) return true;
	const folders = children.filter((entry) => entry.children !== null);
	return !children.some(isSolution) && folders.some((entry) => holdsStudents(entry, isAlone && folders.length === 1));
}

/** The paths of all that these files, which are directly in the folder, import or try to. */
async function importsOf(files: readonly Entry[], folder: Entry, read: ReadFile): Promise<Set<string>> {
	const paths = new Set<string>();
	for (const file of files) {
		await readSubmission(file.path, read, (path) => {
			paths.add(folder.path + path);
			return read(folder.path + path);
		});
	}
	return paths;
}

function ownerOf({ name, children }: Entry): string {
	if (children !== null) return ownerIn(name);
	return DATA_FILE.test(name) ? "" : ownerIn(name.replace(/(\.tar)?\.\w+$/, ""));
}

function hasWork(entry: Entry): boolean {
	return hasClone(entry) || leavesOf(entry).some(isSolution);
}

function isSource({ path }: Entry): boolean {
	return languageOf(path) !== null;
}

function isStandardSolution({ name, children }: Entry): boolean {
	return children === null && hasStandardName(name);
}
