// The side of grading that runs in a worker, together with the student's code: a thread of a
// command, or a Web Worker of the page. supervise.ts is the other side.
import { evaluate } from "../exercise/evaluate.ts";
import { feedbackOn } from "../exercise/feedback.ts";
import { loadCode, type Runtime } from "../exercise/load-code.ts";
import type { CallInput } from "../exercise/program.ts";
import type { Python } from "../../respond/python/python-respond.ts";
import type { Findings } from "./report.ts";
import type { Submission } from "./submissions.ts";

export interface Job {
	readonly submission: Submission;
	/** Hints need experiments on the code, which take up to some seconds. */
	readonly wantsHints: boolean;
}

export type WorkerMessage =
	/** The student's code is entered. `call` is null while its file is loaded. */
	| { readonly type: "calling"; readonly call: CallInput | null }
	| { readonly type: "findings"; readonly findings: Partial<Findings> }
	/** The worker has failed through no fault of the submission. */
	| { readonly type: "broken"; readonly reason: string };

interface Dependencies {
	readonly startPython: () => Promise<Python>;
	readonly post: (message: WorkerMessage) => void;
	/** Finds a JavaScript syntax error for which the engine has named no line. */
	readonly findSyntaxErrorLine?: (code: string) => number | null;
}

export async function gradeSubmission({ submission, wantsHints }: Job, dependencies: Dependencies): Promise<void> {
	const { startPython, post, findSyntaxErrorLine } = dependencies;
	const { code, language, helpers } = submission;
	let runtime: Runtime = { language: "js", helpers };
	if (language === "py") {
		try {
			const python = await startPython();
			runtime = { language, python, folder: python.startAfresh(helpers) };
		} catch (error) {
			return post({ type: "broken", reason: (error as Error).message || String(error) });
		}
	}
	const onCall = (call: CallInput | null): void => post({ type: "calling", call });
	const outcome = await evaluate({
		task: "exercise",
		code,
		language,
		load: (text) => {
			onCall(null);
			return loadCode(text, runtime);
		},
		observer: { onCall, onReturn: () => {} },
		skips: wantsHints ? ["simulation"] : ["simulation", "repair"],
	});
	const {
		tone,
		title,
		line = null,
		rows = [],
		printed = [],
		advice = "",
		hints = [],
		offer,
	} = feedbackOn(outcome, submission);
	const details = rows.map(({ label, text, fields = [] }) => ({
		label,
		text: fields.length === 0 ? text : `${text} [${fields.join(", ")}]`,
	}));
	if (printed.length > 0) details.push({ label: "Printed", text: printed.join("\n") });
	if (offer?.type === "move") {
		details.push({ label: "To do", text: `Rename the file: its code belongs in a .${offer.language} file.` });
	} else if (advice !== "") details.push({ label: "To do", text: advice });
	const isUnplaced = outcome.type === "load-error" && line === null && language === "js";
	const findings = {
		...(outcome.type === "result" && { statuses: outcome.statuses }),
		isError: tone === "error",
		title: title.replace(/^Line \d+: /, ""),
		line: isUnplaced ? (findSyntaxErrorLine?.(code) ?? null) : line,
		details,
		hints: wantsHints ? [...hints] : [],
	};
	post({ type: "findings", findings });
}
