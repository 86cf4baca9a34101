// Determines each student's name and id, for the grade table, the CSV and the feedback files. Learning platforms
// (Canvas, Moodle, Blackboard, Gradescope) encode them in the file names of a download, or list them in a roster file.
// Such a generated file name, once parsed, is called a label here. Without a label or a roster, the student's name is
// guessed from the path.
//
// For Canvas and Moodle, this file also derives the paths under which feedback can be uploaded in bulk.
import { ownerIn, parsePlatformName, type Platform, withoutExtension } from "./file-names.ts";
import { isOtherArchive, isZip } from "./file-source.ts";
import type { Rosters } from "./rosters.ts";
import { languageOf } from "./submissions.ts";

/** A student's identity. A field is "" if the download does not provide it. */
export interface Identity {
	readonly name: string;
	/** The id that the platform's gradebook uses. */
	readonly id: string;
	readonly email: string;
	/** The other members of a group submission. */
	readonly partners: string;
	/** What the student uploaded to Moodle or Canvas, the latest first. Empty for other platforms. */
	readonly uploads: readonly Upload[];
}

interface Upload {
	readonly path: string;
	/**
	 * The path under which feedback must be saved for the platform's bulk upload to attach it to this file; "" if the
	 * student could not open it there.
	 */
	readonly feedbackPath: string;
}

/** Where one student's work was found. */
export interface Origin {
	/** The student's top-level files and folders. */
	readonly paths: readonly string[];
	/** The learning platforms that may have generated the names in `paths`. */
	readonly platforms: readonly Platform[];
	readonly rosters: Rosters;
}

/** A file or folder name (`text`) that a learning platform generated, with its parsed parts and its parent `folder`. */
type Label = NonNullable<ReturnType<typeof parsePlatformName>> & {
	readonly text: string;
	readonly folder: string;
	readonly isFolder: boolean;
};

/** Limits the student's name in a file name: file systems allow 255 bytes, and a character can take four. */
const MAX_NAME_CHARACTERS = 45;

export function named(name: string): Identity {
	return { name, id: "", email: "", partners: "", uploads: [] };
}

/**
 * The path of a student's feedback file in the bulk upload to Moodle or Canvas; "" if there is none. If possible, the
 * path attaches the feedback to the file that was graded.
 */
export function uploadPathOf({ student, file }: { readonly student: Identity; readonly file: string }): string {
	const usable = student.uploads.filter(({ feedbackPath }) => feedbackPath !== "");
	return (usable.find(({ path }) => `${file}/`.startsWith(`${path}/`)) ?? usable[0])?.feedbackPath ?? "";
}

/** Formats a student's name and id, as in "Ann Lee (4101)". The id distinguishes students with the same name. */
export function formatIdentity({ name, id }: Pick<Identity, "name" | "id">): string {
	return id === "" || id === name ? name : `${name} (${id})`;
}

/**
 * Identifies each student from the paths of their work. `isPathList` means that the user listed several paths, such as
 * ann/respond.py and bob/respond.py, so a parent folder may be what identifies a student.
 */
export async function identify(origins: readonly Origin[], isPathList: boolean): Promise<Identity[]> {
	const allSegments = origins.map(({ paths }) => segmentsOf(paths[0]!));
	const sharedDepth = isPathList ? countSharedParts(allSegments) : Infinity;
	const labels = origins.map((origin) => labelsOf(origin, sharedDepth));
	const blackboardNames = labels.flatMap(([label]) => (label?.platform === "Blackboard" ? label.name : []));
	const identities: Identity[] = [];
	for (const [index, { paths, rosters }] of origins.entries()) {
		const own = labels[index]!;
		if (own.length === 0) {
			const name = nameFromPath(paths[0]!, allSegments, sharedDepth);
			identities.push(await fromRoster(name, undefined, rosters));
		} else {
			identities.push(await fromLabels(own, rosters, blackboardNames));
		}
	}

	return identities;
}

/**
 * Parses the file and folder names that a learning platform generated for one student. The latest upload comes first.
 */
function labelsOf({ paths, platforms }: Origin, sharedDepth: number): Label[] {
	const labels = paths.flatMap((path) =>
		segmentsOf(path).flatMap((text, depth, segments) => {
			const label = depth >= Math.min(sharedDepth, segments.length - 1) && parsePlatformName(text, platforms);
			return label
				? { ...label, text, isFolder: !path.endsWith(text), folder: [...segments.slice(0, depth), ""].join("/") }
				: [];
		}),
	);
	const own = labels.filter(({ student }) => student === labels[0]!.student);
	return own.toSorted((a, b) => b.upload - a.upload);
}

async function fromLabels(
	labels: readonly Label[],
	rosters: Rosters,
	blackboardNames: readonly string[],
): Promise<Identity> {
	const label = labels[0]!;
	if (label.platform === "Moodle") return fromMoodle(label);
	if (label.platform === "Canvas") return fromCanvas(labels);
	if (label.platform === "Gradescope") return fromRoster(label.text, label.folder, rosters);

	const receipt = label.text.replace(/(?<=_\d{4}(-\d\d){5})([_.].*)?$/s, ".txt");
	const stated = await rosters.blackboardUser(label.folder + receipt);
	const user = stated !== "" && label.name.endsWith(`_${stated}`) ? stated : withoutTitle(label.name, blackboardNames);
	return { ...named(user), id: user };
}

