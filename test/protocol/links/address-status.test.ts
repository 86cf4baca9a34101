// Tests what a node shows and stores about each address. Unix time is a day ahead of the node's own clock.
import { describe, expect, it } from "vitest";
import { addressOfKey } from "../../../src/common/address.ts";
import { idOfKey } from "../../../src/protocol/links/key-proof.ts";
import { DAY, MINUTE, type Options, ScriptedNode, SECOND } from "../../search/core/scripted-node.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";

const [HOST, ADDRESS, NAME] = ["198.51.100.1", "198.51.100.1:7", "lab.example:7"];

function start(options: Options = {}): ScriptedNode {
	const node = new ScriptedNode({ search: "alone", searches: false });
	node.clockLagMs = DAY;
	node.restart({ afterMs: MINUTE - (node.now % MINUTE), ...options });
	return node;
}

const unixMs = (node: ScriptedNode) => node.now + DAY;
const shown = (node: ScriptedNode, address = ADDRESS) =>
	node.core.addresses(node.now).find((each) => each.address === address);
const stored = (node: ScriptedNode) => node.core.addressesToStore(node.now);
const answer = (node: ScriptedNode, opened = {}) =>
	node.open({ direction: "dialled", address: ADDRESS, host: HOST, id: 7, ...opened });

/** Fails the present dial, and waits for the next. */
function fail(node: ScriptedNode, reason: string, address = ADDRESS): void {
	node.feed({ type: "dial-failed", address, reason });
	node.pass(3 * SECOND);
}

it("follows a configured address from its first dial to the loss of its peer", () => {
	const node = start({ peers: [ADDRESS, NAME] });
	expect(shown(node)).toEqual({
		address: ADDRESS,
		id: null,
		source: "configured",
		state: "connecting",
		lastSeenAt: null,
		failure: null,
	});
	expect(stored(node)).toEqual([]);

	for (const address of [ADDRESS, NAME]) fail(node, "timeout", address);
	expect(shown(node)).toMatchObject({ state: "failed", failure: { cause: "timeout" } });

	const peer = answer(node);
	node.pass(20 * SECOND);
	peer.send("PING");

	const lastSeenAt = unixMs(node);
	expect(shown(node)).toMatchObject({ id: 7, state: "connected", lastSeenAt, failure: null });

	peer.answersPings = false;
	node.pass(15 * SECOND);
	expect(shown(node)).toMatchObject({ state: "failed", lastSeenAt, failure: { cause: "silent" } });
	expect(shown(node, NAME)).toMatchObject({ state: "failed", lastSeenAt: null });

	node.clear();
	fail(node, "timeout");
	expect(node.events("peer-missed"), "the same cause is news again").toHaveLength(1);
});

it("forgets a failure once the peer has connected by itself", () => {
	const node = start({ peers: [ADDRESS] });
	node.feed({ type: "dial-failed", address: ADDRESS, reason: "timeout" });
	node.connect({ host: HOST, id: 7 }).close();
	expect(shown(node)).toMatchObject({ state: "idle", failure: null, lastSeenAt: unixMs(node) });
});

it("does not claim to have seen a node that a peer has only named, and does not list itself", () => {
	const node = start({ advertise: NAME });
	const peer = node.connect({ id: 70_000 });
	peer.send("PRIME", 2, { msg_originator: 7, msg_originator_addr: ADDRESS });
	peer.send("PRIME", 2, { msg_originator: 8, msg_originator_addr: NAME });
	expect(stored(node)).toEqual([{ address: ADDRESS, id: 7, contact: "none", lastSeenAt: unixMs(node) }]);
	expect(node.core.addresses(node.now)).toMatchObject([{ source: "learned", state: "idle", lastSeenAt: null }]);
});

it.for([-MINUTE, MINUTE])("restores a last-seen time %i ms from now, but none in the future", (offsetMs) => {
	const now = unixMs(start());
	const node = start({ restoredPeers: [{ address: ADDRESS, id: 7, isLost: true, lastSeenAt: now + offsetMs }] });
	expect(shown(node)).toMatchObject({
		source: "remembered",
		state: "connecting",
		lastSeenAt: now + Math.min(0, offsetMs),
	});
});

it("stores the last-seen time of connected peers by the minute", () => {
	const node = start({ peers: [ADDRESS] });
	const startedAt = unixMs(node);
	node.pass(SECOND);
	node.connect({ id: 8 });
	answer(node);
	expect(stored(node)).toMatchObject([
		{ id: 7, lastSeenAt: startedAt + SECOND },
		{ id: 8, contact: "indirect", lastSeenAt: startedAt },
	]);

	node.pass(MINUTE);
	expect(stored(node).map(({ lastSeenAt }) => lastSeenAt - startedAt)).toEqual([MINUTE, MINUTE]);
});

it.for([
	["ENOTFOUND", true],
	["too many links", true],
	["ECONNREFUSED", false],
	["an earlier run", false],
] as const)("doubts the spelling of a name after %s: %s", ([earlier, isDoubted]) => {
	const isRestored = earlier === "an earlier run";
	const node = start({ peers: [NAME], restoredPeers: isRestored ? [{ address: NAME, id: 7 }] : [] });
	if (!isRestored) fail(node, earlier, NAME);
	fail(node, "ENOTFOUND", NAME);
	expect(shown(node, NAME).failure.hint.includes("spelling")).toBe(isDoubted);
});

