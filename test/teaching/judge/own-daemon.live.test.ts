// gimps-node passes its own judge: all levels with the search of the base protocol, and the first
// five with the shared search.
import { afterAll, expect, test } from "vitest";
import { CHECKS } from "../../../src/teaching/judge/checks.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { failures, localPath, runJudge } from "./run-judge.ts";

const bed = new TestBed();
afterAll(() => bed.close());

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
	const report = await runJudge(bed, command, ["--level", String(level)]);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
	expect(report.crashes).toEqual([]);
	const expected = Object.entries(CHECKS).filter(([, check]) => check.level <= level);
	expect(report.checks.map(({ id }) => id)).toEqual(expected.map(([id]) => id));
	expect(report).toMatchObject({ passed: true, code: 0 });
});

test.concurrent("it passes level 4 with a user's respond function", async () => {
	const report = await runJudge(bed, [...ALONE, "--respond", localPath("solutions/respond.ts")], ["--level", "4"]);
	expect({ ...failures(report), ...failures(report, "not reached") }).toEqual({});
	expect(report).toMatchObject({ passed: true, code: 0 });
});
