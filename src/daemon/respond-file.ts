// With --respond FILE, users replace the rules by which the node answers messages with a function of their own, in TypeScript, JavaScript or Python.
// This file loads that function, reloads it whenever its file is saved, and protects the node from it: if the function throws, hangs or returns nonsense,
// the message stays unanswered, and the problem is logged, but not its repetitions.
import { readFileSync, statSync, unwatchFile, watchFile } from "node:fs";
import { basename, dirname, extname, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { types } from "node:util";
import { createContext, runInContext } from "node:vm";
import type { UserRespond as Respond } from "../protocol/custom-respond.ts";
import { functionsOf, replaceable } from "../protocol/user-functions.ts";
import { formatValue, wrapCalls } from "../protocol/valid-actions.ts";
import { Python } from "../python/python-respond.ts";
import type { EventRecorder } from "./reports/event-recorder.ts";

/** `at` is FILE:LINE, or only FILE if the line is unknown. */
type RespondProblem = Readonly<Record<"reason" | "at", string>>;
type ProblemListener = (problem: RespondProblem) => void;

/** The file has no usable function. The message is one line for the user. */
export class RespondFileError extends Error {
	override readonly name = "RespondFileError";
	readonly problem: RespondProblem;

	constructor(problem: RespondProblem, options?: ErrorOptions) {
		super(`--respond: ${problem.at}: ${problem.reason}`, options);
		this.problem = problem;
	}
}

const MAX_LOGGED_PROBLEMS = 64;
/** While the function runs, the node does nothing else and does not even react to Ctrl-C. After this time its peers normally evict it anyway. */
const RESPOND_TIMEOUT_MS = 10_000;
/** Polling also notices editors that replace a file instead of writing to it. */
const WATCH_INTERVAL_MS = 500;

let loadCount = 0;
let python: Promise<Python> | undefined;

/** The function that the file exports as its default or as "respond"; in Python, the function respond. Throws RespondFileError. */
export async function readRespond(file: string): Promise<Respond> {
	const path = resolve(file);
	// Checked here because the error of import() would name one of our own files, which confuses users.
	if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true)
		throw new RespondFileError({ at: file, reason: "there is no such file" });
	try {
		if (extname(path) === ".py") {
			python ??= loadPython();
			return (await python).load(readFileSync(path, "utf8"), basename(path));
		}
		// Node caches modules by their URL, so each load needs a new one.
		return functionsOf(await import(`${pathToFileURL(path).href}?load=${++loadCount}`));
	} catch (error) {
		throw new RespondFileError(describeError(error, file), { cause: error });
	}
}

async function loadPython(): Promise<Python> {
	// With the name in a variable, the program can be compiled without this optional package.
	const name: string = "@micropython/micropython-webassembly-pyscript/micropython.mjs";
	const { loadMicroPython } = await import(name).catch(() => {
		throw new Error(`Python needs the optional package ${dirname(name)}: install it with npm install --include=optional`);
	});
	// Python's print() goes to stderr, because stdout carries the log.
	return new Python(await loadMicroPython({ stdout: (line: string) => process.stderr.write(`${line}\n`) }));
}

/** Returns a function that calls the latest version of the user's function. If a saved version cannot be loaded, the previous one stays in use. */
export function withReloading(respond: Respond, file: string, recorder: EventRecorder, isStopping: () => boolean): Respond {
	const onProblem = (problem: RespondProblem): void => recorder.write("respond-failed", problem);
	const latest = replaceable(guarded(respond, file, onProblem));
	const reload = async (): Promise<void> => {
		try {
			latest.replace(guarded(await readRespond(file), file, onProblem));
			recorder.write("respond-reloaded", {});
		} catch (error) {
			if (!(error instanceof RespondFileError)) throw error;
			onProblem(error.problem);
		}
	};
	const onChange = ({ mtimeMs }: { readonly mtimeMs: number }): void => {
		if (isStopping()) unwatchFile(file, onChange);
		// A time of 0 means that the file is gone, perhaps only until an editor has written the new one.
		else if (mtimeMs > 0) void reload();
	};
	watchFile(file, { interval: WATCH_INTERVAL_MS, persistent: false }, onChange);
	return latest.respond;
}

/** Wraps the user's function so that an error, a timeout or an invalid result gives no actions, and is reported to `onProblem`. */
export function guarded(respond: Respond, file: string, onProblem: ProblemListener, timeout = RESPOND_TIMEOUT_MS): Respond {
	const logged = new Set<string>();
	// Node can put a timeout on a script but not on a function call, so the function is called from a one-line script.
	const context = createContext({});
	return wrapCalls(respond, (_, run) => {
		try {
			context["answer"] = run;
			return runInContext("answer()", context, { timeout, displayErrors: false }) as ReturnType<typeof run>;
		} catch (error) {
			const problem = describeError(error, file);
			// Numbers and quoted messages are removed, so that repetitions of the same mistake are recognized.
			const text = `${problem.at} ${problem.reason.replaceAll(/\{.*\}|\d+/gs, "")}`;
			if (!logged.has(text) && logged.size < MAX_LOGGED_PROBLEMS) {
				logged.add(text);
				onProblem(problem);
			}
			return [];
		}
	});
}

/** Finds the line of the user's file in the error's stack. */
function describeError(error: unknown, file: string): RespondProblem {
	if (!types.isNativeError(error)) return { reason: formatValue(error), at: file };
	const path = resolve(file);
	// Depending on the loader, the stack has the file's URL, its path, or only its name.
	const line = [pathToFileURL(path).href, path, basename(path)].flatMap((name) => {
		const [, afterName = ""] = (error.stack ?? "").split(name);
		return /^(?:\?load=\d+)?:(\d+)/.exec(afterName)?.[1] ?? [];
	})[0];
	return { reason: error.message, at: line === undefined ? file : `${file}:${line}` };
}
