// Explains why a user's program cannot be started. The OS reports only EACCES or ENOENT, and it reports ENOENT even for
// an existing script whose #! line is wrong.
import { accessSync, constants, existsSync, statSync } from "node:fs";
import { basename, delimiter, extname, join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { readStart } from "../../platform/read-up-to.ts";

/** The command that runs a source file, by its extension. */
const RUNNERS: Readonly<Record<string, string>> = {
	".py": process.platform === "win32" ? "python" : "python3",
	".js": "node",
	".mjs": "node",
	".cjs": "node",
	".ts": "node",
	".rb": "ruby",
	".go": "go run",
	".java": "java",
};
/** How many bytes of a #! line Linux reads. */
const FIRST_LINE_BYTES = 256;

/**
 * Explains why a program cannot start and how to fix it; undefined if it seems able to start. `program` is the first
 * word of its command.
 */
export function startProblem(program: string): string | undefined {
	const runner = RUNNERS[extname(program).toLowerCase()];
	// The checks below don't apply on Windows, which has no #! lines or execute permission, and appends extensions such
	// as .exe itself.
	if (process.platform === "win32") return runner && `${program} is not a program: use "${runner} ${program}"`;

	const path = program.includes("/") ? program : findOnPath(program);
	if (path === undefined || !existsSync(path)) return explainMissing(program, runner);
	if (!isFile(path)) return `${program} is a folder: pass the command that starts your program`;

	const start = attempt(() => readStart(path, FIRST_LINE_BYTES).toString(), undefined);
	if (runner !== undefined && start?.startsWith("#!") === false) {
		return `${program} does not begin with a #! line: use "${runner} ${program}"`;
	}
	if (!isExecutable(path)) return `${program} is not executable: run "chmod +x ${program}" and try again`;

	return start?.startsWith("#!") === true ? interpreterProblem(program, start.split("\n")[0]!, runner) : undefined;
}

function explainMissing(program: string, runner: string | undefined): string {
	if (isFile(program)) {
		const alternative = runner === undefined ? "" : ` or "${runner} ${program}"`;
		return `${program} is in the current folder, which is not on your PATH: use "./${program}"${alternative}`;
	}
	if (existsSync(program)) return `${program} is a folder: pass the command that starts your program`;
	if (program.includes(" ")) return `there is no program "${program}": do not put the whole command in quotes`;
	if (program.includes("/")) return `there is no file ${program}: check its name, and that you are in the right folder`;
	if (findOnPath(`${program}3`) !== undefined) return `the command "${program}" was not found: use ${program}3`;

	return `the command "${program}" was not found: check its spelling, or install it`;
}

function interpreterProblem(program: string, firstLine: string, runner = "NAME"): string | undefined {
	const [interpreter = "", ...args] = firstLine.slice("#!".length).match(/[^ \t]+/g) ?? [];
	// With a line such as "#!/usr/bin/env python3", the command that env runs must also be on the PATH.
	const command = basename(interpreter) === "env" && /^\w[^/= ]*$/.test(args.join(" ")) ? args[0] : undefined;
	const isFound = command === undefined || findOnPath(command) !== undefined;
	if (interpreter === "" || (isExecutable(interpreter) && isFound)) return undefined;
	if (firstLine.endsWith("\r")) {
		return `${program} has Windows line endings (CRLF), which break its #! line: save it with LF`;
	}

	const missing = isExecutable(interpreter) ? command : interpreter;
	return `the #! line of ${program} names ${missing}, which was not found: install it, or change the line, as in "#!/usr/bin/env ${runner}"`;
}

function findOnPath(name: string): string | undefined {
	const folders = (process.env["PATH"] ?? "/usr/bin:/bin").split(delimiter);
	return folders.map((folder) => join(folder, name)).find(isExecutable);
}

function isFile(path: string): boolean {
	return attempt(() => statSync(path).isFile(), false);
}

function isExecutable(path: string): boolean {
	return attempt(() => {
		accessSync(path, constants.X_OK);
		return isFile(path);
	}, false);
}
