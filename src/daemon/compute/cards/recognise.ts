// Turns a value of --program into an executable, its arguments and its kind (PRPLL, PrMers or mprime; see kinds.ts).
// The kind follows from what the program prints for -h, so a renamed file or a wrapper script is recognised too.
import { accessSync, constants, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, join, resolve } from "node:path";
import { attempt } from "../../../common/attempt.ts";
import { UsageError } from "../../../options/reading.ts";
import * as parse from "../../../options/values.ts";
import { KINDS, type ProgramKind } from "./kinds.ts";
import { LastLines } from "./program-output.ts";
import { MPRIME_OFFLINE } from "./settings.ts";
import { runSupervised } from "./supervisor.ts";

/**
 * How long to wait for a program's -h output. It can be slow, because GPU programs load their driver to list the
 * devices.
 */
const HELP_TIMEOUT_MS = 30_000;
const MAX_HELP_LINES = 1_000;
const MAX_SCRIPT_BYTES = 65_536;

export interface Program extends ProgramKind {
	readonly path: string;
	/** The user's arguments, plus our default engine flag if the user chose no engine. */
	readonly extraArguments: readonly string[];
	/** Identifies the program's save file format. Programs with the same value can resume each other's tests. */
	readonly saveFormat: string;
}

/** Identifies an external program. `command` is a path from `folder`, then any arguments. Rejects with UsageError. */
export async function recognise(command: string, signal: AbortSignal, folder = "."): Promise<Program> {
	const { path, args } = splitCommand(command, folder);
	checkExecutable(path);

	const help = await askForHelp(path, signal);
	// Fall back to the file name, because a program that lacks a shared library prints no help. Its self-test reports
	// that later.
	const kind =
		KINDS.find((each) => each.help.test(help.join("\n"))) ??
		KINDS.findLast(({ name }) => basename(path).toLowerCase().includes(name.toLowerCase()));
	if (kind === undefined) {
		const lastLines = new LastLines();
		for (const line of help) lastLines.add(line);
		throw new UsageError(
			`--program: ${path} does not respond to -h like PRPLL, PrMers or mprime; ${lastLines.quote()}`,
		);
	}

	const refused = args.find((word) => kind.refused.test(word));
	if (refused !== undefined) {
		throw new UsageError(`--program: omit ${refused}: the node chooses the work and the folder for ${kind.name}`);
	}

	const isEngine = (word: string): boolean => kind.engines?.any.test(word) === true;
	if (kind.engines !== undefined && !args.some(isEngine)) args.push(kind.engines.preferred);
	return { ...kind, path, extraArguments: args, saveFormat: [kind.name, ...args.filter(isEngine)].join(" ") };
}

/**
 * Splits a --program value into a path and arguments. The path is the longest prefix of the command that names a file,
 * so spaces in it need no quotes.
 */
function splitCommand(command: string, folder: string): { path: string; args: string[] } {
	const words = [...command.matchAll(/"[^"]*"|'[^']*'|\S+/g)];
	for (const [index, word] of [...words.entries()].toReversed()) {
		const path = findFile(command.slice(0, word.index + word[0].length), folder);
		if (path !== undefined) return { path, args: words.slice(index + 1).map(([text]) => parse.withoutQuotes(text)) };
	}
	throw new UsageError(
		`--program: there is no file ${command.split(" -")[0]}: pass the path of PRPLL, PrMers or mprime`,
	);
}

function findFile(text: string, start: string): string | undefined {
	const name = attempt(() => parse.path(text), text);
	const searched = name === basename(name) ? (process.env["PATH"] ?? "").split(delimiter) : [];
	// Try the .exe suffix on every platform, because Windows Subsystem for Linux (WSL) also runs .exe files.
	const names = process.platform === "win32" ? [`${name}.exe`, name] : [name, `${name}.exe`];
	const paths = [...searched, start].flatMap((folder) => names.map((each) => resolve(folder, each)));
	return paths.find((path) => attempt(() => statSync(path).isFile(), false));
}

function checkExecutable(path: string): void {
	try {
		accessSync(path, constants.X_OK);
	} catch {
		throw new UsageError(`--program: this user is not allowed to run ${path}: make it executable with chmod +x`);
	}
	// Reject a wrapper script that drops its arguments. Without our arguments, mprime would go online with its owner's
	// settings and assignments.
	const text = statSync(path).size > MAX_SCRIPT_BYTES ? "" : attempt(() => readFileSync(path, "utf8"), "");
	if (/^#!.*\b(ba|da|k|z)?sh\b/.test(text) && !/"\$(@|\{@\})"/.test(text)) {
		throw new UsageError(`--program: the script ${path} must forward its arguments: add "$@", with the quotes`);
	}
}

/**
 * Runs the program with -h. All supported programs then exit, but as a precaution the working directory has a prime.txt
 * that keeps mprime offline.
 */
async function askForHelp(path: string, signal: AbortSignal): Promise<string[]> {
	const folder = mkdtempSync(resolve(tmpdir(), "gimps_program_"));
	const timeout = new AbortController();
	const timer = setTimeout(() => timeout.abort(), HELP_TIMEOUT_MS);
	const lines: string[] = [];
	try {
		writeFileSync(join(folder, "prime.txt"), MPRIME_OFFLINE);
		await runSupervised([path, "-h", `-w${folder}`], {
			folder,
			nice: 0,
			signal: AbortSignal.any([signal, timeout.signal]),
			graceMs: 0,
			onLine: (line) => {
				if (lines.length < MAX_HELP_LINES) lines.push(line);
			},
		});
	} finally {
		clearTimeout(timer);
		rmSync(folder, { recursive: true, force: true });
	}

	signal.throwIfAborted();
	return lines;
}
