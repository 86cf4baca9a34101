// Starts Python in a grading thread from a snapshot of its memory, so that each submission can have a new interpreter.
// Pyodide is made to treat the thread as a browser worker, as on the grading page: under Node it would give the code
// this machine's shell and files, which all submissions share.
import { readFile } from "node:fs/promises";
import { Script } from "node:vm";
import { readPython } from "../../respond/interpreter.ts";
import { type Pyodide, PYODIDE_OPTIONS } from "../../respond/python/python-respond.ts";

declare const WebAssembly: {
	compile(bytes: Uint8Array): Promise<object>;
	instantiate(module: object, imports: object): Promise<object>;
};

export interface PythonSnapshot {
	/** The URL of the pyodide package's folder. */
	readonly folder: string;
	/** Pyodide's compiled module. Compiled WebAssembly is immutable, so threads can share it. */
	readonly module: object;
	/** The JavaScript glue code for `module`, converted to a classic script. */
	readonly glue: string;
	readonly library: ArrayBuffer;
	readonly lock: object;
	readonly memory: Uint8Array<ArrayBuffer>;
	/** V8's code cache for `glue`, which the first start adds. Only scripts support a code cache, not modules. */
	codeCache?: Uint8Array;
}

/** Rejects with a message for the user if Python is not installed or not built. */
export async function readSnapshot(): Promise<PythonSnapshot> {
	const { folder, libraryFile, memory } = await readPython();
	const read = (name: string) => readFile(new URL(name, folder));
	return {
		folder,
		memory,
		module: await WebAssembly.compile(await read("pyodide.asm.wasm")),
		glue: String(await read("pyodide.asm.mjs"))
			.replaceAll(/import\.meta\.url/g, "location")
			.replace("export default", ";"),
		library: new Uint8Array(await readFile(libraryFile)).buffer,
		lock: { info: JSON.parse(String(await read("pyodide-lock.json"))).info, packages: {} },
	};
}

/** Removes the globals that browsers lack, and by which Pyodide detects Node. */
export function hideNode(): void {
	for (const name of ["process", "Buffer"]) Reflect.deleteProperty(globalThis, name);
}

/** The snapshot's large buffers, which are transferred between threads instead of being copied. */
export function buffersOf({ memory, library }: PythonSnapshot): ArrayBuffer[] {
	return [memory.buffer, library];
}

/**
 * Starts an interpreter from a snapshot. Call hideNode() first. The interpreter does not need the snapshot's buffers
 * afterwards.
 */
export async function startFromSnapshot(snapshot: PythonSnapshot): Promise<Pyodide> {
	const { folder, module, library, lock, memory, codeCache } = snapshot;
	const glue = new Script(`"use strict";${snapshot.glue}`, { filename: "pyodide.asm.mjs", cachedData: codeCache });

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
	const interpreter = await loadPyodide({
		...PYODIDE_OPTIONS,
		...output,
		_loadSnapshot: memory,
		createPyodideModule: glue.runInThisContext(),
		indexURL: folder,
		lockFileContents: lock,
	});

	snapshot.codeCache ??= glue.createCachedData();
	return interpreter;
}
