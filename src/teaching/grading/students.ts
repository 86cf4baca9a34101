// Divides a download (the folder or zip archive with a class's submissions) into students, for both the CLI and the
// grading page. A student's work is everything that a learning platform has named after one person, or else one file or
// folder. Even if a guess here is wrong, each solution belongs to exactly one student, and so appears in the table
// (student-work.ts).
//
// A solution is a file that provides the function `respond`. The template is the set of files that the lecturer gave to
// everyone. The layout (layouts.ts) lets the lecturer override the guesses.
import {
	hasStandardName,
	isBackup,
	isDocument,
	isTestFile,
	ownerIn,
	parsePlatformName,
	plainPath,
	type Platform,
	PLATFORMS,
	versionIn,
} from "./file-names.ts";
import { baseName, isOtherCode } from "./file-source.ts";
import { type Entry, hasWork, isSolution, isSource, leavesOf, listPaths, type OwnFile } from "./folder-tree.ts";
import { type Layout, LAYOUTS } from "./layouts.ts";
import { filesOf, importsOf, type Student } from "./student-work.ts";

/** Matches files that are not submissions: rosters, grades, READMEs and the metadata of learning platforms. */
const DATA_FILE = /\.(csv|tsv|xlsx?|ya?ml|json|xml|toml|log)$|^readme\b/i;
const CLASS_FOLDER = /(?<![a-z])(class|section|tutorial|submissions)(?![a-z])/i;
const TWO_READINGS =
	"It is unclear whether these are Canvas file names, so every solution has its own row. Choose a layout to override this.";

/**
 * Divides a class's submissions into students. Entries named by a learning platform are grouped by person first. Each
 * remaining file or folder is one student, unless it is not a submission (withoutExtras) or contains several students
 * (holdsStudents). With `hasTemplate`, a student must get the same result alone as in a class, so the student's own
 * files weigh more than comparisons with others.
 */
export function findStudents(
	root: Entry,
	layout: Layout,
	hasTemplate: boolean,
): { students: Student[]; notes: string[] } {
	const notes: string[] = [];
	if (isOneStudent(root) || (hasTemplate && isOneProject(root))) return { students: [studentOf([root])], notes };
	const platforms = detectPlatforms(root, layout, hasTemplate);
	const labelled = labelledIn(root, platforms);
	const used = [...new Set(labelled.map(({ platform }) => platform))].join(" and ");
	if (used !== "") notes.push(`Assumed that ${root.path || "this"} is a download from ${used}.`);
	else if (platforms.length === 1) notes.push(`No file name matches the ${LAYOUTS[layout]} format.`);
	if (layout === "auto" && !platforms.includes("Canvas") && canvasGroups(root).some((entries) => entries.length > 1)) {
		notes.push(TWO_READINGS);
	}

	const taken = new Set(labelled.flatMap(({ entries }) => entries));
	const hasTaken = ({ children }: Entry): boolean => (children ?? []).some((each) => taken.has(each) || hasTaken(each));
	const othersIn = ({ children }: Entry): Student[] => {
		const entries = children!.filter((entry) => !taken.has(entry));
		const { own, helpers } = withoutExtras(entries, children!.length > 1);
		const extras = entries.filter((entry) => !own.includes(entry));
		if (extras.length > 0) notes.push(`Assumed that these are not submissions: ${listPaths(extras)}.`);

		const attachments = extras.filter(
			(file) => file.children === null && !isSource(file) && file.problem === undefined,
		);
		const isAlone = own.length === 1 && entries.length === children!.length;
		const areSections =
			isAlone || 2 * own.filter((entry) => holdsStudents(entry, false, hasTemplate)).length >= own.length;
		return own.flatMap((entry) => {
			if (isSource(entry)) {
				const owner = ownerOf(entry);
				const attached = attachments.filter((file) => `${ownerOf(file)} `.startsWith(`${owner} `));
				return { platforms: [], entries: [entry], files: looseFiles([entry, ...attached]), helpers };
			}

			if (layout === "folders" || !(hasTaken(entry) || holdsStudents(entry, areSections, hasTemplate))) {
				return studentOf([entry]);
			}

			notes.push(`Assumed that ${entry.path} contains several students.`);
			return othersIn(entry);
		});
	};
	return { students: [...labelled.map(({ entries }) => studentOf(entries, platforms)), ...othersIn(root)], notes };
}

