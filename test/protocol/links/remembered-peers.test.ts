// What a node does with the addresses that an earlier run has stored.
import { expect, it } from "vitest";
import type { StoredPeer } from "../../../src/protocol/events.ts";
import { EXPIRY_MS } from "../../../src/protocol/links/address-history.ts";
import { MINUTE, type Options, ScriptedNode, SECOND } from "../../search/core/scripted-node.ts";

const ADDRESS = "198.51.100.1:5001";
const start = (options: Options = {}) => new ScriptedNode({ search: "alone", searches: false, ...options });
const stored = (node: ScriptedNode) => node.core.addressesToStore(node.now);
const seenAgo = (ms: number, address = ADDRESS, id = 7): StoredPeer => ({
	address,
	id,
	isLost: true,
	lastSeenAt: start().now - ms,
});

function answerWithoutJson(node: ScriptedNode, address: string, hint?: string, isHttp?: boolean): void {
	const { link } = node.open({ direction: "dialled", address, answersPings: false });
	node.feed({ type: "received", link, received: { kind: "fault", fault: { code: "not-json", hint }, isHttp } });
}

/** Fails every dial for this long, and returns how many there were. */
function countDials(node: ScriptedNode, ms: number, reason: string): number {
	let count = 0;
	for (let passed = 0; passed < ms; passed += SECOND) {
		const dials = node.of("dial");
		node.clear();
		for (const { address } of dials) {
			if (reason === "not-json") answerWithoutJson(node, address);
			else node.feed({ type: "dial-failed", address, reason });
		}
		count += dials.length;
		node.pass(SECOND);
	}

	return count;
}

it("keeps the last-seen time across restarts", () => {
	const peer = seenAgo(60 * MINUTE);
	const node = start({ restoredPeers: [peer] });
	countDials(node, 2 * MINUTE, "ECONNREFUSED");
	expect(stored(node)).toEqual([peer]);
});

it("stores when a peer last answered", () => {
	const node = start({ restoredPeers: [seenAgo(60 * MINUTE)] });
	const lastSeenAt = node.now;
	node.open({ direction: "dialled", address: ADDRESS, id: 7 }).close();
	countDials(node, 5 * MINUTE, "ECONNREFUSED");
	expect(stored(node)).toMatchObject([{ lastSeenAt }]);
});

it("dials long-absent peers at startup, and then slowly", () => {
	const node = start({ restoredPeers: [1, 2, 3].map((id) => seenAgo(60 * MINUTE, `198.51.100.${id}:1`, id)) });
	expect(node.of("dial")).toHaveLength(3);
	expect(countDials(node, 25 * SECOND, "ECONNREFUSED")).toBe(3);
});

it.for([
	{ what: "forgets an expired address", ageMs: EXPIRY_MS + MINUTE, reason: "timeout", peers: [], kept: 0 },
	{ what: "keeps a younger address", ageMs: EXPIRY_MS - MINUTE, reason: "timeout", peers: [], kept: 1 },
	{ what: "keeps addresses while offline", ageMs: 2 * EXPIRY_MS, reason: "ENETUNREACH", peers: [], kept: 1 },
	{ what: "keeps a configured address", ageMs: 2 * EXPIRY_MS, reason: "timeout", peers: [ADDRESS], kept: 1 },
])("$what", ({ ageMs, reason, peers, kept }) => {
	const node = start({ peers, restoredPeers: [seenAgo(ageMs)] });
	countDials(node, SECOND, reason);
	expect(node.core.addresses(node.now)).toHaveLength(kept);
});

it("rarely retries where another program answers", () => {
	expect(countDials(start({ restoredPeers: [seenAgo(0)] }), 25 * MINUTE, "not-json")).toBe(3);
	expect(countDials(start({ peers: [ADDRESS] }), 30 * SECOND, "not-json")).toBe(5);
});

it.for([
	{ hint: "any wording", isHttp: true, advice: "a web server answered" },
	{ hint: "this is not HTTP", isHttp: false, advice: "something other than a node answered" },
])("says that $advice, whatever the hint says", ({ hint, isHttp, advice }) => {
	const node = start({ peers: [ADDRESS] });
	answerWithoutJson(node, ADDRESS, hint, isHttp);
	expect(node.core.addresses(node.now)[0].failure).toEqual({
		cause: "not-a-node",
		hint: expect.stringContaining(advice),
	});
});
