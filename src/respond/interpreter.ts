// Starts Pyodide, the Python interpreter, in Node.
import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { attempt } from "../common/attempt.ts";
import { waitForBuiltFile } from "../platform/built-files.ts";
import { type Pyodide, PYODIDE_OPTIONS } from "./python/python-respond.ts";
import type { PyodideFiles } from "./respond-mounts.ts";
import { howToBuild, howToInstallOptionalPackages } from "../platform/install-advice.ts";

/** Our build of Python's standard library. The relative path works from both src/ and dist/. */
const PYTHON_LIBRARY = new URL("../../dist/python/python_stdlib.zip", import.meta.url);

/**
 * Starts Pyodide, with its output sent to `print`. Rejects with a message for the user if Python is not installed or
 * not built.
 */
export async function startInterpreter(
	print: (line: string) => void,
): Promise<Pyodide & { readonly FS: PyodideFiles }> {
	const { folder, libraryFile } = await locatePython();
	const { loadPyodide } = await import(`${folder}pyodide.mjs`);
	return loadPyodide({ ...PYODIDE_OPTIONS, stdLibURL: libraryFile, stdout: print, stderr: print });
}

/**
 * Returns the URL of Pyodide's folder, and the path of our standard library. Rejects with a message for the user if
 * either is missing.
 */
export async function locatePython(): Promise<{ readonly folder: string; readonly libraryFile: string }> {
	const main = attempt(() => createRequire(import.meta.url).resolve("pyodide"), null);
	if (main === null) {
		throw new Error(`Python needs the optional package pyodide: ${howToInstallOptionalPackages()}`);
	}
	if (!(await waitForBuiltFile(PYTHON_LIBRARY))) {
		throw new Error(`Python support has not been built: ${howToBuild()}`);
	}
	return { folder: new URL(".", pathToFileURL(main)).href, libraryFile: fileURLToPath(PYTHON_LIBRARY) };
}
