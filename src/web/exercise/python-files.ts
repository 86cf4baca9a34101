// Loads the MicroPython interpreter, a script and a WebAssembly module, when the visitor first chooses Python. The page passes both on to its workers.
import type { Language } from "./functions.ts";
import type { PythonFiles } from "./load-function.ts";

let files: Promise<PythonFiles> | undefined;

/** null for JavaScript, which needs no files. */
export async function loadInterpreter(language: Language): Promise<PythonFiles | null> {
	if (language !== "py") return null;
	files ??= loadFiles();
	// After a failure the next request tries again.
	files.catch(() => void (files = undefined));
	return files;
}

/** Loads micropython.js from the page's folder. It defines a global that holds both files, gzipped and in base64 (see vite.config.ts). */
async function loadFiles(): Promise<PythonFiles> {
	const element = document.createElement("script");
	element.src = "micropython.js";
	await new Promise((resolve, reject) => {
		element.addEventListener("load", resolve);
		element.addEventListener("error", () =>
			reject(new Error("Python needs the file micropython.js, which could not be loaded. `gimps-node page` writes it next to the page")),
		);
		document.head.append(element);
	});
	const { MICROPYTHON: packed } = globalThis as unknown as { readonly MICROPYTHON: Readonly<Record<keyof PythonFiles, string>> };
	return { script: await unpack(packed.script, "text/javascript"), wasm: await unpack(packed.wasm, "application/wasm") };
}

function unpack(base64: string, type: string): Promise<Blob> {
	const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
	const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
	return new Response(stream, { headers: { "content-type": type } }).blob();
}
