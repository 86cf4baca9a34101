// What the name of a file or folder says about its owner and its version. Learning platforms put
// the student into the names of a download; in other folders, only the words of a name can tell.

export interface PlatformName {
	readonly platform: string;
	/** The same for all files of one student. */
	readonly student: string;
	/** The name that the student gave the file; "" if the platform has made it. */
	readonly original: string;
	/** Both grow with time, and are 0 if the platform has no such number. */
	readonly attempt: number;
	readonly upload: number;
}

/** GitHub Classroom needs no pattern: it delivers a folder with one clone for each student. */
const PLATFORMS: readonly (readonly [platform: string, pattern: RegExp])[] = [
	// NAME_ID_assignsubmission_file is a folder, or the start of each file's name.
	["Moodle", /^(?<name>.+?)_assign(?:submission|feedback)_[a-z]+_?(?<original>.*)$/s],
	// ASSIGNMENT_USER_attempt_TIME_ORIGINAL, with a receipt ASSIGNMENT_USER_attempt_TIME.txt.
	["Blackboard", /^(?<name>.+)_(?:attempt|poging)_(?<attempt>\d{4}(?:-\d\d){5})(?:_(?<original>.*)|\.txt)?$/s],
	["Gradescope", /^submission_(?<id>\d+)$/],
	// NAME_[LATE_]USER_UPLOAD_ORIGINAL; with anonymous grading, anon_ID stands for the name and user.
	["Canvas", /^(?:LATE_)?anon_(?<id>[^_]+)_(?:(?<upload>\d+)_(?<original>.+)|(?:text|link)\.html)$/s],
	["Canvas", /^(?<name>.*?)_(?:late_)?(?<id>\d+)_(?:(?<upload>\d+)_(?<original>.+)|(?:text|link)\.html)$/is],
];

const BACKUP_WORDS = "old|backup|bak|copy|draft|orig|original|starter|template|examples?|tests?|spec";
/** Words that describe a piece of work, and so do not tell whose it is. */
const COMMON_WORDS = [
	BACKUP_WORDS,
	"respond|node|gimps|gossip|p2p|solutions?|(?:re)?submissions?|assignment|homework|hw|lab|exercise|project|part",
	"attempt|try|first|second|wip|broken|version|v|final|new|fixed|bonus|hard|my|of|main|master|index",
	"src|lib|dist|build|code|utils?|helpers?|python|py|javascript|js|typescript|ts",
	"readme|report|write-?up|essay|notes?|answers|explanation|docs?|screenshots?|images?|output",
	"license|makefile|requirements|grades|roster|rubric|feedback|comments|metadata",
].join("|");
/** With a short number, as in "hw2" or "respond (1)". A longer one may be a student's. */
const COMMON_WORD = new RegExp(String.raw`(?<![\p{L}\p{N}])(?:${COMMON_WORDS})(?:[ _(-]*\d\d?)?(?![\p{L}\p{N}])`, "gu");
const BACKUP_WORD = new RegExp(String.raw`(?<!\p{L})(?:${BACKUP_WORDS})(?!\p{L})`, "iu");
/** What Canvas and browsers add to a name that is taken: respond-1.py, respond (1).py. */
const COPY_NUMBER = /(?:-(\d\d?)| ?\((\d+)\))+(?=(?:\.\w+)+$)/;
const VERSION_NUMBER = /(?<![a-z])(?:attempt|version|v)[ _-]?(\d\d?)(?!\d)/i;
/** What tools and archives leave in a folder. */
const CLUTTER =
	/^(\.(?![ ,])|(__MACOSX|__pycache__|node_modules|site-packages|venv|gimps-data|gimps-class|pyodide\.js|Thumbs\.db|desktop\.ini)$)|\.d\.ts$/;

export function parsePlatformName(text: string): PlatformName | null {
	for (const [platform, pattern] of PLATFORMS) {
		const parts = pattern.exec(text)?.groups;
		if (parts === undefined) continue;
		const { name = "", id = "", original = "", attempt = "", upload = "" } = parts;
		// A name such as hw_2_1234_respond.py only resembles Canvas's.
		if (platform === "Canvas" && name !== "" && ownerIn(name) === "") return null;
		const student = `${name}_${id}`;
		return { platform, student, original, attempt: Number(attempt.replaceAll("-", "")), upload: Number(upload) };
	}
	return null;
}

/** The words that may name a person: "ann" for "Ann_report", and "" for "final report". */
export function ownerIn(name: string): string {
	const rest = name.normalize().toLowerCase().replaceAll(COMMON_WORD, " ");
	return rest.replaceAll(/[\s\p{P}]+/gu, " ").trim();
}

/** The path without what uploads and Notepad add, in lower case: "util.py" for "Util-1.py.txt". */
export function plainPath(path: string): string {
	return path
		.replace(COPY_NUMBER, "")
		.normalize()
		.toLowerCase()
		.replace(/\.txt$/, "");
}

/** 0 if the path has no number of a copy or version. */
export function versionIn(path: string): number {
	const [, first, second] = VERSION_NUMBER.exec(path) ?? COPY_NUMBER.exec(path) ?? [];
	return Number(first ?? second ?? 0);
}

/** The names that this course and the original give the solution. */
export function hasStandardName(path: string): boolean {
	return /(^|\/)(respond\.(py|[cm]?[jt]s)|node\.py)$/.test(plainPath(path));
}

export function isBackup(path: string): boolean {
	return BACKUP_WORD.test(path);
}

/** The names that pytest and JavaScript's test runners look for. */
export function isTestFile(path: string): boolean {
	return /(^|\/)test_[^/]*\.py$|_test\.py$|\.(test|spec)\.[cm]?[jt]s$/i.test(path);
}

export function isClutter(name: string): boolean {
	return CLUTTER.test(name);
}

/** With the final slash; "" for a plain name. */
export function folderOf(path: string): string {
	return path.slice(0, path.lastIndexOf("/") + 1);
}
