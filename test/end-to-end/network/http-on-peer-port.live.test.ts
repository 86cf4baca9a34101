// What a browser gets from the port that is meant for peers.
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect } from "vitest";
import { test } from "../../helpers/test-with-bed.ts";

const PING = JSON.stringify({ msg_type: "PING", msg_id: 1, msg_forwarder: 7, msg_originator: 7, ttl: 0, data: null });

/** Everything that the node sends before it closes the connection. */
function answerTo(port: number, request: string): Promise<string> {
	const socket = connect(port, "127.0.0.1");
	socket.write(request);
	return text(socket);
}

test("a request gets one fixed answer, unless it comes from a connected peer", async ({ bed }) => {
	const node = await bed.node();
	const response = await fetch(`http://127.0.0.1:${node.port}/`);
	expect([response.status, await response.text()]).toEqual([400, expect.stringContaining("gimps-node dashboard")]);
	const usual = await answerTo(node.port, "GET / HTTP/1.0\r\n\r\n");
	expect(await answerTo(node.port, `POST /secret HTTP/1.1\r\n\r\n${PING}\nGET / HTTP/1.1\r\n`)).toBe(usual);
	expect(await node.peers()).toEqual([]);

	const peer = await bed.peer(node, 9);
	peer.write("GET / HTTP/1.1\r\n");
	await peer.ping();
	expect(peer.isClosed).toBe(false);
});

test("a node with a network key reveals nothing", async ({ bed }) => {
	const key = join(bed.folder(), "club.key");
	await bed.run(["key", key]).ended;
	const node = await bed.node(["--network-key", key]);
	expect((await answerTo(node.port, "GET / HTTP/1.1\r\n\r\n")).trim()).toBe("");
});
