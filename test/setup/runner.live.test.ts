// Runs vitest with our runner on small test files.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";
import { HAS_PROC, isAlive } from "../helpers/process-tree.ts";
import type { TestBed } from "../helpers/test-bed.ts";
import { test } from "../helpers/test-with-bed.ts";

/** Ten processes, each of which recreates the folder and adds files to it, and prints its id. */
const WRITERS = `for n in $(seq 10); do (for i in $(seq 9999); do mkdir -p "$0"; : >"$0/$n-$i"; done) & echo $!; done; echo all`;

test.for([
	["orphans", "sh", ["-c", WRITERS]],
	["processes without our environment", "env", ["-i", "sh", "-c", `${WRITERS}; wait`]],
] as const)("%s that still write to a folder end before it is removed", async ([, file, args], { bed, skip }) => {
	skip(!HAS_PROC, "needs /proc");
	const source = `import { spawn } from "node:child_process";
		import { writeFileSync } from "node:fs";
		import { temporaryFolder } from "${ROOT}test/helpers/clean-up.ts";
		test("leaves writers", () => new Promise((resolve) => {
			const folder = temporaryFolder();
			let out = "";
			spawn("${file}", [...${JSON.stringify(args)}, folder], { detached: true }).stdout.on("data", (text) => {
				out += text;
				if (out.includes("all")) resolve(writeFileSync("result.json", JSON.stringify([folder, out.match(/\\d+/g)])));
			});
		}));`;

	const bystander = bed.run([], { program: ["cat"], hasStdin: true });
	const [folder, writers] = await runVitest(bed, source);
	expect(writers.map(Number).map(isAlive)).toEqual(Array(10).fill(false));
	expect(existsSync(folder)).toBe(false);
	expect(isAlive(bystander.pid)).toBe(true);
});

test("--sequence.shuffle changes the order of tests, unless they share a beforeAll()", async ({ bed }) => {
	const source = `import { writeFileSync } from "node:fs";
		const order = { alone: "", shared: "" };
		const add = (name) => test.for([..."0123456789"])("%s", (digit) => {
			order[name] += digit;
			writeFileSync("result.json", JSON.stringify(order));
		});
		describe("alone", () => add("alone"));
		describe("shared", () => {
			beforeAll(() => {});
			describe("nested", () => add("shared"));
		});`;
	const { alone, shared } = await runVitest(bed, source, ["--sequence.shuffle", "--sequence.seed=1"]);
	expect(shared).toBe("0123456789");
	expect(alone).toHaveLength(10);
	expect(alone).not.toBe(shared);
});

/** Returns what the source has written to result.json. */
async function runVitest(bed: TestBed, source: string, more: readonly string[] = []) {
	const cwd = bed.folder();
	writeFileSync(join(cwd, "a.test.js"), source);

	const config = { test: { globals: true, testTimeout: 0, runner: `${ROOT}test/setup/runner.ts` } };
	writeFileSync(join(cwd, "vitest.config.mjs"), `export default ${JSON.stringify(config)};`);

	const program = [process.execPath, `${ROOT}node_modules/vitest/vitest.mjs`] as const;
	const vitest = bed.run(["run", ...more], { cwd, program });
	expect((await vitest.ended).code, vitest.stderr).toBe(0);

	return JSON.parse(readFileSync(join(cwd, "result.json"), "utf8"));
}
