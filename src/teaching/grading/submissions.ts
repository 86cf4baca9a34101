// Reads solutions as students hand them in: in any common encoding, with any line ends, as single
// files or in one folder each, and with helper files. It reaches files only through a function, so
// the page and the commands find the same submissions.
import { decodeSource } from "../../common/text-encoding.ts";
import type { Code, Language } from "../exercise/languages.ts";
import { type Helpers, pathsImportedBy } from "../../respond/link.ts";

export interface Submission extends Code {
	/** The path of its main file. */
	readonly file: string;
	readonly helpers: Helpers;
}

/** Something that was handed in, but has no code to check. */
export interface Unreadable {
	readonly file: string;
	readonly reason: string;
}

/** Paths have forward slashes. Rejects with an Error whose message says why it cannot be read. */
export type ReadFile = (path: string) => Promise<Uint8Array>;

export const MAX_SOURCE_BYTES = 1_000_000;
const MAX_HELPERS = 50;
/** What tools and archives leave in a folder. */
const CLUTTER =
	/^(\.|(__MACOSX|__pycache__|node_modules|site-packages|venv|gimps-data|Thumbs\.db|desktop\.ini)$)|\.d\.ts$/;
const DEFINES_RESPOND: Readonly<Record<Language, RegExp>> = {
	py: /^\s*(async\s+)?def\s+respond\b|^respond\s*=/m,
	js: /\b(function|const|let|var)\s+respond\b|\bexports\.respond\b/,
};
/** The names that pytest and JavaScript's test runners look for. */
const TEST_FILE = /(^|\/)test_[^/]*\.py$|_test\.py$|\.(test|spec)\.[cm]?[jt]s$/i;
const NO_SOURCE = "This is not a Python, TypeScript or JavaScript file (.py, .ts, .js).";

export function isClutter(name: string): boolean {
	return CLUTTER.test(name);
}

/** Notepad adds .txt to a name. */
export function languageOf(file: string): Language | null {
	if (/\.py(\.txt)?$/i.test(file)) return "py";
	return /\.[cm]?[jt]s(\.txt)?$/i.test(file) ? "js" : null;
}

/** Reads one solution, and the files in or below its folder that it imports. */
export async function readSubmission(file: string, read: ReadFile): Promise<Submission | Unreadable> {
	const language = languageOf(file);
	if (language === null) return { file, reason: NO_SOURCE };
	let code: string;
	try {
		code = await readText(file, read);
	} catch (error) {
		return { file, reason: `The file cannot be read: ${(error as Error).message}.` };
	}
	const folder = file.slice(0, file.lastIndexOf("/") + 1);
	const texts = new Map([[file.slice(folder.length), code]]);
	for (const [importer, text] of texts) {
		for (const path of importedPaths({ code: text, language }, importer)) {
			if (texts.has(path) || texts.size > MAX_HELPERS || languageOf(path) !== language) continue;
			await readText(folder + path, read).then(
				(helper) => texts.set(path, helper),
				() => {},
			);
		}
	}
	return { file, language, code, helpers: Object.fromEntries([...texts].slice(1)) };
}

/**
 * Finds the submissions among all files of a folder. Each source file at its top is one, and so is
 * each file with a `respond` in a subfolder. A student who handed in nothing usable is listed too.
 */
export async function readSubmissions(paths: readonly string[], read: ReadFile): Promise<(Submission | Unreadable)[]> {
	const files = paths.filter((path) => !path.split("/").some(isClutter));
	const found: (Submission | Unreadable)[] = [];
	for (const [folder, inside] of Map.groupBy(files, (path) => path.slice(0, path.indexOf("/") + 1))) {
		const all: (Submission | Unreadable)[] = [];
		for (const path of inside) {
			if (folder === "" || languageOf(path) !== null) all.push(await readSubmission(path, read));
		}
		const candidates = all.filter((each) => definesRespond(each) || !TEST_FILE.test(each.file));
		found.push(...(folder === "" ? separate(candidates) : chooseInFolder(folder, candidates)));
	}
	return found.toSorted((a, b) => a.file.localeCompare(b.file, "en", { numeric: true }));
}

/** Files that lie side by side may share a helper, but none may import another's solution. */
function separate(all: readonly (Submission | Unreadable)[]): (Submission | Unreadable)[] {
	const solutions = all.filter((each) => definesRespond(each) || !isHelperIn(all, each));
	const isSolution = (path: string): boolean => solutions.some(({ file }) => file === path);
	return solutions
		.filter(({ file }) => !/^readme\b/i.test(file))
		.map((each) => {
			if (!("helpers" in each)) return each;
			return {
				...each,
				helpers: Object.fromEntries(Object.entries(each.helpers).filter(([path]) => !isSolution(path))),
			};
		});
}

function chooseInFolder(folder: string, all: readonly (Submission | Unreadable)[]): (Submission | Unreadable)[] {
	const mainFiles = all.filter((each) => !isHelperIn(all, each));
	const isNamedLikeOne = ({ file }: Submission | Unreadable): boolean => /\/(respond[^/]*|node\.py)$/i.test(file);
	const likely = mainFiles.filter((each) => definesRespond(each) || isNamedLikeOne(each));
	if (likely.length > 0) return likely;
	const defining = all.filter(definesRespond);
	if (defining.length > 0) return defining;
	return mainFiles.length === 1
		? mainFiles
		: [{ file: folder, reason: "The folder has no .py, .ts or .js file with a function respond." }];
}

function definesRespond(each: Submission | Unreadable): boolean {
	return "code" in each && DEFINES_RESPOND[each.language].test(each.code);
}

/** A test imports the solution, which does not make that a helper. */
function isHelperIn(all: readonly (Submission | Unreadable)[], { file }: Submission | Unreadable): boolean {
	return all.some((other) => {
		const folder = other.file.slice(0, other.file.lastIndexOf("/") + 1);
		const isImported = "helpers" in other && Object.keys(other.helpers).some((path) => folder + path === file);
		return isImported && definesRespond(other);
	});
}

async function readText(path: string, read: ReadFile): Promise<string> {
	return decodeSource(await read(path));
}

/** The files that the code may import. Those that do not exist cost nothing. */
function importedPaths({ code, language }: Code, importer: string): string[] {
	if (language === "js") return pathsImportedBy(code, importer);
	const imports = code.matchAll(/^[ \t]*(?:from +([\w.]+) +)?import +\(?\s*([\w., *]+)/gm);
	const modules = [...imports].flatMap(([, parent, list]) => {
		const names = list!.split(",").map((item) => item.trim().split(" ")[0]!);
		if (parent === undefined) return names;
		const absolute = parent.startsWith(".") ? [...importer.split("/").slice(0, -1), parent].join(".") : parent;
		return [absolute, ...names.map((name) => `${absolute}.${name}`)];
	});
	return modules.flatMap((name) => {
		const parts = name.split(".").filter((part) => /^\w+$/.test(part));
		const packages = parts.map((_, index) => `${parts.slice(0, index + 1).join("/")}/__init__.py`);
		return [`${parts.join("/")}.py`, ...packages];
	});
}