/**
 * Like findStudents(), for one of several folders or archives that the lecturer has listed. It may be a student's, as
 * with `class/*`, or a section's. A student who is merged into another's row gets no grade, so it counts as one
 * student's only if it has a main solution, and no other solution could be someone else's.
 */
export function findListedStudents(root: Entry, layout: Layout, hasTemplate: boolean): ReturnType<typeof findStudents> {
	const named = { ...root, name: baseName(root.path.replace(/\/$/, "")) };
	const mains = root.children!.filter(isStandardSolution);
	const parts = importedBy(mains, root.children!);
	const others = root.children!.filter((entry) => hasWork(entry) && !parts.includes(entry)).map(ownerOf);

	const isGroup =
		layout !== "auto" ||
		mains.length === 0 ||
		new Set(mains.map(({ name }) => plainPath(name))).size < mains.length ||
		others.some((owner) => owner !== "" && owner !== ownerOf(root)) ||
		holdsStudents(named, false, hasTemplate) ||
		labelledIn(root, detectPlatforms(root, layout, hasTemplate)).length > 0;
	return isGroup ? findStudents(root, layout, hasTemplate) : { students: [studentOf([root])], notes: [] };
}

function studentOf(entries: readonly Entry[], platforms: readonly Platform[] = []): Student {
	return { platforms, entries, files: filesOf(entries, platforms), helpers: [] };
}

/** Returns the learning platforms, such as Moodle, whose file name patterns should be applied to these submissions. */
export function detectPlatforms(root: Entry, layout: Layout, hasTemplate = false): Platform[] {
	if (layout !== "auto" && layout !== "files") return PLATFORMS.filter((platform) => platform === LAYOUTS[layout]);
	const isCanvas = layout === "auto" && fitsCanvas(canvasGroups(root), hasTemplate);
	return PLATFORMS.filter((platform) => platform !== "Canvas" || isCanvas);
}

function canvasGroups(root: Entry): Entry[][] {
	return labelledIn(root, PLATFORMS).flatMap(({ platform, entries }) => (platform === "Canvas" ? [entries] : []));
}

/**
 * Finds the entries whose names were generated by one of these learning platforms, grouped by student. A student's own
 * folder is not searched.
 */
function labelledIn({ children }: Entry, platforms: readonly Platform[]): { platform: Platform; entries: Entry[] }[] {
	const groups = Map.groupBy(children ?? [], ({ name }) => parsePlatformName(name, platforms)?.student);
	return [...groups].flatMap(([student, entries]) => {
		if (student !== undefined) return { platform: parsePlatformName(entries[0]!.name, platforms)!.platform, entries };
		return entries.flatMap((entry) => {
			const inside = entry.isClone === true ? [] : labelledIn(entry, platforms);
			const people = inside.filter((each) => each.entries.some(hasWork)).length;
			const isWhole = inside.flatMap((each) => each.entries.flatMap(leavesOf)).length > leavesOf(entry).length / 2;
			if (people === 0 && hasWork(entry)) return [];
			// Use the students found inside a subfolder if at least two of them have a solution. Also use them if they
			// account for most of its files, and it has no solution of its own.
			return people > 1 || (isWhole && !entry.children?.some(isStandardSolution)) ? inside : [];
		});
	});
}

/**
 * Whether these files really come from Canvas, whose file name pattern also matches ordinary names such as
 * cs_101_1001_ann.py or 2026_01_15_ann.py. In a real download, each user id has one student name and usually one
 * solution. Also, either the student names vary or the original file names repeat.
 */
