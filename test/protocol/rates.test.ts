// Tests the rates that docs/protocol/base.md and docs/protocol/extensions.md give for each link.
import { expect, it, vi } from "vitest";
import { KINDS } from "../../src/protocol/messages/kinds.ts";
import { ScriptedNode, SECOND } from "../search/core/scripted-node.ts";
import { times } from "../search/core/scripted-peers.ts";
import { keyOf } from "../simulation/simulated-crypto.ts";

const KEY = keyOf("key");
const SIG = "s".repeat(86);

it.for([
	["PRIME", 1_000, 100, 2, "message-received"],
	["HAVE", 200, 5, { heads: [], forks: [KEY] }, null],
	["LEASE", 100, 5, [{ key: KEY, number: 1, cells: [], seconds: 1, sig: SIG }], "verify-leases"],
	["WANT", 100, 50, [[KEY, 1, 1]], null],
	["PIECE", 100, 50, { hash: KEY, at: 0, bytes: "" }, null],
	["KEY", 2, 0.1, { key: KEY, challenge: KEY }, null],
	["PROOF", 2, 0.1, { sig: SIG }, null],
] as const)("allows %s in bursts of %i, then %f per second", ([type, burst, perSecond, data, effect]) => {
	const node = new ScriptedNode({ workers: 0 });
	const peer = node.connect();
	node.delayed.add("verify-leases");

	for (const allowed of [burst, 1]) {
		node.clear();
		times(allowed + 1, () => peer.send(type, data));
		expect(node.of("dropped")).toEqual([{ type: "dropped", link: peer.link, msg_type: type }]);
		expect(node.of("fault")).toEqual([]);

		if (effect !== null) expect(node.of(effect)).toHaveLength(allowed);
		node.now += (1.5 * SECOND) / perSecond;
	}
});

it.for(["PING", "PONG"] as const)("reads the rate for %s from KINDS", (type) => {
	const node = new ScriptedNode({ workers: 0 });
	const peer = node.connect();
	using rate = vi.spyOn(KINDS[type], "rate", "get");
	rate.mockReturnValue(KINDS.KEY.rate);
	times(3, () => peer.send(type, null));
	expect(node.of("dropped")).toEqual([{ type: "dropped", link: peer.link, msg_type: type }]);
});

it("exempts duplicates from the rate limit", () => {
	const node = new ScriptedNode({ search: "alone", searches: false });
	const peer = node.connect();
	const line = JSON.stringify(peer.send("PRIME", 2));
	times(1_001, () => peer.sendLine(line));
	expect(node.of("dropped")).toEqual([]);
});

it("queues at most 256 signature checks", () => {
	const node = new ScriptedNode({ workers: 0 });
	const peer = node.connect();
	const send = (): object => peer.send("PRIME", 2, { msg_originator_key: KEY, msg_originator_sig: SIG });

	node.delayed.add("verify");
	times(257, send);
	expect(node.of("verify")).toHaveLength(256);
	expect(node.of("dropped")).toHaveLength(1);

	node.release();
	send();
	expect(node.of("verify")).toHaveLength(257);
});

it("rate-limits rumours", () => {
	const node = new ScriptedNode({ search: "alone", searches: false });
	times(5, () => node.feed({ type: "rumour" }));
	node.now += SECOND;
	times(5, () => node.feed({ type: "rumour" }));
	expect(node.events("rumour-started")).toHaveLength(6);
});

it("tolerates unreadable messages from newer peers", () => {
	const node = new ScriptedNode({ workers: 0 });
	const peer = node.partner({ version: 3 });
	times(101, () => peer.send("WANT", "new"));
	expect(node.events("unknown-type")).toHaveLength(100);
	expect(node.of("dropped")).toHaveLength(1);
	expect(node.of("fault")).toEqual([]);

	peer.send("PRIME", "new");
	peer.send("WANT", "new", { msg_forwarder: 1, msg_originator: 1 });
	expect(node.of("fault").map(({ fault }) => fault.code)).toEqual(["bad-field", "bad-field"]);
});

it("takes the peer's version from HAVE", () => {
	const node = new ScriptedNode();
	node.pass(0);

	const peer = node.connect();
	peer.send("WANT", [[KEY, 1, 1]]);
	peer.have();
	expect(peer.got("LEASE").map(({ ttl }) => ttl)).toEqual([0]);
});
