// Grades submissions for the CLI, one at a time, in a child process for each language (grading-process.ts). A thread
// alone would not do: it cannot be stopped inside a built-in function, and some failed allocations abort its whole
// process. With a child process, either failure affects only one submission.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Language } from "../exercise/languages.ts";
import type { Job } from "./grade-submission.ts";
import type { ProcessMessage } from "./grading-process.ts";
import { OUT_OF_MEMORY } from "./limits.ts";
import { notGradedReport, type Report } from "./report.ts";
import type { Submission, Unreadable } from "./submissions.ts";
import { GradingError, gradeWith, type Run, stoppedRun } from "./supervise.ts";
import { isV8Flag } from "../../platform/v8-flags.ts";

const MAIN = new URL(`./grading-process${extname(import.meta.url)}`, import.meta.url);
const PACKAGE = fileURLToPath(new URL("../../../", import.meta.url));
/**
 * V8's flags for each language's grading process. Python's threads are too short-lived to repay much optimization, so
 * JavaScript is not optimized there, and a function of the interpreter only once it has run for a while.
 */
const FLAGS = {
	js: [],
	py: ["--no-opt", "--no-maglev", "--wasm-tiering-budget=200000000", "--min-semi-space-size=16"],
};
/** What V8 prints before it aborts for lack of memory. */
const FAILED_ALLOCATION = /out of memory|invalid (\w+ )?(size|length)/i;

export class Grader {
	readonly #processes = new Map<Language, ChildProcess>();

	/**
	 * Grades one submission. Calls must not overlap. Rejects with a GradingError. `signal` ends the check early, with a
	 * meaningless report, and keeps the child process ready for the next one.
	 */
	grade(submission: Submission | Unreadable, signal?: AbortSignal): Promise<Report> {
		return gradeWith(submission, (job) => this.#run(job, signal));
	}

	/**
	 * Ends the child processes, which cuts short a call in progress. Later calls start new ones. Without this call they
	 * end when this process does.
	 */
	async close(): Promise<void> {
		const children = [...this.#processes.values()];
		this.#processes.clear();
		await Promise.all(children.map(end));
	}

	async #run(job: Job, signal?: AbortSignal): Promise<Run> {
		const { language } = job.submission;
		let child = this.#processes.get(language);
		if (child?.connected !== true) {
			child = fork(MAIN, {
				execArgv: [...permissionFlags(), ...FLAGS[language].filter(isV8Flag)],
				stdio: ["ignore", "ignore", "pipe", "ipc"],
			});
			this.#processes.set(language, child);
		}

		let run: Run | undefined;
		try {
			keepAlive(child, true);
			run = await runIn(child, job, signal);
			return run;
		} finally {
			if (run?.isReusable === true) {
				keepAlive(child, false);
			} else {
				this.#processes.delete(language);
				await end(child);
			}
		}
	}
}

/**
 * Node's permission flags. Even code that gains access to Node's modules can read only this package and its
 * dependencies, and cannot leave files or processes behind for later submissions. The package's top folder is left out,
 * because a clone may hold grades and submissions.
 */
export function permissionFlags(): string[] {
	const own = ["package.json", "src", "dist"].map((name) => join(PACKAGE, name));
	const dependencies = createRequire(import.meta.url).resolve.paths("pyodide") ?? [];
	const paths = [...own, ...dependencies].filter(existsSync).flatMap((path) => [path, realpathSync(path)]);
	// Yarn's Plug'n'Play loads packages from archives anywhere on the disk.
	const readable = "pnp" in process.versions ? ["*"] : [...new Set(paths)];
	return ["--permission", ...readable.map((path) => `--allow-fs-read=${path}`), "--allow-worker", "--no-warnings"];
}

function runIn(child: ChildProcess, job: Job, abandoned?: AbortSignal): Promise<Run> {
	const { promise, resolve, reject } = Promise.withResolvers<Run>();
	let running: unknown;
	let isOutOfMemory = false;
	const onOutput = (text: Buffer): void => {
		isOutOfMemory ||= FAILED_ALLOCATION.test(String(text));
	};

	const onMessage = (message: ProcessMessage): void => {
		if (message.type === "entered") running = message.call;
		else if (message.type === "done") resolve(message.run);
		else if (message.type === "broken") reject(new GradingError(message.reason));
	};

	const onError = ({ message }: Error): void => reject(new GradingError(`the checker did not start: ${message}`));
	const onClose = (code: number | null, signal: string | null): void => {
		const ending = `its process exited with ${signal ?? `code ${code}`}`;
		if (running === undefined) return onError(new Error(ending));
		const { file } = job.submission;
		if (isOutOfMemory) {
			resolve(stoppedRun(file, running, OUT_OF_MEMORY));
		} else {
			// Don't blame the submission: the process may have been killed from outside, for example when memory ran low.
			const report = notGradedReport(file, `The check was cut short: ${ending}.`);
			resolve({ report, stoppedIn: null, isReusable: false });
		}
	};

	child.stderr?.on("data", onOutput);
	child.on("message", onMessage).on("error", onError).on("close", onClose);

	// Ignore a failure to send the job: the child's "error" or "close" event reports the cause.
	child.send(job, () => {});

	const abandon = (): void => {
		child.send("abandon", () => {});
	};

	if (abandoned?.aborted === true) abandon();
	abandoned?.addEventListener("abort", abandon);
	return promise.finally(() => {
		abandoned?.removeEventListener("abort", abandon);
		child.stderr?.off("data", onOutput);
		child.off("message", onMessage).off("error", onError).off("close", onClose);
	});
}

/** Sets whether the child keeps this process alive. An idle child must not prevent an exit. */
function keepAlive(child: ChildProcess, isNeeded: boolean): void {
	for (const handle of [child, child.channel, child.stderr]) {
		if (isNeeded) process.ref(handle);
		else process.unref(handle);
	}
}

async function end(child: ChildProcess): Promise<void> {
	child.ref();
	if (child.kill("SIGKILL")) await once(child, "exit");
}
