// The thread in which a command grades submissions (grading-process.ts). Python sees none of this
// machine's files here, as in the page. That keeps the verdicts equal, but it is not a sandbox.
import { Script } from "node:vm";
import { parentPort } from "node:worker_threads";
import { startInterpreter } from "../../daemon/respond/interpreter.ts";
import { toCommonJs } from "../../daemon/respond/link.ts";
import { type Job, SubmissionChecker } from "./grade-submission.ts";

const exit = process.exit.bind(process);
const checker = new SubmissionChecker({
	startInterpreter: () => startInterpreter(() => {}),
	post: (message) => parentPort!.postMessage(message, []),
	findSyntaxErrorLine,
});

// A browser ignores a promise that the student's code has left rejected.
process.on("unhandledRejection", () => {});
parentPort!.on("message", (job: Job) => {
	if (job.submission.language === "py") return void checker.check(job);
	// The page has neither of these. Pyodide needs them, and has a thread of its own.
	for (const name of ["process", "Buffer"]) Reflect.deleteProperty(globalThis, name);
	// No timer of this submission may run while the next one is graded.
	void checker.check(job).then(() => exit());
});

/** V8 names the line of a syntax error in a script, but not in a module. */
function findSyntaxErrorLine(code: string): number | null {
	try {
		void new Script(`() => {${toCommonJs(code, "file")}\n}`, { filename: "file" });
		return null;
	} catch (error) {
		return Number(/^file:(\d+)/.exec((error as Error).stack ?? "")?.[1]) || null;
	}
}
