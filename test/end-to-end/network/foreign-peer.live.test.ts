// A peer that implements only the base protocol, and what the node reports about it.
// test/teaching/judge/whole-nodes.live.test.ts checks the messages themselves.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { TestBed, type RunningNode } from "../../helpers/test-bed.ts";
import { PlainPeer } from "../../helpers/plain-peer.ts";

const bed = new TestBed();
let node: RunningNode;

beforeAll(async () => {
	node = await bed.node();
});
afterAll(() => bed.close());

const A = 40_001;
const B = 40_002;
const DISTANT_NODE = 40_009;

describe("a foreign peer", () => {
	test("receives only the six fields, and can send unknown fields and types", async () => {
		const before = node.log.length;
		const [a, b] = await Promise.all([bed.peer(node, A), bed.peer(node, B)]);
		const pong = await a.ping();
		expect(Object.keys(pong)).toEqual(["msg_type", "msg_id", "msg_forwarder", "msg_originator", "ttl", "data"]);
		expect(pong).toMatchObject({
			msg_type: "PONG",
			msg_forwarder: node.port,
			msg_originator: node.port,
			ttl: 0,
			data: null,
		});

		a.send("HELLO", { ttl: 2, data: 99, colour: "blue" });
		const sent = a.send("PRIME", {
			msg_id: 41,
			msg_originator: DISTANT_NODE,
			ttl: 2,
			data: 17,
			extra: "is not handed on",
		});

		const copy = {
			msg_type: "PRIME",
			msg_id: 41,
			msg_forwarder: node.port,
			msg_originator: DISTANT_NODE,
			ttl: 1,
			data: 17,
		};
		expect(await b.copyOf(sent)).toEqual(copy);
		expect(node.log.slice(before).filter(({ level }) => level === "warn" || level === "error")).toEqual([]);
	});

	test("that sends a prime in place of its exponent gets a hint", async () => {
		(await bed.peer(node, 40_077)).send("PRIME", { data: 8_191 });
		expect((await node.logged("protocol violation", { code: "false-claim" }))["hint"]).toBe(
			"data is the exponent, not the prime itself: send 13 for 8191",
		);
	});

	test("that forgets the newline or speaks HTTP is reported in the node's log and over HTTP", async () => {
		const [silent, http] = await Promise.all([PlainPeer.dial(node.port, A), PlainPeer.dial(node.port, B)]);
		silent.write(
			JSON.stringify({ msg_type: "PING", msg_id: 1, msg_forwarder: A, msg_originator: A, ttl: 0, data: null }),
		);
		http.write("POST /receive HTTP/1.1\r\n\r\n{}");
		expect((await node.logged("protocol violation", { code: "not-json" }))["hint"]).toMatch(/HTTP.*TCP/);

		silent.socket.end();
		expect((await node.logged("protocol violation", { code: "no-newline" }))["hint"]).toMatch(/^no newline/);

		const log = (await (await fetch(`${node.url}/message_log`)).json()) as { readonly errors?: unknown };
		expect(JSON.stringify(log)).toContain('"error":"no-newline"');
		http.close();
	});

	test("is not answered while the node is asleep, and appears in the message log", async () => {
		const peer = await bed.peer(node, 40_003);
		expect((await node.post("sleep")).status).toBe(200);

		const { awake, msg_id: nextId } = await node.state();
		expect(awake).toBe(false);

		peer.send("PING");
		await node.state();

		// Messages from before the sleep may still arrive. They have lower ids.
		expect(
			peer.received.filter(({ msg_originator, msg_id }) => msg_originator === node.port && msg_id >= nextId),
		).toEqual([]);
		expect((await node.post("wake_up")).status).toBe(200);

		await peer.ping();
		const entries = (await (await fetch(`${node.url}/message_log`)).json()) as readonly object[];
		expect(entries).toContainEqual(
			expect.objectContaining({ msg_type: "PING", msg_originator: 40_003, received: true }),
		);
		expect(await (await fetch(`${node.url}/metrics`)).text()).toMatch(/^# TYPE \w+ counter$/m);
	});
});
