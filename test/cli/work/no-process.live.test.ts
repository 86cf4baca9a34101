// `work` on a machine that cannot start a compute process, as when it is out of memory.
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { CLI } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { preloadArgs } from "../gimps-node.ts";

const LINES = "Test=127,99,1\nTest=521,99,1\n";
const bed = new TestBed();
afterEach(() => bed.close());

/** Runs `work` after this code. */
function work(preload: string) {
	const folder = bed.folder();
	writeFileSync(join(folder, "worktodo.txt"), LINES);
	const args = [...preloadArgs(preload), CLI, "work", "--dir", folder, "--nice", "0", "--exit-when-done"];
	return new Promise<{ code: unknown; stderr: string; left: string }>((resolve) => {
		execFile(process.execPath, args, (error, _, stderr) =>
			resolve({ code: error?.code ?? 0, stderr, left: readFileSync(join(folder, "worktodo.txt"), "utf8") }),
		);
	});
}

/** Makes the first starts of a process fail as they do without memory. */
const failStarts = (count: number): string => `
	import { ChildProcess } from "node:child_process";
	const { spawn } = ChildProcess.prototype;
	let left = ${count};
	ChildProcess.prototype.spawn = function (options) {
		if (left-- > 0) throw Object.assign(new Error("spawn ENOMEM"), { code: "ENOMEM", syscall: "spawn" });
		return spawn.call(this, options);
	};`;

it("says so once, and does all lines when the machine has recovered", async () => {
	const { code, stderr, left } = await work(failStarts(2));
	expect(code, stderr).toBe(0);
	expect(left, stderr).toBe("");
	expect(stderr.match(/cannot start a compute process \(spawn ENOMEM\)|starting normally again/g)).toHaveLength(2);
});

it("exits with 1 if it does not recover, and blames no line", { tags: "long" }, async () => {
	const { code, stderr, left } = await work(failStarts(Number.POSITIVE_INFINITY));
	expect(code).toBe(1);
	expect(left).toEqual(LINES);
	expect(stderr).toMatch(/^cannot start[^\n]*\ngimps-node: cannot start a compute process[^\n]*\n$/);
});

it("uses the Node on the PATH if its own was removed", async () => {
	const { code, stderr, left } = await work(`
		import { delimiter, dirname } from "node:path";
		process.env.PATH = dirname(process.execPath) + delimiter + process.env.PATH;
		process.execPath += "-removed";`);
	expect(code, stderr).toBe(0);
	expect(left, stderr).toBe("");
	expect(stderr).not.toContain("cannot start");
});
