// Starts Pyodide in a worker, from the files that the main thread has passed to it (python-files.ts). Nothing is
// fetched. That needs undocumented Pyodide features, so its version is pinned.
import { type Pyodide, PYODIDE_OPTIONS, takeSnapshot } from "../../../respond/python/python-respond.ts";
import { importText } from "../../../respond/import-text.ts";
import type { PythonFiles } from "./python-files.ts";

export async function startPyodide(python: PythonFiles): Promise<Pyodide> {
	return start(python, python.snapshot === undefined ? {} : { _loadSnapshot: python.snapshot });
}

/** Returns the Python interpreter's files unpacked and with a memory snapshot, so that other workers start faster. */
export async function withSnapshot({ files: packed, lock }: PythonFiles): Promise<PythonFiles> {
	const files: Record<string, ArrayBuffer> = {};
	for (const [name, file] of Object.entries(packed)) files[name] = await unpack(file).arrayBuffer();
	return { files, lock, snapshot: takeSnapshot(await start({ files, lock }, { _makeSnapshot: true })) };
}

async function start({ files, lock }: PythonFiles, options: object): Promise<Pyodide> {
	const importFile = async (name: string) => importText(await unpack(files[name]!).text(), name);
	const { fetch } = globalThis;

	// Pyodide refuses to run in a classic worker, so hide importScripts, which is how it detects one. A module worker is
	// not an option: Chromium cannot load one from a blob on a page opened from disk.
	Object.assign(globalThis, { importScripts: undefined });
	// loadPyodide() cannot be given the files' bytes, so replace fetch() with a version that serves them from memory.
	Object.assign(globalThis, { fetch: async (url: URL) => unpack(files[url.pathname.split("/").at(-1)!]!) });
	try {
		const loadPyodide = (await importFile("pyodide.mjs"))["loadPyodide"] as (options: object) => Promise<Pyodide>;
		const createPyodideModule = (await importFile("pyodide.asm.mjs"))["default"];
		return await loadPyodide({
			...PYODIDE_OPTIONS,
			...options,
			indexURL: "file:///pyodide/",
			createPyodideModule,
			lockFileContents: lock,
		});
	} finally {
		Object.assign(globalThis, { fetch });
	}
}

/** Returns a file's unpacked content as a Response. The content type matters only for the WebAssembly module. */
function unpack(file: string | ArrayBuffer): Response {
	const headers = { "content-type": "application/wasm" };
	if (typeof file !== "string") return new Response(file, { headers });

	const text = atob(file);
	const bytes = new Uint8Array(text.length);
	for (let index = 0; index < text.length; index++) bytes[index] = text.charCodeAt(index);

	const stream = new Response(bytes).body!.pipeThrough(new DecompressionStream("gzip"));
	return new Response(stream, { headers });
}
