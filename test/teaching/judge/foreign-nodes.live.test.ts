// Nodes in other languages: the judge passes the course's solutions, and reports each deliberate
// mistake in nodes/ at the checks that cover it.
import { afterAll, expect, test } from "vitest";
import type { CheckId } from "../../../src/teaching/judge/checks.ts";
import { skipIf } from "../../helpers/skip.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { failures, findPython, localPath, QUICK_PERIODS, runJudge } from "./run-judge.ts";

const PYTHON = findPython();
const IN_PYTHON = skipIf(PYTHON === "", "python3 is not installed");

const bed = new TestBed();
afterAll(() => bed.close());

test.concurrent("the solution in JavaScript passes all levels", async () => {
	const report = await runJudge(
		bed,
		[process.execPath, localPath("solutions/node.js"), "{port}", "{peers}"],
		["--level", "7"],
	);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
});

test.concurrent("the solution in Python passes all levels", IN_PYTHON, async () => {
	const report = await runJudge(bed, [PYTHON, localPath("solutions/node.py"), "{port}", "{peers}"], ["--level", "7"]);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
});

test.concurrent("a prime that was announced before the second peer joined is not a mistake", IN_PYTHON, async () => {
	const report = await runJudge(bed, [PYTHON, localPath("nodes/finds-early.py"), "{port}", "{peers}"]);
	expect(failures(report)).toEqual({});
});

test.concurrent("a copy to a new peer whose PING was read before the PRIME is not a mistake", IN_PYTHON, async () => {
	const report = await runJudge(
		bed,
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

/**
 * Mistakes with the level to test, and all checks that must fail. functions.test.ts has the
 * mistakes that a respond function can make.
 */
const MISTAKES: readonly (readonly [name: string, level: number, breaks: readonly CheckId[]])[] = [
	["dies-on-bad-line", 2, ["not-json", "too-deep", "invalid-utf8"]],
	["never-evicts", 3, ["closes-mute", "closes-silent", "evicts"]],
	["same-ttl", 4, ["forward-ttl", "ttl-one"]],
	["never-redials", 5, ["heals", "redials"]],
	["credits-first", 6, ["lowest-credited"]],
	["tests-all", 7, ["long-claim"]],
];

test.concurrent.each(MISTAKES)("the judge finds the mistake %s", IN_PYTHON, async (name, level, breaks) => {
	const report = await runJudge(
		bed,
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
});
