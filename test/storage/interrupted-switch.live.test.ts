/** @module-tag quick */
// A kill during the switch to the write-ahead log, at a first start or in `restore`, leaves a rollback journal.
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { databasePath, openDatabase } from "../../src/storage/database.ts";
import { restoreDatabase } from "../../src/storage/database-backup.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { DatabaseReader } from "../../src/storage/reader.ts";
import { openSqlite } from "../../src/storage/sqlite.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { storedBatches } from "../helpers/stored-batches.ts";
import { JournalMaker } from "./journal-maker.ts";

/** Returns a copy of the folder as a kill would leave it: with a changed database, and the journal that undoes that. */
function killedWhileWriting(folder: string): string {
	using database = openSqlite(databasePath(folder));
	database.exec(`PRAGMA journal_mode = DELETE; PRAGMA cache_size = 1;
		BEGIN; CREATE TABLE filler AS SELECT zeroblob(1000000)`);

	const copy = join(temporaryFolder(), "node");
	cpSync(folder, copy, { recursive: true });
	expect(existsSync(`${databasePath(copy)}-journal`)).toBe(true);
	return copy;
}

it("a node starts after a kill in its first start", () => {
	const { database, restored } = openDatabase(killedWhileWriting(temporaryFolder()));
	database.close();
	expect(restored).toMatchObject({ journals: [], lostKey: "" });
});

it.for<[string, (killed: string, backup: string, key: string) => void]>([
	["a start", (killed) => openDatabase(killed).database.close()],
	["a command that only reads", (killed) => new DatabaseReader(killed).close()],
	["another restore", (killed, backup, key) => restoreDatabase(backup, killed, { key, ownKeys: [key] })],
])("after a kill in a restore, %s finds all results", async ([, act]) => {
	const [backup, maker] = [temporaryFolder(), new JournalMaker()];
	const database = await openNodeDatabase({ folder: backup, onReport: expect.unreachable, hasThread: false });
	await database.write({ batches: maker.batches(3, 5) }, { durable: true });
	await database.close();

	const killed = killedWhileWriting(backup);
	act(killed, backup, maker.key);
	expect(storedBatches(killed, maker.key)).toHaveLength(3);
});
