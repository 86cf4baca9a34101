// Infers which submitted files are handouts: files that the lecturer gave to everyone, such as an example from the
// lecture. This is needed only if the lecturer has not supplied the template (template.ts). Handouts must neither earn
// a grade nor be mistaken for students. A student's main answer is never a handout, because students who follow the
// starter code often end up with identical files.
import { hasStandardName, isBackup, ownerIn } from "./file-names.ts";
import { folderOf } from "./file-source.ts";
import { type Entry, hasOnlyTemplateSolutions, isSolution, leavesOf, type OwnFile } from "./folder-tree.ts";
import { ranked, type Student } from "./student-work.ts";
import { normalize } from "./template.ts";

/** Names that students give to a later version of their own answer. */
const REVISION = /(^|\/)respond[ _-]*(final|fixed|new|v?\d+)[^/]*$/i;

/**
 * Finds the files that the lecturer probably handed out: those that at least two students submitted in identical form,
 * besides their main solution. Returns the paths of all copies, and one note per handout.
 */
export function findHandouts(students: readonly Student[]): { paths: Set<string>; notes: string[] } {
	const works = students.map(({ files }) => files.filter(mayBeGraded)).filter((files) => files.length > 0);
	const all = works.flatMap((work) => work.map((file) => ({ file, work })));
	const countStudents = (copies: typeof all): number => new Set(copies.map(({ work }) => work)).size;
	const byContent = Map.groupBy(all, ({ file }) => contentOf(file));
	const countCopies = (file: OwnFile): number => byContent.get(contentOf(file))!.length;
	const paths = new Set<string>();

	const notes: string[] = [];
	for (const copies of byContent.values()) {
		if (copies.length < 2 || copies[0]!.file.respond === "starter") continue;

		const additional = copies.filter(({ file, work }) => isAdditional(file, work, countCopies));
		// A copy with the same distinctive file name counts as a handout too, even if the student submitted nothing else.
		const names = new Set(additional.map(({ file }) => file.plain));
		const handouts = copies.filter(
			(copy) => additional.includes(copy) || (names.has(copy.file.plain) && !hasGenericName(copy.file.name)),
		);
		const count = countStudents(handouts);
		const evidence = handouts.filter((copy) => additional.includes(copy) || isBackup(copy.file.name));
		if (countStudents(evidence) < Math.max(2, count / 2)) continue;

		// The file is not a handout if only some students have it and it is their only answer. They are probably partners
		// who saved their shared solution under a new name, next to the starter.
		if (count < works.length && handouts.every(({ file, work }) => isOnlyAnswer(file, work))) continue;

		for (const { file } of handouts) paths.add(file.path);
		notes.push(`Skipped ${handouts[0]!.file.name} as a handout: ${count} students have an identical copy.`);
	}

	return { paths, notes };
}

/**
 * Sets `isFromTemplate` on files that probably came from the lecturer, because several folders have an identical copy
 * with the same name next to their main solution. Otherwise such a file could later be mistaken for another student's
 * work.
 */
export function markTemplateFiles(trees: readonly Entry[]): Entry[] {
	const extras = trees.flatMap(foldersIn).flatMap((folder) => {
		const files = leavesOf(folder)
			.filter(mayBeGraded)
			.map((file) => ({ ...file, name: file.path.slice(folder.path.length).replace(/^\//, "") }));
		const isMain = ({ name }: Entry): boolean => hasStandardName(name) && hasGenericName(name);
		return files.some(isMain) ? files.filter((file) => !isMain(file)) : [];
	});
	const groups = [...Map.groupBy(extras, (file) => `${file.name}\n${contentOf(file)}`).values()];
	const repeated = groups.filter((copies) => copies.some(({ path }) => path !== copies[0]!.path));
	const paths = new Set(repeated.flat().map(({ path }) => path));
	const mark = (entry: Entry): Entry => {
		if (entry.children === null) return { ...entry, isFromTemplate: paths.has(entry.path) && isSolution(entry) };
		const children = entry.children.map(mark);
		return { ...entry, children, isFromTemplate: hasOnlyTemplateSolutions(children) };
	};
	return trees.map(mark);
}

/** Whether `file` is an extra, because another file in the student's `work` is more likely to be the main solution. */
function isAdditional(file: OwnFile, work: readonly OwnFile[], countCopies: (file: OwnFile) => number): boolean {
	const isAnswerName = (name: string): boolean => hasStandardName(name) || REVISION.test(name);
	// A file with a generic name such as solution.py outranks unedited starter code. One with a specific name such as
	// flooding.py does not.
	const isNamedLikeAnswer = hasGenericName(file.name.slice(wrapperOf(work).length));
	const isStarter = (other: OwnFile): boolean => other.respond === "starter" || countCopies(other) >= countCopies(file);
	const rivals = work.filter(
		(other) => isSolution(other) && other.attempt === file.attempt && !(isStarter(other) && isNamedLikeAnswer),
	);

	// Pick the likeliest main solution. `file` is listed first, so that it wins a tie.
	const [main] = ranked(
		[file, ...rivals],
		[
			({ name }) => !isBackup(name),
			({ name }) => isAnswerName(name),
			({ name }) => isAnswerName(name) && hasGenericName(name),
			(each) => -(isAnswerName(each.name) ? each.name.split("/").length : countCopies(each)),
			({ name }) => hasGenericName(name),
		],
	);
	return main !== file && main!.series !== file.series;
}

/**
 * Whether `file` is the student's only real solution: all other files are unedited starter code, and its path does not
 * suggest an example.
 */
function isOnlyAnswer(file: OwnFile, work: readonly OwnFile[]): boolean {
	const name = file.name.slice(wrapperOf(work).length);
	const isLikeExample = isBackup(name) || /\/|demo|lecture|sample/i.test(name);
	return !isLikeExample && work.every((other) => other === file || other.respond === "starter");
}

/** The folder that contains all of a student's files, such as "ann-homework/". */
function wrapperOf(work: readonly OwnFile[]): string {
	let folder = folderOf(work[0]!.name);
	for (const { name } of work) {
		while (!name.startsWith(folder)) folder = folderOf(folder.slice(0, -1));
	}
	return folder;
}

/**
 * Whether a path consists only of generic words and does not suggest a backup or example. True for src/solution.py;
 * false for flooding.py and examples/respond.py.
 */
function hasGenericName(path: string): boolean {
	return !isBackup(path) && path.split("/").every((segment) => ownerIn(segment) === "");
}

function mayBeGraded(file: Entry): boolean {
	return file.source !== undefined && (isSolution(file) || file.respond !== undefined);
}

function contentOf({ source }: Entry): string {
	return normalize(source!.code);
}

function foldersIn(entry: Entry): Entry[] {
	return entry.children === null ? [] : [entry, ...entry.children.flatMap(foldersIn)];
}
