// Renders the checker's report on a student's solution (which rules pass, and what to fix next) for the terminal: for
// `judge FILE` and `cluster --respond`.
import { sanitize } from "../../common/printable-name.ts";
import { ALL_RULES, firstFailing, isFinished, REQUIRED_RULES, type Status } from "../../teaching/exercise/rules.ts";
import { withAnswerAsHint, withCheckNote } from "../../teaching/exercise/report-words.ts";
import { adviceOf } from "../../teaching/grading/advice.ts";
import { LABEL_COLUMNS, labelOf, OPEN_MARK, TICKS } from "../../teaching/grading/feedback-text.ts";
import { type Report, verdictOf } from "../../teaching/grading/report.ts";
import { wrap } from "./text-width.ts";
import type { Paint } from "./style.ts";

/** Which hints to show, and what the student can do to get another, as in "press h". */
export interface HintRequest {
	readonly count: number;
	readonly howToAsk: string;
	/** Whether what the code should do is part of the first hint, rather than always shown. */
	readonly hidesAnswer?: boolean;
}

/** The verdict, and a line for each rule that applies, except an open bonus rule that adviceLines() names. */
export function ruleLines(report: Report, paint: Paint): string[] {
	const marks: Readonly<Record<Status, string>> = {
		holds: paint.green("ok  "),
		fails: paint.tone.error("FAIL"),
		waits: paint.dim("--  "),
		absent: "",
	};
	const advised = isFinished(report.statuses) && !report.isError ? firstFailing(report.statuses) : undefined;
	const lines = ALL_RULES.filter((rule) => rule !== advised).flatMap((rule) => {
		const status = report.statuses[rule.id];
		const mark = status === "fails" && !REQUIRED_RULES.includes(rule) ? paint.dim("open") : marks[status];
		return status === "absent" ? [] : `  ${mark} ${labelOf(rule)} ${withCheckNote(rule.text, status)}`;
	});
	return [paint.bold(`${sanitize(report.file)}: ${verdictOf(report)}`), ...(report.isGraded ? lines : [])];
}

/** The verdict in one line, with a tick for each rule that passes and a circle for each other rule. */
export function ruleSummary(report: Report, paint: Paint): string {
	const marks = REQUIRED_RULES.map(({ id }) =>
		report.statuses[id] === "holds" ? paint.green(TICKS.holds) : paint.dim(OPEN_MARK),
	);
	return `${paint.bold(`${sanitize(report.file)}: ${verdictOf(report)}`)}  ${marks.join(" ")}`;
}

/**
 * Renders advice on the problem that the student should fix next, with the requested hints, and says how to get more.
 * Lines are wrapped to `columns`, if given.
 */
export function adviceLines(report: Report, paint: Paint, request: HintRequest, columns?: number): string[] {
	const fit = (text: string, start = ""): string[] =>
		columns === undefined ? [start + text] : wrap(text, columns, start);
	const advice = request.hidesAnswer === true ? withAnswerAsHint(adviceOf(report)) : adviceOf(report);
	const heading = sanitize(advice.heading);
	const details = [...advice.details, ...hintRows(advice.hints, request)].flatMap(({ label, text }) =>
		text
			.split("\n")
			.flatMap((line, index) =>
				fit(sanitize(line), `  ${paint.dim((index === 0 ? label : "").padEnd(LABEL_COLUMNS))}`),
			),
	);
	const styled = paint.bold(isFinished(report.statuses) ? paint.green(heading) : heading);
	return [...fit(advice.isError ? paint.tone.error(heading) : styled), ...details];
}

function hintRows(hints: readonly string[], { count, howToAsk }: HintRequest): Report["details"] {
	const rows = hints.slice(0, count).map((text, index) => ({ label: `Hint ${index + 1}`, text }));
	if (count >= hints.length) return rows;

	const offer = count === 0 ? `For a hint, ${howToAsk}.` : `There are more hints: ${howToAsk}.`;
	return [...rows, { label: "Help", text: offer }];
}