function fitsCanvas(groups: readonly Entry[][], hasTemplate: boolean): boolean {
	const labels = groups.map(([first]) => parsePlatformName(first!.name, ["Canvas"])!);
	const names = new Set(labels.map(({ name }) => name));
	const users = new Set(labels.map(({ id, name }) => id || name));
	const uploads = groups.map((entries) => filesOf(entries, ["Canvas"]));
	const originals = uploads.flatMap((files) => [...new Set(files.map(({ plain }) => plain))]);
	const isTypical = names.size > 2 || originals.some(hasStandardName) || new Set(originals).size < originals.length;
	const areDistinct = users.size === groups.length && names.size > Math.max(1, 0.75 * groups.length);
	// Logs and photos also match Canvas's pattern (node_5001_1_out.log, IMG_2026_01_15.png), so require distinct students
	// or at least one solution.
	if (!areDistinct && !groups.flat().some(hasWork)) return false;

	const answers = uploads.map((files) =>
		files.filter((file) => isSolution(file) && !file.isSuperseded && !isBackup(file.name) && !file.unchanged),
	);
	const hasOneAuthor = (files: readonly OwnFile[]): boolean =>
		files.length < 2 || files.filter(({ name }) => hasStandardName(name)).length === 1 || areRenamings(files);
	const areUnique = users.size === groups.length && names.size === groups.length;
	if (hasTemplate && areUnique && answers.every(hasOneAuthor)) return true;

	const ambiguous = answers.filter((solutions) => {
		const tops = new Set(solutions.map(({ upload, name }) => `${upload}/${name.split("/")[0]}`));
		const isOneWork = [...tops].filter(hasStandardName).length === 1 || (names.size > 2 && areRenamings(solutions));
		return tops.size > 1 && !(areDistinct && isOneWork);
	});
	return isTypical && ambiguous.length < (areDistinct ? groups.length / 2 : 1);
}

/**
 * Whether these files all have different, generic names that cannot be a person's, such as solution.py and
 * solution_final.py.
 */
function areRenamings(files: readonly OwnFile[]): boolean {
	const names = new Set(files.map(({ name }) => name));
	return names.size === files.length && files.every(({ name }) => ownerIn(name.split("/")[0]!) === "");
}

/**
 * Whether the chosen folder is a single student's work: a repository clone, or one main solution and nothing that could
 * be someone else's.
 */
function isOneStudent(root: Entry): boolean {
	if (root.isClone === true || root.problem !== undefined) return true;
	const main = root.children!.find(isStandardSolution);
	const imported = importedBy(main ? [main] : [], root.children!);
	const isOwn = (entry: Entry): boolean =>
		entry.isFromTemplate === true || (!hasWork(entry) && (ownerOf(entry) === "" || isTestFile(entry.name)));
	return main !== undefined && root.children!.every((each) => each === main || imported.includes(each) || isOwn(each));
}

/**
 * Whether the chosen folder is a single student's project, based on the lecturer's template. It may hold several
 * solutions, unless their names suggest different authors, as "respond (1).js" or a person's name does.
 */
function isOneProject(root: Entry): boolean {
	const children = root.children!;
	const hasTemplateCode = children.some((entry) => entry.unchanged !== undefined);
	const own = children.filter((entry) => entry.isFromTemplate !== true);
	const series = own.filter(hasWork).map(({ name }) => versionIn(name).series);
	return (
		children.some(isStandardSolution) &&
		new Set(series).size === series.length &&
		own.every((entry) => ownerOf(entry) === "" || (hasTemplateCode && entry.children === null)) &&
		labelledIn(root, PLATFORMS).length === 0 &&
		!holdsStudents(root, false, true)
	);
}

/**
 * Separates the students' submissions in a folder (`own`, one entry per student) from helper modules, tests and other
 * extras. The submissions may import the returned `helpers`, but not each other.
 */
