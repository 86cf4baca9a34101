// Loads the file of --respond, in TypeScript, JavaScript or Python. A file that does not finish
// loading is given up after LOAD_TIMEOUT_MS. respond-file.ts explains the errors to the user.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import module from "node:module";
import { basename, extname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { waitForBuiltFile } from "../platform/built-files.ts";
import { createContext, runInContext, type Context } from "node:vm";
import { Worker } from "node:worker_threads";
import type { UserRespond } from "../protocol/custom-respond.ts";
import { functionsOf } from "../protocol/user-functions.ts";
import { LOAD_TIMEOUT_MS, PYODIDE_OPTIONS, Python } from "../python/python-respond.ts";

/** The path works from both src/daemon and dist/cli. */
const PYTHON_LIBRARY = new URL("../../dist/python/python_stdlib.zip", import.meta.url);
/**
 * Python stops its own code in time, and tells the line. Only a loop in C needs to be terminated,
 * this much later.
 */
const PYTHON_GRACE_MS = 5_000;
/**
 * `import { type Respond } from "gimps-node/respond"` still imports a module, also in a folder that
 * does not have this package.
 */
const ALIASES: Readonly<Record<string, string>> = { "gimps-node/respond": "data:text/javascript," };
/**
 * The code of the thread in importIfItEnds(). It reports that the import has ended, in whichever
 * way.
 */
const TRIAL_IMPORT = `
import module from "node:module";
import { parentPort, workerData } from "node:worker_threads";
module.registerHooks({ resolve: (name, context, next) => next(workerData.aliases[name] ?? name, context) });
const report = () => parentPort.postMessage(null);
import(workerData.url).then(report, report);`;

let loadCount = 0;
let starting: Promise<Python> | undefined;
let python: Python | undefined;
let context: Context | undefined;

/** `path` is absolute. Throws whatever the file throws. */
export async function loadRespond(path: string): Promise<UserRespond> {
	if (!isPython(path)) return functionsOf(await importIfItEnds(path));
	const interpreter = await startPython();
	const load = () => interpreter.load(readFileSync(path, "utf8"), basename(path));
	return terminateAfter(LOAD_TIMEOUT_MS + PYTHON_GRACE_MS, load);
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
 * Node can put a timeout on a script but not on a function call, so the function is called from a
 * one-line script.
 */
function terminateAfter<Result>(timeout: number, call: () => Result): Result {
	context ??= createContext({});
	context["call"] = call;
	return runInContext("call()", context, { timeout, displayErrors: false }) as Result;
}

/** An import cannot be interrupted, so it is first tried in a thread, which can. */
async function importIfItEnds(path: string): Promise<Readonly<Record<string, unknown>>> {
	// Node caches modules by their URL, so each load needs a new one.
	const url = `${pathToFileURL(path).href}?load=${++loadCount}`;
	const tried = readFileSync(path);
	// With these two options, the thread's output is not passed on.
	const thread = new Worker(new URL(`data:text/javascript,${encodeURIComponent(TRIAL_IMPORT)}`), {
		workerData: { url, aliases: ALIASES },
		stdout: true,
		stderr: true,
	});
	const timer = setTimeout(() => void thread.terminate(), LOAD_TIMEOUT_MS);
	const hasEnded = await Promise.race([
		once(thread, "message").then(() => true),
		once(thread, "exit").then(() => false),
	]).finally(() => {
		clearTimeout(timer);
		void thread.terminate();
	});
	if (!hasEnded) throw new Error("the code outside its functions does not run to its end, so the file was not loaded");
	if (!tried.equals(readFileSync(path))) return importIfItEnds(path);
	const hooks = module.registerHooks({ resolve: (name, options, next) => next(ALIASES[name] ?? name, options) });
	return import(url).finally(() => hooks.deregister());
}

async function startPython(): Promise<Python> {
	if (python?.isBroken === true) python = starting = undefined;
	starting ??= createPython();
	python = await starting;
	return python;
}

async function createPython(): Promise<Python> {
	// With the name in a variable, the program can be compiled without this optional package.
	const name: string = "pyodide";
	const { loadPyodide } = await import(name).catch(() => {
		throw new Error(`Python needs the optional package ${name}: install it with npm install --include=optional`);
	});
	if (!(await waitForBuiltFile(PYTHON_LIBRARY)))
		throw new Error("Python is not built yet: run `npm run build` in the project's folder");
	// What the user's code prints goes to stderr, because stdout carries the log.
	const print = (line: string): void => void process.stderr.write(`${line}\n`);
	const interpreter = await loadPyodide({
		...PYODIDE_OPTIONS,
		stdLibURL: fileURLToPath(PYTHON_LIBRARY),
		stdout: print,
		stderr: print,
	});
	return new Python(interpreter, { now: Date.now, print });
}
