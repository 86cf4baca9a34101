// Runs the student's code in a Web Worker whenever it changes, one run at a time, and reports the outcome of the latest
// version. A worker whose heartbeats stop is terminated, but that does not prove a hang: the device may just be busy.
// So the code is run again, with the worker reporting the start and end of every call and of every load, which has a
// longer time limit. A hang is reported only if the worker goes silent again inside one of them. As in grading
// (supervise.ts), the rules are then checked without calls of that kind.
import { LARGEST_PRIME } from "../../../teaching/exercise/errors.ts";
import type { Outcome } from "../../../teaching/exercise/evaluate.ts";
import { FunctionWorker } from "./function-worker.ts";
import type { Task } from "../../../teaching/exercise/functions.ts";
import type { Language } from "../../../teaching/exercise/languages.ts";
import type { Statuses } from "../../../teaching/exercise/rules.ts";
import { loadInterpreter } from "./python-files.ts";
import type { Progress, Report } from "./worker.ts";

export interface Attempt {
	readonly task: Task;
	readonly code: string;
	readonly language: Language;
}

type Hang = Extract<Outcome, { readonly type: "hang" }>;

/** What the earlier runs of the same code have shown. */
interface Rerun {
	/** The kinds of calls that have run out of time (see Program.stoppedKinds). */
	readonly stoppedKinds: readonly string[];
	/** The first timeout that is a mistake. The student sees it in place of the simulation. */
	readonly hang: Hang | null;
	/** How often in a row the worker has gone silent outside the student's code. */
	readonly silences?: number;
}

interface Run extends Rerun {
	readonly attempt: Attempt;
	/** Whether this is a rerun, in which the worker reports every call of the student's code. */
	readonly isTraced: boolean;
	/** The statuses of the rules, once the worker has checked them. */
	statuses?: Statuses;
	/** When the student's code began to run; null while the worker or Python is starting. */
	startedAt: number | null;
	/** In a traced run, the call of the student's code that has started but not returned. */
	openCall: Extract<Progress, { readonly type: "calling" }> | null;
}

const MAX_SILENCE_MS = 2_000;
/** A rerun can go silent through no fault of its own, if the worker before it crashes the process that they share. */
const MAX_SILENCES = 2;
/**
 * The run time after which a run is abandoned if the student has edited the code again. Python gets longer, because
 * abandoning a run means restarting the interpreter, which is slow.
 */
const MAX_OUTDATED_RUN_MS: Readonly<Record<Language, number>> = { js: 3_000, py: 15_000 };

type OutcomeListener = (outcome: Outcome, attempt: Attempt) => void;

export class Runner {
	readonly #onOutcome: OutcomeListener;
	readonly #worker = new FunctionWorker(MAX_SILENCE_MS, {
		onReport: (report) => this.#handleReport(report),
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

	async #start(attempt: Attempt, rerun?: Rerun): Promise<void> {
		const { stoppedKinds = [], hang = null, silences = 0 } = rerun ?? {};
		const isTraced = rerun !== undefined;
		const run: Run = { attempt, isTraced, stoppedKinds, hang, silences, startedAt: null, openCall: null };
		this.#current = run;
		this.#waiting = null;

		try {
			const python = await loadInterpreter(attempt.language);
			if (this.#current === run) {
				const source = { code: attempt.code, python };
				this.#worker.send({
					type: "try",
					task: attempt.task,
					source,
					isTraced,
					isSimulated: hang === null,
					stoppedKinds,
				});
			}
		} catch (error) {
			this.#finish({ type: "page-error", reason: (error as Error).message });
		}
	}

	#handleReport(report: Report): void {
		const run = this.#current;
		if (run === null || report.type === "events") return;

		if (report.type === "heartbeat") {
			this.#handleHeartbeat(run);
		} else if (report.type === "calling") {
			run.openCall = report;
		} else if (report.type === "returned") {
			run.openCall = null;
		} else if (report.type === "checked") {
			run.statuses = report.statuses;
		} else if (report.type === "hang") {
			this.#handleHang(run, report);
		} else if (report.type === "result" && run.hang !== null) {
			this.#finish({ ...run.hang, statuses: report.statuses });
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
		const run = this.#current;
		if (run === null) return;

		const isInCode = run.isTraced ? run.openCall !== null : run.startedAt !== null;
		const { attempt, isTraced, silences = 0 } = run;
		const mayRepeat = isTraced && silences < MAX_SILENCES && this.#waiting === null;
		if (isInCode) this.#handleHang(run, { type: "hang", call: run.openCall?.call ?? null, line: null, printed: [] });
		else if (mayRepeat) void this.#start(attempt, { ...run, silences: silences + 1 });
		else this.#finish({ type: "page-error", reason: "The simulation timed out" });
	}

	#handleHang(run: Run, hang: Hang): void {
		const { attempt, isTraced, statuses } = run;
		if (this.#waiting !== null) return this.#finish(hang);

		const kind = hang.call?.kind;
		if (!isTraced && kind !== LARGEST_PRIME) {
			void this.#start(attempt, run);
			return;
		}

		const first = run.hang ?? hang;
		const isInRules = attempt.task === "exercise" && statuses === undefined && kind !== undefined;
		if (!isInRules) return this.#finish({ ...first, statuses });

		const stoppedKinds = [...run.stoppedKinds, kind];
		void this.#start(attempt, { stoppedKinds, hang: kind === LARGEST_PRIME ? run.hang : first });
	}

	#finish(outcome: Outcome): void {
		const run = this.#current;
		this.#current = null;
		if (this.#waiting !== null) void this.#start(this.#waiting);
		else if (run !== null) this.#onOutcome(outcome, run.attempt);
	}
}
