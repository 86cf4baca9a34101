// Damage to the small tables, which have no checksums.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import type { Change, StoredState } from "../../src/storage/types.ts";
import { JournalMaker } from "./journal-maker.ts";

/** What a node reads at its start, after the SQL has damaged a database with this content. */
async function restoredAfter(content: Change, sql: string): Promise<StoredState> {
	const folder = await mkdtemp(join(tmpdir(), "database-"));
	onTestFinished(() => rm(folder, { recursive: true }));

	const options = { folder, onReport: () => {}, hasThread: false };
	const before = await openNodeDatabase(options);
	await before.write(content);
	await before.close();

	const file = new DatabaseSync(join(folder, "ledger.sqlite"));
	file.exec(sql);
	file.close();

	const after = await openNodeDatabase(options);
	await after.close();
	return after.restored;
}

test.for([
	["tests", "uests"],
	["prime", "qrime"],
])("an agenda in which %s has become %s is dropped, although it is still JSON", async ([text, damaged]) => {
	const checks = [{ exponent: 9_689, reason: "prime" }] as const;
	const agenda = { tests: [], lostShare: 0, checks, disputes: [], mistakes: [] };
	const restored = await restoredAfter({ agenda }, `UPDATE notes SET text = replace(text, '${text}', '${damaged}')`);
	expect(restored.agenda).toBeUndefined();
});

test("a key with a false factor stays rejected if the notes that say so are lost", async () => {
	const [honest, liar] = [new JournalMaker(), new JournalMaker()];
	const batches = [honest.batch([[11, "F", "23"]]), liar.batch([[9_689, "F", "19379"]])];
	const restored = await restoredAfter({ batches, rejectedKey: liar.key }, "DROP TABLE notes");
	expect(restored.journals).toHaveLength(2);
	expect(restored.standing.wrong).toEqual([liar.key]);
});
