// The child process in which a command grades the submissions of one language (grader.ts). Their
// code runs in a thread (grading-thread.ts), while the main thread watches its time and memory.
// JavaScript gets a new thread each time. Python takes seconds to start, so its thread is kept.
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import type { Job } from "./grade-submission.ts";
import { MAX_MEMORY_MIB } from "./limits.ts";
import { GradingError, type Run, supervise, type WorkerListener } from "./supervise.ts";

export type ProcessMessage =
	/** Lets the parent tell which function was running if this process dies. */
	| { readonly type: "entered"; readonly name: string }
	| { readonly type: "done"; readonly run: Run }
	| { readonly type: "broken"; readonly reason: string };

const THREAD = new URL(`./grading-thread${extname(import.meta.url)}`, import.meta.url);
/** Code that waits uses no processor time, so this share of the real time counts at least. */
const MIN_SHARE_OF_REAL_TIME = 0.1;
/** What the process may need beside a submission: Node, Python and garbage. Above it, it is replaced. */
const OWN_BYTES = 384 * 2 ** 20;
/** Catches what the limits of the two heaps do not count, such as typed arrays and Python's files. */
const MAX_RESIDENT_BYTES = OWN_BYTES + MAX_MEMORY_MIB * 2 ** 20;
const MEMORY_POLL_INTERVAL_MS = 50;

let pythonThread: Worker | undefined;

// The parent decides what Ctrl-C means. process.exit() would wait for a thread that is stuck.
process.on("SIGINT", () => {});
process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
process.on("message", (job: Job) => {
	grade(job).then(
		(run) => send({ type: "done", run }),
		(error: unknown) => send({ type: "broken", reason: error instanceof GradingError ? error.message : String(error) }),
	);
});

function send(message: ProcessMessage): void {
	process.send!(message, () => {});
}

async function grade(job: Job): Promise<Run> {
	const thread = pythonThread ?? startThread();
	let timer: NodeJS.Timeout | undefined;
	const start = ({ onMessage, onCrash, onOutOfMemory }: WorkerListener): void => {
		timer = setInterval(() => {
			if (process.memoryUsage.rss() > MAX_RESIDENT_BYTES) onOutOfMemory();
		}, MEMORY_POLL_INTERVAL_MS);
		thread.on("message", onMessage);
		thread.on("error", (error: unknown) => {
			if (!(error instanceof Error)) onCrash(String(error));
			else if ((error as NodeJS.ErrnoException).code === "ERR_WORKER_OUT_OF_MEMORY") onOutOfMemory();
			else onCrash(error.message);
		});
		thread.on("exit", (code) => onCrash(`it exited with code ${code}`));
		thread.postMessage(job, []);
	};
	const onEnter = (name: string): void => send({ type: "entered", name });
	const run = await supervise(job.submission, { start, elapsedMs: stopwatch(), onEnter });
	clearInterval(timer);
	for (const event of ["message", "error", "exit"]) thread.removeAllListeners(event);
	thread.on("error", () => {});
	if (job.submission.language === "py") pythonThread = thread.once("exit", () => (pythonThread = undefined));
	return { ...run, isReusable: run.isReusable && process.memoryUsage.rss() < OWN_BYTES };
}

function startThread(): Worker {
	// With the first two options, what the student's code writes is not taken for this process's output.
	return new Worker(THREAD, { stdout: true, stderr: true, resourceLimits: { maxOldGenerationSizeMb: MAX_MEMORY_MIB } });
}

/** Measures processor time, so that a busy machine does not make a function look endless. */
function stopwatch(): () => number {
	let [usage, at] = [process.cpuUsage(), performance.now()];
	return () => {
		const { user, system } = process.cpuUsage(usage);
		const realMs = performance.now() - at;
		[usage, at] = [process.cpuUsage(), performance.now()];
		// Several threads together may use more than the real time, and a suspended laptop none.
		return Math.max(Math.min((user + system) / 1_000, realMs), MIN_SHARE_OF_REAL_TIME * Math.min(realMs, 1_000));
	};
}
