// The database of a visitor's node: its key, its unfinished test, the primes that it accepted, and the journals. A journal is the signed append-only log in
// which one key publishes its results, as a numbered series of batches. The journals are held in memory while the page is open, and everything is written
// to IndexedDB for the next visit. Without IndexedDB, as in some private windows, each visit starts empty.
//
// IndexedDB has two object stores. "pages" holds the batches by [key, seq]; stored data calls a batch a page. "values" holds everything else by name.
//
// All tabs of the page share the database, and so the key. If two of them published batches, the journal would fork and the key would be rejected. So only
// the tab that opened the database last can write: it stores a random token as "owner", and each write checks that token in its own transaction. Web Locks
// cannot be used instead, because browsers do not offer them over plain HTTP, except on localhost.
import type { Records as StateChange } from "../../node/driver.ts";
import type { RestoredCore } from "../../node/events.ts";
import type { AcceptedPrime } from "../../protocol/base/events.ts";
import { type Batch, batchText, byteLength, type HashedBatch, recordsOf } from "../../search/batch.ts";
import type { PackedRecords } from "../../search/knowledge/table.ts";
import { FULL_RESULT_BYTES, MAX_BATCHES_PER_MESSAGE } from "../../search/limits.ts";
import { isNotice, type Notice } from "../../search/notices.ts";
import type { Want } from "../../search/payloads.ts";
import { findersIn, packRecord } from "../../search/record.ts";
import type { BatchesRead, Fork, RestoredSearch } from "../../search/shared/events.ts";

/**
 * The node's small lists, stored together as the value "notes". The inherited fields are the trusted keys (`known`), the rejected keys (`wrong`), the
 * node's reservation of exponents (`lease`), and its results that are in no batch yet (`unwritten`). A fork is two conflicting batches signed by one key.
 */
interface Notes extends Omit<RestoredSearch, "journals" | "needsRecovery" | "forks"> {
	readonly forks: readonly { readonly key: string; readonly pages: Fork["batches"] }[];
	readonly primes: readonly AcceptedPrime[];
}

interface StoredBatch {
	readonly page: Batch;
	readonly hash: string;
}

export class BrowserStorage {
	#database: IDBDatabase | null = null;
	readonly #token = String(crypto.getRandomValues(new Uint32Array(4)));
	/** The batches of each journal, by key. */
	readonly #journals = new Map<string, HashedBatch[]>();
	/** The changes that are already in memory, each with the batches that it added. */
	readonly #applied = new WeakMap<StateChange, readonly HashedBatch[]>();
	#notes: Notes = { forks: [], lease: null, known: [], wrong: [], primes: [], unwritten: [] };

