// Tests how a node requests batches from its partners, and how it answers their requests.
import { describe, expect, it } from "vitest";
import type { Want } from "../../../src/search/payloads.ts";
import { MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { type Author, LIE, ll, OPEN, type Peer, times } from "../core/scripted-peers.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";
import { JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

const wantsAt = (peer: Peer): Want[] => peer.got("WANT").flatMap(({ data }) => data);
const countAt = (peer: Peer): number => wantsAt(peer).reduce((sum, [, , count]) => sum + count, 0);

function signed(author: Author, batches: number): Author {
	times(batches, () => author.sign());
	return author;
}

/** A partner that announces these journals, and answers no request by itself. */
function announcing(node: ScriptedNode, ...authors: Author[]): Peer {
	const peer = node.partner({ heads: authors.map(({ head }) => head) });
	peer.servesBatches = false;
	return peer;
}

describe("a node requests", () => {
	it("50 ms after an announcement, at most every 500 ms, and 8 batches at a time", () => {
		const node = new ScriptedNode({ workers: 0 });
		const [ann, bob] = [signed(node.author("ann"), 9), signed(node.author("bob"), 1)];
		const peer = announcing(node);

		// The timers of the search are at least 250 ms apart.
		node.pass(1_200);
		peer.have({ heads: [ann.head] });
		expect(node.msUntil(() => wantsAt(peer).length === 1)).toBe(50);

		peer.have({ heads: [bob.head] });
		expect(node.msUntil(() => wantsAt(peer).length === 2)).toBe(500);

		peer.send("RESULT", ann.batches.slice(0, 7));
		expect(wantsAt(peer)).toHaveLength(2);

		peer.send("RESULT", ann.batches.slice(7, 8));
		expect(wantsAt(peer)).toEqual([
			[ann.key, 1, 8],
			[bob.key, 1, 1],
			[ann.key, 9, 1],
		]);
	});

	it("at most 16 batches on a link, trusted keys first, and more as they arrive", () => {
		const node = new ScriptedNode({ searches: false });
		const trusted = times(2, (index) => signed(node.trusted(`trusted ${index}`), 5));
		const other = signed(node.author("other"), 7);
		const peer = announcing(node, other, ...trusted);
		node.pass(SECOND);
		expect(wantsAt(peer).map(([, , count]) => count)).toEqual([5, 5, 6]);

		const late = signed(node.author("late"), 8);
		peer.have({ heads: [late.head] });
		peer.send("RESULT", other.batches.slice(0, 2));
		node.pass(SECOND);
		expect(wantsAt(peer).slice(3)).toEqual([[late.key, 1, 2]]);
	});

	it("at most 24 batches of trusted keys on a link", () => {
		const node = new ScriptedNode({ searches: false });
		const peer = announcing(node, ...times(4, (index) => signed(node.trusted(`trusted ${index}`), 7)));
		node.pass(SECOND);
		expect(wantsAt(peer).map(([, , count]) => count)).toEqual([7, 7, 7, 3]);
	});

	it("256 batches in all, and beyond that one from each idle partner", () => {
		const node = new ScriptedNode({ workers: 0 });
		const heads = (link: number) => times(2, (index) => [keyOf(`${link} ${index}`), 8, "abcdef"]);
		const peers = times(17, (link) => node.partner({ heads: heads(link) }));
		node.pass(SECOND);
		expect(peers.map(countAt)).toEqual([...times(16, () => 16), 1]);
	});

	it("what another partner has announced in the meantime, as soon as the first request is answered", () => {
		const node = new ScriptedNode({ workers: 0 });
		const ann = signed(node.author("ann"), 1);
		const first = announcing(node, ann);
		node.pass(SECOND);

		const second = announcing(node, signed(ann, 1));
		node.pass(SECOND);
		expect(wantsAt(second)).toEqual([]);

		first.send("RESULT", ann.batches.slice(0, 1));
		expect(wantsAt(second)).toEqual([[ann.key, 2, 1]]);
	});

	it("from another partner at once if a link closes, and otherwise 10 s after the last batch", () => {
		const node = new ScriptedNode({ workers: 0 });
		const [ann, bob] = [signed(node.author("ann"), 2), signed(node.author("bob"), 1)];
		const [slow, leaving] = [announcing(node, ann), announcing(node, bob)];
		node.pass(SECOND);

		const other = announcing(node, ann, bob);
		node.pass(SECOND);
		leaving.close();
		expect(wantsAt(other)).toEqual([[bob.key, 1, 1]]);

		other.send("RESULT", bob.batches);
		slow.send("RESULT", ann.batches.slice(0, 1));
		expect(node.msUntil(() => wantsAt(other).length > 1)).toBe(10 * SECOND);
		expect(wantsAt(other)[1]).toEqual([ann.key, 2, 1]);
		expect(wantsAt(slow)).toHaveLength(1);
	});

	it.for([
		[false, 1],
		[true, 0],
	] as const)(
		"after a timeout, if that partner has delivered again (%s), %i times from a new one",
		([delivers, count]) => {
			const node = new ScriptedNode({ workers: 0 });
			const [ann, bob, dan] = ["ann", "bob", "dan"].map((name) => signed(node.author(name), 1)) as [
				Author,
				Author,
				Author,
			];
			const slow = announcing(node, ann);

			node.pass(11 * SECOND);
			slow.have({ heads: [bob.head, dan.head] });
			node.pass(SECOND);
			if (delivers) slow.send("RESULT", dan.batches);
			slow.have({ heads: [bob.head] });
			node.pass(SECOND);

			const other = announcing(node, bob);
			node.pass(SECOND);
			expect(wantsAt(slow)).toHaveLength(3);
			expect(wantsAt(other).length).toEqual(count);
		},
	);

	it("nothing while its storage fails, and nothing of a rejected key", () => {
		const node = new ScriptedNode({ workers: 0 });
		const [ann, eve] = [signed(node.author("ann"), 1), node.author("eve")];
		eve.sign([LIE]);
		signed(eve, 8).deliver();
		node.feed({ type: "storage", works: false });
		node.clear();

		const peer = announcing(node, ann, eve);
		node.pass(SECOND);
		expect(wantsAt(peer)).toEqual([]);

		node.feed({ type: "storage", works: true });
		peer.have();
		node.pass(SECOND);
		expect(wantsAt(peer)).toEqual([[ann.key, 1, 1]]);
	});

	it("the journal of an untrusted key up to 24 MiB, and the rest once the key is trusted", () => {
		const sizes = { full: 24 * 2 ** 20, last: 24 * 2 ** 20 - 1 };
		const journals = Object.entries(sizes).map(([key, bytes]) => ({ key, seq: 1, hash: `page-1-of-${key}`, bytes }));
		const node = new JournalsUnderTest({ journals });
		const { table } = node.journals;
		node.deliverOnRequest();
		node.announce(node.connect(1), ["full", "last"], 3);
		node.advance(SECOND);
		expect(messagesIn(node.outputs, "WANT").flatMap(({ data }) => data)).toEqual([["last", 2, 2]]);

		node.journals.setTrust(table.find("full")!, "trusted");
		node.announce(node.connect(2));
		node.advance(SECOND);
		expect(table.find("full")!.seq).toBe(3);
		expect(table.find("last")!.seq).toBe(2);
	});
});

describe("a batch", () => {
	function requested(batches: number) {
		const node = new ScriptedNode({ workers: 0 });
		const ann = signed(node.author("ann"), batches);
		const peer = announcing(node, ann);
		node.pass(SECOND);
		return { node, ann, peer };
	}

	it("is ignored unless it is the next one that was requested on its link", () => {
		const { node, ann, peer } = requested(2);
		node.partner().send("RESULT", ann.batches);
		peer.send("RESULT", [ann.batches[1], node.author("bob").sign()]);
		expect(node.of("verify-batches")).toEqual([]);
	});

	it("is appended in order, even if signatures are checked in another", () => {
		const { node, ann, peer } = requested(2);
		node.delayed.add("verify-batches");
		for (const batch of ann.batches) peer.send("RESULT", [batch]);
		node.release({ isReversed: true });
		expect(node.events("page-taken")).toMatchObject([{ seq: 1 }, { seq: 2 }]);
		expect(node.stores("batches")).toMatchObject([{ isDurable: true }]);
	});

	it("is kept if its link closes while its signature is checked, and another partner is asked for the rest", () => {
		const { node, ann, peer } = requested(2);
		const other = announcing(node, ann);

		node.delayed.add("verify-batches");
		peer.send("RESULT", ann.batches.slice(0, 1));
		peer.close();
		node.release();
		expect(ann.status?.batches).toBe(1);
		expect(wantsAt(other)).toEqual([[ann.key, 2, 1]]);
	});

	it("with a wrong signature is a violation, and is requested from another partner", () => {
		const { node, ann, peer } = requested(2);
		const other = announcing(node, ann);
		peer.send("RESULT", [ann.batches[0], { ...ann.batches[1], time: 1 }]);
		expect(node.of("fault")).toMatchObject([{ link: peer.link, fault: { code: "bad-signature" } }]);
		expect(node.events("page-refused")).toEqual([{ peer: peer.id, key: ann.key, seq: 2 }]);
		expect(wantsAt(peer)).toHaveLength(1);
		expect(wantsAt(other)).toEqual([[ann.key, 2, 1]]);
	});

	it.for([
		[32_256, 1],
		[32_257, 0],
	] as const)("of %i bytes is appended %i times", ([bytes, count]) => {
		const node = new JournalsUnderTest();
		node.batchBytes = bytes;
		node.deliverOnRequest();
		node.announce(node.connect(1), ["ann"]);
		node.advance(100);
		expect(node.outputsOfType("batch")).toHaveLength(count);
	});
});

describe("a node answers", () => {
	function serving() {
		const node = new ScriptedNode({ searches: false });
		for (const exponent of OPEN.slice(0, 2)) node.learn(exponent);
		return { node, ann: node.partner(), bob: node.partner(), want: (seq: number): Want => [node.key, seq, 1] };
	}
	const seqsAt = (peer: Peer): number[][] => peer.got("RESULT").map(({ data }) => data.map(({ seq }) => seq));

	it("only requests for what it has", () => {
		const { node, ann, want } = serving();
		ann.send("WANT", [want(3), want(0), [keyOf("other"), 1, 1]]);
		expect(node.of("read-batches")).toEqual([]);
		ann.send("WANT", [want(3), want(2)]);
		expect(seqsAt(ann)).toEqual([[2]]);
	});

	it("with one read at a time, and nothing on a link that has closed", () => {
		const { node, ann, bob, want } = serving();
		const leaving = node.partner();
		node.delayed.add("read-batches");
		for (const peer of [ann, leaving, bob]) peer.send("WANT", [want(1)]);
		expect(node.of("read-batches")).toHaveLength(1);

		for (const peer of [ann, leaving]) peer.close();
		node.release();
		expect(seqsAt(ann)).toEqual([]);
		expect(seqsAt(bob)).toEqual([[1]]);
		expect(node.of("read-batches")).toHaveLength(2);
	});

	it("when the link has sent the last answer, and keeps at most 64 requests until then", () => {
		const { node, ann, want } = serving();
		node.delayed.add("await-drain");
		for (const wants of [[want(1)], times(63, () => want(1)), [want(2), want(2)], [want(2)]]) ann.send("WANT", wants);
		expect(seqsAt(ann)).toEqual([[1]]);

		node.release();
		expect(seqsAt(ann).flat()).toEqual([...times(64, () => 1), 2]);
	});

	it("a long request in several messages, and leaves none of it out", () => {
		const { node, bob } = serving();
		const big = node.author("big");
		times(3, () => big.sign([[3, "X", "x".repeat(30_000)]]));
		big.deliver();
		bob.send("WANT", [[big.key, 1, 3]]);
		expect(seqsAt(bob)).toEqual([[1], [2], [3]]);
	});

	it("requests for pieces of proofs after those for batches, and keeps at most 4 for a link", () => {
		const { node, ann, bob, want } = serving();
		const hash = keyOf("proof");
		for (let index = 0; index < 6; index++) ann.send("PIECE", { hash, at: 24_576 * index });
		ann.send("WANT", [want(1)]);

		for (let index = 0; index < 6; index++) {
			const { id } = node.of("read-piece").at(-1);
			node.feed({ type: "piece-read", id, bytes: "abc" });
			expect(seqsAt(ann)).toEqual([[1]]);
		}

		const pieces = times(5, (index) => ({ hash, at: 24_576 * index, bytes: "abc" }));
		expect(ann.got("PIECE").map(({ data }) => data)).toEqual(pieces);

		for (const peer of [bob, ann]) peer.send("PIECE", { hash, at: 0 });
		bob.close();
		node.feed({ type: "piece-read", id: node.of("read-piece").at(-1).id, bytes: "" });
		expect(bob.got("PIECE")).toEqual([]);
		expect(node.of("read-piece")).toHaveLength(7);
	});

	it("all partners together with a burst of 64 MB, and then 2 MB a second", () => {
		const { node, ann, want } = serving();
		node.delayed.add("read-batches");

		const [{ batch }] = node.stores("batches")[0]!.change.batches! as [never];
		const isAnsweredWith = (bytes: number): boolean => {
			node.clear();
			ann.send("WANT", [want(1)]);
			for (const { id } of node.of("read-batches")) {
				node.feed({ type: "batches-read", id, batches: [batch], bytes, remaining: [] });
			}
			return seqsAt(ann).length > 0;
		};
		expect(isAnsweredWith(64e6)).toBe(true);
		expect(isAnsweredWith(4.5e6)).toBe(true);
		expect(isAnsweredWith(1)).toBe(false);
		expect(node.msUntil(() => node.of("read-batches").length > 0)).toBe(2_250);
	});
});

describe("a node that has lost its database", () => {
	function recovering(): ScriptedNode {
		const node = new ScriptedNode({ searches: false });
		node.database.lose();
		node.restart();
		node.learn(OPEN[0]!);
		return node;
	}

	it("gives up its key, durably, if no partner appears within 40 s", () => {
		const node = recovering();
		expect(node.msUntil(() => node.core.needsNewKey)).toBe(40 * SECOND);
		node.pass(2 * SECOND);
		expect(node.stores("givenUpKey")).toEqual([{ type: "store", change: { givenUpKey: node.key }, isDurable: true }]);
	});

	it("signs again 15 s after the last batch of its journal has come back, whatever else partners say", () => {
		const node = recovering();
		node.partner();
		node.pass(10 * SECOND);
		node.author("own").publish(ll(OPEN[1]!));
		node.pass(5 * SECOND);
		node.partner();
		expect(node.msUntil(() => node.published.length > 1)).toBe(10_750);
		expect(node.events("journal-recovered")).toEqual([{ seq: 1 }]);

		node.pass(2 * SECOND);
		expect(node.stores("isJournalRecovered")).toHaveLength(1);

		node.restart();
		node.learn(OPEN[2]!);
		expect(node.published).toHaveLength(3);
	});

	it("waits a good 2 minutes for a batch that a partner announces and does not deliver", () => {
		const node = recovering();
		const peer = announcing(node, signed(node.author("own"), 1));
		const start = node.now;
		while (node.published.length === 0) {
			peer.have({ heads: [node.author("own").head] });
			node.jump(5 * SECOND);
		}
		expect(node.now - start).toBe(2 * MINUTE + 10 * SECOND);
	});
});

it("each of several requests times out after its own 10 s", () => {
	const node = new JournalsUnderTest();
	const { journals } = node;
	const slow = node.connect(1);
	for (const key of ["ann", "bob", "dan"]) {
		node.announce(slow, [key]);
		node.advance(SECOND);
	}

	const timeouts = times(3, () => {
		node.advance(journals.fetcher.timerAt - node.now, MINUTE);
		return node.now;
	});
	expect(timeouts).toEqual([10_100, 11_100, 12_100]);
	expect(journals.fetcher.timerAt).toEqual(Infinity);
});

it("a batch of another key that a partner has been sent is announced to it all the same", () => {
	const node = new ScriptedNode({ workers: 0 });
	const [, peer] = [node.partner(), node.partner()];
	node.author("ann").publish([3, "X"]);
	peer.send("WANT", [[node.author("ann").key, 1, 1]]);
	node.pass(SECOND);
	expect(peer.got("HAVE").at(-1).data.heads).toEqual([node.author("ann").head]);
});

it("a RESULT that repeats its first batch is not discarded", () => {
	const node = new ScriptedNode(NO_WORK);
	const [peer, ann] = [node.partner(), node.author("ann")];
	peer.servesBatches = false;
	ann.publish(ll(OPEN[0]!));

	// The answer to a request that timed out and to its repetition.
	peer.send("RESULT", [ann.batches[0], ann.batches[0]]);
	expect(node.events("page-taken")).toHaveLength(1);
});

it("fetches what a partner announced on the link that stays, when both had dialled", () => {
	const node = new ScriptedNode({ ...NO_WORK, id: 7000 });
	const stays = node.connect({ id: 6000 });
	const second = node.connect({ id: 6000, direction: "dialled" });
	const author = node.author("absent");
	author.sign([ll(OPEN[0]!)]);

	second.have();
	stays.have({ heads: [author.head] });
	node.pass(500);
	second.close();
	node.pass(5 * SECOND);
	expect(node.events("page-taken")).toHaveLength(1);
});
