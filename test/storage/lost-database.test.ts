// After a lost database a node must ask its peers for the end of its own journal before it signs a batch, but only if they may have batches that it lacks.
import { mkdtemp, rename, rm, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, it } from "vitest";
import { restoreCore } from "../../src/daemon/restore.ts";
import { openIdentity } from "../../src/storage/identity.ts";
import { type NodeDatabase, openNodeDatabase } from "../../src/storage/node-database.ts";
import { isLong } from "../long.ts";
import { JournalMaker } from "./journal-maker.ts";

let folder = "";
let path = "";
beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "ledger-"));
	path = join(folder, "ledger.sqlite");
});
afterEach(() => rm(folder, { recursive: true }));

/** Starts the node. Returns whether it has to ask its peers. during: what happens while it runs. */
async function needsRecovery(during: (ledger: NodeDatabase) => Promise<void> = async () => {}): Promise<boolean> {
	const ledger = await openNodeDatabase({ folder, onReport: () => {}, hasThread: isLong });
	const { publicKey } = openIdentity({ folder, onReport: () => {} });
	await during(ledger);
	await ledger.close();
	return restoreCore(ledger.restored, publicKey).search!.needsRecovery;
}

it("a node that was stopped before its first batch signs one at its next start", async () => {
	expect([await needsRecovery(), await needsRecovery(), await needsRecovery()]).toEqual([false, false, false]);
});

it.each([
	["deleted", () => rm(path)],
	["cut off", () => truncate(path, 100)],
	["emptied", () => truncate(path, 0)],
])("a node whose database was %s asks first, at each start until it gets an answer", async (_how, lose) => {
	await needsRecovery();
	await lose();
	// Batches of others say nothing about the node's own log.
	const hearOfOthers = (ledger: NodeDatabase): Promise<void> => ledger.write({ batches: new JournalMaker().batches(2) });
	expect(await needsRecovery(hearOfOthers)).toBe(true);
	const answered = (ledger: NodeDatabase): Promise<void> => ledger.write({ isJournalRecovered: true }, { durable: false });
	expect(await needsRecovery(answered)).toBe(true);
	expect(await needsRecovery()).toBe(false);
});

it("a database with which an older version replaced a damaged one also makes the node ask", async () => {
	await needsRecovery();
	const database = new DatabaseSync(`${path}.damaged-2026-11-02T101112.131Z`);
	database.close();
	expect(await needsRecovery()).toBe(true);
});

it("a node with a new key need not ask", async () => {
	await needsRecovery();
	await rm(path);
	await rename(join(folder, "identity.pem"), join(folder, "identity.pem.old"));
	expect(await needsRecovery()).toBe(false);
});
