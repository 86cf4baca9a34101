// Browsers as peers: a real WebSocket client connects to a node, and other websites are refused.
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { WebSocket } from "ws";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";

const PING = { msg_type: "PING", msg_id: 1, msg_forwarder: 70_001, msg_originator: 70_001, ttl: 0, data: null };
let folder: string;
let node: DaemonProcess;
let port: number;
let visitorsPort: number;

beforeAll(async () => {
	folder = temporaryFolder();
	[port, visitorsPort] = [await freePorts(), await freePorts()];
	const options = [
		"--port",
		port,
		"--visitors",
		visitorsPort,
		"--data-dir",
		folder,
		"--workers",
		0,
		"--search",
		"alone",
	].map(String);
	node = await new DaemonProcess(options).listening();
});

afterAll(async () => {
	await node?.end("SIGTERM");
});

/**
 * Sends these messages at once. Returns the first answer of the given type, or how the connection
 * ended.
 */
async function ask(
	messages: readonly string[],
	type: string,
	headers: Record<string, string> = {},
): Promise<object | string> {
	const socket = new WebSocket(`ws://127.0.0.1:${visitorsPort}/connect/${port}`, { headers });
	const { promise, resolve } = Promise.withResolvers<object | string>();
	socket.on("error", ({ message }) => resolve(message));
	socket.on("close", () => resolve("closed"));
	socket.on("message", (data: Buffer) => {
		const message = JSON.parse(data.toString()) as { readonly msg_type: string };
		if (message.msg_type === type) resolve(message);
	});
	socket.on("open", () => messages.forEach((message) => socket.send(message)));

	const answer = await promise;
	socket.terminate();
	return answer;
}

test("accepts a browser as a peer", async () => {
	expect(await ask([JSON.stringify(PING)], "PONG")).toMatchObject({ msg_type: "PONG", msg_forwarder: port });
	const network: unknown = await (await fetch(`http://127.0.0.1:${visitorsPort}/network`)).json();
	expect(network).toMatchObject({
		nodes: [{ id: port, name: expect.stringMatching(/./) }],
		visitors: [],
		from: 2,
		to: null,
		ttl: 2,
		double_check: 0.05,
	});
});

test("rejects foreign origins and oversized messages", async () => {
	expect(await ask([JSON.stringify(PING)], "PONG", { origin: "http://evil.example" })).toContain("403");
	expect(await ask([JSON.stringify(PING)], "PONG", { host: "evil.example", origin: "http://evil.example" })).toContain(
		"403",
	);
	expect(await ask([JSON.stringify(PING)], "PONG", { origin: `http://127.0.0.1:${port}` })).toContain("403");
	expect(await ask(["x".repeat(100_000)], "PONG")).toBe("closed");
});

test("denies visitors control of the node", async () => {
	for (const path of ["state", "sleep", `${port}/sleep`, "cluster/kill/1", "../package.json"]) {
		expect(
			(await fetch(`http://127.0.0.1:${visitorsPort}/${path}`, { method: path === "state" ? "GET" : "POST" })).status,
		).toBe(404);
	}
});

test("refuses visitors in a private network", async () => {
	const key = join(folder, "club.key");
	await new DaemonProcess(["key", key]).ended;
	const refused = new DaemonProcess(["--port", String(port), "--visitors", String(visitorsPort), "--network-key", key]);
	expect((await refused.ended).code).toBe(2);
	expect(refused.stderr).toContain("--visitors cannot be used with --network-key");
});