	/** Takes the database over from any other tab. */
	static async open(): Promise<BrowserStorage> {
		const storage = new BrowserStorage();
		storage.#database = await openDatabase().catch(() => null);
		if (storage.#database === null) return storage;
		// This must come first, so that the previous owner cannot add anything to what is read below.
		const takeover = storage.#database.transaction("values", "readwrite");
		takeover.objectStore("values").put(storage.#token, "owner");
		await committed(takeover);
		// IndexedDB returns the batches sorted by [key, seq], as #append() needs them.
		const batches: StoredBatch[] = await resultOf(storage.#database.transaction("pages").objectStore("pages").getAll());
		for (const { page, hash } of batches) storage.#append({ batch: page, hash });
		storage.#notes = { ...storage.#notes, ...(await storage.get<Partial<Notes>>("notes")) };
		return storage;
	}

	/** Whether another tab has opened the database since this one did. Resolves after all earlier writes have ended. */
	async isTakenOver(): Promise<boolean> {
		return this.#database !== null && (await this.get<string>("owner")) !== this.#token;
	}

	async get<Value>(name: string): Promise<Value | undefined> {
		if (this.#database === null) return undefined;
		return resultOf<Value | undefined>(this.#database.transaction("values").objectStore("values").get(name));
	}

	/** Resolves when the value is committed. */
	async set(name: string, value: unknown): Promise<void> {
		if (this.#database === null) return;
		const transaction = this.#database.transaction("values", "readwrite");
		transaction.objectStore("values").put(value, name);
		await this.#commitIfOwner(transaction);
	}

	/** Returns the state with which the node starts. Each journal is described by its last batch and its total size. */
	restoreState(): RestoredCore {
		const { primes, ...search } = this.#notes;
		const journals = [...this.#journals].map(([key, batches]) => {
			const bytes = batches.reduce((sum, { batch }) => sum + byteLength(batchText(batch)), 0);
			return { key, seq: batches.length, hash: batches.at(-1)!.hash, bytes };
		});
		const forks = search.forks.map(({ key, pages }) => ({ key, batches: pages }));
		return { node: { primes, peers: [] }, search: { ...search, forks, journals, needsRecovery: false } };
	}

	/** Returns the results in all journals as rows of six numbers, and who found each prime. Both name a key by its journal's index in restoreState(). */
	restoreRecords(): PackedRecords {
		const rows: number[] = [];
		const finders: PackedRecords["finders"][number][] = [];
		const notices: Notice[] = [];
		for (const [journalIndex, batches] of [...this.#journals.values()].entries())
			for (const { batch } of batches) {
				for (const finder of batch.records.flatMap((record) => findersIn(record) ?? [])) finders.push({ ...finder, key: journalIndex });
				for (const record of batch.records.filter(isNotice)) notices.push({ key: journalIndex, time: batch.time, record });
				for (const record of recordsOf(batch)) {
					const { kind, high: residueHigh, low: residueLow, shift: testShift } = packRecord(record);
					rows.push(journalIndex, record.exponent, kind, residueHigh, residueLow, testShift);
				}
			}
		return { rows: Uint32Array.from(rows), finders, notices };
	}

	/** Applies a change of the node's state in one transaction. Resolves when it is committed. If that fails, the node calls again with the same object. */
	async store(change: StateChange): Promise<void> {
		const added = this.#applied.get(change) ?? this.#applyInMemory(change);
		if (this.#database === null) return;
		const transaction = this.#database.transaction(["pages", "values"], "readwrite");
		const batchStore = transaction.objectStore("pages");
		for (const key of change.dropKeys ?? []) batchStore.delete(IDBKeyRange.bound([key, 0], [key, Number.MAX_SAFE_INTEGER]));
		for (const { batch, hash } of added) batchStore.put({ page: batch, hash } satisfies StoredBatch, [batch.key, batch.seq]);
		transaction.objectStore("values").put(this.#notes, "notes");
		await this.#commitIfOwner(transaction);
	}

	/** Returns the batches that a peer wants, until they fill one message, and the rest of its request. Batches that are not stored here are skipped. */
	readBatches(wants: readonly Want[]): BatchesRead {
		const batches: Batch[] = [];
		let bytes = 0;
		for (const [index, [key, from, count]] of wants.entries())
			for (let seq = from; seq < from + count; seq++) {
				const batch = this.#journals.get(key)?.[seq - 1]?.batch;
				if (batch === undefined) break;
				const isFull = bytes >= FULL_RESULT_BYTES || batches.length >= MAX_BATCHES_PER_MESSAGE;
				if (isFull) return { batches, bytes, remaining: [[key, seq, from + count - seq], ...wants.slice(index + 1)] };
				batches.push(batch);
				bytes += byteLength(batchText(batch));
			}
		return { batches, bytes, remaining: [] };
	}

	/** If another tab has taken the database over, undoes the transaction's writes and rejects. */
	#commitIfOwner(transaction: IDBTransaction): Promise<void> {
		const owner = transaction.objectStore("values").get("owner");
		owner.addEventListener("success", () => owner.result === this.#token || transaction.abort());
		return committed(transaction);
	}

	/** Returns the batches that were added. */
	#applyInMemory(change: StateChange): readonly HashedBatch[] {
		const { dropKeys = [], batches = [], forks = [], primes = [] } = change;
		for (const key of dropKeys) this.#journals.delete(key);
		const added = batches.filter((batch) => this.#append(batch));
		const notes = this.#notes;
		this.#notes = {
			...notes,
			// `standing` holds the new `known` and `wrong`, if they have changed.
			...change.standing,
			...(change.rejectedKey !== undefined && { wrong: [...notes.wrong, change.rejectedKey] }),
			forks: [...notes.forks, ...forks.map((fork) => ({ key: fork.key, pages: fork.batches }))],
			lease: change.lease ?? notes.lease,
			agenda: change.agenda ?? notes.agenda,
			primes: [...notes.primes.filter((old) => !primes.some(({ exponent }) => exponent === old.exponent)), ...primes],
			unwritten: change.unwritten ?? notes.unwritten,
		};
		this.#applied.set(change, added);
		return added;
	}

	/** Returns false, and ignores the batch, unless it is the next one of its journal. */
	#append(hashed: HashedBatch): boolean {
		const { key, seq } = hashed.batch;
		const journal = this.#journals.get(key) ?? [];
		if (seq !== journal.length + 1) return false;
		journal.push(hashed);
		this.#journals.set(key, journal);
		return true;
	}
}

/** Rejects if the browser has no IndexedDB or does not allow its use. */
async function openDatabase(): Promise<IDBDatabase> {
	const request = indexedDB.open("gimps-node", 1);
	request.addEventListener("upgradeneeded", () => {
		request.result.createObjectStore("pages");
		request.result.createObjectStore("values");
	});
	return resultOf(request);
}

function resultOf<Result>(request: IDBRequest<Result>): Promise<Result> {
	return new Promise((resolve, reject) => {
		request.addEventListener("success", () => resolve(request.result));
		request.addEventListener("error", () => reject(request.error ?? new Error("the browser's database failed")));
	});
}

function committed(transaction: IDBTransaction): Promise<void> {
	return new Promise((resolve, reject) => {
		transaction.addEventListener("complete", () => resolve());
		transaction.addEventListener("abort", () => reject(transaction.error ?? new Error("the browser's database failed")));
	});
}
