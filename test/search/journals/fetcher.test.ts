// Tests which partner is asked for batches, and what may happen before they are appended.
import { expect, it } from "vitest";
import { WANT_TIMEOUT_MS } from "../../../src/search/limits.ts";
import { batchOf, JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

it("a partner that announces batches and does not deliver them is afterwards asked only for batches that nobody else has", () => {
	const node = new JournalsUnderTest();
	const [silent, other] = [node.connect(1), node.connect(2)];

	/** Advances the clock, and returns the partner and the key of each request. */
	const requestsWithin = (ms: number): (readonly [number, string])[] =>
		messagesIn(node.advance(ms), "WANT").flatMap(({ to, data }) => data.map(([key]) => [to[0]!.peer, key] as const));
	node.announce(silent, ["A"]);
	node.announce(other, ["A"]);
	expect(requestsWithin(WANT_TIMEOUT_MS)).toEqual([[1, "A"]]);
	expect(requestsWithin(1_000)).toEqual([[2, "A"]]);

	node.announce(silent, ["B", "C"]);
	expect(requestsWithin(1_000)).toEqual([
		[1, "B"],
		[1, "C"],
	]);

	node.announce(other, ["B"]);
	expect(requestsWithin(1_000)).toEqual([[2, "B"]]);
});

it("a batch from one partner gives another no more time", () => {
	const node = new JournalsUnderTest();
	const [quick, silent] = [node.connect(1), node.connect(2)];
	node.announce(quick, ["A"]);
	node.announce(silent, ["B"]);

	node.sleep(9_000);
	node.deliver(quick, [batchOf("A", 1)]);
	node.sleep(2_000);
	node.announce(quick, ["B"]);
	expect(messagesIn(node.sleep(1_000), "WANT")).toMatchObject([{ to: [quick], data: [["B", 1, 1]] }]);
});

it("a batch is not appended if its key is rejected while its signature is checked", () => {
	const node = new JournalsUnderTest();
	const [partner, { journals }] = [node.connect(1), node];
	node.announce(partner, ["A"]);
	node.sleep(50);
	node.run(() => {
		journals.fetcher.onResult(node.now, partner, [batchOf("A", 1)]);
		journals.setTrust(journals.admit(node.now, "A")!, "rejected");
	});
	expect(node.outputsOfType("batch")).toEqual([]);
});

it("a batch that does not continue its journal is refused even if its link has closed", () => {
	const node = new JournalsUnderTest();
	const [partner, { journals }] = [node.connect(1), node];
	node.announce(partner, ["A"], 2);
	node.sleep(50);
	node.run(() => {
		journals.fetcher.onResult(node.now, partner, [batchOf("A", 1), { ...batchOf("A", 2), prev: "other" }]);
		journals.onUnlinked(node.now, partner.link);
	});
	expect(node.outputsOfType("event")).toMatchObject([{ event: "page-refused", facts: { key: "A", seq: 2 } }]);
});
