// Grades other people's code in the browser. Each submission runs in a new Web Worker, which has no access to files, to
// the grading page or to other submissions, and is terminated afterwards. A content security policy keeps it off the
// network; the worker refuses to run the code without one.
import type { Job } from "../../../teaching/grading/grade-submission.ts";
import { failureReport, type Report } from "../../../teaching/grading/report.ts";
import type { Submission, Unreadable } from "../../../teaching/grading/submissions.ts";
import { GradingError, gradeWith, type Run, supervise } from "../../../teaching/grading/supervise.ts";
import { loadInterpreter, type PythonFiles } from "../exercise/python-files.ts";
import type { Command } from "../exercise/worker.ts";
// oxlint-disable-next-line import/default -- Vite creates this module
import InlineWorker, { readSource } from "../exercise/worker.ts?worker&inline";
import type { SnapshotAnswer } from "./sandbox-worker.ts";
import { WorkerFrame } from "../exercise/worker-frame.ts";

/**
 * A Content-Security-Policy that allows only code that is in memory already. Workers inherit it, and it cannot be
 * withdrawn.
 */
const POLICY =
	"default-src 'none'; script-src blob: data: 'unsafe-inline' 'wasm-unsafe-eval'; worker-src blob:; style-src 'unsafe-inline'";
/**
 * The most time that one poll counts against a submission's time limit. A longer gap means that the browser held up the
 * timer, as in a hidden tab.
 */
const MAX_COUNTED_GAP_MS = 1_000;
const FRAME_ENDED = "The browser terminated the code, which usually means that it exceeded the memory limit.";

let idleFrame: WorkerFrame | undefined;
let latestInFrame: Promise<unknown> = Promise.resolve();
let locking: Promise<void> | undefined;
let snapshot: Promise<PythonFiles> | undefined;

/** Grades one submission. Rejects with a GradingError if the browser cannot grade, or Python cannot be loaded. */
export function gradeInSandbox(submission: Submission | Unreadable): Promise<Report> {
	return gradeWith(submission, async (job) => {
		await (locking ??= blockNetwork());
		const runJob = job.submission.language === "py" ? runPython : runJavaScript;
		const run = await runJob(job);
		// Retry once if the code had to be stopped: browsers do not report CPU time, so a busy machine can make correct
		// code time out.
		return run.stoppedIn === null ? run : runJob(job);
	});
}

/**
 * Runs a Python job in a new worker. Unlike JavaScript, it needs no sandboxed frame, because the worker itself limits
 * Python's memory.
 */
async function runPython(job: Job): Promise<Run> {
	const python = await (snapshot ??= makeSnapshot());
	const worker = new InlineWorker();
	return runInWorker(job, python, (command, port, onError) => {
		worker.addEventListener("error", (event) => {
			event.preventDefault();
			onError(event.message);
		});
		worker.postMessage(command, [port]);
	}).finally(() => worker.terminate());
}

/**
 * Queues a JavaScript job for a sandboxed frame. These jobs run one at a time, because all frames share a process, and
 * code that runs out of memory would crash it.
 */
function runJavaScript(job: Job): Promise<Run> {
	const run = latestInFrame.then(() => runInFrame(job));
	latestInFrame = run.catch(() => {});
	return run;
}

async function runInFrame(job: Job): Promise<Run> {
	const frame = idleFrame ?? new WorkerFrame();
	idleFrame = undefined;

	try {
		const run = await runInWorker(job, null, (command, port, onError) => {
			frame.startWorker(readSource(), { onError });
			frame.postMessage(command, [port]);
		});
		const isAlive = await frame.endWorker();
		if (isAlive && run.isReusable) idleFrame ??= frame;
		return isAlive || run.stoppedIn === null
			? run
			: { ...run, report: failureReport(job.submission.file, FRAME_ENDED) };
	} finally {
		if (idleFrame !== frame) frame.remove();
	}
}

async function runInWorker(
	job: Job,
	python: PythonFiles | null,
	startWorker: (command: Command, port: MessagePort, onError: (message: string) => void) => void,
): Promise<Run> {
	// Receive the results on a private channel, since the student's code can post messages on the worker's default one.
	const { port1, port2 } = new MessageChannel();
	let readAt = performance.now();
	const elapsedMs = (): number => {
		const before = readAt;
		readAt = performance.now();
		return Math.min(readAt - before, MAX_COUNTED_GAP_MS);
	};
	try {
		return await supervise(job.submission, {
			start: ({ onMessage, onCrash }) => {
				port1.addEventListener("message", ({ data }) => onMessage(data));
				port1.start();
				const command: Command = { type: "grade", job, python, port: port2 };
				startWorker(command, port2, (message) => onCrash(message || "the browser did not start a worker"));
			},
			elapsedMs,
		});
	} finally {
		port1.close();
	}
}

async function blockNetwork(): Promise<void> {
	// Load Python now, before the Content-Security-Policy blocks the network. A failure matters only if a submission
	// needs Python.
	await loadInterpreter("py").catch(() => {});
	const meta = Object.assign(document.createElement("meta"), { httpEquiv: "Content-Security-Policy", content: POLICY });
	document.head.append(meta);
}

/**
 * Starts Python once, in a worker that runs no student's code, and keeps a copy of its memory. The other workers start
 * from that, in a quarter of the time.
 */
async function makeSnapshot(): Promise<PythonFiles> {
	const python = await loadInterpreter("py").catch((error: Error) => {
		throw new GradingError(`${error.message}. Then reload the page`);
	});
	// Leave this worker running: as long as it lives, the browser reuses its compiled Python interpreter in the other
	// workers.
	const worker = new InlineWorker();
	const answer = await new Promise<SnapshotAnswer>((resolve) => {
		worker.addEventListener("message", ({ data }: MessageEvent<SnapshotAnswer>) => resolve(data));
		worker.addEventListener("error", ({ message }) => resolve({ reason: message }));
		worker.postMessage({ type: "snapshot", python: python! } satisfies Command, []);
	});
	if ("reason" in answer) throw new GradingError(`Python could not be started in this browser: ${answer.reason}`);
	return answer;
}
