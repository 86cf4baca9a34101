// A checker that does not start costs a retry, and never the other students' grades.
import { afterEach, expect, test, vi } from "vitest";
import type { Submission } from "../../../src/teaching/grading/submissions.ts";
import { gradeWith, supervise, type WorkerListener } from "../../../src/teaching/grading/supervise.ts";

afterEach(() => void vi.useRealTimers());

const STARTS = {
	late: () => {},
	crashed: ({ onCrash }: WorkerListener) => onCrash("no memory"),
	working: ({ onMessage }: WorkerListener) => onMessage({ type: "findings", findings: { title: "Checked." } }),
};

test.each([
	[["late", "working"], { isGraded: true, title: "Checked." }],
	[["crashed", "working"], { isGraded: true, title: "Checked." }],
	[["late", "late"], { isGraded: false, title: "The checker did not start in time." }],
] as const)("checkers that are %j give %j", async (checkers, expected) => {
	vi.useFakeTimers();
	const submission = { file: "ada.js", language: "js", code: "" } as Submission;
	const starts = checkers.map((name) => STARTS[name]);
	const report = gradeWith(submission, () =>
		supervise(submission, { start: starts.shift()!, elapsedMs: () => 60_000 }),
	);

	await vi.runAllTimersAsync();
	expect(await report).toMatchObject(expected);
});
