// The storage of a visitor's node without a browser, on an IndexedDB in memory.
import { IDBFactory, IDBKeyRange } from "fake-indexeddb";
import { vi } from "vitest";
import type { SequenceState } from "../../src/engine/saves/save.ts";
import type { Records, RestoredCore } from "../../src/search/core/events.ts";
import type { Want } from "../../src/search/payloads.ts";
import type { BatchesRead } from "../../src/search/shared/events.ts";

export interface VisitorStorage {
	readonly seed: Uint8Array;
	readonly unfinishedTest: SequenceState | null;
	store(change: Records, isDurable: boolean): Promise<void>;
	saveTest(state: SequenceState): void;
	isTakenOver(): Promise<boolean>;
	restoreState(): RestoredCore;
	readBatches(wants: readonly Want[]): BatchesRead;
}

/** Gives this process an empty IndexedDB, until vi.unstubAllGlobals(). */
export function newBrowserProfile() {
	const indexedDB = new IDBFactory();
	vi.stubGlobal("indexedDB", indexedDB).stubGlobal("IDBKeyRange", IDBKeyRange);
	return indexedDB;
}

export async function openStorage(): Promise<VisitorStorage> {
	// A static import would need the types of the DOM, which the tests do not have.
	const { BrowserStorage } = await vi.importActual<{ BrowserStorage: { open(): Promise<VisitorStorage> } }>(
		"../../src/web/join/storage.ts",
	);
	return BrowserStorage.open();
}
