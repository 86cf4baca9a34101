// Runs one version of the student's file: through the rules and in the exercise's network, or in
// the challenge. This is all that the worker (worker.ts) does for the exercise, and it needs no
// browser.
import { simulateNetwork } from "./base-network.ts";
import { runChallenge } from "./challenge-network.ts";
import type { Score } from "./challenge.ts";
import { checkRules, type Verdict } from "./check-rules.ts";
import type { Task } from "./functions.ts";
import type { Language } from "./languages.ts";
import { isTimeout, type LoadedFunction } from "./loaded-function.ts";
import { type CallInput, type CallObserver, type CallRecord, type CodeError, codeErrorOf, Program } from "./program.ts";
import { type Grade, gradeOf } from "./rules.ts";
import type { Trace } from "./trace.ts";

interface Run {
	readonly trace: Trace;
	/** The first call that threw an error. */
	readonly failed: CallRecord | null;
	/** What the file printed while it was loaded. */
	readonly printedAtLoad: readonly string[];
}

export interface Result extends Run, Verdict {
	readonly type: "result";
	readonly grade: Grade;
}

export interface ChallengeResult extends Run {
	readonly type: "score";
	readonly score: Score;
}

/** Why there is no result. */
export type Failure =
	| ({ readonly type: "load-error" } & CodeError)
	/** `call` is null if the file hangs while it is loaded. */
	| {
			readonly type: "hang";
			readonly call: CallInput | null;
			readonly line: number | null;
			readonly printed: readonly string[];
	  }
	/** The page has failed, not the student's code. */
	| { readonly type: "page-error"; readonly reason: string };

export type Outcome = Result | ChallengeResult | Failure;

export interface Evaluation {
	readonly task: Task;
	readonly language: Language;
	/** Loads the student's file. */
	readonly load: () => Promise<LoadedFunction>;
	readonly observer: CallObserver;
}

export async function evaluate({ task, language, load, observer }: Evaluation): Promise<Outcome> {
	let loaded: LoadedFunction;
	try {
		loaded = await load();
		observer.onReturn();
	} catch (error) {
		return loadFailureOf(error);
	}
	const printedAtLoad = loaded.takePrinted();
	const program = new Program(loaded, observer);
	let result: Result | ChallengeResult;
	if (task === "challenge")
		result = { type: "score", ...runChallenge(program), failed: program.firstFailed, printedAtLoad };
	else {
		// In Python each simulated node has variables of its own, so a new node is a fresh start.
		const restart = async (): Promise<void> => (language === "js" ? program.restart(load) : undefined);
		const verdict = await checkRules(program, language, restart);
		await restart();
		const trace = simulateNetwork(program);
		result = {
			type: "result",
			...verdict,
			grade: gradeOf(verdict.statuses),
			trace,
			failed: program.firstFailed,
			printedAtLoad,
		};
	}
	const { timedOut: call } = program;
	return call === null ? result : { type: "hang", call, line: call.error!.line, printed: call.printed };
}

export function loadFailureOf(error: unknown): Failure {
	const { reason, line } = codeErrorOf(error);
	if (error instanceof Error && error.name === "InterpreterError") return { type: "page-error", reason };
	return isTimeout(error) ? { type: "hang", call: null, line, printed: [] } : { type: "load-error", reason, line };
}
