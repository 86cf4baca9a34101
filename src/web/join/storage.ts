// What a visitor's node remembers: its key, its unfinished test, the primes that it accepted, and the journals. A
// journal is the signed append-only log in which one node, identified by its public key, publishes its results, as a
// numbered series of batches. Everything is held in memory while the tab is open, and written to the browser's database
// (database.ts) for the next visit. Without a database, as in some private windows, each visit starts empty.
import type { SequenceState } from "../../engine/browser-messages.ts";
import type { Records as StateChange, RestoredCore } from "../../search/core/events.ts";
import { type Batch, batchText, byteLength, decoded, type HashedBatch, recordsOf } from "../../search/batch.ts";
import { summarize } from "../../search/journal-summaries.ts";
import type { PackedRecords } from "../../search/knowledge/table.ts";
import { FULL_RESULT_BYTES, MAX_BATCHES_PER_MESSAGE } from "../../search/limits.ts";
import { isNotice, type Notice } from "../../search/notices.ts";
import type { Want } from "../../search/payloads.ts";
import { findersIn, packRecord } from "../../search/record.ts";
import type { BatchesRead } from "../../search/shared/events.ts";
import { Database, type Requests } from "./database.ts";
import { identityOf, newSeed } from "./signatures.ts";
import {
	decodeBatch,
	decodeNotes,
	decodeTest,
	encodeBatch,
	encodeNotes,
	encodeTest,
	type Notes,
} from "./stored-format.ts";

const TAKEOVER_POLL_INTERVAL_MS = 500;

export class BrowserStorage {
	/** The secret from which the node's key is derived. */
	seed: Uint8Array = newSeed();
	/** The most recently saved state of a primality test. */
	unfinishedTest: SequenceState | null = null;
	/** How many exponents the node has tested or factored. */
	testCount = 0;
	#database: Database | null = null;
	/** The batches of results in each journal (signed log), by its owner's public key. */
	readonly #journals = new Map<string, HashedBatch[]>();
	/**
	 * The changes that store() has already applied in memory, so that a retry does not apply them twice. Each maps to the
	 * batches of results that it added.
	 */
	readonly #applied = new WeakMap<StateChange, readonly HashedBatch[]>();
	#notes: Notes = decodeNotes();

