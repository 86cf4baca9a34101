// The database of a visitor's node, while the browser closes it, deletes it, or shares it between
// tabs.
import { forceCloseDatabase, IDBDatabase, IDBObjectStore } from "fake-indexeddb";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { identityOf } from "../../src/web/join/signatures.ts";
import { newBrowserProfile, openStorage, type VisitorStorage } from "./stored-visitor.ts";

const changeOf = (seq: number, hash = `HASH ${seq}`) => ({
	batches: [{ batch: { key: "KEY", seq, prev: "", time: 0, records: [], sig: "" }, hash }],
});
const journalOf = (storage: VisitorStorage) => storage.restoreState().search?.journals[0];
const point = { iteration: 3, shift: 1, residue: Uint8Array.of(1, 2) };
const SAVED_TEST = { kind: "LL", exponent: 13, current: point, verified: point } as const;

let indexedDB: ReturnType<typeof newBrowserProfile>;
beforeEach(() => {
	indexedDB = newBrowserProfile();
});
afterEach(() => {
	vi.unstubAllGlobals();
	vi.restoreAllMocks();
});

test("the node goes on storing after the browser has closed its connection", async () => {
	const transactions = vi.spyOn(IDBDatabase.prototype, "transaction");
	const storage = await openStorage();
	for (const seq of [1, 2]) {
		forceCloseDatabase(transactions.mock.contexts.at(-1) as never);
		await storage.store(changeOf(seq), true);
		expect(await storage.isTakenOver()).toBe(false);
	}
	expect(journalOf(await openStorage())).toMatchObject({ seq: 2, hash: "HASH 2" });
});

test("a database that the browser has deleted is written again, with the key and the whole journal", async () => {
	const storage = await openStorage();
	storage.saveTest(SAVED_TEST);
	await storage.store(changeOf(1), true);
	await new Promise((resolve) => indexedDB.deleteDatabase("gimps-node").addEventListener("success", resolve));
	expect(await storage.isTakenOver()).toBe(false);

	await storage.store(changeOf(2), true);
	const next = await openStorage();
	expect(next.seed).toEqual(storage.seed);
	expect(next.unfinishedTest).toEqual(SAVED_TEST);
	expect(journalOf(next)?.seq).toBe(2);
});

test("the key and durable changes ask the browser for strict durability", async () => {
	const transactions = vi.spyOn(IDBDatabase.prototype, "transaction");
	const lastDurability = () => transactions.mock.lastCall?.[2]?.durability;
	const storage = await openStorage();
	expect(lastDurability()).toBe("strict");

	await storage.store(changeOf(1), false);
	expect(lastDurability()).toBe("relaxed");

	await storage.store(changeOf(2), true);
	expect(lastDurability()).toBe("strict");
});

test("a batch whose write failed is stored when the write is repeated", async () => {
	const storage = await openStorage();
	const change = changeOf(1);
	const put = vi.spyOn(IDBObjectStore.prototype, "put").mockImplementation(() => {
		throw new DOMException("the disk is full", "QuotaExceededError");
	});
	await expect(storage.store(change, true)).rejects.toThrow("the disk is full");

	put.mockRestore();
	await storage.store(change, true);
	expect(journalOf(await openStorage())?.seq).toBe(1);
});

test("only the tab that opened the database last can write, so two tabs cannot fork the journal", async () => {
	const first = await openStorage();
	const second = await openStorage();
	await second.store(changeOf(1, "SECOND"), true);
	await expect(first.store(changeOf(1, "FIRST"), true)).rejects.toThrow("the browser's database failed");
	expect(await first.isTakenOver()).toBe(true);
	expect(await second.isTakenOver()).toBe(false);
	expect(journalOf(await openStorage())?.hash).toBe("SECOND");
});

test("a database of a later version is left alone, and the node runs from memory", async () => {
	await new Promise((resolve) => indexedDB.open("gimps-node", 99).addEventListener("success", resolve));
	const storage = await openStorage();
	await storage.store(changeOf(1), true);
	expect(journalOf(storage)?.seq).toBe(1);
	expect(await indexedDB.databases()).toEqual([{ name: "gimps-node", version: 99 }]);
});

test("a damaged save is ignored", async () => {
	const storage = await openStorage();
	storage.saveTest({ ...SAVED_TEST, exponent: 31 });
	await storage.isTakenOver();
	expect((await openStorage()).unfinishedTest).toBeNull();
});

test("a key that has signed a wrong result is replaced at the next visit", async () => {
	const storage = await openStorage();
	const mistakes = [{ key: identityOf(storage.seed).publicKey, at: 0 }];
	await storage.store({ agenda: { tests: [], lostShare: 0, checks: [], disputes: [], mistakes } }, true);

	const { seed } = await openStorage();
	expect(seed).not.toEqual(storage.seed);
	expect((await openStorage()).seed).toEqual(seed);
});
