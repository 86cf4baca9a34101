// A command succeeds if the reader of its output ends early, as in `gimps-node status | head`.
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { ROOT } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterAll(() => bed.close());

test.for([["--help"], ["completion"], ["status", "--http", "PORT"], ["test", "61", "--json"]])(
	"%s ends quietly when nobody reads any more",
	async (args) => {
		const port = args.includes("PORT") ? new URL((await bed.node()).url).port : "";
		const command = bed.run(
			args.map((arg) => arg.replace("PORT", port)),
			{ env: { GIMPS_NODE_DATA_DIR: bed.folder() } },
		);
		command.child.stdout!.destroy();
		expect(await command.ended).toEqual({ code: 0, signal: null });
		expect(command.stderr).toBe("");
	},
);

test("the script `start` of an archive does its work although nobody reads its output", async () => {
	// ask.js works in the folder above its own, so the test runs a copy.
	const archive = bed.folder();
	for (const name of ["bin", "work"]) mkdirSync(join(archive, name));

	for (const file of ["package.json", "bin/ask.js", "bin/runtime.js"]) {
		copyFileSync(join(ROOT, file), join(archive, file));
	}

	symlinkSync(join(ROOT, "dist"), join(archive, "dist"));
	writeFileSync(join(archive, "work", "worktodo.txt"), "Test=4423\n");

	const start = bed.run([], {
		program: [process.execPath, join(archive, "bin", "ask.js")],
		env: { GIMPS_NODE_EXIT_WHEN_DONE: "true", GIMPS_NODE_NICE: "0" },
		tied: false,
	});
	start.child.stdout!.destroy();
	expect(await start.ended, start.stderr).toEqual({ code: 0, signal: null });
	expect(start.stderr).not.toContain("EPIPE");
	expect(readFileSync(join(archive, "work", "results.json.txt"), "utf8")).toContain('"status":"P"');
});
