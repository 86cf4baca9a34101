// Runs vitest with our reporter on files whose tests are skipped or not selected.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { QUICK_START, ROOT } from "../helpers/daemon-process.ts";
import { TestBed } from "../helpers/test-bed.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test.for([
	{ expected: "browser|root", status: 0 },
	{ expected: "root", status: 1 },
	{ expected: "", status: 1 },
])("summarizes skips, and exits with $status if $expected is expected", ({ expected, status }) => {
	const source = `import { skipIf } from ${JSON.stringify(`${ROOT}test/helpers/skip.ts`)};
		test("a", ({ skip }) => skip("needs root"));
		describe("b", skipIf(true, "no browser"), () => describe("c", () => test.each([1, 2])("%i", () => {})));`;
	const run = runVitest(source, [], { EXPECTED_SKIPS: expected });
	expect(run.stdout, run.stderr).toMatch(/Skipped 1 test: needs root\n.*skipped 2 tests: no browser/i);
	expect(run.status).toBe(status);
});

test.for([
	{ name: "prime", status: 0, stderr: /^$/ },
	{ name: "pirme", status: 1, stderr: /^No test ran with -t pirme: .*test:all.*\n$/ },
])("exits with $status after -t $name", ({ name, status, stderr }) => {
	const source = `import { skipIf } from ${JSON.stringify(`${ROOT}test/helpers/skip.ts`)};
		test("prime", () => {});
		test("other", skipIf(true, "no browser"), () => {});`;
	const run = runVitest(source, ["-t", name]);
	expect(run).toMatchObject({ status, stderr: expect.stringMatching(stderr) });
});

function runVitest(source: string, more: readonly string[], env = {}) {
	const cwd = bed.folder();
	writeFileSync(join(cwd, "a.test.js"), source);
	const args = [
		`${ROOT}node_modules/vitest/vitest.mjs`,
		"run",
		"--globals",
		`--reporter=${ROOT}test/setup/reporter.ts`,
	];
	return spawnSync(process.execPath, [...args, ...more], { cwd, env: { ...QUICK_START, ...env }, encoding: "utf8" });
}
