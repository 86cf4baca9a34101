// Tests how a node continues its journal after the end of it may have been lost.
import { expect, it } from "vitest";
import { JournalsUnderTest } from "./played-partner.ts";

const MINUTE_MS = 60_000;
const RECORD = [300_007, "F", "7"] as const;

/** A node that has a result to write, and may have announced batches that it does not have any more. */
function inDoubt(): JournalsUnderTest {
	const node = new JournalsUnderTest({ needsRecovery: true });
	node.deliverBatches();
	node.do(() => node.journals.writer.add(node.now, RECORD));
	return node;
}

/** The numbers of the node's own batches: those that it wrote, and those that it got back from peers. */
function kept(node: JournalsUnderTest): { readonly written: number[]; readonly recovered: number[] } {
	const written = node.all("event").flatMap((output) => (output.event === "page-written" ? [output.facts.seq] : []));
	return { written, recovered: node.all("batch").flatMap(({ batch }) => (batch.key === "own" ? [batch.seq] : [])) };
}

it("without a peer the node gives up its key, and stores its results until they can be written under a new one", () => {
	const node = inDoubt();
	node.pass(30_000);
	expect(node.journals.isKeyUnusable).toBe(false);
	node.pass(MINUTE_MS);
	expect([node.journals.isKeyUnusable, kept(node)]).toEqual([true, { written: [], recovered: [] }]);
	const notes = node.all("store").map((output) => output.change);
	expect(notes).toEqual([{ unwritten: [RECORD] }, { givenUpKey: "own" }]);

	const next = new JournalsUnderTest({ unwritten: notes[0]!.unwritten! });
	next.pass(1_000);
	const [batch, ...others] = next.all("store").map((output) => output.change);
	expect(batch).toMatchObject({ batches: [{ batch: { seq: 1, records: [RECORD] } }], unwritten: [] });
	expect(others).toEqual([]);
});

it("a result that arrives while the stored ones are written is not stored as unwritten, so a restart cannot write it again", () => {
	const node = new JournalsUnderTest({ unwritten: [RECORD] });
	node.do(() => {
		node.journals.writer.write(node.now);
		node.journals.writer.add(node.now, [300_023, "F", "7"]);
	});
	expect(node.all("store").map((output) => output.change.unwritten)).toEqual([[]]);
});

it("if a peer connects late, the node keeps its key after all", () => {
	const node = inDoubt();
	node.pass(MINUTE_MS);
	node.announce(node.connect(1), ["own"], 2);
	node.pass(MINUTE_MS);
	expect([node.journals.isKeyUnusable, kept(node)]).toEqual([false, { written: [3], recovered: [1, 2] }]);
});

it("if no peer knows the journal, the node begins it after a while, and does not log that it was recovered", () => {
	const node = inDoubt();
	node.connect(1);
	node.pass(MINUTE_MS);
	expect(kept(node)).toEqual({ written: [1], recovered: [] });
	expect(node.all("event").map(({ event }) => event)).not.toContain("journal-recovered");
	expect(node.all("store").some((output) => output.change.isJournalRecovered)).toBe(true);
});

it("the node continues its journal after the last batch that a peer has", () => {
	const node = inDoubt();
	node.announce(node.connect(1), ["own"], 20);
	node.pass(MINUTE_MS);
	expect(kept(node)).toEqual({ written: [21], recovered: Array.from({ length: 20 }, (_, index) => index + 1) });
	expect(node.all("event").flatMap(({ event, facts }) => (event === "journal-recovered" ? [facts.seq] : []))).toEqual([20]);
});
