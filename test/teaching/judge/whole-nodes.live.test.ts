// The judge's verdicts on whole nodes. It passes gimps-node, the smallest node and the course's solutions, and reports
// each deliberate mistake in nodes/ at the checks that cover it. Several judges run at once, in the order of this
// file, so the shortest come last.
import { afterAll, expect, test } from "vitest";
import { type CheckId, CHECKS } from "../../../src/teaching/judge/checks.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { skipIf } from "../../helpers/skip.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { startInTurn } from "./judge-queue.ts";
import { failures, findPython, localPath, QUICK_PERIODS, type Report, reportOf, startJudge } from "./run-judge.ts";

const PYTHON = findPython();
const IN_PYTHON = skipIf(PYTHON === "", "python3 is not installed");

const bed = new TestBed();
afterAll(() => bed.close());

async function judgeInTurn(command: readonly string[], options: readonly string[] = []): Promise<Report> {
	return reportOf(await startInTurn(() => startJudge(bed, command, options)));
}

/**
 * A mistake with the level to test, and all checks that must fail. functions.test.ts has the mistakes that a respond
 * function can make.
 */
type Mistake = [name: string, level: number, breaks: readonly CheckId[]];

async function expectFound([name, level, breaks]: Mistake): Promise<void> {
	const report = await judgeInTurn(
		[PYTHON, localPath(`nodes/${name}.py`), "{port}", "{peers}"],
		["--level", String(level)],
	);
	expect(new Set(Object.keys(failures(report)))).toEqual(new Set(breaks));

	for (const { outcome, conversation } of report.checks) {
		if (outcome === "failed") expect(conversation?.length).toBeGreaterThan(0);
	}

	expect(report).toMatchObject({ passed: false, code: 1 });
	if (name !== "dies-on-bad-line") return;

	expect(report.crashes.map(({ ending }) => ending)).toEqual(breaks.map(() => "ended with exit code 1"));
	expect(report.crashes.map(({ stderr }) => stderr).join()).toContain("JSONDecodeError");
}

test.concurrent.for<Mistake>([
	["never-redials", 5, ["heals", "redials"]],
	["credits-first", 6, ["lowest-credited"]],
	["tests-all", 7, ["long-claim"]],
])("the judge finds the mistake %s", IN_PYTHON, (mistake) => expectFound(mistake));

test.concurrent("the solution in JavaScript passes all levels", async () => {
	const report = await judgeInTurn(
		[process.execPath, localPath("solutions/node.js"), "{port}", "{peers}"],
		["--level", "7"],
	);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
});

test.concurrent("the solution in Python passes all levels", IN_PYTHON, async () => {
	const report = await judgeInTurn([PYTHON, localPath("solutions/node.py"), "{port}", "{peers}"], ["--level", "7"]);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
});

test.concurrent("a prime that was announced before the second peer joined is not a mistake", IN_PYTHON, async () => {
	const report = await judgeInTurn([PYTHON, localPath("nodes/finds-early.py"), "{port}", "{peers}"]);
	expect(failures(report)).toEqual({});
});

test.concurrent("the smallest node passes all levels", async () => {
	const node = [process.execPath, localPath("../../protocol/base/smallest-node.ts"), "{port}", "{peers}"];
	const report = await judgeInTurn(node, ["--level", "7"]);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
});

const DAEMON = [
	process.execPath,
	CLI,
	"run",
	"--port",
	"{port}",
	"--peers",
	"{peers}",
	"--data-dir",
	"{folder}",
	"--nice",
	"0",
];
const ALONE = [...DAEMON, "--search", "alone"];

test.concurrent.each([
	["the search of the base protocol", ALONE, 7],
	["the shared search", [...DAEMON, "--workers", "0"], 5],
])("gimps-node passes with %s", async (_, command, level) => {
	const report = await judgeInTurn(command, ["--level", String(level)]);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
	expect(report.crashes).toEqual([]);

	const expected = Object.entries(CHECKS).filter(([, check]) => check.level <= level);
	expect(report.checks.map(({ id }) => id)).toEqual(expected.map(([id]) => id));
	expect(report).toMatchObject({ passed: true, code: 0 });
});

test.concurrent("gimps-node passes level 4 with a user's respond function", async () => {
	const report = await judgeInTurn([...ALONE, "--respond", localPath("solutions/respond.ts")], ["--level", "4"]);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
	expect(report).toMatchObject({ passed: true, code: 0 });
});

test.concurrent("a copy to a new peer whose PING was read before the PRIME is not a mistake", IN_PYTHON, async () => {
	const report = await judgeInTurn(
		[PYTHON, localPath("nodes/reads-in-turn.py"), "{port}", "{peers}"],
		["--level", "4"],
	);
	expect(failures(report)).toEqual({});
});

test.concurrent("what a node prints is shown, although Python buffers its output", IN_PYTHON, async () => {
	const program = "import runpy; print('my', 'node'); runpy.run_module('same-ttl', run_name='__main__')";
	const judge = bed.run(["judge", "--check", "forward-ttl", "--", PYTHON, "-c", program, "{port}", "{peers}"], {
		env: { ...QUICK_PERIODS, PYTHONUNBUFFERED: "", PYTHONPATH: localPath("nodes") },
	});
	await judge.ended;
	expect(judge.stdout).toContain("my node");
});

test.concurrent.for<Mistake>([
	["same-ttl", 4, ["forward-ttl", "ttl-one"]],
	["never-evicts", 3, ["closes-mute", "closes-silent", "evicts"]],
	["dies-on-bad-line", 2, ["not-json", "too-deep", "invalid-utf8"]],
])("the judge finds the mistake %s", IN_PYTHON, (mistake) => expectFound(mistake));
