// The worker's side of grading in the browser (sandbox.ts is the page's side). It runs inside the exercise's Web Worker
// (../exercise/worker.ts), and either checks one submission or makes a snapshot of Python's memory.
import { checkSubmission, type Job, type WorkerMessage } from "../../../teaching/grading/grade-submission.ts";
import { loadInBrowser } from "../exercise/load-function.ts";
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
	// Bind postMessage before the student's code runs, so that it cannot capture the port by replacing that method.
	const post: (message: WorkerMessage) => void = port.postMessage.bind(port);
	if (await canFetch()) {
		return post({ type: "broken", reason: "This browser cannot block network access for submissions" });
	}
	await checkSubmission(job, { startInterpreter: () => startPyodide(python!), loadJavaScript: loadInBrowser, post });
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
