// A node whose log is not read: it drops lines instead of buffering them without limit, reports how
// many were lost, and can be stopped.
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { TestBed, type RunningNode } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterAll(() => bed.close());

async function droppedLines(node: RunningNode): Promise<number> {
	// During a flood the node reads less the more processor time it uses, so frequent requests would
	// nearly stop the log from growing.
	await sleep(1_000);
	const metrics = await (await fetch(`${node.url}/metrics`)).text();
	return Number(/^gimps_node_log_lines_dropped_total\{.*reason="unread".*\} (\d+)$/m.exec(metrics)?.[1]);
}

test("lines of an unread log are dropped and counted, and the node can be stopped", async () => {
	const node = await bed.node(["--log-level", "debug", "--stale-after", "600"]);
	const peer = connect(node.port, "127.0.0.1").on("error", () => {});
	const noise = { id: 1, isOn: true };
	const sendPings = (): void => {
		const ping = (): string =>
			JSON.stringify({
				msg_type: "PING",
				msg_id: noise.id++,
				msg_forwarder: 6_001,
				msg_originator: 6_001,
				ttl: 0,
				data: null,
			});
		while (noise.isOn && peer.writable && peer.write(`${Array.from({ length: 100 }, ping).join("\n")}\n`));
	};

	peer.on("connect", sendPings).on("drain", sendPings).resume();
	node.child.stdout!.pause();
	await until("lines are lost", async () => (await droppedLines(node)) > 0);

	// This lets a slow reader catch up.
	noise.isOn = false;
	node.child.stdout!.resume();

	// Parsing megabytes of the log at every look would make the reader slower still.
	await until("the loss is reported", () => node.stdout.includes("lines lost"));
	const { lines } = await node.logged("lines lost");
	expect(Number(lines)).toBeGreaterThan(0);

	node.child.stdout!.pause();
	noise.isOn = true;
	sendPings();

	const before = await droppedLines(node);
	await until("more lines are lost", async () => (await droppedLines(node)) > before);

	const exit = once(node.child, "exit");
	node.child.kill("SIGTERM");
	expect(await exit).toEqual([0, null]);

	peer.destroy();
	node.child.stdout!.resume();
});
