// After a lost database a node must ask its peers for the end of its own journal before it signs a
// batch, but only if they may have batches that it lacks.
import { mkdtemp, rename, rm, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, it } from "vitest";
import { restoreCore } from "../../src/daemon/restore.ts";
import { openIdentity } from "../../src/storage/identity.ts";
import { type NodeDatabase, openNodeDatabase } from "../../src/storage/node-database.ts";
import { JournalMaker } from "./journal-maker.ts";
import { describeWithAndWithoutThread } from "./threads.ts";

let folder = "";
let path = "";
beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "database-"));
	path = join(folder, "ledger.sqlite");
});
afterEach(() => rm(folder, { recursive: true }));

describeWithAndWithoutThread("a lost database", (hasThread) => {
	/**
	 * Starts the node. Returns whether it has to ask its peers. `during` runs while the database is
	 * open.
	 */
	async function needsRecovery(during: (database: NodeDatabase) => Promise<void> = async () => {}): Promise<boolean> {
		const database = await openNodeDatabase({ folder, onReport: () => {}, hasThread });
		const { publicKey } = openIdentity({ folder, onReport: () => {} });
		await during(database);
		await database.close();
		return restoreCore(database.restored, publicKey).search!.needsRecovery;
	}

	it("a node that was stopped before its first batch need not ask its peers at its next start", async () => {
		expect(await needsRecovery()).toBe(false);
		expect(await needsRecovery()).toBe(false);
		expect(await needsRecovery()).toBe(false);
	});

	it.each([
		["deleted", () => rm(path)],
		["truncated", () => truncate(path, 100)],
		["emptied", () => truncate(path, 0)],
	])("a node whose database was %s asks first, at each start until it gets an answer", async (_how, lose) => {
		await needsRecovery();
		await lose();

		// Batches of others say nothing about the node's own journal.
		const storeOthersBatches = (database: NodeDatabase): Promise<void> =>
			database.write({ batches: new JournalMaker().batches(2) });
		expect(await needsRecovery(storeOthersBatches)).toBe(true);

		const markRecovered = (database: NodeDatabase): Promise<void> =>
			database.write({ isJournalRecovered: true }, { durable: false });
		expect(await needsRecovery(markRecovered)).toBe(true);
		expect(await needsRecovery()).toBe(false);
	});

	it("a node also asks if an older version has replaced its damaged database", async () => {
		await needsRecovery();
		new DatabaseSync(`${path}.damaged-2026-11-02T101112.131Z`).close();
		expect(await needsRecovery()).toBe(true);
	});

	it("a node with a new key need not ask", async () => {
		await needsRecovery();
		await rm(path);
		await rename(join(folder, "identity.pem"), join(folder, "identity.pem.old"));
		expect(await needsRecovery()).toBe(false);
	});
});
