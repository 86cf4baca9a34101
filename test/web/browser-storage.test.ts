// The database of a visitor's node, with a stand-in for IndexedDB.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Records } from "../../src/node/driver.ts";

interface Storage {
	store(change: Records): Promise<void>;
	get(name: string): Promise<unknown>;
	set(name: string, value: unknown): Promise<void>;
	isTakenOver(): Promise<boolean>;
}

const batch = { key: "KEY", seq: 1, prev: "", time: 0, records: [], sig: "" };
const stored = new Map<string, unknown>();
let isDiskFull = false;

beforeEach(() => {
	stored.clear();
	isDiskFull = false;
	vi.stubGlobal("indexedDB", { open: () => succeeding({ transaction }) });
});

afterEach(() => void vi.unstubAllGlobals());

/** Returns a request that succeeds before any timer fires. */
function succeeding(result: unknown): EventTarget {
	const request = Object.assign(new EventTarget(), { result });
	queueMicrotask(() => request.dispatchEvent(new Event("success")));
	return request;
}

/** Returns a transaction that ends after its requests. Its writes are stored unless it is aborted. */
function transaction(): EventTarget {
	const target = new EventTarget();
	const writes = new Map<string, unknown>();
	let isAborted = isDiskFull;
	setTimeout(() => {
		if (!isAborted) for (const [key, value] of writes) stored.set(key, value);
		target.dispatchEvent(new Event(isAborted ? "abort" : "complete"));
	});
	const objectStore = () => ({
		getAll: () => succeeding([]),
		get: (name: string) => succeeding(stored.get(name)),
		put: (value: unknown, key: string | readonly [string, number]) => writes.set(String(key), value),
	});
	return Object.assign(target, { objectStore, abort: () => (isAborted = true) });
}

async function open(): Promise<Storage> {
	// A static import would need the types of the DOM, which the tests do not have.
	const { BrowserStorage } = await vi.importActual<{ BrowserStorage: { open(): Promise<Storage> } }>("../../src/web/join/storage.ts");
	return BrowserStorage.open();
}

test("a batch whose write failed is stored when the write is repeated", async () => {
	const storage = await open();
	const change = { batches: [{ batch, hash: "HASH" }] };
	isDiskFull = true;
	await expect(storage.store(change)).rejects.toThrow("the browser's database failed");
	isDiskFull = false;
	await storage.store(change);
	expect(stored.get("KEY,1")).toEqual({ page: batch, hash: "HASH" });
});

test("only the tab that opened the database last can write, so two tabs cannot fork the journal", async () => {
	const first = await open();
	const second = await open();
	await second.store({ batches: [{ batch, hash: "SECOND" }] });
	await expect(first.store({ batches: [{ batch, hash: "FIRST" }] })).rejects.toThrow("the browser's database failed");
	await expect(first.set("seed", "FIRST")).rejects.toThrow("the browser's database failed");
	expect(stored.get("KEY,1")).toEqual({ page: batch, hash: "SECOND" });
	expect([await first.isTakenOver(), await second.isTakenOver()]).toEqual([true, false]);
});

test("a database without an owner keeps its key, and can be written", async () => {
	stored.set("seed", "SEED");
	const storage = await open();
	expect(await storage.get("seed")).toBe("SEED");
	await storage.store({ batches: [{ batch, hash: "HASH" }] });
	expect(stored.has("KEY,1")).toBe(true);
});
