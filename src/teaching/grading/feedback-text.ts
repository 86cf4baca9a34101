// The text that a lecturer hands back to a student: a tick for each rule, and the advice that the
// student would have seen. It names files only by their paths within the student's own work.
import { sanitize } from "../../common/printable-name.ts";
import { ALL_RULES, isFinished, REQUIRED_RULES, type Rule, type Status } from "../exercise/rules.ts";
import { formatIdentity } from "./identity.ts";
import { headingOf, type Row, verdictOf } from "./report.ts";

/** A rule that "waits" was not checked, because it needs one that fails. */
export const TICKS: Readonly<Record<Status, string>> = {
	holds: "\u2713",
	fails: "\u2717",
	waits: "\u2013",
	absent: "",
};

/** Marks a rule as still open, without presenting it as a failure. */
export const OPEN_MARK = "\u25CB";

const LABEL_COLUMNS = 11;
/** File systems allow 255 bytes, and a character may take four. */
const MAX_NAME_CHARACTERS = 55;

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

/**
 * The texts by the names of their files, which are valid and distinct on every system. Those of
 * students with the same name end with the path of their submission, which tells them apart.
 * Students from Moodle or Canvas get a second copy in a subfolder, named for the bulk upload.
 */
export function feedbackFiles(rows: readonly Row[]): Map<string, string> {
	const files = new Map<string, string>();
	const taken = new Set<string>();
	const byStudent = Map.groupBy(rows, ({ student }) => student.name.toLowerCase());
	for (const row of rows) {
		const allowed = sanitize(row.student.name.normalize().toWellFormed()).replaceAll(/[<>:"/\\|?*]|^\./g, "_");
		const start = Array.from(allowed).slice(0, MAX_NAME_CHARACTERS).join("");
		let name = `${start}-feedback.txt`;
		for (let count = 2; taken.has(name.toLowerCase()); count++) name = `${start}-${count}-feedback.txt`;
		taken.add(name.toLowerCase());
		const hasNamesake = byStudent.get(row.student.name.toLowerCase())!.length > 1;
		files.set(name, feedbackText(row) + (hasNamesake ? `\nSubmission: ${sanitize(row.file)}\n` : ""));
	}
	for (const [path, own] of Map.groupBy(rows, ({ student }) => student.uploadPath)) {
		if (path !== "") files.set(path, own.map(feedbackText).join("\n"));
	}
	return files;
}

/** Explains the bulk upload, if there is one, and lists the students that it will not reach. */
export function describeUpload(rows: readonly Row[]): string[] {
	const folders = new Set(rows.flatMap(({ student }) => student.uploadPath.split("/").slice(0, -1)));
	const notes = [...folders].map(
		(name) => `To return the feedback in bulk, zip its ${name}/ subfolder and upload that.`,
	);
	const missing = rows.flatMap(({ student }) => (student.uploadPath === "" ? formatIdentity(student) : []));
	if (notes.length === 0 || missing.length === 0) return notes;
	return [...notes, `The bulk upload omits students whose files have no upload id: ${missing.join(", ")}.`];
}

/** "3." for a required rule, and "Bonus:" for the others. */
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
