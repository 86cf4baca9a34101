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
