// Real nodes with common mistakes in their options: the cause is reported, and fixing it is enough.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { formatNetworkKey } from "../../../src/net/network-key.ts";
import { freePorts } from "../../helpers/ports.ts";
import type { RunningNode, TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";
import { until } from "../../helpers/until.ts";

const addressAt = async (node: RunningNode, port: number) =>
	(await node.state()).addresses!.find(({ address }) => address === `127.0.0.1:${port}`);
const count = (node: RunningNode, msg: string) => node.log.filter((line) => line.msg === msg).length;

async function status(bed: TestBed, node: RunningNode, ...args: string[]): Promise<string> {
	const command = bed.run(["status", node.url, ...args]);
	await command.ended;
	return command.stdout;
}

test.concurrent("reports a separate cause for each address", async ({ bed, expect, onTestFinished }) => {
	const keyFile = join(bed.folder(), "key");
	writeFileSync(keyFile, formatNetworkKey(randomBytes(32)));
	const mute = createServer((socket) => socket.on("error", () => {}).resume()).listen(0, "127.0.0.1");
	onTestFinished(() => void mute.close());
	await once(mute, "listening");
	const [good, keyed] = await Promise.all([bed.node(), bed.node(["--network-key", keyFile])]);
	const ports = {
		refused: await freePorts(),
		self: await freePorts(),
		"not-a-node": Number(new URL(good.url).port),
		"wrong-key": keyed.port,
		silent: (mute.address() as AddressInfo).port,
	};
	const node = await bed.node(["--port", String(ports.self), "--peers", [good.port, ...Object.values(ports)].join()]);
	for (const [cause, port] of Object.entries(ports)) {
		await expect
			.poll(() => addressAt(node, port))
			.toMatchObject({ source: "configured", state: "failed", cause, last_seen: null });
	}
	const text = await status(bed, node);
	for (const port of Object.values(ports)) {
		const { address, cause, hint } = (await addressAt(node, port))!;
		// A node with peers that finds itself in --peers is a healthy seed.
		expect(text.includes(`${address}: ${hint}`), text).toBe(cause !== "self");
		expect(node.log.filter((line) => line["hint"] === hint)).toHaveLength(1);
	}
	expect(await status(bed, node, "--addresses")).toMatch(new RegExp(`:${good.port} +configured +connected +now`));
});

test.concurrent("connects once a peer with the same id gets another", async ({ bed, expect }) => {
	const twin = await bed.node(["--id", "7"]);
	const node = await bed.node(["--id", "7", "--peers", String(twin.port)]);
	await expect.poll(() => addressAt(node, twin.port)).toMatchObject({ cause: "duplicate-id" });
	for (const end of [node, twin]) expect((await end.logged("own id met"))["hint"]).toMatch(/--lan.*--id/);
	await twin.end("SIGTERM");
	await bed.node(["--id", "8", "--port", String(twin.port)]);
	await node.logged("link opened", { peer: 8 });
});

test.concurrent.for(["shared", "alone"])(
	"both ends warn once about a taken id (--search %s)",
	async (search, { bed, expect }) => {
		const seed = await bed.node(["--search", search]);
		const args = ["--search", search, "--id", "7", "--peers", String(seed.port)];
		const first = await bed.node(args);
		await first.logged("link opened");
		const second = await bed.node(args);
		await until("it has tried three times", () => count(second, "link closed") >= 3);
		await expect.poll(() => addressAt(second, seed.port)).toMatchObject({ cause: "duplicate-id" });
		expect([seed, first, second].map((node) => count(node, "duplicate id"))).toEqual([1, 0, 1]);
		await first.end("SIGTERM");
		await expect.poll(() => addressAt(second, seed.port)).toMatchObject({ state: "connected" });
	},
);

test.concurrent("reports two configured peers that share an id", async ({ bed, expect }) => {
	const twins = await Promise.all([bed.node(["--id", "7"]), bed.node(["--id", "7"])]);
	const node = await bed.node(["--peers", twins.map(({ port }) => port).join()]);
	await node.logged("duplicate id", { peer: 7 });
	const loser = await until("one of them warns", () => twins.find((twin) => count(twin, "duplicate id") > 0));
	await expect.poll(() => addressAt(node, loser.port)).toMatchObject({ cause: "duplicate-id" });
	await loser.end("SIGTERM");
	await bed.node(["--id", "8", "--port", String(loser.port)]);
	await node.logged("link opened", { peer: 8 });
});

test.concurrent("does not mistake two addresses of one node for a duplicate id", async ({ bed, expect }) => {
	const peer = await bed.node();
	const node = await bed.node(["--peers", `${peer.port},localhost:${peer.port}`]);
	await node.logged("link closed", { still_linked: true });
	expect((await node.state()).addresses!.map(({ state }) => state)).toEqual(["connected", "connected"]);
	expect(count(node, "duplicate id") + count(peer, "duplicate id")).toBe(0);
});

test.concurrent("logs remembered peers, and --forget-peers drops them but keeps the key", async ({ bed, expect }) => {
	const peer = await bed.node();
	const args = ["--port", String(await freePorts()), "--data-dir", bed.folder()];
	const first = await bed.node([...args, "--peers", String(peer.port)]);
	await first.logged("link opened");
	const { key } = await first.state();
	await Promise.all([first.end("SIGTERM"), peer.end("SIGTERM")]);

	const second = await bed.node(args);
	expect(await second.logged("peers remembered")).toMatchObject({ addresses: [`127.0.0.1:${peer.port}`] });
	expect(await addressAt(second, peer.port)).toMatchObject({ source: "remembered", last_seen: expect.any(Number) });
	await second.end("SIGTERM");
	for (const more of [["--forget-peers"], []]) {
		const next = await bed.node([...args, ...more]);
		await next.logged("node started");
		expect(await next.state()).toMatchObject({ key, addresses: [] });
		await next.end("SIGTERM");
	}
});

test.concurrent("counts all 17 primes with exponents up to 2,500", async ({ bed, expect }) => {
	const node = await bed.node(["--workers", "1", "--to", "2500", "--generate-every", "0"]);
	await node.logged("range settled");
	await expect
		.poll(async () => (await node.state()).search)
		.toMatchObject({ settled: { primes: 17 }, on_others_word: 0 });
});
