// The grading report on one student's file: which rules hold, and the advice that the page would give. It is plain
// data, from which the terminal, the dashboard, the page's table and the CSV are all made.
import * as s from "../../common/lenient.ts";
import { fieldsOf } from "../../common/loose-json.ts";
import { sanitize } from "../../common/printable-name.ts";
import { formatCsv } from "../classroom/csv.ts";
import { ALL_RULES, firstFailing, isFinished, REQUIRED_RULES, type Status, type Statuses } from "../exercise/rules.ts";
import type { Identity } from "./identity.ts";

const ADVICE = s.object({
	/** Whether the file fails to load, throws or hangs. The title is then the error. */
	isError: s.boolean(),
	title: s.text(),
	/** The line of the error, in the main file. */
	line: s.numberOrNull(),
	/** Labelled lines of feedback, such as the failing call and the advice on fixing it. */
	details: s.list(s.object({ label: s.text(), text: s.text() })),
	/** The hints, from least to most revealing. */
	hints: s.list(s.text()),
});
const STATUSES: readonly Status[] = ["holds", "fails", "waits", "absent"];

export type Findings = s.Parsed<typeof ADVICE> & { readonly statuses: Statuses };
export type Report = Findings & {
	readonly file: string;
	/** Whether any code could be checked. If not, `title` gives the cause, and the code is not necessarily wrong. */
	readonly isGraded: boolean;
	/** In the assignment: whether the real nodes report an error that the checker has not found. */
	readonly failsInNodes?: boolean;
};

/** One row of the grade table: a student, and the report on their best solution. */
export type Row = Report & {
	readonly student: Identity;
	/** The path of the best solution within the student's work; "" if there is none. */
	readonly name: string;
	/** The other solutions that were graded. */
	readonly others: readonly (Report & { readonly name: string })[];
	/** What else the student has handed in; "" if nothing. */
	readonly notice: string;
};

/** Builds a report from a worker's findings. The student's code has run in that worker, so the input is untrusted. */
export function parseReport(file: string, findings: unknown): Report {
	const given = fieldsOf(fieldsOf(findings)["statuses"]);
	const statuses = ALL_RULES.map(({ id, routine }) => {
		const unchecked = routine === undefined ? "waits" : "absent";
		return [id, STATUSES.find((status) => status === given[id]) ?? unchecked];
	});
	return { file, isGraded: true, ...s.parse(ADVICE, findings), statuses: Object.fromEntries(statuses) as Statuses };
}

/** Builds the report for a submission that had to be stopped, with `title` as the error message. */
export function failureReport(file: string, title: string): Report {
	return parseReport(file, { isError: true, title });
}

export function notGradedReport(file: string, cause: string): Report {
	return { ...failureReport(file, cause), isGraded: false };
}

export function countHeld({ statuses }: Report): { readonly required: number; readonly bonus: number } {
	const held = ALL_RULES.filter(({ id }) => statuses[id] === "holds");
	const required = held.filter((rule) => REQUIRED_RULES.includes(rule)).length;
	return { required, bonus: held.length - required };
}

const BONUS_COUNT = ALL_RULES.length - REQUIRED_RULES.length;

/** A one-line verdict, such as "3 of 8 rules pass". */
export function verdictOf(report: Report): string {
	return report.isGraded ? `${countHeld(report).required} of ${REQUIRED_RULES.length} rules pass` : "not graded";
}

/** Formats the "finished", "rules" and "bonus" cells of the human-readable grade table. */
export function scoreCells(report: Report): readonly [finished: string, rules: string, bonus: string] {
	if (!report.isGraded) return ["", "", ""];
	const { required, bonus } = countHeld(report);
	const finished = isFinished(report.statuses) ? "yes" : "no";
	return [finished, `${required} of ${REQUIRED_RULES.length}`, `${bonus} of ${BONUS_COUNT}`];
}

/** The report's title. An error is prefixed with its file and line, as in "respond.py:7: NameError ...". */
export function headingOf({ file, isError, title, line }: Report): string {
	return isError ? `${file}${line === null ? "" : `:${line}`}: ${title}` : title;
}

/**
 * The remark in a student's row of the grade table: the next step, and any notice about other submitted files; "" if
 * there is neither.
 */
export function remarkOf(row: Row): string {
	return [nextStepOf(row), row.notice && `(${row.notice})`].filter(Boolean).join(" ");
}

function nextStepOf({ statuses, isGraded, isError, title, line }: Report): string {
	if (!isGraded) return `Not graded: ${title}`;
	const next = firstFailing(statuses);
	if (!isError && (next === undefined || next.isOurs === true)) return "";

	const step = isError && line !== null ? `Line ${line}: ${title}` : title;
	return isFinished(statuses) ? `Finished. ${step}` : step;
}

/**
 * Formats the grades as CSV. Each rule's column is 1 if the rule passes, so that a spreadsheet can weight the rules. An
 * ungraded student has empty cells, which cannot be mistaken for a grade.
 */
export function formatRowsAsCsv(reports: readonly Row[]): string {
	const rows = reports.map((report) => {
		const { file, statuses, isGraded, student } = report;
		const { required, bonus } = countHeld(report);
		const remark = remarkOf(report).replaceAll(/[^\t\n]+/g, sanitize);
		const ticks = ALL_RULES.map(({ id }) => Number(statuses[id] === "holds"));
		const scores = [isFinished(statuses) ? "yes" : "no", required, bonus, ...ticks];
		const identity = [student.name, student.id, student.email, student.partners].map(sanitize);
		return [sanitize(file), ...(isGraded ? scores : scores.map(() => "")), remark, ...identity];
	});
	const scoreColumns = ["finished", "rules", "bonus", ...ALL_RULES.map(({ id }) => id)];
	return formatCsv([["file", ...scoreColumns, "remark", "student", "student_id", "email", "partners"], ...rows]);
}
