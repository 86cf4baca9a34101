// Loads the files of the Python interpreter when the visitor first chooses Python. The exercise page
// passes them on to its workers, which unpack and start them (start-pyodide.ts).
import type { Language } from "../../teaching/exercise/languages.ts";

/** The contents of pyodide.js, which src/build/pack-python.js writes. */
export interface PythonFiles {
	/** By name: gzipped and in base64, or already unpacked. No Blobs: in WebKit, a worker of a page from the disk cannot read them. */
	readonly files: Readonly<Record<string, string | ArrayBuffer>>;
	readonly lock: object;
	/** The memory of an interpreter that has started (start-pyodide.ts). */
	readonly snapshot?: Uint8Array;
}

/** Python could not be loaded or started. That is not the fault of the visitor's code. */
export class InterpreterError extends Error {
	override readonly name = "InterpreterError";
}

const FILE = "pyodide.js";

let files: Promise<PythonFiles> | undefined;

/** null for JavaScript, which needs no files. Rejects with an InterpreterError. */
export async function loadInterpreter(language: Language): Promise<PythonFiles | null> {
	if (language !== "py") return null;
	files ??= loadFiles();
	// After a failure the next request tries again.
	files.catch(() => void (files = undefined));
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
	// The global is also missing if the file is somebody else's, or was cut off.
	const { GIMPS_NODE_PYTHON: loaded } = globalThis as { readonly GIMPS_NODE_PYTHON?: PythonFiles };
	if (loaded !== undefined) return loaded;
	const remedy =
		location.protocol === "file:"
			? "`gimps-node page` writes it next to this HTML file"
			: "Check the connection, and try again";
	throw new InterpreterError(`Python needs the file ${FILE}, which could not be loaded. ${remedy}`);
}
