// Starts Python in a grading thread from a snapshot of its memory, so that each submission can have a new interpreter.
// Pyodide is made to treat the thread as a browser worker, as on the grading page: under Node it would give the code
// this machine's shell and files, which all submissions share.
import { readFile } from "node:fs/promises";
import { Script } from "node:vm";
import { locatePython } from "../../respond/interpreter.ts";
import { type Pyodide, PYODIDE_OPTIONS, takeSnapshot } from "../../respond/python/python-respond.ts";

declare const WebAssembly: {
	compile(bytes: Uint8Array): Promise<object>;
	instantiate(module: object, imports: object): Promise<object>;
};

interface PythonFiles {
	/** The URL of the pyodide package's folder. */
	readonly folder: string;
	/** Pyodide's compiled module. Compiled WebAssembly is immutable, so threads can share it. */
	readonly module: object;
	/** The JavaScript glue code for `module`, converted to a classic script. */
	readonly glue: string;
	readonly library: ArrayBuffer;
	readonly lock: object;
}

export interface PythonSnapshot extends PythonFiles {
	readonly memory: ArrayBuffer;
	/** V8's code cache for `glue`. Only scripts support a code cache, not modules. */
	readonly codeCache: ArrayBuffer;
}

/**
 * Starts Python once, and captures its memory. Rejects with a message for the user if Python is not installed or not
 * built.
 */
export async function makeSnapshot(): Promise<PythonSnapshot> {
	const { folder, libraryFile } = await locatePython();
	const read = (name: string) => readFile(new URL(name, folder));
	const files = {
		folder,
		module: await WebAssembly.compile(await read("pyodide.asm.wasm")),
		glue: String(await read("pyodide.asm.mjs"))
			.replaceAll(/import\.meta\.url/g, "location")
			.replace("export default", ";"),
		library: new Uint8Array(await readFile(libraryFile)).buffer,
		lock: { info: JSON.parse(String(await read("pyodide-lock.json"))).info, packages: {} },
	};
	hideNode();
	const glue = compileGlue(files);
	const memory = takeSnapshot(await start(files, glue, { _makeSnapshot: true })).buffer;
	return { ...files, memory, codeCache: new Uint8Array(glue.createCachedData()).buffer };
}

/** Removes the globals that browsers lack, and by which Pyodide detects Node. */
export function hideNode(): void {
	for (const name of ["process", "Buffer"]) Reflect.deleteProperty(globalThis, name);
}

/**
 * Starts an interpreter from a snapshot. Call hideNode() first. The interpreter does not need the snapshot's buffers
 * afterwards.
 */
export function startFromSnapshot(snapshot: PythonSnapshot): Promise<Pyodide> {
	return start(snapshot, compileGlue(snapshot, new Uint8Array(snapshot.codeCache)), { _loadSnapshot: snapshot.memory });
}

/** The snapshot's buffers, which are transferred between threads instead of being copied. */
export function buffersOf({ memory, library, codeCache }: PythonSnapshot): ArrayBuffer[] {
	return [memory, library, codeCache];
}

function compileGlue({ glue }: PythonFiles, cachedData?: Uint8Array): Script {
	return new Script(`"use strict";${glue}`, { filename: "pyodide.asm.mjs", cachedData });
}

async function start({ folder, module, library, lock }: PythonFiles, glue: Script, options: object): Promise<Pyodide> {
	// loadPyodide() cannot be given the standard library's bytes or a compiled module, so replace fetch() and
	// instantiateStreaming() with versions that return them from memory.
	const fetch = async () => ({ ok: true, arrayBuffer: async () => library });
	const instantiateStreaming = async (_: unknown, imports: object) => ({
		module,
		instance: await WebAssembly.instantiate(module, imports),
	});
	Object.assign(globalThis, { WorkerGlobalScope: Object, self: globalThis, location: folder, fetch });
	Object.assign(WebAssembly, { instantiateStreaming });
	const { loadPyodide } = await import(`${folder}pyodide.mjs`);
	const output = { stdout: () => {}, stderr: () => {} };
	return loadPyodide({
		...PYODIDE_OPTIONS,
		...output,
		...options,
		createPyodideModule: glue.runInThisContext(),
		indexURL: folder,
		lockFileContents: lock,
	});
}
