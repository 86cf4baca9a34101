// Turns the code that a visitor wrote, in JavaScript or Python, into a callable function `respond`. Runs in a worker. Python is run by MicroPython.
import type { Respond } from "../../protocol/respond.ts";
import { type MicroPython, Python } from "../../python/python-respond.ts";

export interface PythonFiles {
	readonly script: Blob;
	readonly wasm: Blob;
}

export interface Source {
	readonly code: string;
	/** null if the code is in JavaScript. */
	readonly python: PythonFiles | null;
}

export interface LoadedFunction {
	readonly respond: Respond;
	/** The file name under which it appears in stack traces. */
	readonly file: string;
}

/** Loads the code as a module, as Node does, so that the line numbers in errors are right. */
async function loadModule(code: string): Promise<LoadedFunction> {
	const url = URL.createObjectURL(new Blob([code], { type: "text/javascript" }));
	try {
		const module: Readonly<Record<string, unknown>> = await import(/* @vite-ignore */ url);
		const respond = module["default"] ?? module["respond"];
		if (typeof respond !== "function") throw new Error('there is no function: write "export default function respond(state, message)"');
		return { respond: respond as Respond, file: url };
	} finally {
		URL.revokeObjectURL(url);
	}
}

/** Returns the first line number in this file that the stack trace mentions; null if there is none. */
export function lineInStack(stack: string, file: string): number | null {
	const line = stack.split(`${file}:`)[1]?.match(/^\d+/)?.[0];
	return line === undefined ? null : Number(line);
}

export const PYTHON_FILE = "respond.py";
/** Enough for the variables of 100 nodes. */
const PYTHON_HEAP_BYTES = 16_777_216;
let python: Python | undefined;

/** Rejects if the code has a syntax error, throws while it is loaded, or defines no function. Calls `onReady` just before it runs the code. */
export async function loadFunction({ code, python: files }: Source, onReady = (): void => {}): Promise<LoadedFunction> {
	if (files !== null) python ??= await loadPython(files);
	onReady();
	return files === null ? loadModule(code) : { respond: python!.load(code, PYTHON_FILE), file: PYTHON_FILE };
}

async function loadPython({ script, wasm }: PythonFiles): Promise<Python> {
	const { loadMicroPython } = await import(/* @vite-ignore */ URL.createObjectURL(script));
	const options = { url: URL.createObjectURL(wasm), heapsize: PYTHON_HEAP_BYTES, stdout: () => {} };
	return new Python((await loadMicroPython(options)) as MicroPython);
}
