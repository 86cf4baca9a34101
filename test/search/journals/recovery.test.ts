// Tests how a node continues its journal after the end of it may have been lost.
import { expect, it } from "vitest";
import { JournalsUnderTest } from "./journals-under-test.ts";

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
	expect([node.journals.isKeyUnusable, ownBatches(node)]).toEqual([true, { written: [], recovered: [] }]);
	const changes = node.outputsOfType("store").map((output) => output.change);
	expect(changes).toEqual([{ unwritten: [RECORD] }, { givenUpKey: "own" }]);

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
	expect([node.journals.isKeyUnusable, ownBatches(node)]).toEqual([false, { written: [3], recovered: [1, 2] }]);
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
