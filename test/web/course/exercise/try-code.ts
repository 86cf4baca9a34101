// Evaluates a student's code as the page's worker does, without a browser.
import { fileURLToPath } from "node:url";
import { loadPyodide } from "pyodide";
import type { UserRespond } from "../../../../src/respond/core/custom-respond.ts";
import { PYODIDE_OPTIONS, type Python } from "../../../../src/respond/python/python-respond.ts";
import { evaluate, type Outcome } from "../../../../src/teaching/exercise/evaluate.ts";
import { type Feedback, feedbackOn } from "../../../../src/teaching/exercise/feedback.ts";
import type { Task } from "../../../../src/teaching/exercise/functions.ts";
import type { Language } from "../../../../src/teaching/exercise/languages.ts";
import { loadJavaScript } from "../../../../src/teaching/exercise/load-javascript.ts";
import { createPython, loadSource } from "../../../../src/teaching/exercise/load-source.ts";
import { isFullSweep, isLong } from "../../../helpers/long.ts";

/** Python takes many times as long. */
export const LANGUAGES: readonly Language[] = isLong ? ["js", "py"] : ["js"];
export const NO_OBSERVER = { onCall: (): void => {}, onReturn: (): void => {} };

let pyodide: ReturnType<typeof loadPyodide> | undefined;
let python: Promise<Python> | undefined;

export async function load(code: string, language: Language): Promise<UserRespond> {
	if (language === "js") return loadSource({ code, language }, loadJavaScript);

	const started = await (python ??= startPython());
	return loadSource({ code, language }, (text) => started.load(text, "respond.py"));
}

export function interpreter(): ReturnType<typeof loadPyodide> {
	const stdLibURL = fileURLToPath(new URL("../../../../dist/python/python_stdlib.zip", import.meta.url));
	return (pyodide ??= loadPyodide({ ...PYODIDE_OPTIONS, stdLibURL }));
}

async function startPython(): Promise<Python> {
	const started = createPython(await interpreter());
	// A busy machine must not make a call look endless.
	started.timeoutMs = 60_000;
	return started;
}

export interface Tried {
	readonly outcome: Outcome;
	readonly feedback: Feedback;
	/** All that the panel says, with all hints. */
	readonly text: string;
}

export async function tryCode(
	code: string,
	language: Language,
	task: Task = "exercise",
	isSimulated = true,
): Promise<Tried> {
	const outcome = await evaluate({
		task,
		code,
		language,
		load: (text) => load(text, language),
		observer: NO_OBSERVER,
		isSimulated,
	});
	const feedback = feedbackOn(outcome, { code, language });
	const { title, rows = [], printed = [], advice = "", hints = [] } = feedback;
	return {
		outcome,
		feedback,
		text: [title, ...rows.map((row) => `${row.label}: ${row.text}`), ...printed, advice, ...hints].join("\n"),
	};
}

/**
 * Like tryCode(), for a test of the rules and their hints. These do not depend on the simulated network, which in
 * Python takes most of the time and so runs only in the full sweeps.
 */
export function tryRules(code: string, language: Language): Promise<Tried> {
	return tryCode(code, language, "exercise", language === "js" || isFullSweep);
}

/** Replaces text that must be there. */
export function change(code: string, ...changes: readonly (readonly [from: string, to: string])[]): string {
	return changes.reduce((text, [from, to]) => {
		if (!text.includes(from)) throw new Error(`the code has no ${from}`);
		return text.replace(from, () => to);
	}, code);
}
