// Waits for the report of the worker that grades one submission (grade-submission.ts). Whatever the student's code
// does, there is a report within a bounded time: the worker may loop, crash, or send anything at all.
import { fieldsOf, textOf } from "../../common/loose-json.ts";
import { HARD_RULES, isFinished } from "../exercise/rules.ts";
import { adviceOnHang, describeHang, LARGE_PRIME, LARGEST_PRIME } from "../exercise/errors.ts";
import type { Language } from "../exercise/languages.ts";
import { LARGE_TIME_FACTOR } from "../exercise/program.ts";
import { LOAD_TIMEOUT_MS } from "../../respond/python/python-respond.ts";
import type { Job } from "./grade-submission.ts";
import { describeTimeLimit, OUT_OF_MEMORY } from "./limits.ts";
import { failureReport, notGradedReport, parseReport, type Report } from "./report.ts";
import type { Submission, Unreadable } from "./submissions.ts";

/**
 * The time limit for one call of the student's code. For Python it is a fallback for code stuck in a C function:
 * otherwise the interpreter stops a long call itself and reports the line.
 */
const CALL_LIMIT_MS: Readonly<Record<Language, number>> = { js: 2_000, py: 4_000 };
const LOAD_LIMIT_MS: Readonly<Record<Language, number>> = { js: LOAD_TIMEOUT_MS, py: LOAD_TIMEOUT_MS + 4_000 };
/** The time limit for all calls of a submission together. */
const TOTAL_LIMIT_MS = 30_000;
/** The time limit for all loads together. Even a slow file is loaded again for each rule that it breaks (trial.ts). */
const TOTAL_LOAD_LIMIT_MS = 300_000;
/** The time limit for starting the worker and Python, which allows for a slow machine. */
const START_LIMIT_MS = 120_000;
/** The number of kinds of calls. The worker names the kind, and the student's code can make it name any number. */
const MAX_RERUNS = 10;
const POLL_INTERVAL_MS = 100;
/** Matches the error for a missing Python module or JavaScript package, and captures its name. */
const MISSING_MODULE = /(?:ModuleNotFoundError: (?:No module named|The module)|cannot import) ["']([\w@][^"']*)["']/;

/** Thrown if grading cannot continue for a reason unrelated to the submission. The message is for the user. */
export class GradingError extends Error {
	override readonly name = "GradingError";
}

export interface WorkerListener {
	readonly onMessage: (message: unknown) => void;
	/** Called when the worker has ended, or has had an uncaught error. */
	readonly onCrash: (reason: string) => void;
	readonly onOutOfMemory: () => void;
}

/** The outcome of running a submission once in a grading worker. */
export interface Run {
	readonly report: Report;
	/**
	 * The name of the student's function that was running when the code had to be stopped; "" if the file was still
	 * loading, and null if the code was not stopped.
	 */
	readonly stoppedIn: string | null;
	/** If a call ran out of time or memory, its kind (see kindOfCall()). */
	readonly hungKind?: string;
	/** Set if the worker did not start in time, so that none of the code has run. */
	readonly isLate?: boolean;
	/** Whether the worker finished normally, so that its host process or iframe can be reused for the next submission. */
	readonly isReusable: boolean;
}

interface Dependencies {
	/** Sends the job to a worker. */
	readonly start: (listener: WorkerListener) => void;
	/** Returns the running time to charge to the worker since this function was last called. */
	readonly elapsedMs: () => number;
	/** Called when the worker begins another kind of call, with null if it loads the file. */
	readonly onEnter?: (call: unknown) => void;
}

/**
 * Grades a submission, running it more than once if necessary. If a call hangs, or a hard-mode routine has to be
 * stopped, the submission is checked again without calls of that kind, so that only the rules that need them fail.
 */
export async function gradeWith(submission: Submission | Unreadable, run: (job: Job) => Promise<Run>): Promise<Report> {
	if ("reason" in submission) return notGradedReport(submission.file, submission.reason);

	const stoppedKinds: string[] = [];
	let first: Report | undefined;
	for (;;) {
		const { report, stoppedIn, hungKind = "", isLate = false } = await runWithRetry({ submission, stoppedKinds }, run);
		if (isLate) return report;
		if (hungKind === LARGEST_PRIME && !stoppedKinds.includes(hungKind)) {
			stoppedKinds.push(hungKind);
			continue;
		}

		first ??= report;
		const lacksFile = submission.isIncomplete && report.title === submission.omission;
		if (lacksFile && !isFinished(report.statuses)) return notGradedReport(submission.file, submission.omission);
		const missing = missingModuleIn(report);
		if (missing !== undefined) {
			const cause = `The code imports ${missing}, which is not available in the grader and is not among the submitted files.`;
			return { ...notGradedReport(submission.file, cause), line: report.line };
		}
		if (stoppedIn === null) return { ...first, isGraded: report.isGraded, statuses: report.statuses };

		const kind = HARD_RULES.find((rule) => rule.routine === stoppedIn)?.routine ?? hungKind;
		if (!kind || stoppedKinds.includes(kind) || stoppedKinds.length >= MAX_RERUNS) return report;
		stoppedKinds.push(kind);
	}
}

