// Loads the file of --respond, in TypeScript, JavaScript or Python. Loading is aborted if the file's top-level code
// exceeds its time limit. respond-file.ts explains the errors to the user.
import { readFileSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { createContext, runInContext, type Context } from "node:vm";
import { attempt } from "../common/attempt.ts";
import { decodeSource } from "../common/text-encoding.ts";
import type { UserRespond } from "../protocol/custom-respond.ts";
import { functionsOf } from "../protocol/user-functions.ts";
import { LOAD_TIMEOUT_MS, Python } from "./python/python-respond.ts";
import { isAssignmentNode } from "./assignment-node.ts";
import { startInterpreter } from "./interpreter.ts";
import { importAfresh } from "./respond-import.ts";
import { Mounts } from "./respond-mounts.ts";
import type { SourceFiles } from "./respond-sources.ts";
import { recordNotice, recordPrinted, type UserField } from "./user-output.ts";
import { MAX_SLOWDOWN } from "./work-clock.ts";

export interface LoadedRespond extends UserRespond {
	/** Only for Python: the names of the functions that are still empty stubs. */
	readonly emptyFunctions?: readonly string[];
	/** Returns the fields that the user's code has added to a node's STATE variable. Python only. */
	readonly addedFields?: (node: number) => readonly UserField[];
}
type Interpreter = Python & { readonly mounts: Mounts };

/**
 * How long after its time limit Python code is forcibly terminated. Normally Python interrupts itself first and reports
 * the line number, but it cannot interrupt a loop in C code.
 */
const PYTHON_GRACE_MS = 5_000;

let starting: Promise<Interpreter> | undefined;
let python: Interpreter | undefined;
let context: Context | undefined;

/**
 * Loads the user's functions from an absolute path, and adds imported files to `sources`. Errors in the user's code
 * propagate.
 */
export async function loadRespond(path: string, sources: SourceFiles, loadMs: number): Promise<LoadedRespond> {
	if (!isPython(path) && isAssignmentNode()) return loadLikeChecker(path, sources);
	if (!isPython(path)) {
		const exported = await importAfresh(path, sources, loadMs);
		const main = exported["default"];
		// With `module.exports = { respond }`, the default export is an object, so treat its properties as named exports.
		return functionsOf(typeof main === "object" ? { ...exported, default: undefined, ...main } : exported);
	}
	const interpreter = await startPython();
	const folder = {
		path: interpreter.mounts.pathInPython(dirname(path)),
		onImport: (module: string) => sources.add(join(dirname(path), module)),
	};
	const load = () => interpreter.load(decodeSource(readFileSync(path)), basename(path), folder, loadMs);
	return terminateAfter(MAX_SLOWDOWN * LOAD_TIMEOUT_MS + PYTHON_GRACE_MS, load);
}

/**
 * Loads a JavaScript or TypeScript file as the exercise's checker does. Node's own loader refuses much that the checker
 * accepts: an enum, UTF-16, an import without its extension, or a module format that differs from the `type` in the
 * nearest package.json.
 */
async function loadLikeChecker(path: string, sources: SourceFiles): Promise<UserRespond> {
	const { link, pathsImportedBy } = await import("./link.ts");
	const fileOf = (name: string): string => (name === "" ? path : join(dirname(path), name));
	const read = (name: string): string => decodeSource(readFileSync(fileOf(name)));
	const texts = new Map([["", read("")]]);
	for (const [importer, text] of texts) {
		for (const name of pathsImportedBy(text, importer)) {
			if (texts.has(name) || !/\.[cm]?[jt]s$/i.test(name)) continue;
			// Watch the path even if the file is missing, so that creating it triggers a reload.
			sources.add(fileOf(name));
			attempt(() => texts.set(name, read(name)), undefined);
		}
	}
	const { "": code, ...helpers } = Object.fromEntries(texts);
	const run = await link(code!, helpers, (name) => pathToFileURL(fileOf(name)).href);
	return terminateAfter(LOAD_TIMEOUT_MS, run);
}

/** Calls one of the file's functions, and throws if that takes too long. */
export function callWithin<Result>(timeoutMs: number, file: string, call: () => Result): Result {
	if (python === undefined || !isPython(file)) return terminateAfter(timeoutMs, call);
	python.timeoutMs = timeoutMs;
	return terminateAfter(timeoutMs + PYTHON_GRACE_MS, call);
}

function isPython(file: string): boolean {
	return extname(file).toLowerCase() === ".py";
}

/**
 * Calls a function, and throws if it runs longer than `timeout` milliseconds. Node can put a timeout on a script but
 * not on a function call, so the function is called from a one-line script.
 */
function terminateAfter<Result>(timeout: number, call: () => Result): Result {
	context ??= createContext({});
	context["call"] = call;
	return runInContext("call()", context, { timeout, displayErrors: false }) as Result;
}

async function startPython(): Promise<Interpreter> {
	if (python?.isBroken === true) python = starting = undefined;
	starting ??= createPython();
	python = await starting;
	return python;
}

async function createPython(): Promise<Interpreter> {
	// What the user's code prints goes to stderr, because stdout carries the log.
	const print = (line: string): void => {
		process.stderr.write(`${line}\n`);
		// The Python helper log_error() starts its lines with "error:".
		recordPrinted(line, line.startsWith("error:"));
	};
	const interpreter = await startInterpreter(print);
	// Limit calls by wall-clock time instead of CPU time, because the node cannot answer its peers during a call.
	const timing = { now: Date.now, readUsage: () => process.threadCpuUsage(), callClock: "real" } as const;
	return Object.assign(new Python(interpreter, { ...timing, print, onNotice: recordNotice }), {
		mounts: new Mounts(interpreter.FS),
	});
}
