// A save in the assignment abandons the check in progress.
import { expect, onTestFinished, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { Grader } from "../../../src/teaching/grading/grader.ts";
import { descendants, HAS_PROC } from "../../helpers/process-tree.ts";

test("an abandoned check ends early, and the next one uses the same process", async ({ skip }) => {
	skip(!HAS_PROC, "there is no /proc here");
	const grader = new Grader();
	onTestFinished(() => grader.close());

	const submission = { file: "respond.py", language: "py", helpers: {}, omission: "", isIncomplete: false } as const;
	const others = descendants(process.pid);
	const abandoned = grader.grade({ ...submission, code: "while True: pass" }, AbortSignal.abort());
	const child = descendants(process.pid).find((pid) => !others.includes(pid));
	expect((await abandoned).title).not.toContain("never finishes");
	expect((await grader.grade({ ...submission, code: solutionOf("py") })).statuses.copy).toBe("holds");
	expect(descendants(process.pid)).toContain(child);
});
