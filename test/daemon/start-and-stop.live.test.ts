// Tests what happens while a real daemon starts, and when it stops with writes that hang.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { readRespond, withReloading } from "../../src/respond/respond-file.ts";
import { KnownStore } from "../../src/gimps/known/known-store.ts";
import { startNode } from "../../src/library/node.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { freePorts } from "../helpers/ports.ts";

const ignore = (): void => {};

/** A node's folder whose database another program has locked: each write fails after 5 s. */
async function lockedNode() {
	const [dataDir, port] = [temporaryFolder(), await freePorts()];
	await (await startNode({ dataDir, port, workers: 0 })).stop();

	const lock = new DatabaseSync(join(dataDir, `node-${port}`, "ledger.sqlite"));
	onTestFinished(() => lock.close());
	lock.exec("BEGIN IMMEDIATE");
	return { options: { dataDir, port, nice: 0 }, lock };
}

it("a peer that connects while the HTTP server opens is greeted with the stored prime", async () => {
	const [dataDir, port] = [temporaryFolder(), await freePorts(2)];
	const database = await openNodeDatabase({ folder: join(dataDir, `node-${port}`), onReport: ignore });
	await database.write({ primes: [{ exponent: 127, finder: 1, message: null, isTested: true }] });
	await database.close();

	const starting = startNode({ dataDir, port, http: port + 1, workers: 0 });
	let socket;
	do socket = connect(port, "127.0.0.1");
	while (await once(socket, "connect").then(ignore, () => sleep(2, true)));

	let received = "";
	socket.on("data", (data) => (received += String(data)));

	const ping = (msg_id: number) =>
		`${JSON.stringify({ msg_type: "PING", msg_id, msg_forwarder: 7, msg_originator: 7, ttl: 0, data: null })}\n`;
	socket.write(ping(1));

	const node = await starting;
	onTestFinished(() => node.stop());
	socket.write(ping(2));
	await expect.poll(() => received.match(/PONG/g)?.length).toBe(2);

	socket.destroy();
	expect(received).toContain('"data":127');
});

it("a --respond file that is saved while the node starts is reloaded", async () => {
	const file = join(temporaryFolder(), "respond.mjs");
	writeFileSync(file, "export default () => [];");

	const first = await readRespond(file);
	writeFileSync(file, "export default () => []; // changed");

	const lines: string[] = [];
	withReloading(
		first,
		file,
		{
			write: (name) => {
				lines.push(name);
			},
		},
		() => false,
	);
	await expect.poll(() => lines).toEqual(["respond-reloaded"]);
});

it("--exit-when-done waits for a write that takes a while to fail", { tags: "long" }, async () => {
	const { options, lock } = await lockedNode();
	await using node = await startNode({ ...options, from: 5_000, to: 5_100, exitWhenDone: true });
	await node.once("range-settled");
	await Promise.race([node.stopped, sleep(14_000)]);
	lock.exec("ROLLBACK");
	expect(await node.stopped).toBe("done");
	expect(lock.prepare("SELECT * FROM pages").all()).not.toEqual([]);
});

it("imported factors that could not be stored are published after a restart", { tags: "long" }, async () => {
	const { options, lock } = await lockedNode();
	const store = new KnownStore(options.dataDir);
	await store.add("list", 0, ReadableStream.from([{ exponent: 20_021, factor: "24769300487" }]));
	store.close();

	const first = await startNode({ ...options, workers: 0 });
	await first.once("keeping-failed");
	await first.stop();
	lock.exec("ROLLBACK");

	await using second = await startNode({ ...options, workers: 0 });
	await expect.poll(() => second.status().search.records, { timeout: 2_500 }).toBe(1);
});
