// Runs the student's code in a Web Worker whenever it changes, one run at a time, and reports the outcome of the latest
// version. A worker whose heartbeats stop is terminated, but that does not prove a hang: the device may just be busy.
// So the code is run again, with the worker reporting the start and end of every call and of every load, which has a
// longer time limit. A hang is reported only if the worker goes silent again inside one of them.
import { LARGE_EXPONENTS } from "../../../teaching/exercise/program.ts";
import type { Outcome } from "../../../teaching/exercise/evaluate.ts";
import { FunctionWorker } from "./function-worker.ts";
import type { Task } from "../../../teaching/exercise/functions.ts";
import type { Language } from "../../../teaching/exercise/languages.ts";
import { loadInterpreter } from "./python-files.ts";
import type { Progress, Report } from "./worker.ts";

export interface Attempt {
	readonly task: Task;
	readonly code: string;
	readonly language: Language;
}

interface Run {
	readonly attempt: Attempt;
	/** Whether this is a rerun that locates a hang, in which the worker reports every call of the student's code. */
	readonly isTraced: boolean;
	/** The large primes on which the code has run out of time, which is no mistake (see Program.stoppedKinds). */
	readonly stoppedKinds: readonly string[];
	/** When the student's code began to run; null while the worker or Python is starting. */
	startedAt: number | null;
	/** In a traced run, the call of the student's code that has started but not returned. */
	openCall: Extract<Progress, { readonly type: "calling" }> | null;
}

const MAX_SILENCE_MS = 2_000;
/**
 * The run time after which a run is abandoned if the student has edited the code again. Python gets longer, because
 * abandoning a run means restarting the interpreter, which is slow.
 */
const MAX_OUTDATED_RUN_MS: Readonly<Record<Language, number>> = { js: 3_000, py: 15_000 };

type OutcomeListener = (outcome: Outcome, attempt: Attempt) => void;

export class Runner {
	readonly #onOutcome: OutcomeListener;
	readonly #worker = new FunctionWorker(MAX_SILENCE_MS, {
		onReport: (report) => void this.#handleReport(report),
		onSilence: () => this.#handleSilence(),
		onCrash: (reason) => this.#finish({ type: "page-error", reason }),
	});
	#current: Run | null = null;
	/** A newer version of the code, which waits for the current run to end. */
	#waiting: Attempt | null = null;

	constructor(onOutcome: OutcomeListener) {
		this.#onOutcome = onOutcome;
	}

	run(attempt: Attempt): void {
		if (this.#current === null) void this.#start(attempt);
		else this.#waiting = attempt;
	}

	close(): void {
		this.#current = this.#waiting = null;
		this.#worker.terminate();
	}

	async #start(attempt: Attempt, isTraced = false, stoppedKinds: Run["stoppedKinds"] = []): Promise<void> {
		const run: Run = { attempt, isTraced, stoppedKinds, startedAt: null, openCall: null };
		this.#current = run;
		this.#waiting = null;

		try {
			const python = await loadInterpreter(attempt.language);
			if (this.#current === run) {
				const source = { code: attempt.code, python };
				this.#worker.send({ type: "try", task: attempt.task, source, isTraced, stoppedKinds });
			}
		} catch (error) {
			this.#finish({ type: "page-error", reason: (error as Error).message });
		}
	}

	async #handleReport(report: Report): Promise<void> {
		const run = this.#current;
		if (run === null || report.type === "events") return;

		if (report.type === "heartbeat") {
			this.#handleHeartbeat(run);
		} else if (report.type === "calling") {
			run.openCall = report;
		} else if (report.type === "returned") {
			run.openCall = null;
		}
		// Python has timed out a long call. A busy device can cause that too, so run the code again before reporting a
		// hang.
		else if (report.type === "hang" && !run.isTraced && this.#waiting === null) {
			void this.#start(run.attempt, /* isTraced */ true, run.stoppedKinds);
		} else if (report.type === "load-error" && report.line === null && run.attempt.language === "js") {
			this.#finish({ ...report, line: await findSyntaxErrorLine(run.attempt.code) });
		} else {
			// The next run gets a new worker, in case this one is damaged.
			if (report.type === "page-error") this.#worker.terminate();
			this.#finish(report);
		}
	}

	#handleHeartbeat(run: Run): void {
		run.startedAt ??= Date.now();
		if (this.#waiting === null || Date.now() - run.startedAt < MAX_OUTDATED_RUN_MS[run.attempt.language]) return;
		this.#worker.terminate();
		void this.#start(this.#waiting);
	}

	#handleSilence(): void {
		const { attempt, isTraced, stoppedKinds, openCall, startedAt } = this.#current!;
		const kind = openCall?.call?.kind ?? "";
		const mayRerun = startedAt !== null && this.#waiting === null;
		if (mayRerun && !isTraced) void this.#start(attempt, true, stoppedKinds);
		else if (mayRerun && LARGE_EXPONENTS.has(Number(kind))) void this.#start(attempt, false, [...stoppedKinds, kind]);
		else if (openCall !== null) this.#finish({ type: "hang", call: openCall.call, line: null, printed: [] });
		else this.#finish({ type: "page-error", reason: "The simulation timed out" });
	}

	#finish(outcome: Outcome): void {
		const run = this.#current;
		this.#current = null;
		if (this.#waiting !== null) void this.#start(this.#waiting);
		else if (run !== null) this.#onOutcome(outcome, run.attempt);
	}
}

/**
 * Finds the line of a syntax error. Chromium does not report it for a module, so this loads the code once more, as a
 * classic script in a temporary worker. Returns null if that finds no syntax error.
 */
async function findSyntaxErrorLine(code: string): Promise<number | null> {
	// The script starts with a `throw`, so the student's code never runs, and an "error" event fires even if there is no
	// syntax error.
	const script = `"use strict"; throw "parsed"; ${code.replaceAll(/^export (default )?/gm, "")}`;
	const url = URL.createObjectURL(new Blob([script], { type: "text/javascript" }));
	const worker = new Worker(url);
	const line = await new Promise<number | null>((resolve) => {
		worker.addEventListener("error", (event) => {
			event.preventDefault();
			// The event has no message if the worker could not be loaded.
			resolve(/SyntaxError/.test(event.message) ? event.lineno || null : null);
		});
	});

	worker.terminate();
	URL.revokeObjectURL(url);
	return line;
}
