// Solutions in many styles (judge/solutions/from-scratch/README.md). No correct one loses a mark or makes a node show
// anything in red, and a mistake costs only the rules that it breaks.
import { basename } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { guarded, readRespond } from "../../src/respond/respond-file.ts";
import { violationsOf } from "../../src/teaching/exercise/expectations.ts";
import { solutionOf } from "../../src/teaching/exercise/functions.ts";
import { REQUIRED_RULES } from "../../src/teaching/exercise/rules.ts";
import { adviceOf } from "../../src/teaching/grading/advice.ts";
import { readSubmissionFile } from "../../src/teaching/grading/disk-submissions.ts";
import { remarkOf, type Report } from "../../src/teaching/grading/report.ts";
import type { Submission } from "../../src/teaching/grading/submissions.ts";
import { Grader } from "../../src/teaching/grading/grader.ts";
import type { Message } from "../../src/protocol/respond.ts";
import { ModelNode } from "../../src/teaching/exercise/model-node.ts";
import { markEndless, withQuickTimeouts } from "./endless.ts";
import { NEVER_RETURNS, solutionsIn } from "./from-scratch.ts";

const grader = new Grader();
/** Several tests look at the report on one file. */
const reports = new Map<string, Report>();

beforeAll(() => void vi.stubEnv("NODE_OPTIONS", withQuickTimeouts().NODE_OPTIONS));
afterAll(async () => {
	vi.unstubAllEnvs();
	await grader.close();
});

async function grade(file: string) {
	const submission = (await readSubmissionFile(file)) as Submission;
	const code = NEVER_RETURNS.test(basename(file)) ? markEndless(submission.code, submission.language) : submission.code;
	const report = reports.get(file) ?? (await grader.grade({ ...submission, code }));
	reports.set(file, report);
	return { ...report, lost: REQUIRED_RULES.flatMap(({ id }) => (report.statuses[id] === "holds" ? [] : id)) };
}

const [ID, ANN, BOB, FIRST_ID] = [6_005, 6_002, 6_008, 1_800_000_000_000];
const message = (msg_type: string, originator: number, number: number, data: number | null, ttl = 0) =>
	({ msg_type, msg_id: FIRST_ID + number, msg_forwarder: ANN, msg_originator: originator, ttl, data }) as Message;

/** What a real node meets, and the checker's cases do not: large ids, a rumour, and ties in both orders. */
const TRAFFIC = [
	message("PING", ANN, 0, null),
	message("PONG", ANN, 1, null),
	message("PRIME", ANN, 2, 2, 2),
	message("PRIME", 6_007, 0, 7, 2),
	message("PRIME", 6_009, 0, 7, 1),
	message("PRIME", 6_001, 0, 7, 0),
	message("PRIME", 6_007, 0, 7, 1),
	message("PRIME", 6_007, 1, 19, 1),
	message("PRIME", 6_009, 1, 5, 1),
];

/** Runs the file as a node does, and returns what the dashboard would show in red. */
async function alarmsOf(file: string): Promise<string[]> {
	const alarms: string[] = [];
	const respond = guarded(await readRespond(file), file, ({ reason }) => alarms.push(reason));
	const node = new ModelNode(ID, [ANN, BOB], 100, Math.random);

	for (const [index, input] of TRAFFIC.entries()) {
		const { peers, largest } = node;
		const actions = respond(node.state(100), input);
		const earlier = TRAFFIC.slice(0, index).filter(
			(other) => other.msg_id === input.msg_id && other.msg_originator === input.msg_originator,
		);
		const violations = violationsOf({ rule: "alive", input, earlier, id: ID, peers, silences: [], largest }, actions);
		alarms.push(...violations.flatMap(({ rule, should }) => (rule === "not-back" ? [] : `it should ${should}`)));
		node.perform(actions, input, 100);
	}
	return alarms;
}

test.each(solutionsIn("correct"))("%s scores 8 of 8, and shows nothing in red", async (_, file) => {
	expect(await grade(file)).toMatchObject({ lost: [], isError: false });
	expect(await alarmsOf(file)).toEqual([]);
});

test.each(solutionsIn("wrong"))("%s costs the rules in its name", async (name, file) => {
	const { lost, title } = await grade(file);
	expect(lost.join("+") || "none", title).toBe(name.split("--")[0]);
});

test("a finished solution is shown what the checker's call printed only together with that call", async () => {
	const [, file] = solutionsIn("correct").find(([name]) => name === "logs-to-stderr.py")!;
	const { details, hints } = adviceOf(await grade(file));
	expect(details.map(({ label }) => label)).not.toContain("Printed");
	expect(hints[0]).toMatch(/^Call: [^]*\nPrinted: .*PRIME from 5002/);
});

test("a finished student is offered hard mode, and the lecturer's remark omits the bonus rule", async () => {
	const report = await grade(solutionsIn("correct").find(([name]) => name === "lower-id-wins.py")![1]);
	expect(report.statuses["not-back"]).toBe("fails");
	expect(adviceOf(report).details).toContainEqual({ label: "Optional", text: expect.stringMatching(/^Hard mode: /) });
	expect(remarkOf({ ...report, notice: "" })).toBe("");
});

// A load that takes longer than a call may is too slow to repeat for each of the checker's cases.
test.each([
	["js", "for (const end = performance.now() + 2_500; performance.now() < end; );"],
	["py", "import js\nend = js.performance.now() + 1500\nwhile js.performance.now() < end: pass"],
])("slow top-level code costs no mark in %s", async (language, delay) => {
	const code = `${delay}\n${solutionOf(language)}`;
	const report = await grader.grade({ file: `respond.${language}`, language, code, helpers: {}, omission: "" });
	expect(report).toMatchObject({ isError: false, title: "The bonus rule passes too." });
});

test.each(["accept--trial-division.py", "accept--bigint-trial-division.js"])(
	"%s is told to remove its test",
	async (name) => {
		const { details } = await grade(solutionsIn("wrong").find(([other]) => other === name)![1]);
		expect(details).toContainEqual({ label: "To do", text: expect.stringContaining("remove that test") });
	},
);
