// Tests when a second link with a connected peer's id is reported as a second node.
import { describe, expect, it } from "vitest";
import { MIN_KEY_DERIVED_ID } from "../../../src/protocol/links/key-proof.ts";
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
		["minutes apart", 2 * MINUTE],
	] as const)("for connections that stall %s", ([, pauseMs]) => {
		const node = nodeWithPeer();
		connectAgain(node);
		node.pass(pauseMs);
		connectAgain(node);
		node.pass(15 * SECOND);
		expect(reportsOf(node)).toEqual({ warnings: 0, rejections: 0 });
	});
});

const failureOf = (node: ScriptedNode) => node.core.addresses(node.now)[0].failure;
const dialsOf = (node: ScriptedNode) => node.of("dial").filter(({ address }) => address === ADDRESS);

it("a node whose id is rejected warns once, and redials ever more slowly", () => {
	const node = new ScriptedNode({ ...NO_WORK, peers: [ADDRESS] });
	const pauses = Array.from({ length: 6 }, (_, attempt) => {
		const peer = node.open({ direction: "dialled", address: ADDRESS, host: "203.0.113.1", id: ID });
		peer.send("PONG", null, { msg_id_taken: true });
		peer.close();
		return node.msUntil(() => dialsOf(node).length > attempt + 1);
	});
	expect(pauses).toEqual([2_500, 2_500, 5_000, 10_000, 20_000, 30_000]);
	expect(node.events("duplicate-id")).toMatchObject([{ peer: 5000, address: ADDRESS }]);
});

describe("the redial of an address that has rejected this node's id", () => {
	const REJECTED = { state: "failed", failure: { cause: "duplicate-id" } };

	function redial() {
		const node = new ScriptedNode({ ...NO_WORK, peers: [ADDRESS] });
		const dial = { direction: "dialled", address: ADDRESS, id: ID } as const;
		const first = node.open(dial);
		first.send("PONG", null, { msg_id_taken: true });
		first.close();
		node.msUntil(() => dialsOf(node).length === 2);

		const { link } = node.open(dial);
		const breakLink = () => node.feed({ type: "closed", link, reason: "ECONNRESET" });
		return { node, breakLink, address: () => node.core.addresses(node.now)[0] };
	}

	it("keeps the diagnosis, even if a reset discards the next rejection", () => {
		const { breakLink, address } = redial();
		expect(address()).toMatchObject(REJECTED);
		breakLink();
		expect(address()).toMatchObject(REJECTED);
	});

	it("drops the diagnosis once its link has lasted", () => {
		const { node, breakLink, address } = redial();
		node.pass(3 * SECOND);
		expect(address()).toMatchObject({ state: "connected", failure: null });
		breakLink();
		expect(address()).toMatchObject({ state: "failed", failure: { cause: "unknown" } });
	});
});

it("a rejection is ignored if this node's own second link has caused it", () => {
	const node = new ScriptedNode({ ...NO_WORK, id: 9_000, peers: [ADDRESS] });
	node.connect({ id: ID });
	node.open({ direction: "dialled", address: ADDRESS, id: ID }).send("PONG", null, { msg_id_taken: true });
	expect(node.events("duplicate-id")).toEqual([]);
});

it("an address with a second node of a peer's id is shown as failed, and dialled again", () => {
	const node = nodeWithPeer([ADDRESS]);
	const second = connectAgain(node, { direction: "dialled", address: ADDRESS });
	second.proveKey(keyOf("bob"));
	expect(second.got("PONG")).toMatchObject([{ msg_id_taken: true }]);
	expect(failureOf(node)).toEqual({ cause: "duplicate-id", hint: expect.not.stringContaining("harmless") });
	expect(node.msUntil(() => dialsOf(node).length === 2)).toBe(2_500);
});

it.for([
	["the host that it came from", { host: "203.0.113.9" }, { host: "203.0.113.9" }, false],
	["this machine", { host: "::1", loopback: true }, { host: "127.0.0.1", loopback: true }, false],
	[
		"another name",
		{ host: "203.0.113.9", direction: "dialled", address: "alias:5001" },
		{ host: "203.0.113.9" },
		false,
	],
	["another port", { host: "203.0.113.9", direction: "dialled", address: "alias:5002" }, { host: "203.0.113.9" }, true],
	["another host", { host: "::1", loopback: true }, { host: "203.0.113.9" }, true],
	["this machine, although it is remote", { host: "203.0.113.9" }, { host: "::1", loopback: true }, true],
] as const)("a dial that meets a peer's id at %s", ([, first, second, isSuspected]) => {
	const node = new ScriptedNode({ ...NO_WORK, peers: [ADDRESS] });
	node.connect({ id: ID, ...first }).proveKey(KEY.key);
	connectAgain(node, { direction: "dialled", address: ADDRESS, ...second });
	node.pass(12 * SECOND);

	const holder = "address" in first ? first.address : first.host;
	const suspicion = { cause: "duplicate-id", hint: expect.stringMatching(`at ${holder} .*harmless`) };
	expect(failureOf(node)).toEqual(isSuspected ? suspicion : null);
	expect(node.events("duplicate-id")).toEqual([]);
});

