// Runs vitest with our reporter on a file whose tests are skipped.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";
import { TestBed } from "../helpers/test-bed.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test.for([
	{ expected: "browser|root", status: 0 },
	{ expected: "root", status: 1 },
	{ expected: "", status: 1 },
])("summarizes skips, and exits with $status if $expected is expected", ({ expected, status }) => {
	const cwd = bed.folder();
	const source = `import { skipIf } from ${JSON.stringify(`${ROOT}test/helpers/skip.ts`)};
		test("a", ({ skip }) => skip("needs root"));
		describe("b", skipIf(true, "no browser"), () => describe("c", () => test.each([1, 2])("%i", () => {})));`;
	writeFileSync(join(cwd, "a.test.js"), source);
	const args = [
		`${ROOT}node_modules/vitest/vitest.mjs`,
		"run",
		"--globals",
		`--reporter=${ROOT}test/setup/reporter.ts`,
	];
	const run = spawnSync(process.execPath, args, { cwd, env: { EXPECTED_SKIPS: expected }, encoding: "utf8" });
	expect(run.stdout, run.stderr).toMatch(/Skipped 1 test: needs root\n.*skipped 2 tests: no browser/i);
	expect(run.status).toBe(status);
});
