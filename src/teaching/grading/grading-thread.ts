// The thread in which a command grades submissions (thread-grader.ts). Python sees none of this
// machine's files here, as in the page. That keeps the verdicts equal, but it is not a sandbox.
import { Script } from "node:vm";
import { parentPort } from "node:worker_threads";
import { createPython } from "../exercise/load-code.ts";
import type { Python } from "../../respond/python/python-respond.ts";
import { startInterpreter } from "../../respond/interpreter.ts";
import { toCommonJs } from "../../respond/link.ts";
import { gradeSubmission, type Job } from "./grade-submission.ts";

let python: Python | undefined;

// A browser ignores a promise that the student's code has left rejected.
process.on("unhandledRejection", () => {});
parentPort!.on("message", (job: Job) => {
	// The page has neither of these. Pyodide needs them, and has a thread of its own.
	if (job.submission.language === "js") {
		for (const name of ["process", "Buffer"]) Reflect.deleteProperty(globalThis, name);
	}
	gradeSubmission(job, {
		startPython,
		post: (message) => parentPort!.postMessage(message, []),
		findSyntaxErrorLine,
	}).catch((error: unknown) => parentPort!.postMessage({ type: "broken", reason: String(error) }, []));
});

/** A submission may have crashed the interpreter before. */
async function startPython(): Promise<Python> {
	if (python === undefined || python.isBroken) python = createPython(await startInterpreter(() => {}));
	return python;
}

/** V8 names the line of a syntax error in a script, but not in a module. */
function findSyntaxErrorLine(code: string): number | null {
	try {
		void new Script(`() => {${toCommonJs(code, "file")}\n}`, { filename: "file" });
		return null;
	} catch (error) {
		return Number(/^file:(\d+)/.exec((error as Error).stack ?? "")?.[1]) || null;
	}
}
