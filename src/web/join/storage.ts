// What a node in a browser keeps between visits: its key, the nodes' signed logs ("journals"), the primes that it accepted, and its unfinished test.
// Everything is in memory while the page is open, and in IndexedDB for the next visit. Without IndexedDB, as in a private window, each visit starts with an empty database.
import type { Records } from "../../node/driver.ts";
import type { RestoredCore } from "../../node/events.ts";
import type { BatchesRead, Fork, RestoredSearch } from "../../search/shared/events.ts";
import type { PackedRecords } from "../../search/knowledge/table.ts";
import { MAX_BATCHES_PER_MESSAGE, FULL_RESULT_BYTES } from "../../search/limits.ts";
import { byteLength, type HashedBatch, type Batch, recordsOf, batchText } from "../../search/batch.ts";
import { findersIn, packed } from "../../search/record.ts";
import type { Want } from "../../search/payloads.ts";
import type { AcceptedPrime } from "../../protocol/base/events.ts";

/** Everything that keep() stores except for the pages of the journals, of which there are many. It is stored as one value. */
interface Notes extends Omit<RestoredSearch, "journals" | "needsRecovery" | "forks"> {
	readonly forks: readonly { readonly key: string; readonly pages: Fork["batches"] }[];
	readonly primes: readonly AcceptedPrime[];
}

/** In IndexedDB, a batch is called a page. */
interface StoredBatch {
	readonly page: Batch;
	readonly hash: string;
}

const DATABASE = "gimps-node";
const EMPTY: Notes = { forks: [], lease: null, known: [], wrong: [], primes: [], unwritten: [] };

export class BrowserStorage {
	readonly #database: IDBDatabase | null;
	readonly #journals = new Map<string, HashedBatch[]>();
	#notes: Notes = EMPTY;

	private constructor(database: IDBDatabase | null) {
		this.#database = database;
	}

	static async open(): Promise<BrowserStorage> {
		const database = await openDatabase().catch(() => null);
		const storage = new BrowserStorage(database);
		if (database === null) return storage;
		const batches: StoredBatch[] = await answerOf(database.transaction("pages").objectStore("pages").getAll());
		for (const { page, hash } of batches) storage.#add({ batch: page, hash });
		storage.#notes = { ...EMPTY, ...((await storage.read("notes")) as Partial<Notes> | undefined) };
		return storage;
	}

	/** Reads a single value, such as the node's key. Undefined if there is none. */
	async read(name: string): Promise<unknown> {
		if (this.#database === null) return undefined;
		return answerOf(this.#database.transaction("values").objectStore("values").get(name));
	}

	/** undefined deletes it. Resolves when the value would survive the end of the browser. */
	async write(name: string, value: unknown): Promise<void> {
		if (this.#database === null) return;
		const transaction = this.#database.transaction("values", "readwrite");
		if (value === undefined) transaction.objectStore("values").delete(name);
		else transaction.objectStore("values").put(value, name);
		await endOf(transaction);
	}

	remembered(): RestoredCore {
		const { primes, ...search } = this.#notes;
		const journals = [...this.#journals.values()].map((batches) => {
			const { batch, hash } = batches.at(-1)!;
			return { key: batch.key, seq: batch.seq, hash, bytes: batches.reduce((sum, one) => sum + byteLength(batchText(one.batch)), 0) };
		});
		const forks = search.forks.map(({ key, pages }) => ({ key, batches: pages }));
		return { node: { primes, peers: [] }, search: { ...search, forks, journals, needsRecovery: false } };
	}

	/** The records of the journals, in the order in which remembered() lists them. */
	records(): PackedRecords {
		const rows: number[] = [];
		const finders: PackedRecords["finders"][number][] = [];
		for (const [place, batches] of [...this.#journals.values()].entries())
			for (const { batch } of batches) {
				for (const found of batch.records.flatMap((wire) => findersIn(wire) ?? [])) finders.push({ ...found, key: place });
				for (const record of recordsOf(batch)) {
					const { kind, high, low, shift } = packed(record);
					rows.push(place, record.exponent, kind, high, low, shift);
				}
			}
		return { rows: Uint32Array.from(rows), finders };
	}

	/** Resolves when the records would survive the end of the browser. */
	async keep({ dropKeys = [], batches = [], forks = [], lease, standing, primes, unwritten }: Records): Promise<void> {
		for (const key of dropKeys) this.#journals.delete(key);
		const added = batches.filter((hashed) => this.#add(hashed));
		const notes = this.#notes;
		const replaced = new Set(primes?.map(({ exponent }) => exponent));
		this.#notes = {
			forks: [...notes.forks, ...forks.map((fork) => ({ key: fork.key, pages: fork.batches }))],
			lease: lease ?? notes.lease,
			...(standing ?? { known: notes.known, wrong: notes.wrong }),
			primes: [...notes.primes.filter(({ exponent }) => !replaced.has(exponent)), ...(primes ?? [])],
			unwritten: unwritten ?? notes.unwritten,
		};
		if (this.#database === null) return;
		const transaction = this.#database.transaction(["pages", "values"], "readwrite");
		const stored = transaction.objectStore("pages");
		for (const key of dropKeys) stored.delete(IDBKeyRange.bound([key, 0], [key, Number.MAX_SAFE_INTEGER]));
		for (const { batch, hash } of added) stored.put({ page: batch, hash } satisfies StoredBatch, [batch.key, batch.seq]);
		transaction.objectStore("values").put(this.#notes, "notes");
		await endOf(transaction);
	}

	/** As many of the wanted pages as one answer holds. */
	batches(wants: readonly Want[]): BatchesRead {
		const read: Batch[] = [];
		let bytes = 0;
		for (const [at, [key, from, count]] of wants.entries())
			for (let seq = from; seq < from + count; seq++) {
				const found = this.#journals.get(key)?.[seq - 1]?.batch;
				if (found === undefined) break;
				if (bytes >= FULL_RESULT_BYTES || read.length >= MAX_BATCHES_PER_MESSAGE)
					return { batches: read, bytes, remaining: [[key, seq, from + count - seq], ...wants.slice(at + 1)] };
				read.push(found);
				bytes += byteLength(batchText(found));
			}
		return { batches: read, bytes, remaining: [] };
	}

	/** Pages of a key are added in their order, in which IndexedDB also returns them. False if the page is here already, or does not follow the last one. */
	#add(hashed: HashedBatch): boolean {
		const { key, seq } = hashed.batch;
		const journal = this.#journals.get(key) ?? [];
		if (seq !== journal.length + 1) return false;
		journal.push(hashed);
		this.#journals.set(key, journal);
		return true;
	}
}

/** Rejects if the browser has none or does not allow it. */
async function openDatabase(): Promise<IDBDatabase> {
	const request = indexedDB.open(DATABASE, 1);
	request.addEventListener("upgradeneeded", () => {
		request.result.createObjectStore("pages");
		request.result.createObjectStore("values");
	});
	return answerOf(request);
}

function answerOf<Answer>(request: IDBRequest<Answer>): Promise<Answer> {
	return new Promise((resolve, reject) => {
		request.addEventListener("success", () => resolve(request.result));
		request.addEventListener("error", () => reject(request.error ?? new Error("the browser's database failed")));
	});
}

function endOf(transaction: IDBTransaction): Promise<void> {
	return new Promise((resolve, reject) => {
		transaction.addEventListener("complete", () => resolve());
		transaction.addEventListener("abort", () => reject(transaction.error ?? new Error("the browser's database failed")));
	});
}
