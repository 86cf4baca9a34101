// Runs the visitor's function in the worker whenever it changes, one run at a time, and reports the outcome of the latest version.
//
// If the function hangs, the worker is terminated, and cannot say for which message. Reporting every message in advance would be too slow. But the
// simulation is deterministic, so the function is run a second time, and now the worker reports each message from its last heartbeat on. The last message
// that it reports is the one at which the function hangs.
import type { Message } from "../../protocol/respond.ts";
import { FunctionWorker } from "./function-worker.ts";
import type { Language } from "./functions.ts";
import { loadInterpreter } from "./python-files.ts";
import type { Report, Result } from "./worker.ts";

export interface Attempt {
	readonly code: string;
	readonly language: Language;
}

/** Why there is no result. `line` and `message` are null if they could not be determined. */
export type Failure =
	| { readonly type: "load-error"; readonly reason: string; readonly line: number | null }
	| { readonly type: "hang"; readonly message: Message | null };

interface Run {
	readonly attempt: Attempt;
	/** In a second run, the number of the call from which the worker reports each message; null in a first run. */
	readonly traceFrom: number | null;
	/** How often the function had been called at the last heartbeat. */
	calls: number;
	lastMessage: Message | null;
}

type OutcomeListener = (outcome: Result | Failure, attempt: Attempt) => void;

export class Runner {
	readonly #onOutcome: OutcomeListener;
	readonly #worker = new FunctionWorker({
		onReport: (report) => void this.#handleReport(report),
		onHang: () => this.#handleHang(),
		onCrash: (reason) => this.#finish({ type: "load-error", reason, line: null }),
	});
	#current: Run | null = null;
	/** A newer version, which waits for the current run to end. */
	#waiting: Attempt | null = null;

	constructor(onOutcome: OutcomeListener) {
		this.#onOutcome = onOutcome;
	}

	run(attempt: Attempt): void {
		if (this.#current === null) void this.#start(attempt, null);
		else this.#waiting = attempt;
	}

	close(): void {
		this.#current = this.#waiting = null;
		this.#worker.terminate();
	}

	async #start(attempt: Attempt, traceFrom: number | null): Promise<void> {
		this.#current = { attempt, traceFrom, calls: 0, lastMessage: null };
		this.#waiting = null;
		try {
			const python = await loadInterpreter(attempt.language);
			if (this.#current?.attempt === attempt) this.#worker.send({ type: "try", source: { code: attempt.code, python }, traceFrom });
		} catch (error) {
			this.#finish({ type: "load-error", reason: (error as Error).message, line: null });
		}
	}

	async #handleReport(report: Report): Promise<void> {
		const run = this.#current;
		if (run === null) return;
		if (report.type === "heartbeat") run.calls = report.calls;
		else if (report.type === "calling") run.lastMessage = report.message;
		else if (report.type === "result") this.#finish(report);
		else if (report.type === "load-error")
			this.#finish({ ...report, line: (report.isSyntaxError ? await findSyntaxErrorLine(run.attempt.code) : null) ?? report.line });
	}

	#handleHang(): void {
		const { attempt, traceFrom, calls, lastMessage } = this.#current!;
		if (traceFrom === null && this.#waiting === null) void this.#start(attempt, calls);
		else this.#finish({ type: "hang", message: lastMessage });
	}

	#finish(outcome: Result | Failure): void {
		const run = this.#current;
		this.#current = null;
		if (this.#waiting !== null) void this.#start(this.#waiting, null);
		else if (run !== null) this.#onOutcome(outcome, run.attempt);
	}
}

/** Not all browsers report the line of a syntax error in a module, so this loads the code once more, as a classic script in a temporary worker. */
async function findSyntaxErrorLine(code: string): Promise<number | null> {
	// If the script has no syntax error, its first statement throws. So there is always an "error" event, and the visitor's code never runs.
	const script = `throw "parsed"; ${code.replaceAll(/^export (default )?/gm, "")}`;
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
