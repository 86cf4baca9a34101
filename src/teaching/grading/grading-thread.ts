// The thread in which a command grades one submission (grading-process.ts), or makes the snapshot
// of Python. The code finds what it would in the page, which keeps the verdicts equal.
import { Script } from "node:vm";
import { parentPort, workerData } from "node:worker_threads";
import { toCommonJs } from "../../daemon/respond/link.ts";
import { type Job, SubmissionChecker } from "./grade-submission.ts";
import { buffersOf, hideNode, makeSnapshot, type PythonSnapshot, startFromSnapshot } from "./python-snapshot.ts";

export interface ThreadData {
	/** Without a job, the thread makes the snapshot. */
	readonly job?: Job;
	readonly snapshot?: PythonSnapshot | undefined;
}

const { job, snapshot } = workerData as ThreadData;
const post = parentPort!.postMessage.bind(parentPort);

if (job === undefined) giveBack(await makeSnapshot());
else {
	// A browser ignores a promise that the student's code has left rejected.
	process.on("unhandledRejection", () => {});
	hideNode();
	const interpreter = snapshot && (await startFromSnapshot(snapshot));
	if (snapshot !== undefined) giveBack(snapshot);
	await new SubmissionChecker({ startInterpreter: async () => interpreter!, post, findSyntaxErrorLine }).check(job);
}

/** Moves the buffers out of this thread before any code of a student runs. That saves copying 40 MB. */
function giveBack(python: PythonSnapshot): void {
	post(python, buffersOf(python));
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
