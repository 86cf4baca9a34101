// Runs vitest with our runner on test files that leave processes behind.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";
import { HAS_PROC, isAlive } from "../helpers/process-tree.ts";
import { test } from "../helpers/test-with-bed.ts";

/** Ten processes, each of which recreates the folder and adds files to it, and prints its id. */
const WRITERS = `for n in $(seq 10); do (for i in $(seq 9999); do mkdir -p "$0"; : >"$0/$n-$i"; done) & echo $!; done; echo all`;

test.for([
	["orphans", "sh", ["-c", WRITERS]],
	["processes without our environment", "env", ["-i", "sh", "-c", `${WRITERS}; wait`]],
] as const)("%s that still write to a folder end before it is removed", async ([, file, args], { bed, skip }) => {
	skip(!HAS_PROC, "needs /proc");
	const cwd = bed.folder();
	const source = `import { spawn } from "node:child_process";
		import { writeFileSync } from "node:fs";
		import { temporaryFolder } from "${ROOT}test/helpers/clean-up.ts";
		test("leaves writers", () => new Promise((resolve) => {
			const folder = temporaryFolder();
			let out = "";
			spawn("${file}", [...${JSON.stringify(args)}, folder], { detached: true }).stdout.on("data", (text) => {
				out += text;
				if (out.includes("all")) resolve(writeFileSync("left.json", JSON.stringify([folder, out.match(/\\d+/g)])));
			});
		}));`;
	writeFileSync(join(cwd, "a.test.js"), source);
	const config = { test: { globals: true, testTimeout: 0, runner: `${ROOT}test/setup/runner.ts` } };
	writeFileSync(join(cwd, "vitest.config.mjs"), `export default ${JSON.stringify(config)};`);
	const bystander = bed.run([], { program: ["cat"], hasStdin: true });

	const vitest = bed.run(["run"], { cwd, program: [process.execPath, `${ROOT}node_modules/vitest/vitest.mjs`] });
	expect((await vitest.ended).code, vitest.stderr).toBe(0);
	const [folder, writers] = JSON.parse(readFileSync(join(cwd, "left.json"), "utf8"));
	expect(writers.map(Number).map(isAlive)).toEqual(Array(10).fill(false));
	expect(existsSync(folder)).toBe(false);
	expect(isAlive(bystander.pid)).toBe(true);
});
