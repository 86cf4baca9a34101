// Tests how a node continues its journal after the end of it may have been lost.
import { expect, it } from "vitest";
import { batchOf, JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

const MINUTE_MS = 60_000;
const RECORD = [300_007, "F", "7"] as const;

/**
 * A node that has a result to write, and may have announced batches that it does not have any more.
 */
function recoveringNode(): JournalsUnderTest {
	const node = new JournalsUnderTest({ needsRecovery: true });
	node.deliverOnRequest();
	node.run(() => node.journals.writer.add(node.now, RECORD));
	return node;
}

/**
 * The numbers of the node's own batches: those that it wrote, and those that it got back from
 * peers.
 */
function ownBatches(node: JournalsUnderTest): { readonly written: number[]; readonly recovered: number[] } {
	const written = node
		.outputsOfType("event")
		.flatMap((output) => (output.event === "page-written" ? [output.facts.seq] : []));
	return {
		written,
		recovered: node.outputsOfType("batch").flatMap(({ batch }) => (batch.key === "own" ? [batch.seq] : [])),
	};
}

it("without a peer the node gives up its key, and stores its results until they can be written under a new one", () => {
	const node = recoveringNode();
	node.advance(30_000);
	expect(node.journals.isKeyUnusable).toBe(false);
	node.advance(MINUTE_MS);
	expect(node.journals.isKeyUnusable).toBe(true);
	expect(ownBatches(node)).toEqual({ written: [], recovered: [] });
	const changes = node.outputsOfType("store").map((output) => output.change);
	expect(changes).toMatchObject([{ unwritten: [RECORD] }, { givenUpKey: "own" }]);

	const restarted = new JournalsUnderTest({ unwritten: changes[0]!.unwritten! });
	restarted.advance(1_000);
	const [batch, ...others] = restarted.outputsOfType("store").map((output) => output.change);
	expect(batch).toMatchObject({ batches: [{ batch: { seq: 1, records: [RECORD] } }], unwritten: [] });
	expect(others).toEqual([]);
});

it("a result that arrives while the stored ones are written is not stored as unwritten, so a restart cannot write it again", () => {
	const node = new JournalsUnderTest({ unwritten: [RECORD] });
	node.run(() => {
		node.journals.writer.write(node.now);
		node.journals.writer.add(node.now, [300_023, "F", "7"]);
	});
	expect(node.outputsOfType("store").map((output) => output.change.unwritten)).toEqual([[]]);
});

it("if a peer connects late, the node keeps its key after all", () => {
	const node = recoveringNode();
	node.advance(MINUTE_MS);
	node.announce(node.connect(1), ["own"], 2);
	node.advance(MINUTE_MS);
	expect(node.journals.isKeyUnusable).toBe(false);
	expect(ownBatches(node)).toEqual({ written: [3], recovered: [1, 2] });
});

it("if no peer knows the journal, the node starts it from batch 1 after a while, and does not log that it was recovered", () => {
	const node = recoveringNode();
	node.connect(1);
	node.advance(MINUTE_MS);
	expect(ownBatches(node)).toEqual({ written: [1], recovered: [] });
	expect(node.outputsOfType("event").map(({ event }) => event)).not.toContain("journal-recovered");
	expect(node.outputsOfType("store").some((output) => output.change.isJournalRecovered)).toBe(true);
});

it("the node continues its journal after the last batch that a peer has", () => {
	const node = recoveringNode();
	node.announce(node.connect(1), ["own"], 20);
	node.advance(MINUTE_MS);
	expect(ownBatches(node)).toEqual({ written: [21], recovered: Array.from({ length: 20 }, (_, index) => index + 1) });
	expect(
		node.outputsOfType("event").flatMap(({ event, facts }) => (event === "journal-recovered" ? [facts.seq] : [])),
	).toEqual([20]);
});

/**
 * Lets the node wait until it signs a batch or gives up its key, and returns the time in seconds.
 */
function endOfWait(node: JournalsUnderTest): number {
	while (node.signedCount === 0 && !node.journals.isKeyUnusable && node.now < 5 * MINUTE_MS) node.sleep(1_000);
	return node.now / 1_000;
}

it("a node whose last partner leaves waits 40 s for another one, and then gives up its key", () => {
	const node = recoveringNode();
	node.connect(1);
	node.sleep(9_500);
	node.journals.onUnlinked(node.now, 1);
	node.sleep(500);
	expect(endOfWait(node)).toBe(50);
	expect(node.signedCount).toBe(0);
});

it.for([
	[5, 15],
	[6, 21],
] as const)("a node that was suspended for %i s signs after %i s", ([seconds, end]) => {
	const node = recoveringNode();
	node.connect(1);
	node.advance(1_000 * (1 + seconds), MINUTE_MS);
	expect(endOfWait(node)).toBe(end);
});

it("the node waits for a batch even if the partner that announced it has left at once", () => {
	const node = recoveringNode();
	node.connect(1);
	node.announce(node.connect(2), ["own"]);
	node.journals.onUnlinked(0, 2);
	expect(endOfWait(node)).toBe(134);
});

it("the node requests a batch of its journal once, and waits another 2 minutes after each that arrives", () => {
	const node = recoveringNode();
	node.onOutput = () => {};

	const partner = node.connect(1);
	for (let count = 0; count < 5; count++) {
		node.announce(partner, ["own"], 2);
		node.sleep(1_000);
	}
	expect(messagesIn(node.outputs, "WANT")).toHaveLength(1);

	node.deliver(partner, [batchOf("own", 1)]);
	expect(endOfWait(node)).toBe(6 + 134);
});
