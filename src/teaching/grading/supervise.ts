// Waits for the report of the worker that grades one submission (grade-submission.ts). Whatever the
// student's code does, there is a report within a bounded time: the worker may loop, crash, or send
// anything at all.
import { fieldsOf, textOf } from "../../common/schema.ts";
import type { Language } from "../exercise/languages.ts";
import { LOAD_TIMEOUT_MS } from "../../respond/python/python-respond.ts";
import { failureReport, parseReport, type Report } from "./report.ts";
import type { Submission } from "./submissions.ts";

/** For one call. Python stops a long call itself and names the line, unless it is stuck in C. */
const CALL_LIMIT_MS: Readonly<Record<Language, number>> = { js: 2_000, py: 4_000 };
const LOAD_LIMIT_MS: Readonly<Record<Language, number>> = { js: 4_000, py: LOAD_TIMEOUT_MS + 4_000 };
/** For all calls of a submission together. */
const TOTAL_LIMIT_MS = 30_000;
/** For the start of the worker and of Python, on a slow machine. */
const START_LIMIT_MS = 120_000;
const POLL_INTERVAL_MS = 100;

/** Grading cannot go on, whatever the submission is. The message is for the user. */
export class GradingError extends Error {
	override readonly name = "GradingError";
}

export interface WorkerListener {
	readonly onMessage: (message: unknown) => void;
	/** The worker has ended, or has had an uncaught error. */
	readonly onCrash: (reason: string) => void;
}

/**
 * `start` sends the job to a worker. `elapsedMs` returns how much time the worker has had since it
 * was last called. The caller must terminate the worker unless it has sent its findings.
 * Rejects with a GradingError.
 */
export function supervise(
	{ file, language }: Submission,
	start: (listener: WorkerListener) => void,
	elapsedMs: () => number,
): Promise<Report> {
	let timer: ReturnType<typeof setInterval>;
	return new Promise<Report>((resolve, reject) => {
		/** undefined until the student's code runs; null while its file is loaded. */
		let call: unknown;
		let callMs = 0;
		let totalMs = 0;
		const fail = (text: string): void =>
			call === undefined ? reject(new GradingError(text)) : resolve(failureReport(file, text));
		timer = setInterval(() => {
			const ms = elapsedMs();
			callMs += ms;
			totalMs += ms;
			if (call === undefined) {
				if (totalMs > START_LIMIT_MS) fail("the checker did not start in time");
			} else if (callMs > (call === null ? LOAD_LIMIT_MS : CALL_LIMIT_MS)[language]) fail(describeHang(call));
			else if (totalMs > TOTAL_LIMIT_MS) {
				fail(`The code is too slow: it was stopped after ${TOTAL_LIMIT_MS / 1_000} s.`);
			}
		}, POLL_INTERVAL_MS);
		start({
			onMessage: (message) => {
				const fields = fieldsOf(message);
				if (fields["type"] === "findings") resolve(parseReport(file, fields["findings"]));
				else if (fields["type"] === "broken") fail(textOf(fields["reason"], 1_000));
				else if (fields["type"] === "calling") {
					if (call === undefined) totalMs = 0;
					call = fields["call"] ?? null;
					callMs = 0;
				}
			},
			onCrash: (reason) =>
				fail(call === undefined ? `the checker did not start: ${reason}` : `The code has ended its check: ${reason}`),
		});
	}).finally(() => clearInterval(timer));
}

function describeHang(call: unknown): string {
	if (call === null) return "The file never finishes loading.";
	const { name, message } = fieldsOf(call);
	const type = textOf(fieldsOf(message)["msg_type"]);
	return type === "" ? `${textOf(name)} never ends.` : `The function never ends when it gets a ${type}.`;
}