it.for([
	[5000, "own --id"],
	[MIN_KEY_DERIVED_ID, "copied"],
] as const)("another node with this node's id %i is reported once, and dialled every 20 s", ([id, remedy]) => {
	const node = new ScriptedNode({ ...NO_WORK, id, peers: [ADDRESS] });
	for (const count of [2, 3]) {
		node.open({ direction: "dialled", address: ADDRESS, host: "203.0.113.1", id });
		expect(node.msUntil(() => dialsOf(node).length === count)).toBe(20 * SECOND);
	}
	expect(node.events("own-id-met")).toMatchObject([{ hint: expect.stringContaining(remedy) }]);
});

it("another node with this node's id is not taken for the echo of a dial", () => {
	const node = new ScriptedNode({ ...NO_WORK, peers: [ADDRESS] });
	node.open({ direction: "dialled", address: ADDRESS, answersPings: false });
	node.connect({ id: 5000 });
	expect(node.events("own-id-met")).toMatchObject([{ direction: "accepted" }]);
});

it.for([
	["configured", 1],
	["remembered", 0],
] as const)("a %s address that leads to this node itself gets %i warnings", ([source, warnings]) => {
	const address = "10.0.0.1:5000";
	const node = new ScriptedNode(NO_WORK);
	node.restart(source === "configured" ? { peers: [address] } : { restoredPeers: [{ address, id: ID }] });

	const dialled = node.open({ direction: "dialled", address, id: 5000, answersPings: false });
	const { msg_id } = node.of("send").at(-1).message;
	node.open({ id: 5000 }).send("PING", null, { msg_id });
	dialled.send("PONG");
	expect(node.events("own-id-met")).toHaveLength(warnings);
	expect(node.core.addresses(node.now).map((each) => each.source)).toEqual(warnings === 0 ? [] : ["configured"]);
});

it("a connection that claims a peer's id and then sends garbage is not a second node", () => {
	const node = nodeWithPeer();
	for (let attempt = 0; attempt < 2; attempt++) {
		const second = connectAgain(node);
		for (let line = 0; line < 200; line++) second.sendLine("garbage");
		expect(second.isOpen).toBe(false);
	}
	expect(reportsOf(node)).toEqual({ warnings: 0, rejections: 0 });
});

it("nothing is reported if the holder of the id leaves first", () => {
	const node = nodeWithPeer();
	const second = connectAgain(node);
	node.peers.get(1).close();
	node.pass(15 * SECOND);
	expect([second.isOpen, reportsOf(node)]).toEqual([false, { warnings: 0, rejections: 0 }]);
});

it("a second node on the peer's own host is reported without doubt when it retries", () => {
	const node = nodeWithPeer();
	for (let attempt = 0; attempt < 2; attempt++) {
		const second = connectAgain(node, { host: "203.0.113.1" });
		node.msUntil(() => !second.isOpen);
	}
	expect(node.events("duplicate-id")).toMatchObject([{ hint: expect.not.stringContaining("harmless") }]);
});

it("a connection that claims a peer's id is rate-limited like any other", () => {
	const node = nodeWithPeer();
	const second = connectAgain(node);
	for (let attempt = 0; attempt < 2; attempt++) second.send("PROOF", { sig: "s".repeat(86) });
	second.proveKey(KEY.key);
	expect(node.events("key-proved")).toHaveLength(1);
});

it("a remembered address with a second node of a peer's id is shown as failed, and stays stored", () => {
	const node = new ScriptedNode({ ...NO_WORK, restoredPeers: [{ address: ADDRESS, id: ID }] });
	node.connect({ id: ID }).proveKey(KEY.key);
	connectAgain(node, { direction: "dialled", address: ADDRESS }).proveKey(keyOf("bob"));
	expect(node.core.addresses(node.now)[0]).toMatchObject({ id: ID, state: "failed" });
});
