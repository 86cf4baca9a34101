// Tests the fetching of journals that is held up: by the disk, a partner, Sleep or a quota.
import { expect, it, vi } from "vitest";
import { MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { ll, OPEN, type Peer, times } from "../core/scripted-peers.ts";

/** A node that has lost its database, and has a result to write. Others hold 20 of its batches. */
function recoveringNode() {
	const node = new ScriptedNode({ loadsLate: true });
	const old = node.author("own");
	times(20, () => old.sign());
	node.database.lose();
	node.restart({ isCrash: true, loadsLate: false });
	node.pass(SECOND);
	node.finish();

	const connect = (): Peer => {
		const peer = node.partner();
		// As a real partner does when the checksums differ.
		peer.listen = ({ msg_type, data }) => {
			if (msg_type === "HAVE" && data.sum !== undefined) peer.have({ heads: [old.head] });
		};
		return peer;
	};

	const firstWritten = () => (node.events("page-written")[0] as { seq: number } | undefined)?.seq ?? 21;
	return { node, old, connect, firstWritten };
}

it("a node that recovers its journal does not fork it while its disk is full", () => {
	const { node, old, connect, firstWritten } = recoveringNode();
	node.feed({ type: "storage", works: false });
	// The driver holds the node's own HAVEs back, but the partner's first one still arrives.
	Object.assign(connect(), { listen: () => {} }).have({ heads: [old.head] });
	node.pass(3 * MINUTE);
	expect(firstWritten()).toBe(21);
});

it("a node that recovers its journal does not fork it because one answer is late", () => {
	const { node, old, connect, firstWritten } = recoveringNode();
	node.pass(15 * SECOND);

	const peer = Object.assign(connect(), { servesBatches: false });
	peer.have({ heads: [old.head] });
	node.pass(11 * SECOND);
	peer.servesBatches = true;
	peer.send("RESULT", old.batches.slice(0, 8));
	node.pass(2 * MINUTE);
	expect(firstWritten()).toBe(21);
});

it("a node that recovers its journal does not give up its key because it slept", () => {
	const { node } = recoveringNode();
	node.feed({ type: "sleep" });
	node.pass(MINUTE);
	node.feed({ type: "wake-up" });
	node.pass(SECOND);
	expect(node.core.needsNewKey).toBe(false);
});

it("a node that recovers its journal signs nothing if its only peer leaves in mid-transfer", () => {
	const { node, old, connect } = recoveringNode();
	const peer = Object.assign(connect(), { servesBatches: false });
	peer.have({ heads: [old.head] });

	node.pass(2 * SECOND);
	peer.send("RESULT", old.batches.slice(0, 8));
	peer.close();
	node.pass(20 * SECOND);
	expect(node.events("page-taken")).toHaveLength(8);
	expect(node.events("page-written")).toEqual([]);
});

for (const how of ["is started again later", "has finished its range"]) {
	it(`the batches of unwritten records with a prime are stored in order if the node ${how}`, () => {
		const to = how === "has finished its range" ? 11_500 : null;
		const node = new ScriptedNode({ from: 4_096, to, secondsPerTest: 0.02, loadsLate: true });
		node.database.lose();
		node.restart({ isCrash: true, loadsLate: false });
		node.pass(SECOND);

		// No peer answers, and the node searches meanwhile.
		for (let count = 0; count < 700 && node.tests.length > 0; count++) {
			node.finish();
			node.pass(20);
		}

		expect(node.core.unpublishedRecords).toBeGreaterThan(500);
		expect(node.events("prime-found")).not.toEqual([]);
		expect(node.msUntil(() => node.core.needsNewKey)).toBeLessThan(Infinity);

		node.restart({ afterMs: to === null ? 120 * SECOND : 0 });
		node.pass(10 * SECOND);

		const stored = node.stores("batches").flatMap(({ change }) => change.batches!.map(({ batch }) => batch.seq));
		expect(stored.length).toBeGreaterThan(1);
		expect(stored).toEqual(stored.map((_, index) => index + 1));
		expect(() => node.database).not.toThrow();
	});
}

it("a large trusted journal is caught up at about a record a second", () => {
	const node = new ScriptedNode(NO_WORK);
	const author = node.trusted("large");
	node.pass(5 * SECOND);

	const { state } = node.database;
	const journals = state.journals.map((each) => (each.key === author.key ? { ...each, bytes: 64 * 2 ** 20 } : each));
	vi.spyOn(node.database, "state", "get").mockReturnValue({ ...state, journals });
	times(300, (index) => author.sign([ll(OPEN[index]!)]));
	node.restart();

	const peer = node.partner();
	peer.listen = ({ msg_type, data }) => {
		if (msg_type === "HAVE" && data.sum !== undefined) peer.have({ heads: [author.head] });
	};
	peer.have({ heads: [author.head] });
	node.pass(5 * MINUTE);
	expect(author.trust).toBe("trusted");
	expect(node.events("page-taken").length).toBeGreaterThan(150);
});

it("a node with an intact database keeps its key without any peer", () => {
	const node = new ScriptedNode(NO_WORK);
	node.pass(2 * MINUTE);
	expect(node.core.needsNewKey).toBe(false);
	expect(node.stores("givenUpKey")).toEqual([]);
});
