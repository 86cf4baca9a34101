// The table of `gimps-node judge`, in a pipe and on a narrow terminal.
import { expect, test } from "vitest";
import { gradesTable } from "../../../src/cli/terminal/grades-table.ts";
import { createPaint } from "../../../src/cli/terminal/style.ts";
import { named } from "../../../src/teaching/grading/identity.ts";
import { failureReport, notGradedReport } from "../../../src/teaching/grading/report.ts";

const ERROR = "The function respond did not return within the time that it may take for one message.";
const rows = [
	failureReport("class/student_1001_assignsubmission_file/respond.py", ERROR),
	notGradedReport("class/b.zip", "The zip is encrypted."),
].map((report) => ({ ...report, student: { ...named("Ann"), id: "7" }, name: "", others: [], notice: "" }));
const paint = createPaint(false);

test("without a terminal, each student has one line that begins with the file", () => {
	const [heading, first, second] = gradesTable(rows, paint);
	expect(heading).toMatch(/^file +finished {2}rules {3}bonus {3}student +remark$/);
	expect(first).toMatch(/^class\/student_1001\S+ +no +0 of 8 .* for one message\.$/);
	expect(second).toMatch(/^class\/b\.zip +Ann \(7\) +Not graded.*encrypted\.$/);
});

test("at 80 columns no line is longer, and no word is broken or lost", () => {
	const lines = gradesTable(rows, paint, 80);
	expect(lines.filter((line) => line.length > 80)).toEqual([]);
	expect(lines[1]).toMatch(/^no +0 of 8 .*Ann \(7\)$/);
	expect(lines.map((line) => line.trim()).join(" ")).toContain(ERROR);
	expect(lines.at(-1)).toBe("0 of 2 finished, 1 not graded");
});
