// Loads the files of the Python interpreter when the visitor first chooses Python. The exercise page passes them on to
// its workers, which unpack and start them (start-pyodide.ts).
import type { Language } from "../../../teaching/exercise/languages.ts";

/** The contents of pyodide.js, which src/build/pack-python.js writes. */
export interface PythonFiles {
	/**
	 * The interpreter's files by name, either gzipped and base64-encoded or already unpacked. Blobs are avoided, because
	 * WebKit workers cannot read them on a page opened from disk.
	 */
	readonly files: Readonly<Record<string, string | ArrayBuffer>>;
	readonly lock: object;
	/** A snapshot of a started interpreter's memory, from which Python starts faster (start-pyodide.ts). */
	readonly snapshot?: Uint8Array;
}

/** Thrown if Python could not be loaded or started. That is not the fault of the visitor's code. */
export class InterpreterError extends Error {
	override readonly name = "InterpreterError";
}

const FILE = "pyodide.js";

let files: Promise<PythonFiles> | undefined;

/** Loads a language's interpreter files; null for JavaScript, which needs none. Rejects with an InterpreterError. */
export async function loadInterpreter(language: Language): Promise<PythonFiles | null> {
	if (language !== "py") return null;
	files ??= loadFiles();
	// Don't cache a failure, so that the next call tries to load the files again.
	files.catch(() => {
		files = undefined;
	});
	return files;
}

async function loadFiles(): Promise<PythonFiles> {
	const element = document.createElement("script");
	element.src = FILE;
	await new Promise((resolve) => {
		element.addEventListener("load", resolve);
		element.addEventListener("error", resolve);
		document.head.append(element);
	});

	// The global is missing if loading failed, or if pyodide.js is truncated or not our build.
	const { GIMPS_NODE_PYTHON: loaded } = globalThis as { readonly GIMPS_NODE_PYTHON?: PythonFiles };
	if (loaded !== undefined) return loaded;

	const remedy =
		location.protocol === "file:"
			? "`gimps-node page` writes it next to this HTML file"
			: "Check the connection, and try again";
	throw new InterpreterError(`Python needs the file ${FILE}, which could not be loaded. ${remedy}`);
}