/**
 * Derives a student's identity and feedback path from a Moodle file name. Moodle's importer
 * (mod/assign/feedback/file/importziplib.php) splits a name at underscores and expects the participant id second, so
 * the student's name must not contain one. It skips names that start with "." or "~".
 */
function fromMoodle(label: Label): Identity {
	const [, name, id] = /^(.+)_(\d+)$/s.exec(label.name) ?? [];
	if (name === undefined || id === undefined) return named(label.name);
	const prefix = safeName(name.replaceAll("_", " "));
	const feedbackPath = `moodle/${prefix}_${id}_assignsubmission_file_feedback.txt`;
	return { ...named(name), id, uploads: [{ path: label.folder + label.text, feedbackPath }] };
}

/**
 * Derives a student's identity and feedback paths from Canvas file names. Canvas's importer
 * (infer_comment_context_from_filename) needs the user id, or the anonymous id, followed by the id of an uploaded file.
 * It takes the first numbers between underscores for these ids, so the name must not contain one. A text or link
 * submission has no uploaded file.
 */
function fromCanvas(labels: readonly Label[]): Identity {
	const { name, id, text } = labels[0]!;
	const withoutNumbers = safeName(name)
		.replace(/^\d+(?=_|$)/, "group$&")
		.replaceAll(/_(?=\d+(_|$))/g, "-");
	const prefix = id === "" ? `anon_${safeName(name)}` : `${withoutNumbers}_${id}`;
	const uploads = labels.map((label) => {
		const upload = /(\d+)_$/.exec(label.text.slice(0, -label.original.length))?.[1];
		const extension = feedbackExtension(label, labels);
		const feedbackPath = upload && extension ? `canvas/${prefix}_${upload}_feedback.${extension}` : "";
		return { path: label.folder + label.text, feedbackPath };
	});
	return { ...named(name || text), id: id || name, uploads };
}

/**
 * Chooses the format of the feedback for a file submitted to Canvas; undefined if none fits. Canvas gives the feedback
 * the submitted file's name, so the student can open it only if the formats match.
 */
function feedbackExtension({ original, upload, isFolder }: Label, all: readonly Label[]): "txt" | "zip" | undefined {
	if (all.some((other) => other.upload === upload && isOtherArchive(other.original))) return undefined;
	// Treat a folder as a zip upload that the lecturer has extracted.
	if (isZip(original) || isFolder) return "zip";
	return languageOf(original) !== null || /\.(txt|md)$/i.test(original) ? "txt" : undefined;
}

async function fromRoster(name: string, parent: string | undefined, rosters: Rosters): Promise<Identity> {
	const [first, ...partners] = await rosters.gradescopeSubmitters(name, parent);
	return { ...named(name), ...first, partners: partners.map(formatIdentity).join(", ") };
}

/**
 * Extracts USER from Blackboard's TITLE_USER. Both parts may contain underscores, so the title is taken to be the
 * prefix that the class shares.
 */
function withoutTitle(name: string, classNames: readonly string[]): string {
	const parts = name.split("_");
	const sameAssignment = classNames.map((each) => each.split("_")).filter(([first]) => first === parts[0]);
	return parts.slice(countSharedParts(sameAssignment)).join("_");
}

/**
 * Guesses a student's name: the innermost file or folder name that is neither generic, like "respond", nor used by most
 * of the class.
 */
function nameFromPath(path: string, allSegments: readonly string[][], sharedDepth: number): string {
	const segments = segmentsOf(path);
	const isPersonal = (segment: string): boolean => {
		const count = allSegments.filter((each) => each.includes(segment)).length;
		// A name is too common to identify a student if everyone uses it, or if a majority of at least three students does.
		const isCommon = count === allSegments.length || count > Math.max(2, allSegments.length / 2);
		return ownerIn(segment) !== "" && !isCommon;
	};

	const candidates = segments.slice(Math.min(sharedDepth, segments.length - 1));
	const fallback = candidates[0]!;
	const name = candidates.findLast(isPersonal) ?? fallback;
	return path.endsWith(name) || /\.zip$/i.test(name) ? withoutExtension(name) : name;
}

/** The length of the lists' common prefix, leaving at least one part of each list. */
function countSharedParts(lists: readonly (readonly string[])[]): number {
	const [first = []] = lists;
	return first.findIndex((part, index) => lists.some((list) => list[index] !== part || index === list.length - 1));
}

function segmentsOf(path: string): string[] {
	return path.replace(/\/$/, "").split("/");
}

function safeName(name: string): string {
	const allowed = name.normalize().replaceAll(/[<>:"/\\|?*\p{C}]|^[.~]/gu, "-");
	return Array.from(allowed).slice(0, MAX_NAME_CHARACTERS).join("");
}
