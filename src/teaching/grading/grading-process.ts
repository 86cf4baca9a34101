// The child process in which the CLI grades the submissions of one language (grader.ts). Their code runs in a thread
// (grading-thread.ts), while the main thread watches its time and memory. Each job gets a new thread, which has ended
// before the next one starts.
import { extname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { startWorkClock } from "../../respond/work-clock.ts";
import type { Job } from "./grade-submission.ts";
import type { ThreadData } from "./grading-thread.ts";
import { buffersOf, type PythonSnapshot, readSnapshot } from "./python-snapshot.ts";
import { MAX_MEMORY_MIB } from "./limits.ts";
import { GradingError, type Run, supervise, type WorkerListener } from "./supervise.ts";

export type ProcessMessage =
	/** Lets the parent tell which call was running if this process dies. */
	| { readonly type: "entered"; readonly call: unknown }
	| { readonly type: "done"; readonly run: Run }
	| { readonly type: "broken"; readonly reason: string };

const THREAD = new URL(`./grading-thread${extname(import.meta.url)}`, import.meta.url);
/**
 * The most memory that this process may still hold after grading a submission. If it holds more, the parent replaces
 * it.
 */
const OWN_BYTES = 384 * 2 ** 20;
/**
 * A thread's total memory limit. It covers what the JavaScript and Python heap limits miss, such as typed arrays and
 * Python's files.
 */
const MAX_THREAD_BYTES = (MAX_MEMORY_MIB + 256) * 2 ** 20;
/**
 * How long to wait for a grading thread to terminate. A thread that is stuck in a built-in function cannot be
 * terminated, so after this time the parent kills the whole process.
 */
const THREAD_END_TIMEOUT_MS = 2_000;
const MEMORY_POLL_INTERVAL_MS = 50;

let snapshot: PythonSnapshot | undefined;
/** Whether the parent no longer needs the result of the current job. */
let isAbandoned = false;

// Ignore Ctrl-C, which the parent handles. When the parent disconnects, exit by SIGKILL, because process.exit() would
// wait for a stuck thread.
process.on("SIGINT", () => {});
process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
process.on("message", (job: Job | "abandon") => {
	isAbandoned = job === "abandon";
	if (job === "abandon") return;
	grade(job).then(
		(run) => send({ type: "done", run }),
		(error: unknown) => send({ type: "broken", reason: error instanceof GradingError ? error.message : String(error) }),
	);
});

function send(message: ProcessMessage): void {
	process.send!(message, () => {});
}

async function grade(job: Job): Promise<Run> {
	if (job.submission.language === "py") {
		snapshot ??= await readSnapshot().catch(({ message }: Error) => Promise.reject(new GradingError(message)));
	}

	const maxResidentBytes = process.memoryUsage.rss() + MAX_THREAD_BYTES;
	const thread = startThread({ job, snapshot });
	if (snapshot !== undefined) thread.once("message", (returned: PythonSnapshot) => (snapshot = returned));

	let hasEntered = false;
	let timer: NodeJS.Timeout | undefined;
	const start = ({ onMessage, onCrash, onOutOfMemory }: WorkerListener): void => {
		timer = setInterval(() => {
			if (process.memoryUsage.rss() > maxResidentBytes) onOutOfMemory();
			// End an abandoned job as if it had finished, but only after the thread has handed Python's snapshot back.
			if (isAbandoned && hasEntered) onMessage({ type: "findings", findings: {} });
		}, MEMORY_POLL_INTERVAL_MS);
		thread.on("message", onMessage);
		thread.on("error", (error: unknown) => {
			if (!(error instanceof Error)) onCrash(String(error));
			else if ((error as NodeJS.ErrnoException).code === "ERR_WORKER_OUT_OF_MEMORY") onOutOfMemory();
			else onCrash(error.message);
		});
		thread.on("exit", (code) => onCrash(`it exited with code ${code}`));
	};

	const onEnter = (call: unknown): void => {
		hasEntered = true;
		send({ type: "entered", call });
	};

	const run = await supervise(job.submission, { start, elapsedMs: startWorkClock(() => process.cpuUsage()), onEnter });
	clearInterval(timer);

	const hasEnded =
		run.isReusable && (await Promise.race([thread.terminate().then(() => true), sleep(THREAD_END_TIMEOUT_MS, false)]));
	return { ...run, isReusable: hasEnded && process.memoryUsage.rss() < OWN_BYTES };
}

function startThread(workerData: ThreadData): Worker {
	const python = workerData.snapshot;
	return new Worker(THREAD, {
		workerData,
		transferList: python === undefined ? [] : buffersOf(python),
		env: {},
		// Keeps the output of the student's code separate from this process's output.
		stdout: true,
		stderr: true,
		resourceLimits: { maxOldGenerationSizeMb: MAX_MEMORY_MIB },
	});
}
