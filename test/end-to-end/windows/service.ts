// --service and remove-service under Wine. Wine stores a task but never runs it, so this starts the
// task's command line in its place.
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { until } from "../../helpers/until.ts";
import type { WindowsMachine } from "./machine.ts";

export async function verifyService(machine: WindowsMachine, program: string): Promise<void> {
	const folder = "as service";
	const task = machine.path("../../windows/system32/tasks/gimps-work (root)");
	const read = (...names: string[]): string => readFileSync(machine.path(...names), "utf8");
	mkdirSync(machine.path(folder), { recursive: true });
	writeFileSync(machine.path(folder, "worktodo.txt"), "Test=3021377,70,1\n");
	const work = ["work", "--nice=0", "--dir", `${machine.windowsPath(folder)}\\`];
	const installing = machine.run([program, ...work, "--service"], { output: "install" });
	await until("the task is registered", () => existsSync(task));

	const commandLine = /<Arguments>(.*)</.exec(read("install.out"))![1]!;
	const start = `require("node:child_process").spawnSync(process.execPath, [${JSON.stringify(commandLine)}],
		{ argv0: "node", windowsVerbatimArguments: true, stdio: "inherit" })`;
	const running = machine.run(["-e", start]);
	assert.match((await installing).stdout, /The service is running/);
	await until("it squares", () => /"iteration":[1-9]/.test(read(folder, "gimps-data", "status.json")));

	assert.equal((await machine.run([program, "remove-service"])).status, 0);
	assert.match(readdirSync(machine.path(folder, "gimps-data", "tests")).join(), /M3021377.*save/);
	assert.match((await running).stderr, /interrupted/);
	assert.equal(existsSync(task), false);
}
