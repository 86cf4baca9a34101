/** @module-tag long */
// Versions of Node that differ from the one that runs the tests, imitated by a preloaded script.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";

function preloading(cwd: string, script: string) {
	writeFileSync(join(cwd, "preload.cjs"), script);
	return { cwd, env: { NODE_OPTIONS: `--require ${JSON.stringify(join(cwd, "preload.cjs"))}` } };
}

test.for(["DatabaseSync", "Database"])(
	"a node is silent if SQLite is experimental and has only %s",
	async (name, { bed }) => {
		const script = `const get = process.getBuiltinModule;
		process.getBuiltinModule = (id) => {
			if (id !== "node:sqlite") return get(id);
			process.emitWarning("SQLite is experimental", "ExperimentalWarning");
			return { ${name}: get(id).DatabaseSync };
		};`;
		const node = await bed.node(["--workers", "0"], preloading(bed.folder(), script));
		expect((await node.end("SIGTERM")).code).toBe(0);
		expect(node.stderr).toBe("");
	},
);

test("a cluster and the grader run on a Node that has dropped V8's flags", async ({ bed, skip }) => {
	skip(process.platform === "win32", "it needs a shell script in place of Node");
	const folder = bed.folder();
	const wrapper = `#!/bin/sh
		for word; do case $word in --no-maglev | --*-semi-space-size*) exit 9;; esac; done
		exec "${process.execPath}" "$@"`;
	writeFileSync(join(folder, "node"), wrapper, { mode: 0o755 });

	const options = preloading(folder, `process.execPath = __dirname + "/node";`);
	const judge = bed.run(["judge", `${ROOT}test/teaching/judge/solutions/respond.py`], options);
	expect((await judge.ended).code, judge.stdout).toBe(0);

	const args = ["--nodes", "2", "--throttle", "50", "--http", "0", "--base-port", `${await freePorts(4)}`];
	expect(await bed.run(["cluster", ...args], options).logged("listening")).toMatchObject({ level: "info" });
});
