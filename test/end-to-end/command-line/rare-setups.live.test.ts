// Unusual runtimes, shells, ports and browsers either work, or get one clear line.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { preloadArgs } from "../../cli/gimps-node.ts";
import { CLI, ROOT } from "../../helpers/daemon-process.ts";
import { skipFor } from "../../helpers/skip.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

test.for([
	["bun", /^gimps-node: Bun cannot .*install Node.*\n$/],
	["pnp", /^gimps-node: Yarn's .*nodeLinker node-modules.*\n$/],
] as const)("a runtime with process.versions.%s is refused in one line", async ([name, message]) => {
	const imitation = preloadArgs(`process.versions.${name} = "1"`);
	const command = bed.run(["test", "61"], { program: [process.execPath, ...imitation, `${ROOT}bin/gimps-node.js`] });

	expect((await command.ended).code).toBe(1);
	expect(command.stderr).toMatch(message);
});

test("the dashboard opens despite the cookies of other programs", async () => {
	const node = await bed.node();
	const response = await fetch(node.url, { headers: { cookie: `other=${"x".repeat(100_000)}` } });

	expect(response.status).toBe(200);
	expect(node.stderr).toBe("");
});

test("a port that browsers block is explained by the node and by status", async () => {
	const node = await bed.node(["--http", "6566"]);
	await node.printed("browsers refuse to open port 6566");

	const status = bed.run(["status", "--http", "6566"]);
	expect((await status.ended).code).toBe(1);
	expect(status.stderr).toContain("port 6566 is blocked here, as in browsers");
});

const hasFish = spawnSync("fish", ["--version"]).status === 0;

test.for([
	["--po", "--port"],
	["sta", "status"],
	["test --kernel ", "auto"],
	["--search sh", "shared"],
	["--config ", "node.json"],
])("fish completes 'gimps-node %s'", skipFor(hasFish ? undefined : "needs fish"), ([typed, choice]) => {
	const cwd = bed.folder();
	writeFileSync(join(cwd, "node.json"), "");
	const script = `
		function gimps-node; '${process.execPath}' '${CLI}' $argv; end
		gimps-node completion | source
		complete -C 'gimps-node ${typed}'`;
	const env = { ...process.env, SHELL: "fish", XDG_CONFIG_HOME: bed.folder(), XDG_DATA_HOME: bed.folder() };
	const { stdout } = spawnSync("fish", ["--no-config", "-c", script], { cwd, env, encoding: "utf8" });

	expect(stdout.split("\n").map((line) => line.split("\t")[0])).toContain(choice);
});
