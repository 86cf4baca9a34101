// Short lives of a student (seed-main.ts). `npm run verify -- events --mode assignment` draws the events at random.
import { test } from "vitest";
import { ROOT } from "../../helpers/daemon-process.ts";
import { assignmentSkipReason, runSeed } from "../run-seed.ts";

test("a correct solution is never blamed, and its network heals", { timeout: 600_000 }, async ({ expect, skip }) => {
	const reason = assignmentSkipReason();
	skip(reason !== undefined, reason);
	const events = ["autosave", "cut@5003", "reset@5002", "kill@5001"];
	expect(await runSeed({ seed: 2, mode: "assignment", events, clone: ROOT })).toBe("");
});

test(
	"thirty saves of correct solutions in different styles raise no alarm",
	{ timeout: 600_000, tags: "long" },
	async ({ expect, skip }) => {
		const reason = assignmentSkipReason();
		skip(reason !== undefined, reason);
		expect(await runSeed({ seed: 1, mode: "assignment", events: ["thirty-saves"], clone: ROOT })).toBe("");
	},
);
