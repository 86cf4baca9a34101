// Tests that a node fetches whole journals, however slow its link is.
import { expect, it } from "vitest";
import { SLOW_LINE_TIMEOUT_MS } from "../../../src/common/connection.ts";
import type { Batch } from "../../../src/search/batch.ts";
import { NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { ll, OPEN, times } from "../core/scripted-peers.ts";

it("a slow partner that delivers a batch every 2 s has none of them thrown away", () => {
	const node = new ScriptedNode({ workers: 0 });
	const authors = ["a", "b"].map((name) => node.author(name));
	for (const author of authors) times(16, () => author.sign());

	const partner = Object.assign(node.partner(), { servesBatches: false });
	const queue: Batch[] = [];
	partner.listen = (message) => {
		if (message.msg_type !== "WANT") return;
		for (const [key, from, count] of message.data) {
			queue.push(...node.authors.get(key)!.batches.slice(from - 1, from - 1 + count));
		}
	};
	partner.have({ heads: authors.map(({ head }) => head) });

	let sent = 0;
	for (node.pass(2 * SECOND); queue.length > 0; node.pass(2 * SECOND), sent++) partner.send("RESULT", [queue.shift()]);
	expect({ sent, taken: node.events("page-taken").length }).toEqual({ sent: 32, taken: 32 });
});

it("a partner that delivers its own journal slowly cannot withhold a trusted one", () => {
	const [A] = OPEN as [number];
	const node = new ScriptedNode(NO_WORK);
	const [ann, eve] = [node.trusted("ann"), node.author("eve")];
	const honest = node.carrier;
	const slow = Object.assign(node.partner(), { servesBatches: false });
	const mal = node.author("mal");
	for (const author of [eve, mal]) times(8, () => author.sign());

	slow.have({ heads: [eve.head, mal.head] });
	node.pass(SECOND);
	ann.sign([ll(A)]);
	slow.have({ heads: [ann.head] });
	node.pass(SECOND);
	honest.have({ heads: [ann.head] });

	let seconds = 0;
	for (const batch of [...eve.batches, ...mal.batches]) {
		if (node.core.isSettled(A)) break;
		slow.send("RESULT", [batch]);
		node.pass(9 * SECOND);
		seconds += 9;
	}
	expect(seconds).toBeLessThan(30);
});

it("a partner that announces more of the node's own journal does not hold up the others", () => {
	const node = new ScriptedNode(NO_WORK);
	node.carrier.have({ heads: [[node.key, 5, "hash01"]] });
	node.author("ann").publish(ll(OPEN[0]!));
	expect(node.events("page-taken")).toHaveLength(1);
});

function receiveSlowly(node: ScriptedNode, link: number, forMs: number): void {
	for (let ms = 0; ms < forMs; ms += 5 * SECOND) {
		node.feed({ type: "receiving", link });
		node.pass(5 * SECOND);
	}
}

it("a batch whose line takes two minutes is stored", () => {
	const node = new ScriptedNode({ workers: 0 });
	const ann = node.author("ann");
	ann.sign();

	const partner = Object.assign(node.partner(), { servesBatches: false, answersPings: false });
	partner.have({ heads: [ann.head] });
	receiveSlowly(node, partner.link, 120 * SECOND);
	partner.send("RESULT", ann.batches);
	expect(node.events("page-taken")).toHaveLength(1);
	expect(node.events("peer-evicted")).toEqual([]);
});

it("a line that never ends keeps its link open only for a while, and not at all before the first message", () => {
	const node = new ScriptedNode({ workers: 0 });
	const stranger = node.open();
	receiveSlowly(node, stranger.link, 15 * SECOND);
	expect(stranger.isOpen).toBe(false);

	const peer = node.connect({ answersPings: false });
	receiveSlowly(node, peer.link, SLOW_LINE_TIMEOUT_MS + 15 * SECOND);
	expect(peer.isOpen).toBe(false);
});
