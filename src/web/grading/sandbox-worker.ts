// What the exercise's worker (../exercise/worker.ts) does for the grading of files (sandbox.ts).
import { loadJavaScript } from "../../teaching/exercise/load-javascript.ts";
import { type Job, SubmissionChecker, type WorkerMessage } from "../../teaching/grading/grade-submission.ts";
import type { PythonFiles } from "../exercise/python-files.ts";
import { startPyodide, withSnapshot } from "../exercise/start-pyodide.ts";

export type SandboxCommand =
	| { readonly type: "snapshot"; readonly python: PythonFiles }
	| {
			readonly type: "grade";
			readonly job: Job;
			readonly python: PythonFiles | null;
			/** The private channel on which the worker posts its WorkerMessages. */
			readonly port: MessagePort;
	  };

export type SnapshotAnswer = PythonFiles | { readonly reason: string };

export async function executeInSandbox(command: SandboxCommand): Promise<void> {
	if (command.type === "snapshot") {
		return postMessage(await withSnapshot(command.python).catch((error: unknown) => ({ reason: String(error) })));
	}
	const { job, python, port } = command;
	// Bound now, so that code which replaces the method does not get hold of the port.
	const post: (message: WorkerMessage) => void = port.postMessage.bind(port);
	if (await canFetch()) {
		return post({ type: "broken", reason: "This browser cannot block network access for submissions" });
	}
	await new SubmissionChecker({ startInterpreter: () => startPyodide(python!), loadJavaScript, post }).check(job);
}

/**
 * Tests whether the Content-Security-Policy is missing. The policy forbids every fetch, so a data: URL tests it without
 * network traffic.
 */
function canFetch(): Promise<boolean> {
	return fetch("data:,").then(
		() => true,
		() => false,
	);
}