it("does not call a timeout on this machine a refusal", () => {
	const node = start({ peers: ["127.0.0.1:7"] });
	fail(node, "timeout", "127.0.0.1:7");
	expect(shown(node, "127.0.0.1:7").failure.cause).toBe("timeout");
});

it.for<[string, string, Options, object, boolean]>([
	["its own host", ADDRESS, {}, { host: HOST }, true],
	["this machine", ADDRESS, {}, { host: "127.0.0.1", loopback: true }, true],
	["another host", ADDRESS, {}, {}, false],
	["another host, if the address is a name", NAME, {}, {}, true],
	["another host, if the address is configured", ADDRESS, { peers: [ADDRESS] }, {}, true],
])(
	"whether an address counts as connected when its node dials from %s",
	([, address, options, opened, isConnected]) => {
		const node = start(options);
		node.connect({ id: 7, ...opened }).send("PRIME", 2, { msg_originator_addr: address });
		expect(shown(node, address).state === "connected").toBe(isConnected);
	},
);

it.for([true, false])("learns the other hosts of a name only if it is configured (%s)", (isConfigured) => {
	const node = start(isConfigured ? { peers: [NAME] } : { restoredPeers: [{ address: NAME, id: 7 }] });
	node.clear();
	answer(node, { address: NAME, host: "198.51.100.2", otherHosts: [HOST] });
	node.pass(SECOND);
	expect(node.of("dial").map(({ address }) => address)).toEqual(isConfigured ? [ADDRESS] : []);
});

describe("a peer from the DHT", () => {
	const swarmKey = keyOf("ann");
	const [address, id] = [addressOfKey(swarmKey), idOfKey(swarmKey)];

	it.for([false, true])("is stored once it has had a link, with its UDP address unless relayed (%s)", (isRelayed) => {
		const node = start({ join: "club" });
		node.feed({ type: "addresses-found", addresses: [address], isBack: false });
		node.pass(0);
		expect(stored(node)).toEqual([]);

		answer(node, { swarmKey, id, address: `udp:${ADDRESS}`, isRelayed });
		node.pass(MINUTE);

		const dht = { join: "club", udpAddress: isRelayed ? null : ADDRESS };
		expect(stored(node)).toEqual([{ address, id, isLost: true, dht, lastSeenAt: unixMs(node) }]);
	});

	it("is not stored if it can only dial in", () => {
		const node = start({ join: "club" });
		node.connect({ swarmKey, id, address: `udp:${ADDRESS}` });
		expect(stored(node)).toEqual([]);
	});

	it.for([{}, { isLost: true }])("is dialled after a restart, and stored as it was: %j", (state) => {
		const peer = { address, id, lastSeenAt: unixMs(start()), dht: { join: "club", udpAddress: ADDRESS }, ...state };
		const node = start({ join: "club", restoredPeers: [peer] });
		expect(node.of("dial")).toMatchObject([{ address, udpAddress: ADDRESS }]);
		expect(stored(node)).toEqual([peer]);
	});
});

it("with --links 0, keeps up to 256 stored peers that it does not dial, each once", () => {
	const restoredPeers = Array.from({ length: 300 }, (_, index) => ({ address: `${HOST}:${index + 1}`, id: index + 1 }));
	const node = start({ links: 0, restoredPeers });
	node.connect({ host: HOST, id: 7 });
	expect(stored(node)).toHaveLength(1 + 256);
	expect(stored(node).filter(({ id }) => id === 7)).toHaveLength(1);
});

it("with --links 0, still knows when a configured peer was last seen", () => {
	const node = start({ links: 0, peers: [ADDRESS], restoredPeers: [{ address: ADDRESS, id: 7, lastSeenAt: 5 }] });
	expect(shown(node).lastSeenAt).toBe(5);
});

it("starts with more stored peers than it can list", () => {
	const restoredPeers = Array.from({ length: 257 }, (_, id) => ({ address: `${HOST}:${id + 1}`, id }));
	expect(stored(start({ restoredPeers }))).toHaveLength(256);
});

it("forgets an address after four weeks of Unix time", () => {
	const node = start({ restoredPeers: [{ address: ADDRESS, id: 7, lastSeenAt: unixMs(start()) - 28 * DAY }] });
	fail(node, "timeout");
	expect(stored(node)).toHaveLength(1);
	fail(node, "timeout");
	expect(stored(node)).toEqual([]);
});

it("stores peers that have answered first, then those that dialled in, each with the connected ones first", () => {
	const node = start({ peers: [ADDRESS] });
	answer(node).close();
	node.connect({ id: 7, host: HOST }).close();
	node.pass(SECOND);
	node.connect({ id: 8 });
	node.now++;

	const last = node.connect({ id: 9 });
	last.close();
	node.pass(SECOND);
	expect(stored(node).map(({ id, contact }) => [id, contact])).toEqual([
		[7, undefined],
		[8, "indirect"],
		[9, "indirect"],
	]);
});
