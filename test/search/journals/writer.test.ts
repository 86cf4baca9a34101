// What becomes of the records that wait for a batch when the node stops or retires its key.
import { expect, test } from "vitest";
import type { JournalRecord } from "../../../src/search/record.ts";
import { JournalsUnderTest } from "./journals-under-test.ts";

// A record on the wire is [exponent, kind, ...]. "L" is a Lucas-Lehmer test with its residue and shift,
// and "K" a list of factors (docs/protocol/extensions.md).

test("a wrong result that was saved during a recovery is not left for the next key", () => {
	const node = new JournalsUnderTest({ needsRecovery: true });
	const { writer } = node.journals;
	writer.add(0, [5_003, "L", "2222222222222222", 1]);
	writer.write(0);
	writer.retire(0, () => false);
	expect(node.outputsOfType("store").at(-1)?.change).toEqual({ unwritten: [], unwrittenTimes: [] });
});

test("a stop writes the results that wait behind long lists of factors", () => {
	const node = new JournalsUnderTest();
	// Three lists of 28 KB do not fit into one batch.
	const list: JournalRecord = [11, "K", 11, "0 1 ".repeat(7_000)];
	const result: JournalRecord = [5_003, "L", "1111111111111111", 1];
	for (const record of [list, list, list, result]) node.journals.writer.add(0, record);
	node.journals.writer.flush(0);
	expect(node.outputsOfType("store").at(-1)?.change.batches?.[0]?.batch.records).toContain(result);
});

test.for([
	["all were saved", 2],
	["only the wrong one was saved", 1],
] as const)("a retired key leaves the right results if %s", ([, savedCount]) => {
	const records: JournalRecord[] = [
		[5_003, "L", "2222222222222222", 1],
		[5_009, "L", "1111111111111111", 1],
	];
	const node = new JournalsUnderTest({ needsRecovery: true, unwritten: records.slice(0, savedCount) });
	for (const record of records.slice(savedCount)) node.journals.writer.add(0, record);
	node.journals.writer.retire(0, ([exponent]) => exponent !== 5_003);
	expect(node.outputsOfType("store").at(-1)?.change.unwritten).toEqual(records.slice(1));
});

test("during a recovery, many results are saved together", () => {
	const node = new JournalsUnderTest({ needsRecovery: true });
	const moreThanABatch = 502;
	for (let count = 0; count < moreThanABatch; count++) node.journals.writer.add(0, [3, "X"]);
	node.sleep(2_000);
	expect(node.outputsOfType("store").map(({ change }) => change.unwritten?.length)).toEqual([moreThanABatch]);
});
