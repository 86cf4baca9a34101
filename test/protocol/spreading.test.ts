// Tests who gets the largest prime with the next PING, if its flood has ended at this node.
import { expect, it } from "vitest";
import { type Options, ScriptedNode, SECOND } from "../search/core/scripted-node.ts";

/** How many copies each peer gets in the time between two rounds of catching up. */
function copiesSent(ttl: number, options: Options = {}): Record<string, number> {
	const node = new ScriptedNode({ workers: 0, secondsPerTest: 1_000, ...options });
	const peers = { sender: node.partner(), withKey: node.partner(), plain: node.connect() };
	peers.sender.proveKey();

	peers.withKey.proveKey();
	node.pass(3 * SECOND);
	node.clear();
	peers.sender.send("PRIME", 216_091, { msg_originator: 70_000, ttl });
	node.pass(20 * SECOND);
	return Object.fromEntries(Object.entries(peers).map(([name, peer]) => [name, peer.got("PRIME").length]));
}

it("sends a missing prime once to peers with keys", () => {
	expect(copiesSent(0)).toEqual({ sender: 0, withKey: 1, plain: 0 });
});

it("does not repeat a forwarded prime", () => {
	expect(copiesSent(1)).toEqual({ sender: 0, withKey: 1, plain: 1 });
});

it("respects a lowered ttl", () => {
	expect(copiesSent(0, { primeTtl: 1 })).toEqual({ sender: 0, withKey: 0, plain: 0 });
});

it("spreads each larger prime and each better finder, but not to that finder", () => {
	const node = new ScriptedNode({ workers: 0, secondsPerTest: 1_000 });
	const [sender, other] = [node.partner(), node.partner()];
	other.proveKey();
	node.pass(3 * SECOND);

	const spread = (data: number, msg_originator: number, ttl = 0) => {
		node.clear();
		sender.send("PRIME", data, { msg_originator, ttl });
		node.pass(5 * SECOND);
		return other.got("PRIME").map((prime) => [prime.data, prime.msg_originator]);
	};
	expect(spread(127, 70_001)).toEqual([[127, 70_001]]);
	expect(spread(521, 70_001)).toEqual([[521, 70_001]]);
	expect(spread(521, 70_000)).toEqual([[521, 70_000]]);
	expect(spread(61, 70_000, 1)).toEqual([[61, 70_000]]);
	expect(spread(607, other.id)).toEqual([]);
});

it.for([true, false])(
	"announces a new address to later peers, and to its present ones if it is awake (%s)",
	(isAwake) => {
		const node = new ScriptedNode({ workers: 0 });
		const peer = node.connect();
		const hello = { data: 2, ttl: 0, msg_originator_addr: "198.51.100.1:5000" };

		if (!isAwake) node.feed({ type: "sleep" });
		node.clear();
		node.feed({ type: "address-changed", address: hello.msg_originator_addr });
		expect(peer.got("PRIME")).toMatchObject(isAwake ? [hello] : []);

		node.feed({ type: "wake-up" });
		expect(node.connect().got("PRIME")).toMatchObject([hello]);
	},
);
