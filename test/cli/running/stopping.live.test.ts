// A user who wants to stop a node finds out how, and the advice works.
import { expect } from "vitest";
import { freePorts } from "../../helpers/ports.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";

async function reply(bed: TestBed, cwd: string, ...args: string[]): Promise<string> {
	const command = bed.run(args, { cwd });
	await command.ended;
	return command.stdout + command.stderr;
}

test("status shows a node's process id", async ({ bed }) => {
	const cwd = bed.folder();
	const node = await bed.node(["--data-dir", "gimps-data"], { cwd });
	await expect
		.poll(() => reply(bed, cwd, "status", "--data-dir", "gimps-data"))
		.toMatch(new RegExp(`^PID +${node.pid}$`, "m"));
	expect(await reply(bed, cwd, "status")).not.toContain("cluster");
});

test("leave and status name a running assignment, but not one that has stopped", async ({ bed }) => {
	const cwd = bed.folder();
	const port = await freePorts(2);
	const cluster = bed.run(`cluster --respond respond.js --nodes 2 --base-port ${port} --http 0`.split(" "), { cwd });
	await cluster.logged("listening");

	const running = `a cluster is running with PID ${cluster.pid}`;
	expect(await reply(bed, cwd, "leave")).toContain(`gimps-node: ${running}`);
	await expect.poll(() => reply(bed, cwd, "status")).toMatch(new RegExp(`Largest prime.*${running}`, "s"));

	await cluster.end("SIGTERM");
	expect(await reply(bed, cwd, "leave")).toContain("no node is running");
});

test("pause says how to control the nodes of a cluster", async ({ bed }) => {
	const cwd = bed.folder();
	const port = await freePorts(2);
	const cluster = bed.run(`cluster --nodes 2 --base-port ${port} --http 0 --data-dir gimps-data`.split(" "), { cwd });
	await cluster.logged("listening");

	const text = await reply(bed, cwd, "pause", "--data-dir", "gimps-data");
	expect(text).toContain(`gimps-node: a cluster is running with PID ${cluster.pid}: control its nodes at`);
});
