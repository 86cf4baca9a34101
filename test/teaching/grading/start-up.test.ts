// A file that is slow to start shares its nodes between cases (exercise/trial.ts), which can change a wrong file's grade.
import { expect, test } from "vitest";
import { copyPerNode, link } from "../../../src/respond/link.ts";
import type { ReadUsage } from "../../../src/respond/work-clock.ts";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { checkSubmission, type WorkerMessage } from "../../../src/teaching/grading/grade-submission.ts";

/** Longer than the budget for all start-ups. */
const STALL_MS = 1_100;

/** Grades a solution that ignores its first PING. The thread gets no CPU time while the first node starts. */
async function grade(stallMs: number, readUsage?: ReadUsage) {
	const code = `${solutionOf("js").replace(/export (default )?function respond/, "function correct")}
		let isFirst = true;
		export function respond(state, message) {
			const actions = correct(state, message);
			if (message.msg_type !== "PING" || !isFirst) return actions;
			isFirst = false;
			return [];
		}`;
	const stalls = [stallMs];
	const loadJavaScript = async (text: string) => {
		const run = await link(text, {}, () => "respond.js");
		return copyPerNode(run(), () => {
			Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, stalls.pop() ?? 0);
			return run();
		});
	};

	const messages: WorkerMessage[] = [];
	await checkSubmission(
		{
			submission: { file: "respond.js", language: "js", code, helpers: {}, omission: "", isIncomplete: false },
			stoppedKinds: [],
		},
		{
			loadJavaScript,
			startInterpreter: () => expect.unreachable(),
			post: (message) => messages.push(message),
			...(readUsage && { readUsage }),
		},
	);
	return messages.find((message) => message.type === "findings")!.findings.statuses;
}

test("time without the processor during a file's start-up does not change its grade", async () => {
	const readUsage = () => process.threadCpuUsage();
	const usual = await grade(0, readUsage);

	expect(await grade(STALL_MS, readUsage)).toEqual(usual);
	// A browser has only the wall clock.
	expect(await grade(STALL_MS)).not.toEqual(usual);
});
