// Turns a student's code, in any of the languages, into callable functions. The code's clock and
// randomness are those of the node that calls it, so that every run is reproducible, and what it
// prints is collected.
import { type Folder, type Pyodide, Python } from "../../daemon/respond/python/python-respond.ts";
import type { TimeLimitDependencies } from "../../daemon/respond/python/time-limit.ts";
import type { Helpers } from "../../daemon/respond/link.ts";
import { loadWithBlanks } from "./blanks.ts";
import {
	type LoadedFunction,
	noteWrongValue,
	print,
	PYTHON_FILE,
	takePrinted,
	takeWrongValues,
} from "./loaded-function.ts";

/** What runs the code, with the other files that it may import. */
export type Runtime =
	| { readonly language: "js"; readonly helpers?: Helpers }
	| { readonly language: "py"; readonly python: Python; readonly folder?: Folder | undefined };

export function createPython(
	interpreter: Pyodide,
	timing: Pick<TimeLimitDependencies, "onBusy" | "readUsage">,
): Python {
	return new Python(interpreter, { now: Date.now, print, onWrongValue: noteWrongValue, ...timing });
}

/** Rejects if the code has a syntax error, throws while it is loaded, or defines no function. */
export async function loadCode(code: string, runtime: Runtime): Promise<LoadedFunction> {
	takePrinted();
	takeWrongValues();
	const respond = await loadWithBlanks({ code, language: runtime.language }, async (text) => {
		if (runtime.language === "py") return runtime.python.load(text, PYTHON_FILE, runtime.folder);
		// The TypeScript compiler is large, and each graded Python file would have to load it again.
		const { loadJavaScript } = await import("./load-javascript.ts");
		return loadJavaScript(text, runtime.helpers);
	});
	return { respond, takePrinted, takeWrongValues };
}