	/** Loads the node's stored state, after taking the database over from any other tab. */
	static async open(): Promise<BrowserStorage> {
		const storage = new BrowserStorage();
		const database = new Database(storage.#writeEverything);

		// Take over the database before reading it, so that another tab cannot write to it after the read.
		const stored = await database
			.takeOver()
			.then(() =>
				database.read(({ pages, values }) => [
					pages.getAll(),
					values.get("seed"),
					values.get("notes"),
					values.get("test"),
					values.get("count"),
				]),
			)
			.catch(() => null);
		if (stored === null) return storage;

		const [batches, seed, notes, test, testCount = 0] = stored;
		// IndexedDB returns the batches sorted by [key, seq], as #append() needs them.
		for (const batch of batches) storage.#append(decodeBatch(batch));
		storage.#database = database;
		storage.#notes = decodeNotes(notes);
		storage.unfinishedTest = decodeTest(test);
		storage.testCount = testCount;

		// Keep the stored signing key, unless the node has signed a wrong result with it. Peers reject such a key.
		const isRetired = (): boolean =>
			storage.#notes.agenda?.mistakes.some(({ key }) => key === identityOf(seed).publicKey) === true;
		if (seed !== undefined && !isRetired()) storage.seed = seed;
		// Store the new signing key. If that fails, the next visit simply generates another.
		else await database.write(/* isDurable */ true, storage.#writeEverything).catch(() => {});

		return storage;
	}

	/**
	 * Whether another tab has opened the database since this one did. Waits for all earlier writes, and retries until the
	 * database answers.
	 */
	async isTakenOver(): Promise<boolean> {
		for (;;) {
			try {
				return (await this.#database?.isTakenOver()) ?? false;
			} catch {
				await pause();
			}
		}
	}

	async untilTakenOver(): Promise<void> {
		while (!(await this.isTakenOver())) await pause();
	}

	/** Saves the unfinished test. A failure is ignored, since the test saves again a few seconds later. */
	saveTest(state: SequenceState): void {
		this.unfinishedTest = state;
		this.#database?.write(/* isDurable */ false, ({ values }) => values.put(encodeTest(state), "test")).catch(() => {});
	}

	/** Counts a finished test, and returns the new total. A failure to store it is ignored, since the next test stores it too. */
	countTest(): number {
		const count = ++this.testCount;
		this.#database?.write(/* isDurable */ false, ({ values }) => values.put(count, "count")).catch(() => {});
		return count;
	}

	/** The latest name in this key's journal, if it has one. */
	signedNameOf(key: string): string | undefined {
		const names = this.#journals.get(key)?.flatMap(({ batch }) => summarize(decoded(batch)).name ?? []);
		return names?.at(-1);
	}

	/** Returns the state with which the node starts. Each journal is described by its last batch and its total size. */
	restoreState(): RestoredCore {
		const { primes, ...search } = this.#notes;
		const journals = [...this.#journals].map(([key, batches]) => {
			const bytes = batches.reduce((sum, { batch }) => sum + byteLength(batchText(batch)), 0);
			return { key, seq: batches.length, hash: batches.at(-1)!.hash, bytes };
		});
		return { node: { primes, peers: [] }, search: { ...search, journals, needsRecovery: false } };
	}

	/**
	 * Returns all stored results, packed as six numbers each, and the finder of each prime. The node that signed an entry
	 * is given as an index into the `journals` of restoreState().
	 */
	restoreRecords(): PackedRecords {
		const rows: number[] = [];
		const finders: PackedRecords["finders"][number][] = [];
		const notices: Notice[] = [];
		for (const [journalIndex, batches] of [...this.#journals.values()].entries()) {
			for (const stored of batches) {
				const batch = decoded(stored.batch);
				for (const finder of batch.records.flatMap((record) => findersIn(record) ?? [])) {
					finders.push({ ...finder, key: journalIndex });
				}
				for (const record of batch.records.filter(isNotice)) {
					notices.push({ key: journalIndex, time: batch.time, record });
				}
				for (const record of recordsOf(batch)) {
					const { kind, high: residueHigh, low: residueLow, shift: testShift } = packRecord(record);
					rows.push(journalIndex, record.exponent, kind, residueHigh, residueLow, testShift);
				}
			}
		}

		return { rows: Uint32Array.from(rows), finders, notices };
	}

	/**
	 * Stores a change of the node's state in one transaction, and resolves once it is committed. After a failure, the
	 * node retries with the same `change` object.
	 */
	async store(change: StateChange, isDurable: boolean): Promise<void> {
		const added = this.#applied.get(change) ?? this.#applyInMemory(change);
		const notes = encodeNotes(this.#notes);
		await this.#database?.write(isDurable, ({ pages, values }) => {
			for (const key of change.dropKeys ?? []) {
				pages.delete(IDBKeyRange.bound([key, 0], [key, Number.MAX_SAFE_INTEGER]));
			}
			putBatches(pages, added);
			values.put(notes, "notes");
		});
	}

	/**
	 * Reads as many of the requested batches of results as fit into one message. `remaining` is the part of the request
	 * that did not fit. Batches that are not stored here are skipped.
	 */
	readBatches(wants: readonly Want[]): BatchesRead {
		const batches: Batch[] = [];
		let bytes = 0;
		for (const [index, [key, from, count]] of wants.entries()) {
			for (let seq = from; seq < from + count; seq++) {
				const batch = this.#journals.get(key)?.[seq - 1]?.batch;
				if (batch === undefined) break;

				const isFull = bytes >= FULL_RESULT_BYTES || batches.length >= MAX_BATCHES_PER_MESSAGE;
				if (isFull) return { batches, bytes, remaining: [[key, seq, from + count - seq], ...wants.slice(index + 1)] };

				batches.push(batch);
				bytes += byteLength(batchText(batch));
			}
		}

		return { batches, bytes, remaining: [] };
	}

	readonly #writeEverything: Requests = ({ pages, values }) => {
		for (const batches of this.#journals.values()) putBatches(pages, batches);
		values.put(this.seed, "seed");
		values.put(encodeNotes(this.#notes), "notes");
		if (this.unfinishedTest !== null) values.put(encodeTest(this.unfinishedTest), "test");
	};

	/** Applies a change to the in-memory state, and returns the batches that it added. */
	#applyInMemory(change: StateChange): readonly HashedBatch[] {
		const { dropKeys = [], batches = [], forks = [], primes = [] } = change;
		for (const key of dropKeys) this.#journals.delete(key);

		const added = batches.filter((batch) => this.#append(batch));
		const notes = this.#notes;
		this.#notes = {
			...notes,
			// `standing` holds the new lists of trusted (`known`) and rejected (`wrong`) keys, if they have changed.
			...change.standing,
			...(change.rejectedKey !== undefined && { wrong: [...notes.wrong, change.rejectedKey] }),
			forks: [...notes.forks, ...forks],
			lease: change.lease ?? notes.lease,
			agenda: change.agenda ?? notes.agenda,
			primes: [...notes.primes.filter((old) => !primes.some(({ exponent }) => exponent === old.exponent)), ...primes],
			unwritten: change.unwritten ?? notes.unwritten,
		};
		this.#applied.set(change, added);
		return added;
	}

	/** Appends a batch if it is the next one in its journal, and returns whether it did. */
	#append(hashed: HashedBatch): boolean {
		const { key, seq } = hashed.batch;
		const journal = this.#journals.get(key) ?? [];
		if (seq !== journal.length + 1) return false;

		journal.push(hashed);
		this.#journals.set(key, journal);
		return true;
	}
}

function putBatches(pages: IDBObjectStore, batches: readonly HashedBatch[]): void {
	for (const hashed of batches) pages.put(encodeBatch(hashed), [hashed.batch.key, hashed.batch.seq]);
}

function pause(): Promise<void> {
	return new Promise((resolve) => setTimeout(resolve, TAKEOVER_POLL_INTERVAL_MS));
}
