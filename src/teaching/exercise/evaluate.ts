// Evaluates one version of a student's `respond` file. For the exercise, it checks the rules (rules.ts) and simulates a
// network; for the challenge (challenge.ts), it computes the score. This is the only checker for such files: the page's
// editor calls it, and so does the grading of files (grade-submission.ts). It needs neither a browser nor Node.
import type { UserRespond } from "../../respond/core/custom-respond.ts";
import { simulateNetwork } from "./base-network.ts";
import { openBlanks } from "./blanks.ts";
import { runChallenge } from "./challenge-network.ts";
import type { Score } from "./challenge.ts";
import { checkRules, type Verdict } from "./check-rules.ts";
import { commentedLines, type Task } from "./functions.ts";
import type { Code } from "./languages.ts";
import { isTimeout, takePrinted } from "./loaded-function.ts";
import { type CallInput, type CallObserver, type CallRecord, type CodeError, codeErrorOf, Program } from "./program.ts";
import { findRepair, type Repair } from "./repair.ts";
import { type Grade, gradeOf } from "./rules.ts";
import { emptyTrace, type Trace } from "./trace.ts";
import { START_UP_BUDGET_MS } from "./trial.ts";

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
	readonly repair: Repair | null;
}

export interface ChallengeResult extends Run {
	readonly type: "score";
	readonly score: Score;
}

/** Why the student's code could not be evaluated. */
export type Failure =
	| ({ readonly type: "load-error" } & CodeError)
	/** The student's code did not return. `call` is null if the file hangs while it is loaded. */
	| {
			readonly type: "hang";
			readonly call: CallInput | null;
			readonly line: number | null;
			readonly printed: readonly string[];
	  }
	/** The exercise page itself failed; the student's code is not at fault. */
	| { readonly type: "page-error"; readonly reason: string };

export type Outcome = Result | ChallengeResult | Failure;

export interface Evaluation extends Code {
	readonly task: Task;
	/** Loads source code: the student's file, or an edited copy with which repair.ts tries out a fix. */
	readonly load: (code: string) => Promise<UserRespond>;
	readonly observer: CallObserver;
	/**
	 * The slow steps to skip: the network simulation, or the search for a fix (repair.ts). Neither affects which rules
	 * pass.
	 */
	readonly skips?: readonly ("simulation" | "repair")[];
	/** See Program.stoppedKinds. */
	readonly stoppedKinds?: readonly string[];
}

export async function evaluate(evaluation: Evaluation): Promise<Outcome> {
	const { task, load, observer, skips = [], stoppedKinds, ...source } = evaluation;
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
			failed: program.firstFailed ?? program.firstRefused,
			printedAtLoad,
		};
	} else {
		const verdict = checkRules(program, source);
		// Each fix that is tried out loads the file again.
		const isQuick = program.startUpMs <= START_UP_BUDGET_MS;
		const trace = skips.includes("simulation") ? emptyTrace(0, 0) : simulateNetwork(program);
		const loadCopy = async (code: string): Promise<Program> =>
			new Program(await load(code), observer, program.stoppedKinds);
		const isWorthRepairing =
			!skips.includes("repair") && isQuick && program.timedOut === null && isAttempted(source, verdict);
		result = {
			type: "result",
			...verdict,
			grade: gradeOf(verdict.statuses),
			repair: isWorthRepairing ? await findRepair(source, verdict, loadCopy) : null,
			trace,
			failed: program.firstFailed ?? (verdict.evidence === null ? program.firstRefused : null),
			printedAtLoad,
		};
	}

	const { timedOut: call } = program;
	return call === null ? result : { type: "hang", call, line: call.error!.line, printed: call.printed };
}

/**
 * Whether the student has attempted the failing rule: its lines in the starter code are uncommented, and no blank (___)
 * is left. Until then there is no mistake to look for.
 */
function isAttempted(source: Code, { evidence }: Verdict): boolean {
	return evidence !== null && openBlanks(source).length === 0 && commentedLines(source, evidence.rule).length === 0;
}

export function loadFailureOf(error: unknown): Failure {
	const { reason, line } = codeErrorOf(error);
	if (error instanceof Error && error.name === "InterpreterError") return { type: "page-error", reason };
	return isTimeout(error) ? { type: "hang", call: null, line, printed: [] } : { type: "load-error", reason, line };
}
