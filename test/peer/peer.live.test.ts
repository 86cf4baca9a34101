// The peer on its own, with the protocol as its core: no search, engine, database or HTTP.
import { expect, onTestFinished, test } from "vitest";
import { isKnownMersenne } from "../../src/common/known-primes.ts";
import { createPeer } from "../../src/peer/peer.ts";
import { SystemClock } from "../../src/peer/system-clock.ts";
import { TIMING } from "../../src/protocol/base/routines.ts";
import type { NodeInput, NodeOutput } from "../../src/protocol/events.ts";
import { Node } from "../../src/protocol/node.ts";
import { PlainPeer } from "../helpers/plain-peer.ts";
import { until } from "../helpers/until.ts";
import { RELAY_HANDLERS } from "./relay-handlers.ts";

async function startPeer(id: number, peers: readonly string[]) {
	const core = new Node(
		{ id, peers, key: null, advertise: null, timing: TIMING, primeTtl: 2, firstMessageId: 0, searches: false },
		// With no time for a check, the list of known primes decides each claim.
		{
			random: Math.random,
			refutes: (exponent) => !isKnownMersenne(exponent),
			secondsPerCheck: () => 0,
			challenge: () => "",
			sign: () => "",
		},
	);
	const lines: object[] = [];
	const log = (event: string, fields: object): void => {
		lines.push({ event, ...fields });
	};

	const peer = createPeer<NodeInput, NodeOutput>(
		{ host: "127.0.0.1", port: 0 },
		{ core, clock: new SystemClock(), log, handlers: RELAY_HANDLERS },
	);
	onTestFinished(peer.stop);

	const { port } = await peer.transport.listen();
	peer.start({ type: "start", restored: { primes: [], peers: [] } });
	return { core, port, lines };
}

async function connect(port: number, id: number): Promise<PlainPeer> {
	const peer = await PlainPeer.dial(port, id);
	onTestFinished(() => peer.close());
	await peer.ping();
	return peer;
}

test("relays a PRIME between two peers", async () => {
	const first = await startPeer(100_001, []);
	const second = await startPeer(100_002, [`127.0.0.1:${first.port}`]);
	await until("they are linked", () => [first, second].every(({ core }) => core.status().links.length === 1));
	const [finder, receiver] = [await connect(first.port, 100_003), await connect(second.port, 100_004)];

	const prime = finder.send("PRIME", { ttl: 2, data: 127 });
	expect(await receiver.copyOf(prime)).toEqual({ ...prime, msg_forwarder: 100_002, ttl: 0 });
	expect(second.core.status().largest).toEqual({ exponent: 127, finder: 100_003 });
	const line = { event: "gossip", exponent: 127, originator: 100_003, msg_id: prime.msg_id };
	expect(first.lines).toContainEqual({ ...line, forwarder: 100_003, ttl: 2, sent_to: [100_002] });
	expect(second.lines).toContainEqual({ ...line, forwarder: 100_001, ttl: 1, sent_to: [100_004] });
});
