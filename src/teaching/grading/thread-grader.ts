// Grades submissions for the commands, one at a time, in threads (grading-thread.ts). A thread that
// loops, exits or runs out of memory costs only its own submission's grade. JavaScript gets a new
// thread each time. Python takes seconds to start, so its thread is kept as long as it answers.
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { fieldsOf } from "../../common/schema.ts";
import type { Job } from "./grade-submission.ts";
import { failureReport, type Report } from "./report.ts";
import type { Submission, Unreadable } from "./submissions.ts";
import { supervise, type WorkerListener } from "./supervise.ts";

const THREAD = new URL(`./grading-thread${extname(import.meta.url)}`, import.meta.url);
const MAX_HEAP_MIB = 512;
/** Code that waits uses no processor time, so this share of the real time counts at least. */
const MIN_SHARE_OF_REAL_TIME = 0.1;

export class ThreadGrader {
	#pythonThread: Worker | undefined;

	/** One call at a time. Rejects with a GradingError. */
	grade(submission: Submission | Unreadable): Promise<Report> {
		return this.#run(submission, /* wantsHints */ false);
	}

	/**
	 * Hints come from experiments on changed copies of the code, which are slow and may hang. So they
	 * get a run of their own, which cannot change the verdict.
	 */
	async withHints(submission: Submission | Unreadable, report: Report): Promise<Report> {
		if (!Object.values(report.statuses).includes("fails")) return report;
		return { ...report, hints: (await this.#run(submission, /* wantsHints */ true)).hints };
	}

	async #run(submission: Submission | Unreadable, wantsHints: boolean): Promise<Report> {
		if ("reason" in submission) return failureReport(submission.file, submission.reason);
		const isPython = submission.language === "py";
		const thread = (isPython ? this.#pythonThread : undefined) ?? startThread();
		if (isPython) this.#pythonThread = undefined;
		let hasAnswered = false;
		thread.on("message", (message) => (hasAnswered = fieldsOf(message)["type"] === "findings"));
		try {
			return await supervise(submission, (listener) => send(thread, { submission, wantsHints }, listener), stopwatch());
		} finally {
			for (const event of ["message", "error", "exit"]) thread.removeAllListeners(event);
			thread.on("error", () => {});
			if (isPython && hasAnswered) this.#keep(thread);
			else void thread.terminate();
		}
	}

	#keep(thread: Worker): void {
		this.#pythonThread = thread;
		thread.unref();
		thread.once("exit", () => (this.#pythonThread = undefined));
	}
}

function startThread(): Worker {
	// With the first two options, what the student's code writes is not mixed into the report.
	return new Worker(THREAD, { stdout: true, stderr: true, resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MIB } });
}

function send(thread: Worker, job: Job, { onMessage, onCrash }: WorkerListener): void {
	thread.on("message", onMessage);
	thread.on("error", (error: unknown) => onCrash(error instanceof Error ? error.message : String(error)));
	thread.on("exit", (code) => onCrash(`it exited with code ${code}`));
	thread.postMessage(job, []);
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
