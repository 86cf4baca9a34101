// Tests when a node regards the exchange of journals as complete, so that it may exit, and what it
// remembers of the journals of its partners.
import { describe, expect, it } from "vitest";
import { fnv1a } from "../../../src/search/blocks.ts";
import { times } from "../core/scripted-peers.ts";
import { batchOf, hashOf, JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

const stored = (key: string) => ({ key, seq: 1, hash: hashOf(key, 1), bytes: 1 });
const keys = (count: number): string[] => times(count, (index) => `key ${index}`);
const requested = (node: JournalsUnderTest): string[] =>
	messagesIn(node.sleep(50), "WANT").flatMap(({ data }) => data.map(([key]) => key));

describe("the node's journal is replicated", () => {
	it.for([
		["was equal before another journal was trusted", ["own"], true],
		["becomes equal once another journal is trusted", ["own", "ann"], false],
	] as const)("if the partner's checksum %s", ([, covered, before]) => {
		const node = new JournalsUnderTest({ journals: [stored("own"), stored("ann")] });
		const [partner, { journals }] = [node.connect(1), node];
		const sum = covered.reduce((all, key) => all + fnv1a(hashOf(key, 1)), 0);
		journals.onHave(0, partner, { heads: [], forks: [], sum });
		node.announce(partner);
		expect(journals.isReplicated(0)).toBe(before);

		journals.setTrust(journals.table.find("ann")!, "trusted");
		expect(journals.isReplicated(0)).toBe(true);
	});

	it("although a partner that has all of it requests an earlier batch again", () => {
		const node = new JournalsUnderTest({ journals: [{ ...stored("own"), seq: 2, hash: hashOf("own", 2) }] });
		const partner = node.connect(1);
		node.announce(partner, ["own"], 2);
		node.read = { batches: [batchOf("own", 1)], bytes: 1 };
		node.run(() => node.journals.server.onWant(0, partner, [["own", 1, 1]]));
		expect(messagesIn(node.outputs, "RESULT")).toHaveLength(1);
		expect(node.journals.isReplicated(0)).toBe(true);
	});

	it("although a peer that took no part in the search has just left", () => {
		const { journals } = new JournalsUnderTest({ journals: [stored("own")] });
		journals.partners.add({ link: 1, peer: 1 });
		journals.onUnlinked(0, 1);
		expect(journals.isReplicated(0)).toBe(true);
	});
});

it("a node is behind only while a partner has a batch that it lacks", () => {
	const node = new JournalsUnderTest({ journals: [stored("ann")] });
	const partner = node.connect(1);
	const isBehind = [2, 1].map((seq) => {
		node.announce(partner, ["ann"], seq);
		return node.journals.fetcher.isBehind;
	});
	expect(isBehind).toEqual([true, false]);
});

it("a node is not behind with an untrusted journal that has filled its quota", () => {
	const node = new JournalsUnderTest({ journals: [{ ...stored("ann"), bytes: 24 * 2 ** 20 - 8_000 }] });
	const partner = node.connect(1);
	node.deliverOnRequest();

	const isBehind = [50, 0].map((ms) => {
		node.announce(partner, ["ann"], 10);
		node.sleep(ms);
		return node.journals.fetcher.isBehind;
	});
	expect(node.journals.table.find("ann")?.seq).toBe(9);
	expect(isBehind).toEqual([false, false]);
});

it("each of many partners has 2,048 places for journals that the node lacks, which are freed as these arrive", () => {
	const node = new JournalsUnderTest();
	const [partner] = times(5, (link) => node.connect(link));
	const { partners, table } = node.journals;
	const isRemembered = (key: string): boolean => partners.withBatch(key, 1).length > 0;

	node.announce(partner!, keys(2_049));
	expect(isRemembered("key 2047")).toBe(true);
	expect(isRemembered("key 2048")).toBe(false);

	table.admit(0, "key 0");
	node.announce(partner!, ["new"]);
	expect(isRemembered("key 0")).toBe(true);
	expect(isRemembered("new")).toBe(true);
});

it("at most 10,000 journals wait to be requested, and then the oldest 625 are dropped", () => {
	const node = new JournalsUnderTest();
	node.announce(node.connect(1), keys(626));
	for (let index = 626; index <= 10_000; index++) node.journals.fetcher.enqueue(String(index));
	expect(requested(node)).toEqual(["key 625"]);
});
