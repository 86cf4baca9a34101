// `gimps-node judge FILE...`, with files as students hand them in.
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { solutionOf, starterOf } from "../../../src/teaching/exercise/functions.ts";
import { TestBed } from "../../end-to-end/test-bed.ts";
import { EXPECTED, HANDED_IN, writeFolder } from "./handed-in.ts";

const bed = new TestBed();
afterEach(() => bed.close());

async function judge(...args: readonly string[]) {
	const command = bed.run(["judge", ...args]);
	const { code } = await command.ended;
	return { code, stdout: command.stdout, stderr: command.stderr };
}

test("each submission of a folder gets its own verdict", { timeout: 300_000 }, async () => {
	const folder = writeFolder(bed.folder(), HANDED_IN);
	const { code, stdout, stderr } = await judge("--json", folder);
	const rows = EXPECTED.map(([file, finished, held, remark]) => ({
		file: `${folder}/${file}`,
		finished,
		rules_held: held,
		remark: remark === "" ? "" : expect.stringContaining(remark),
	}));
	expect(JSON.parse(stdout)).toMatchObject({ passed: false, files: rows });
	expect([code, stderr]).toEqual([1, expect.stringContaining("no sandbox")]);
});

test("one file gets the rules and the advice, and the exit code says whether it is finished", async () => {
	const folder = writeFolder(bed.folder(), {
		"starter.ts": starterOf("starter.ts"),
		"twice.js": "const a = 1;\nconst a = 2;",
		"done.js": `console.log("noise");\n${solutionOf("js")}`,
	});
	expect(await judge(join(folder, "starter.ts"))).toMatchObject({
		code: 1,
		stdout: expect.stringMatching(/0 of 8 rules hold[^]*Remove the \/\/ in line \d+/),
	});
	expect((await judge(join(folder, "twice.js"))).stdout).toMatch(/twice\.js:2: .*SyntaxError/);
	expect(await judge("--csv", join(folder, "done.js"))).toMatchObject({
		code: 0,
		stdout: expect.stringMatching(/^file,finished,.*\r\n.*done\.js,yes,8,1,.*\r\n$/),
	});
});

test.each([
	[["missing.py"], /there is no file missing\.py/],
	[["--level", "4", "respond.py"], /--level is not for files/],
	[["--csv", "--json", "respond.py"], /either --csv or --json/],
])("judge %j is refused", async (args, message) => {
	expect(await judge(...args)).toEqual({ code: 2, stdout: "", stderr: expect.stringMatching(message) });
});
