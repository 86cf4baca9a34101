// Tests which batches of other keys a node accepts, and what it announces.
import { expect, it } from "vitest";
import { HAVE_RATE } from "../../../src/protocol/limits.ts";
import { MAX_BATCH_BYTES } from "../../../src/search/batch.ts";
import type { JournalsOutput } from "../../../src/search/journals/dependencies.ts";
import { JournalsUnderTest, batchOf, messagesIn } from "./journals-under-test.ts";

it("a new batch is stored and announced to the partners that have not announced it themselves", () => {
	const node = new JournalsUnderTest();
	node.deliverOnRequest();

	const source = node.connect(1);
	node.connect(2);
	node.announce(source, ["other"], 3);
	node.advance(5_000);
	expect(node.outputsOfType("batch").map(({ batch, link }) => [batch.key, batch.seq, link])).toEqual(
		[1, 2, 3].map((seq) => ["other", seq, 1]),
	);
	expect(node.outputsOfType("store").flatMap(({ change }) => change.batches ?? [])).toHaveLength(3);

	const announcements = messagesIn(node.outputs, "HAVE").filter(({ data }) =>
		data.heads.some(([key]) => key === "other"),
	);
	expect(announcements.map(({ to }) => to.map(({ link }) => link))).toEqual([[2]]);
});

/** The outputs for a signed batch whose text has this length. */
function outcomeOf(bytes: number): JournalsOutput["type"][] {
	const node = new JournalsUnderTest();
	node.deliverOnRequest();
	node.batchBytes = bytes;
	node.announce(node.connect(1), ["other"]);
	return node.advance(1_000).map(({ type }) => type);
}

it("a batch that is too long to be forwarded is rejected, even if its signature is valid", () => {
	expect(outcomeOf(MAX_BATCH_BYTES)).toContain("store");
	expect(outcomeOf(MAX_BATCH_BYTES)).not.toContain("bad-signature");
	expect(outcomeOf(MAX_BATCH_BYTES + 1)).toContain("bad-signature");
	expect(outcomeOf(MAX_BATCH_BYTES + 1)).not.toContain("store");
});

it("batches of a rejected key are neither requested nor accepted", () => {
	const node = new JournalsUnderTest();
	const partner = node.connect(1);
	node.announce(partner, ["liar"], 3);
	expect(messagesIn(node.advance(1_000), "WANT")).toHaveLength(1);

	node.run(() => node.journals.setTrust(node.journals.admit(node.now, "liar")!, "rejected"));
	node.deliver(partner, [batchOf("liar", 1)]);
	node.announce(partner, ["liar"], 4);
	expect(messagesIn(node.advance(30_000), "WANT")).toEqual([]);
	expect(node.outputsOfType("batch")).toEqual([]);
});

it("many forked keys are announced in one message", () => {
	const node = new JournalsUnderTest();
	const partner = node.connect(1);
	const keys = Array.from({ length: 50 }, (_, index) => `key ${index}`);
	node.announce(partner, [], 0, keys);

	for (const key of keys) {
		const batches = ["one", "other"].map((content) => ({ ...batchOf(key, 1), records: [[300_007, content] as const] }));
		node.deliver(partner, batches);
	}

	expect(node.outputsOfType("forked").map(({ journal }) => journal.key)).toEqual(keys);
	node.advance(10_000);

	// A HAVE with a checksum is a comparison, which names the forks too.
	const announcements = messagesIn(node.outputs, "HAVE").filter(
		({ data }) => data.sum === undefined && data.forks.length > 0,
	);
	expect(announcements.map(({ data }) => data.forks)).toEqual([keys]);
});

it("a node whose own key is forked writes no more batches under it", () => {
	const node = new JournalsUnderTest();
	const partner = node.connect(1);
	node.announce(partner, [], 0, ["own"]);

	const batches = ["one", "other"].map((content) => ({ ...batchOf("own", 1), records: [[300_007, content] as const] }));
	node.deliver(partner, batches);
	node.run(() => node.journals.writer.add(node.now, [300_007, "F", "7"]));
	node.run(() => node.journals.writer.write(node.now));
	node.advance(60_000);
	expect(node.journals.forks.has("own")).toBe(true);
	expect(node.signedCount).toBe(0);
});

it("at the end of a search a node sends its final checksum, and earlier ones no more often than partners accept them", () => {
	const node = new JournalsUnderTest();
	node.connect(1);

	const batches = 500;
	for (let batch = 0; batch < batches; batch++) {
		node.run(() => node.journals.writer.add(node.now, [300_007, "F", "7"]));
		node.run(() => node.journals.writer.write(node.now));
		node.run(() => node.journals.announcer.onRangeSettled(node.now));
		node.advance(10);
	}

	node.advance(1_000);
	const sums = messagesIn(node.outputs, "HAVE").flatMap(({ data }) => data.sum ?? []);
	expect(sums.at(-1)).toBe(node.journals.table.checksum);
	expect(sums.length).toBeLessThanOrEqual((HAVE_RATE.perSecond * batches * 10) / 1_000 + 5);
});
