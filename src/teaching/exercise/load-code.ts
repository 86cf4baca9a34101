// Turns a student's code, in any of the languages, into callable functions. The code's clock and randomness are those
// of the node that calls it, so that every run is reproducible, and what it prints is collected.
import type { Python } from "../../respond/python/python-respond.ts";
import { loadJavaScript } from "./load-javascript.ts";
import { loadSource } from "./load-source.ts";
import { type LoadedFunction, PYTHON_FILE } from "./loaded-function.ts";

/** The language and interpreter for a student's code. */
export type Runtime = { readonly language: "js" } | { readonly language: "py"; readonly python: Python };

/**
 * Loads a student's code. Rejects if the code has a syntax error, throws while it is loaded, or defines no function.
 * Calls `onRun` just before the code runs, so that a time limit need not include a slow compilation.
 */
export function loadCode(code: string, runtime: Runtime, onRun?: () => void): Promise<LoadedFunction> {
	return loadSource({ code, language: runtime.language }, (text) => {
		if (runtime.language === "js") return loadJavaScript(text, {}, onRun);
		onRun?.();
		return runtime.python.load(text, PYTHON_FILE);
	});
}
