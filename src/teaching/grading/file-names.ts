// Infers a submission's owner and version from its file or folder name. This includes the names that the learning
// platforms (Canvas, Moodle, Blackboard and Gradescope) generate in a download of a class's submissions.

/**
 * The pattern for a Canvas group name such as group_7. An original file name can start with a number too, so a number
 * belongs to the group's name only if it follows a word for "group", or is much shorter than the two ids after it.
 */
const NUMBERED_GROUP = String.raw`(?:(?!_\d+_).)*?(?:(?:group|team|pair)_\d{1,3}|_\d\d?(?=_\d{3,}_(?:\d{5,}_|(?:text|link)\.html$)))`;
/**
 * Matches Canvas's file names: NAME_[LATE_]USER_UPLOAD_ORIGINAL. With anonymous grading, anon_ID stands for the name
 * and user.
 */
const CANVAS = new RegExp(
	String.raw`^(?:(?:late_)?anon_(?<alias>[^_]+)|(?<name>${NUMBERED_GROUP}|.*?)_(?:late_)?(?<id>\d+))_(?:(?<upload>\d+)_(?<original>.+)|(?:text|link)\.html)$`,
	"is",
);
const PATTERNS = {
	// Moodle uses NAME_ID_assignsubmission_file either as a folder name or as a prefix of each file name.
	Moodle: /^(?<name>.+?)_assign(?:submission|feedback)_[a-z]+_?(?<original>.*)$/s,
	// Blackboard names files ASSIGNMENT_USER_attempt_TIME_ORIGINAL, and adds a receipt ASSIGNMENT_USER_attempt_TIME.txt.
	Blackboard: /^(?<name>.+)_(?:attempt|poging)_(?<attempt>\d{4}(?:-\d\d){5})(?:_(?<original>.*)|\.txt)?$/s,
	Gradescope: /^submission_(?<id>\d+)$/,
	Canvas: CANVAS,
};
export type Platform = keyof typeof PATTERNS;
export const PLATFORMS = Object.keys(PATTERNS) as readonly Platform[];

const BACKUP_WORDS = "old|backup|bak|copy|draft|orig|original|starter|template|examples?|tests?|spec|dist|build";
/** Words that describe a piece of work, and so do not tell whose it is. */
const COMMON_WORDS = [
	BACKUP_WORDS,
	"respond|node|gimps|gossip|p2p|solutions?|(?:re)?submissions?|assignment|homework|hw|lab|exercise|project|part",
	"attempt|try|first|second|wip|broken|version|v|final|new|fixed|bonus|hard|my|of|main|master|index",
	"src|lib|code|utils?|helpers?|python|py|javascript|js|typescript|ts",
	"readme|report|write-?up|essay|notes?|answers|explanation|docs?|screenshots?|images?|output",
	"license|makefile|requirements|grades|roster|rubric|feedback|comments|metadata",
].join("|");
/**
 * Matches one of COMMON_WORDS with an optional short number, as in "hw2" or "respond (1)". A longer number may be a
 * student id.
 */
const COMMON_WORD = new RegExp(String.raw`(?<![\p{L}\p{N}])(?:${COMMON_WORDS})(?:[ _(-]*\d\d?)?(?![\p{L}\p{N}])`, "gu");
const BACKUP_WORD = new RegExp(String.raw`(?<!\p{L})(?:${BACKUP_WORDS})(?!\p{L})`, "iu");
/**
 * Matches the suffix that browsers and Canvas add to a duplicate file name: " (1)", "-1", or a UUID (from the ninth
 * upload on).
 */
const COPY_MARK = /(?:-[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|-(\d\d?)| ?\((\d+)\)){1,4}(?=(?:\.\w+)+(?:$|\/))/;
const VERSION_NUMBER = /[ _-]?(?<![a-z])(?:attempt|version|v)[ _-]?(\d\d?)(?!\d)/i;

/**
 * Parses a file name that a learning platform has generated. `original` is the name that the student gave. `attempt`
 * and `upload` are higher for later submissions, and 0 if the platform does not provide them.
 */
export function parsePlatformName(text: string, platforms: readonly Platform[]) {
	const platform = platforms.find((each) => PATTERNS[each].test(text));
	if (platform === undefined) return undefined;

	const { alias = "", name = alias, id = "", original = "", ...numbers } = PATTERNS[platform].exec(text)!.groups!;
	const attempt = Number(numbers["attempt"]?.replaceAll("-", "") ?? 0);
	const upload = Number(numbers["upload"] ?? 0);
	return { platform, name, id, student: `${name}_${id}`, original, attempt, upload };
}

export function withoutExtension(name: string): string {
	return name.replace(/(?<=.)(\.tar)?\.\w+(\.txt)?$/i, "");
}

export function isDocument(name: string): boolean {
	return /\.(pdf|docx?|odt|md|txt|png|jpe?g)$/i.test(name);
}

/**
 * Returns the words of a file or folder name that may name a person: "ann" for "Ann_report.pdf", and "" for "final
 * report/".
 */
export function ownerIn(path: string): string {
	const name = /[^/]*\/?$/.exec(path)![0].replace(/(\.tar)?\.\w+$/, "");
	const rest = name.normalize().toLowerCase().replaceAll(COMMON_WORD, " ");
	return rest.replaceAll(/[\s\p{P}]+/gu, " ").trim();
}

/** Lowercases a path, and removes any copy suffix and Notepad's .txt: "util.py" for "Util-1.py.txt". */
export function plainPath(path: string): string {
	const unmarked = path.replace(COPY_MARK, "").replace(/\.txt$/i, "");
	return unmarked.normalize().toLowerCase();
}

/**
 * Parses the version from a file name. All versions of a file have the same `series`. `version` is 0 if the path has no
 * number.
 */
export function versionIn(path: string): { readonly series: string; readonly version: number } {
	const [, first, second] = VERSION_NUMBER.exec(path) ?? COPY_MARK.exec(path) ?? [];
	const series = plainPath(path).replace(VERSION_NUMBER, "");
	return { series: series.replace(/\.\w+$/, ""), version: Number(first ?? second ?? 0) };
}

/** Whether a file has the solution's standard name: respond.* in this course, or node.py in the original exercise. */
export function hasStandardName(path: string): boolean {
	return /(^|\/)(respond\.(py|[cm]?[jt]s)|node\.py)$/.test(plainPath(path));
}

export function isBackup(path: string): boolean {
	return BACKUP_WORD.test(path);
}

/** Whether a file has a name that pytest or JavaScript test runners look for. */
export function isTestFile(path: string): boolean {
	return /(^|\/)test_[^/]*\.py$|_test\.py$|\.(test|spec)\.[cm]?[jt]s$/i.test(path);
}
