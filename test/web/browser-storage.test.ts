// The database of a visitor's node, with a stand-in for IndexedDB.
import { afterEach, expect, test, vi } from "vitest";
import type { Records } from "../../src/node/driver.ts";

interface StorageModule {
	readonly BrowserStorage: { open(): Promise<{ store(change: Records): Promise<void> }> };
}

afterEach(() => void vi.unstubAllGlobals());

/** Returns a request or transaction that soon fires this event. */
function firing<Fields extends object>(event: string, fields: Fields): EventTarget & Fields {
	const target = Object.assign(new EventTarget(), fields);
	setTimeout(() => target.dispatchEvent(new Event(event)));
	return target;
}

test("a batch whose write failed is stored when the write is repeated", async () => {
	const stored = new Map<string, unknown>();
	let isDiskFull = true;
	const objectStore = () => ({
		getAll: () => firing("success", { result: [] }),
		get: () => firing("success", { result: undefined }),
		put: (value: unknown, key: string | readonly [string, number]) => isDiskFull || stored.set(String(key), value),
	});
	const database = { transaction: () => firing(isDiskFull ? "abort" : "complete", { objectStore }) };
	vi.stubGlobal("indexedDB", { open: () => firing("success", { result: database }) });
	// A static import would need the types of the DOM, which the tests do not have.
	const { BrowserStorage } = await vi.importActual<StorageModule>("../../src/web/join/storage.ts");
	const storage = await BrowserStorage.open();

	const batch = { key: "KEY", seq: 1, prev: "", time: 0, records: [], sig: "" };
	const change = { batches: [{ batch, hash: "HASH" }] };
	await expect(storage.store(change)).rejects.toThrow("the browser's database failed");
	isDiskFull = false;
	await storage.store(change);
	expect(stored.get("KEY,1")).toEqual({ page: batch, hash: "HASH" });
});
