// `gimps-node dashboard` without --nodes, with real nodes that were started by hand and have no --http.
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { formatNetworkKey } from "../../src/net/network-key.ts";
import type { Find } from "../../src/status/merge-finds.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const startNode = (cwd: string, port: number, env = {}) =>
	bed.run(["--port", String(port), "--workers", "0", "--stale-after", "600"], { cwd, env }).listening();

async function startDashboard(cwd: string, password?: string) {
	const dashboard = bed.run(["dashboard", "--http", "0"], { cwd, env: { GIMPS_NODE_HTTP_PASSWORD: password } });
	const url = await until("it prints its address", () => /^dashboard: (\S+)$/m.exec(dashboard.stderr)?.[1]);
	await dashboard.printed("showing node-");
	const headers = { authorization: `Basic ${btoa(`me:${password}`)}` };
	return (path: string, method = "GET") => fetch(`${url}/${path}`, { method, headers });
}

test("shows and controls nodes that start before it, after it, and again", async () => {
	const [folder, port] = [bed.folder(), await freePorts(2)];
	const first = await startNode(folder, port);
	const peer = await bed.peer({ port }, 9);
	peer.send("PRIME", { data: 61, ttl: 2 });
	await first.logged("prime confirmed", { exponent: 61 });
	const request = await startDashboard(folder);
	const finds = async () => (await (await request("nodes/finds")).json()) as Find[];
	await expect.poll(finds).toMatchObject([{ exponent: 61, hops: [{ from: 9, to: port, ttl: 2 }] }]);
	await peer.ping();
	expect(await (await request(`${port}/message_log`)).text()).toContain("PONG");

	await request(`${port}/reset`, "POST");
	await expect.poll(finds).toEqual([]);

	const statusOfSecond = async () => (await request(`${port + 1}/state`)).status;
	const second = await startNode(folder, port + 1);
	await expect.poll(statusOfSecond).toBe(200);
	await second.end("SIGKILL");
	expect(await statusOfSecond()).toBe(502);
	await startNode(folder, port + 1);
	await expect.poll(statusOfSecond).toBe(200);
	expect(await (await request("nodes")).json()).toMatchObject([{ id: port }, { id: port + 1 }]);
});

test("needs the password of a node that has one", async () => {
	const [folder, port] = [bed.folder(), await freePorts()];
	await startNode(folder, port, { GIMPS_NODE_HTTP_PASSWORD: "sesame" });
	for (const password of [undefined, "wrong", "sesame"]) {
		const request = await startDashboard(folder, password);
		await expect.poll(async () => (await request(`${port}/state`)).ok).toBe(password === "sesame");
		expect((await request(`${port}/sleep`, "POST")).ok).toBe(password === "sesame");
	}
});

test.for(["open", "private"])("shows the nodes of a cluster that is %s, and then its own again", async (kind) => {
	const [cwd, port] = [bed.folder(), await freePorts(3)];
	const key = kind === "private" ? ["--network-key", "club.key"] : [];
	writeFileSync(join(cwd, "club.key"), formatNetworkKey(randomBytes(32)), { mode: 0o600 });
	const dashboard = await bed.run(["dashboard", "--http", "0"], { cwd }).printed("watching for");
	const options = `--nodes 1 --workers 0 --base-port ${port} --http 0`.split(" ");
	const cluster = await bed.run(["cluster", ...options, ...key], { cwd }).printed("dashboard: ");

	const urlOf = ({ stderr }: typeof cluster): string => /^dashboard: (\S+)$/m.exec(stderr)![1]!;
	const password = kind === "private" ? readFileSync(join(cwd, "gimps-data/http-password.txt"), "utf8").trim() : "";
	const headers = { authorization: `Basic ${btoa(`me:${password}`)}` };
	const stateOf = async (id: number) => (await fetch(`${urlOf(dashboard)}/${id}/state`, { headers })).json();
	await expect.poll(() => stateOf(port)).toMatchObject({ id: port });
	expect((await fetch(`${urlOf(dashboard)}/${port}/state`)).ok).toBe(kind === "open");

	await fetch(`${urlOf(cluster)}/cluster/add`, { method: "POST", headers });
	await expect.poll(() => stateOf(port + 1)).toMatchObject({ id: port + 1 });

	await cluster.end("SIGTERM");
	await bed.run(["--port", `${port}`, "--workers", "0", ...key], { cwd }).listening();
	await dashboard.printed(`showing node-${port}`);
});
