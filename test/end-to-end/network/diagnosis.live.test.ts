// Real nodes with common mistakes in their options: the cause is reported, and fixing it is enough.
// test/simulation/duplicate-ids.test.ts has the cases in which a third node finds a duplicate id.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { formatNetworkKey } from "../../../src/net/network-key.ts";
import { freePorts } from "../../helpers/ports.ts";
import type { RunningNode, TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";

const addressAt = async (node: RunningNode, port: number) =>
	(await node.state()).addresses!.find(({ address }) => address === `127.0.0.1:${port}`);

async function status(bed: TestBed, node: RunningNode, ...args: string[]): Promise<string> {
	const command = bed.run(["status", node.url, ...args]);
	await command.ended;
	return command.stdout;
}

test.concurrent("reports a separate cause for each address", async ({ bed, expect, onTestFinished }) => {
	const keyFile = join(bed.folder(), "key");
	writeFileSync(keyFile, formatNetworkKey(randomBytes(32)));

	const mute = createServer((socket) => socket.on("error", () => {}).resume()).listen(0, "127.0.0.1");
	onTestFinished(() => {
		mute.close();
	});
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
