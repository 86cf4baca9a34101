// Turns the code that a visitor wrote, in JavaScript or Python, into callable functions. Runs in a
// worker. In both languages the code's clock and randomness are those of the node that calls it, so
// that a simulation is reproducible, and what it prints is collected for the page.
import { Python } from "../../teaching/python/python-respond.ts";
import { loadWithBlanks } from "../../teaching/exercise/blanks.ts";
import { loadJavaScript } from "../../teaching/exercise/load-javascript.ts";
import { type LoadedFunction, print, PYTHON_FILE, takePrinted } from "../../teaching/exercise/loaded-function.ts";
import { InterpreterError, type PythonFiles } from "./python-files.ts";
import { startPyodide } from "./start-pyodide.ts";

export interface Source {
	readonly code: string;
	/** null if the code is in JavaScript. */
	readonly python: PythonFiles | null;
}

/** While Python is busy, the caller gets a heartbeat this often. */
const HEARTBEAT_INTERVAL_MS = 100;

let python: Promise<Python> | undefined;
let sendHeartbeat = (): void => {};

/**
 * Rejects if the code has a syntax error, throws while it is loaded, or defines no function, and
 * with an InterpreterError if Python cannot be started. Calls `onHeartbeat` just before it runs the
 * code, and whenever Python is busy within its time limit.
 */
export async function loadFunction(
	{ code, python: files }: Source,
	onHeartbeat = (): void => {},
): Promise<LoadedFunction> {
	const interpreter = files && (await usablePython(files));
	sendHeartbeat = onHeartbeat;
	onHeartbeat();
	takePrinted();
	const respond =
		interpreter === null
			? await loadWithBlanks({ code, language: "js" }, loadJavaScript)
			: await loadWithBlanks({ code, language: "py" }, (text) => interpreter.load(text, PYTHON_FILE));
	return { respond, takePrinted };
}

async function usablePython(files: PythonFiles): Promise<Python> {
	try {
		python ??= startPython(files);
		if ((await python).isBroken) python = startPython(files);
		return await python;
	} catch (error) {
		python = undefined;
		throw new InterpreterError(`Python could not be started in this browser: ${String(error)}`, { cause: error });
	}
}

async function startPython(files: PythonFiles): Promise<Python> {
	let heartbeatAt = 0;
	const onBusy = (): void => {
		if (Date.now() - heartbeatAt < HEARTBEAT_INTERVAL_MS) return;
		heartbeatAt = Date.now();
		sendHeartbeat();
	};
	return new Python(await startPyodide(files), { now: Date.now, print, onBusy });
}