/** Tries once more if the checker did not start. */
async function runWithRetry(job: Job, run: (job: Job) => Promise<Run>): Promise<Run> {
	const first = await run(job).catch(() => undefined);
	return first === undefined || first.isLate === true ? run(job) : first;
}

/**
 * If a submission failed because it imports a module that the grader lacks, returns the module's name. Such code may
 * well be correct. A failed import in bonus code is ignored, since it costs only the bonus.
 */
function missingModuleIn({ isError, title, statuses }: Report): string | undefined {
	const isInBonus = isFinished(statuses) || HARD_RULES.some(({ routine }) => title.endsWith(`(in ${routine})`));
	return isError && !isInBonus ? MISSING_MODULE.exec(title)?.[1] : undefined;
}

/**
 * Runs one submission in a worker within the time limits. The caller must terminate the worker. Rejects with a
 * GradingError.
 */
export function supervise({ file, language }: Submission, { start, elapsedMs, onEnter }: Dependencies): Promise<Run> {
	const { promise, resolve, reject } = Promise.withResolvers<Run>();
	/**
	 * The running call of the student's code: undefined before any of that code runs, and null while its file is loading.
	 */
	let call: unknown;
	let callMs = 0;
	let totalMs = 0;
	let loadMs = 0;

	const fail = (text: string): void => {
		if (call === undefined) reject(new GradingError(text));
		else resolve({ report: failureReport(file, text), stoppedIn: nameOf(call), isReusable: false });
	};

	const checkTime = (): void => {
		const ms = elapsedMs();
		callMs += ms;
		if (call === null) loadMs += ms;
		else totalMs += ms;

		const factor = language === "py" && kindOf(call) === LARGE_PRIME ? LARGE_TIME_FACTOR : 1;
		const limitMs = factor * (call === null ? LOAD_LIMIT_MS : CALL_LIMIT_MS)[language];
		if (call === undefined) {
			if (totalMs <= START_LIMIT_MS) return;
			const report = notGradedReport(file, "The checker did not start in time.");
			resolve({ report, stoppedIn: null, isLate: true, isReusable: false });
		} else if (callMs > limitMs) {
			resolve(stoppedRun(file, call, describeTimeLimit(limitMs)));
		} else if (totalMs > TOTAL_LIMIT_MS || loadMs > TOTAL_LOAD_LIMIT_MS) {
			fail(
				`The code is too slow: it was stopped after ${(call === null ? TOTAL_LOAD_LIMIT_MS : TOTAL_LIMIT_MS) / 1_000} s.`,
			);
		}
	};

	const onMessage = (message: unknown): void => {
		const { type, findings, hasTimedOut, reason, call: next = null } = fieldsOf(message);
		if (type === "findings") {
			const stop = hasTimedOut === true ? { stoppedIn: nameOf(call), hungKind: kindOf(call) } : { stoppedIn: null };
			resolve({ report: parseReport(file, findings), ...stop, isReusable: true });
		} else if (type === "broken") {
			fail(textOf(reason, 1_000));
		} else if (type === "calling") {
			if (call === undefined) totalMs = 0;
			if (call === undefined || kindOf(next) !== kindOf(call)) onEnter?.(next);
			call = next;
			callMs = 0;
		}
	};

	start({
		onMessage,
		onCrash: (reason) =>
			fail(call === undefined ? `the checker did not start: ${reason}` : `The code terminated the checker: ${reason}`),
		onOutOfMemory: () => (call === undefined ? fail(OUT_OF_MEMORY) : resolve(stoppedRun(file, call, OUT_OF_MEMORY))),
	});

	const timer = setInterval(checkTime, POLL_INTERVAL_MS);
	return promise.finally(() => clearInterval(timer));
}

/** The outcome of a call that had to be stopped from outside. `limit` is a sentence about the limit that it exceeded. */
export function stoppedRun(file: string, call: unknown, limit: string): Run {
	const title = `${describeHang(nameOf(call), messageTypeOf(call), kindOf(call))} ${limit}`;
	const details = [{ label: "To do", text: adviceOnHang(messageTypeOf(call)) }];
	const report = parseReport(file, { isError: true, title, details });
	return { report, stoppedIn: nameOf(call), hungKind: kindOf(call), isReusable: false };
}

function nameOf(call: unknown): string {
	return textOf(fieldsOf(call)["name"]);
}

function kindOf(call: unknown): string {
	return textOf(fieldsOf(call)["kind"]);
}

function messageTypeOf(call: unknown): string {
	return textOf(fieldsOf(fieldsOf(call)["message"])["msg_type"]);
}
