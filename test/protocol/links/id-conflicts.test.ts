// Tests when a second link with a connected peer's id is reported as a second node.
import { describe, expect, it } from "vitest";
import { MINUTE, NO_WORK, ScriptedNode, SECOND } from "../../search/core/scripted-node.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";

const ID = 7_000;
const ADDRESS = "peer.example:5001";
const KEY = { key: keyOf("ann"), challenge: keyOf("second challenge") };

function nodeWithPeer(peers: string[] = []): ScriptedNode {
	const node = new ScriptedNode({ ...NO_WORK, peers });
	node.connect({ id: ID }).proveKey(KEY.key);
	return node;
}

/** Opens another link with the peer's id. It times out unless it proves a key. */
const connectAgain = (node: ScriptedNode, opened = {}) => node.connect({ id: ID, answersPings: false, ...opened });

const reportsOf = (node: ScriptedNode) => ({
	warnings: node.events("duplicate-id").length,
	rejections: node.of("send").filter(({ message }) => "msg_id_taken" in message).length,
});

describe("a duplicate id is reported", () => {
	it("immediately for a different key", () => {
		const node = nodeWithPeer();
		connectAgain(node).proveKey(keyOf("bob"));
		node.pass(SECOND);
		expect(reportsOf(node)).toEqual({ warnings: 1, rejections: 1 });
	});

	it("when a node without a key retries", () => {
		const node = nodeWithPeer();
		for (let attempt = 0; attempt < 2; attempt++) {
			connectAgain(node);
			node.pass(40 * SECOND);
		}
		expect(reportsOf(node)).toEqual({ warnings: 1, rejections: 1 });
	});
});

describe("no duplicate id is reported", () => {
	it("when the same node connects repeatedly", () => {
		const node = nodeWithPeer();
		for (let attempt = 0; attempt < 3; attempt++) {
			connectAgain(node).send("KEY", KEY);
			node.pass(15 * SECOND);
		}
		expect(reportsOf(node)).toEqual({ warnings: 0, rejections: 0 });
	});

	it("for a second IP address of the same node", () => {
		const node = nodeWithPeer([ADDRESS]);
		connectAgain(node, { direction: "dialled", address: ADDRESS }).send("KEY", KEY);
		node.pass(15 * SECOND);
		expect(node.core.addresses(node.now)).toContainEqual(
			expect.objectContaining({ address: ADDRESS, state: "connected" }),
		);
	});

	it.for([
		["at the same time", 0],
		["minutes apart", 5 * MINUTE],
	] as const)("for connections that stall %s", ([, pauseMs]) => {
		const node = nodeWithPeer();
		connectAgain(node);
		node.pass(pauseMs);
		connectAgain(node);
		node.pass(15 * SECOND);
		expect(reportsOf(node)).toEqual({ warnings: 0, rejections: 0 });
	});
});
