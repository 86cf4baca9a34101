// Starts Pyodide, the Python interpreter, in Node.
import { fileURLToPath } from "node:url";
import { waitForBuiltFile } from "../../platform/built-files.ts";
import { type Pyodide, PYODIDE_OPTIONS } from "./python/python-respond.ts";
import type { PyodideFiles } from "./respond-mounts.ts";

/** The path works from both src/ and dist/. */
const PYTHON_LIBRARY = new URL("../../../dist/python/python_stdlib.zip", import.meta.url);

/** Rejects with a message for the user if Python is not installed or not built. */
export async function startInterpreter(
	print: (line: string) => void,
): Promise<Pyodide & { readonly FS: PyodideFiles }> {
	// With the name in a variable, the program can be compiled without this optional package.
	const name: string = "pyodide";
	const { loadPyodide } = await import(name).catch(() => {
		throw new Error(`Python needs the optional package ${name}: install it with npm install --include=optional`);
	});
	if (!(await waitForBuiltFile(PYTHON_LIBRARY))) {
		throw new Error("Python is not built yet: run `npm run build` in the project's folder");
	}
	return loadPyodide({ ...PYODIDE_OPTIONS, stdLibURL: fileURLToPath(PYTHON_LIBRARY), stdout: print, stderr: print });
}
