// Tests what a whole node does with signatures and second links if it runs a user's functions.
import { expect, it } from "vitest";
import type { Respond, Routine } from "../../../src/protocol/respond.ts";
import { keyOf, signature } from "../../simulation/simulated-crypto.ts";
import { NO_WORK, ScriptedNode, SECOND } from "./scripted-node.ts";
import { times } from "./scripted-peers.ts";

it("a respond function that renumbers a PRIME does not make the node send a wrong signature", () => {
	const respond: Respond = ({ id, msg_id, peers }, message) =>
		message.msg_type === "PRIME"
			? [{ do: "send", to: peers, message: { ...message, msg_forwarder: id, msg_id, ttl: 0 } }]
			: [];

	const node = new ScriptedNode({ ...NO_WORK, respond });
	const [source, other] = [node.partner(), node.partner()];
	other.proveKey();
	source.sendSigned(13, keyOf("finder"), { ttl: 1 });

	const forwarded = other.got("PRIME").filter(({ data }) => data === 13);
	expect(forwarded.map(({ msg_originator_sig }) => msg_originator_sig)).toEqual([undefined]);
});

it("a respond function cannot forward a forged signature on a duplicate", () => {
	const respond: Respond = ({ id, peers }, message) =>
		message.msg_type === "PRIME" && message.ttl > 0
			? [{ do: "remember" }, { do: "send", to: peers, message: { ...message, msg_forwarder: id, ttl: 0 } }]
			: [];

	const node = new ScriptedNode({ ...NO_WORK, respond });
	const [source, other] = [node.partner(), node.partner()];
	other.proveKey();

	const forged = signature(keyOf("other"), "something else");
	const prime = source.sendSigned(2, keyOf("finder"), { ttl: 1 });
	source.sendLine(JSON.stringify({ ...prime, msg_originator_sig: forged }));
	expect(
		other
			.got("PRIME")
			.filter(({ msg_originator }) => msg_originator === source.id)
			.map(({ msg_originator_sig }) => msg_originator_sig),
	).toEqual([prime.msg_originator_sig, undefined]);
});

function nodeWithOwnEviction(evict_stale_peers: Routine): ScriptedNode {
	const respond: Respond = (_state, { msg_forwarder }) => [{ do: "hear", peer: msg_forwarder }];
	return new ScriptedNode({ ...NO_WORK, respond: Object.assign(respond, { routines: { evict_stale_peers } }) });
}

it("a node with a user's evict routine switches from a dead link to the peer's second one", () => {
	const node = nodeWithOwnEviction(({ peers, now, last_heard }) =>
		peers.filter((peer) => now - last_heard[peer]! > 10).map((peer) => ({ do: "evict", peer })),
	);
	node.connect({ id: 6000, direction: "dialled", answersPings: false });

	const second = node.connect({ id: 6000 });
	times(12, () => (node.pass(5 * SECOND), second.send("PING")));
	node.feed({ type: "rumour" });
	expect(second.got("PRIME").filter(({ ttl }) => ttl > 0)).toHaveLength(1);
});

it("a peer that a user's routine evicts while it has two links loses both", () => {
	const toEvict = [4000];
	const node = nodeWithOwnEviction(() => toEvict.splice(0).map((peer) => ({ do: "evict", peer })));
	node.connect({ id: 4000 });

	const second = node.connect({ id: 4000, direction: "dialled" });
	times(12, () => (node.pass(5 * SECOND), second.send("PING")));
	expect(second.isOpen).toBe(false);
});

it("a used signature does not take new PRIMEs past the rate limit to a respond function", () => {
	let fresh = 0;
	const respond: Respond = ({ hasSeen }, message) => {
		if (message.msg_type === "PRIME" && !hasSeen(message)) fresh++;
		return [{ do: "remember" }];
	};
	const source = new ScriptedNode({ ...NO_WORK, respond }).connect();
	for (const key of ["a", "b", "c"]) {
		const prime = source.sendSigned(2, keyOf(key));
		for (let id = 10_000; id < 11_000; id++) source.sendLine(JSON.stringify({ ...prime, msg_originator: id }));
	}
	expect(fresh).toBeLessThanOrEqual(1_000);
});
