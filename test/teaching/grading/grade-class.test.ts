// Which solution makes a student's row, and what remains of a grading that is stopped.
import { expect, test } from "vitest";
import { REQUIRED_RULES } from "../../../src/teaching/exercise/rules.ts";
import { describeChoices, type Grade, gradeClass } from "../../../src/teaching/grading/grade-class.ts";
import { named } from "../../../src/teaching/grading/identity.ts";
import { formatRowsAsCsv, notGradedReport, parseReport } from "../../../src/teaching/grading/report.ts";
import type { Work } from "../../../src/teaching/grading/student-work.ts";
import { gradesIn } from "./handed-in.ts";

/** The digit in the name of a file is the number of its rules that hold. Without one it is not graded. */
const gradeByName: Grade = async ({ file }) => {
	const [digit] = /\d/.exec(file) ?? [];
	if (digit === undefined) return notGradedReport(file, "Unreadable.");
	const held = REQUIRED_RULES.slice(0, Number(digit)).map(({ id }) => [id, "holds"]);
	return parseReport(file, { statuses: Object.fromEntries(held) });
};

function workOf(...files: readonly string[]): Work {
	const solutions = files.map((file) => ({ submission: { file, reason: "Unreadable." }, name: file, isMeant: true }));
	return { student: named("ann"), solutions, passedOver: [], problems: [] };
}

test.each([
	[["a3", "b8", "c"], "b8", "Also handed in: a3 (3 of 8), c (not graded: Unreadable)."],
	[["b5", "a5"], "b5", "Also handed in: a5 (5 of 8)."],
	[["a0", "b"], "b", "Also handed in: a0 (0 of 8)."],
])("of %j the row has %s", async (files, file, notice) => {
	const dependencies = { graders: [gradeByName], signal: new AbortController().signal, onProgress: () => {} };
	expect(await gradeClass([workOf(...files)], dependencies)).toMatchObject([{ file, notice }]);
});

test("notes a choice of file only if it decided the grade", async () => {
	const dependencies = { graders: [gradeByName], signal: new AbortController().signal, onProgress: () => {} };
	const rows = await gradeClass([workOf("a3", "b8"), workOf("c5", "d5")], dependencies);
	expect(describeChoices(rows)).toEqual(["Assumed that the solution is b8 (8 of 8), and not a3 (3 of 8)."]);
});

test("a stopped grading keeps the finished rows in their order, and gives the others no score", async () => {
	const stop = new AbortController();
	const grade: Grade = (submission) =>
		submission.file.startsWith("slow") ? new Promise(() => {}) : gradeByName(submission);
	const rows = await gradeClass(
		["slow8", "b7", "c0", "slow7"].map((file) => workOf(file)),
		{
			graders: [grade, grade],
			signal: stop.signal,
			onProgress: (soFar) => soFar.length === 2 && stop.abort(),
		},
	);
	expect(gradesIn(formatRowsAsCsv(rows)).map(([rules]) => rules)).toEqual([null, 7, 0, null]);
});
