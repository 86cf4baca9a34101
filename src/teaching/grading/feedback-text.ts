// The text that a lecturer hands back to a student: a tick for each rule, and the advice that the student would have
// seen. It names files only by their paths within the student's own work.
import { sanitize } from "../../common/printable-name.ts";
import { ALL_RULES, isFinished, REQUIRED_RULES, type Rule, type Status } from "../exercise/rules.ts";
import { formatIdentity } from "./identity.ts";
import { headingOf, type Row, verdictOf } from "./report.ts";

/** The mark for each status. A rule that "waits" was not checked, because the code does too little to show it. */
export const TICKS: Readonly<Record<Status, string>> = {
	holds: "\u2713",
	fails: "\u2717",
	waits: "\u2013",
	absent: "",
};

/** Marks a rule as still open, without presenting it as a failure. */
export const OPEN_MARK = "\u25CB";

export const LABEL_COLUMNS = 11;

export function feedbackText(row: Row): string {
	const { student } = row;
	const heading = [`Feedback for ${formatIdentity(student)}`];
	if (student.partners !== "") heading.push(`Submitted with: ${student.partners}`);
	if (row.name !== "") heading.push(`File: ${row.name}`);

	const paragraphs = paragraphsOf(row, heading);
	if (row.others.length > 0) {
		const others = row.others.map((other) => `  ${other.name}: ${verdictOf(other)}`);
		paragraphs.push(["Your best solution counts. You also handed in:", ...others]);
	}

	return `${paragraphs.map((lines) => lines.map(sanitize).join("\n")).join("\n\n")}\n`;
}

function paragraphsOf(row: Row, heading: readonly string[]): string[][] {
	const result = [...heading, `Result: ${verdictOf(row)}`];
	if (!row.isGraded) return [result, [row.title]];
	if (!isFinished(row.statuses)) return [result, ruleLines(row), adviceLines(row)];

	const success = [[...heading, `Result: finished, ${verdictOf(row)}. Well done!`], ruleLines(row)];
	if (!Object.values(row.statuses).includes("fails")) return success;

	return [...success, ["If you want to go further, here is an optional step:", headingOf({ ...row, file: row.name })]];
}

/** A rule's label in a list: its number, such as "3.", if it is required, and otherwise "Bonus:". */
export function labelOf(rule: Rule): string {
	return REQUIRED_RULES.includes(rule) ? `${REQUIRED_RULES.indexOf(rule) + 1}.` : "Bonus:";
}

function ruleLines({ statuses }: Row): string[] {
	const rules = ALL_RULES.filter(({ id }) => statuses[id] !== "absent");
	const markOf = (rule: Rule): string =>
		statuses[rule.id] === "fails" && !REQUIRED_RULES.includes(rule) ? OPEN_MARK : TICKS[statuses[rule.id]];
	const lines = rules.map((rule) => `${markOf(rule)} ${labelOf(rule)} ${rule.text}`);
	const hasUnchecked = rules.some(({ id }) => statuses[id] === "waits");
	return hasUnchecked ? [...lines, `(${TICKS.waits} cannot be checked until the problem below is fixed)`] : lines;
}

function adviceLines(row: Row): string[] {
	const hints = row.hints.slice(0, 1).map((text) => ({ label: "Hint", text }));
	const details = [...row.details, ...hints].flatMap(({ label, text }) =>
		text.split("\n").map((line, index) => `  ${(index === 0 ? label : "").padEnd(LABEL_COLUMNS)}${line}`),
	);
	return [headingOf({ ...row, file: row.name }), ...details];
}