function withoutExtras(entries: readonly Entry[], hasSeveral: boolean): { own: Entry[]; helpers: OwnFile[] } {
	const isBaseCode = (entry: Entry): boolean =>
		entry.isFromTemplate === true && leavesOf(entry).some(({ unchanged }) => unchanged) && !isStandardSolution(entry);
	const baseCode = entries.some((entry) => hasWork(entry) && !isBaseCode(entry)) ? entries.filter(isBaseCode) : [];
	const helpers = [...importedBy(entries.filter(isSolution), entries).filter((entry) => !hasWork(entry)), ...baseCode];
	const rest = entries.filter((entry) => !helpers.includes(entry));
	const own = new Set(rest.filter((entry) => entry.path.endsWith("/") || hasWork(entry) || entry.respond));
	const owners = [...own].map(ownerOf);
	for (const file of [...rest.filter(isSource), ...rest]) {
		if (own.has(file) || isTestFile(file.name) || DATA_FILE.test(file.name)) continue;

		const owner = ownerOf(file);
		const isReport =
			(isDocument(file.name) || isOtherCode(file.name)) && owners.some((each) => owner.startsWith(`${each} `));
		const mayBeWork = isSource(file) || file.problem !== undefined || !hasSeveral;
		if (owner === "" ? !mayBeWork : isReport || owners.includes(owner)) continue;

		own.add(file);
		owners.push(owner);
	}

	return { own: [...own], helpers: looseFiles(helpers) };
}

/**
 * Whether this folder holds several students, and is not one student's own. It does if it has solutions under two
 * people's names, or a subfolder that holds students. If such a folder is expected here (`isLikely`, or a name such as
 * "section"), less evidence is enough.
 */
function holdsStudents({ name, children: all, isClone }: Entry, isLikely: boolean, hasTemplate: boolean): boolean {
	if (all === null || isClone === true) return false;

	const children = all.filter((entry) => entry.isFromTemplate !== true);
	const named = children.filter((entry) => ownerOf(entry) !== "");
	const parts = importedBy(children.filter(isStandardSolution), children);
	const authors = new Set(named.filter((entry) => hasWork(entry) && !parts.includes(entry)).map(ownerOf));
	if (authors.size > 1) return true;

	const isProject = hasTemplate && all.some((entry) => isStandardSolution(entry) || entry.isFromTemplate);
	const isExpected = (isLikely && !isProject) || CLASS_FOLDER.test(name);
	if (children.some(isStandardSolution)) return isExpected && authors.size > 0;

	const people = new Set(named.filter((entry) => hasWork(entry) || !isSource(entry)).map(ownerOf));
	if (isExpected && people.size > 1 && (authors.size > 0 || !children.some(hasWork))) return true;

	const folders = children.filter((entry) => entry.children !== null);
	const inner = folders.filter((entry) => holdsStudents(entry, isLikely && folders.length === 1, hasTemplate));
	return inner.some((entry) => !isBackup(entry.name));
}

/** Returns the `entries` from which any of `importers` imports a file. */
function importedBy(importers: readonly Entry[], entries: readonly Entry[]): Entry[] {
	const files = looseFiles(entries);
	const paths = new Set(looseFiles(importers).flatMap((main) => importsOf(main, files).map(({ path }) => path)));
	return entries.filter((entry) => leavesOf(entry).some(({ path }) => paths.has(path)));
}

/**
 * Lists the files in `entries`, stripping any prefix that Canvas may have added to their names. Imports can then be
 * resolved without knowing whether the files came from Canvas.
 */
function looseFiles(entries: readonly Entry[]): OwnFile[] {
	return entries.flatMap((entry) => filesOf([entry], ["Canvas"], entry.name));
}

function ownerOf({ name, path, children }: Entry): string {
	return children === null && DATA_FILE.test(name) ? "" : ownerIn(path);
}

function isStandardSolution({ name, children }: Entry): boolean {
	return children === null && hasStandardName(name);
}
