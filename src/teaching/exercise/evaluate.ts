// Evaluates one version of a student's `respond` file. For the exercise, it checks the rules (rules.ts) and simulates a
// network; for the challenge (challenge.ts), it computes the score. This is the only checker for such files: the page's
// editor calls it, and so does the grading of files (grade-submission.ts). It needs neither a browser nor Node.
import { encodingRemark } from "../../respond/source-text.ts";
import type { UserRespond } from "../../respond/core/custom-respond.ts";
import { simulateNetwork } from "./base-network.ts";
import { runChallenge } from "./challenge-network.ts";
import type { Score } from "./challenge.ts";
import { checkRules, type Verdict } from "./check-rules.ts";
import type { Task } from "./functions.ts";
import type { Code } from "./languages.ts";
import { isTimeout, takePrinted } from "./loaded-function.ts";
import { type CallInput, type CallObserver, type CallRecord, type CodeError, codeErrorOf, Program } from "./program.ts";
import { type Grade, gradeOf, type Statuses } from "./rules.ts";
import { emptyTrace, type Trace } from "./trace.ts";

interface Run {
	readonly trace: Trace;
	/** The first call of the student's code that threw an error or, if no rule fails, returned an invalid action. */
	readonly failed: CallRecord | null;
	/** What the student's file printed while it was loading. */
	readonly printedAtLoad: readonly string[];
}

export interface Result extends Run, Verdict {
	readonly type: "result";
	readonly grade: Grade;
}

export interface ChallengeResult extends Run {
	readonly type: "score";
	readonly score: Score;
	readonly hasTick: boolean;
}

/** Why the student's code could not be evaluated. */
export type Failure =
	| ({ readonly type: "load-error" } & CodeError)
	/** The student's code did not return. `call` is null if the file hangs while it is loaded. */
	| {
			readonly type: "hang";
			readonly call: CallInput | null;
			readonly line: number | null;
			/** The error with which the code was stopped, if there was one. */
			readonly reason?: string;
			readonly printed: readonly string[];
			/** The rules that pass without the calls that hang, once they have been checked. */
			readonly statuses?: Statuses | undefined;
	  }
	/** The page has not run the code, because its last run never ended. */
	| { readonly type: "skipped" }
	/** The exercise page itself failed; the student's code is not at fault. */
	| { readonly type: "page-error"; readonly reason: string };

export type Outcome = Result | ChallengeResult | Failure;

export interface Evaluation extends Code {
	readonly task: Task;
	readonly load: (code: string) => Promise<UserRespond>;
	readonly observer: CallObserver;
	/** Whether to simulate a network after checking the rules. That does not affect which rules pass. */
	readonly isSimulated: boolean;
	/** Called with the statuses of the rules before the simulation, in which the code may still hang. */
	readonly onChecked?: (statuses: Statuses) => void;
	/** See Program.stoppedKinds. */
	readonly stoppedKinds?: readonly string[];
}

export async function evaluate(evaluation: Evaluation): Promise<Outcome> {
	const { task, load, observer, isSimulated, onChecked, stoppedKinds, ...source } = evaluation;
	let loaded: UserRespond;
	try {
		loaded = await load(source.code);
		observer.onReturn();
	} catch (error) {
		return loadFailureOf(error);
	}

	const printedAtLoad = takePrinted();
	const program = new Program(loaded, observer, stoppedKinds);
	let result: Result | ChallengeResult;
	if (task === "challenge") {
		result = {
			type: "score",
			...runChallenge(program),
			hasTick: loaded.routines?.tick !== undefined,
			failed: program.firstFailed ?? program.firstRefused,
			printedAtLoad,
		};
	} else {
		const verdict = checkRules(program, source);
		if (program.timedOut === null) onChecked?.(verdict.statuses);

		const trace = isSimulated ? simulateNetwork(program) : emptyTrace(0, 0);
		result = {
			type: "result",
			...verdict,
			grade: gradeOf(verdict.statuses),
			trace,
			failed: program.firstFailed ?? (verdict.evidence === null ? program.firstRefused : null),
			printedAtLoad,
		};
	}

	const { timedOut: call } = program;
	return call === null ? result : { type: "hang", call, ...call.error!, printed: call.printed };
}

export function loadFailureOf(error: unknown): Failure {
	const { reason, line } = codeErrorOf(error);
	if (error instanceof Error && error.name === "InterpreterError") return { type: "page-error", reason };
	if (isTimeout(error)) return { type: "hang", call: null, line, reason, printed: [] };

	// Python quotes the character that it cannot read.
	return { type: "load-error", reason: reason + encodingRemark(reason), line };
}
