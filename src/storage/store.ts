// Reads and writes the tables of the ledger (schema.ts). It is synchronous: usually it runs in a thread of its own (database-thread.ts).
import type { DatabaseSync } from "node:sqlite";
import type { PackedRecords } from "../search/knowledge/table.ts";
import { MAX_BATCHES_PER_MESSAGE, FULL_RESULT_BYTES } from "../search/limits.ts";
import { type HashedBatch, type Batch, MAX_BATCH_BYTES, recordsOf, batchText } from "../search/batch.ts";
import type { Want } from "../search/payloads.ts";
import { findersIn, lastExponentOf, packed, PACKED_NUMBERS, type WireRecord } from "../search/record.ts";
import { hashText } from "./signatures.ts";
import { type Change, LedgerError } from "./ledger.ts";
import { GIVEN_UP_KEY, LOST_LEDGER, SCHEMA_VERSION, STANDING, UNWRITTEN } from "./schema.ts";
import { query, rowByRow } from "./sqlite.ts";

/** A change on its way to the thread, in which batches are texts. */
export interface WriteOrder extends Omit<Change, "batches"> {
	readonly durable: boolean;
	readonly batches: readonly BatchRow[];
}

interface BatchRow {
	readonly key: string;
	readonly seq: number;
	/** The lowest and the highest exponent of its records. */
	readonly low: number;
	readonly high: number;
	readonly hash: string;
	readonly sig: string;
	readonly text: string;
}

export function toRow({ batch, hash }: HashedBatch): BatchRow {
	let low = Number.MAX_SAFE_INTEGER;
	let high = 0;
	for (const record of batch.records) {
		low = Math.min(low, record[0]);
		high = Math.max(high, lastExponentOf(record));
	}
	return { key: batch.key, seq: batch.seq, low, high, hash, sig: batch.sig, text: batchText(batch) };
}

/** The JSON array that textOf() makes of a batch: this text is signed. */
type BatchText = readonly [title: string, key: string, seq: number, prev: string, time: number, records: readonly WireRecord[]];

export function toBatch({ text, sig }: Pick<BatchRow, "text" | "sig">): Batch {
	const [, key, seq, prev, time, records] = JSON.parse(text) as BatchText;
	return { key, seq, prev, time, records, sig };
}

export function sumOf({ text, sig }: Pick<BatchRow, "text" | "sig">): string {
	return hashText(text + sig);
}

/** The text of a batch begins with its key and number. */
export function isBatchOf(text: string, key: string, seq: number): boolean {
	return text.startsWith(`["gimps-node page","${key}",${seq},`);
}

/** Throws LedgerError if the text or signature differs from what was written: SQLite does not notice a flipped bit in a text. */
export function expectUnchanged(batch: Pick<BatchRow, "key" | "seq" | "sig" | "text"> & { readonly sum: string }): void {
	if (sumOf(batch) === batch.sum && isBatchOf(batch.text, batch.key, batch.seq)) return;
	throw new LedgerError("damaged", `the ledger is damaged: page ${batch.seq} of ${batch.key} is not what was kept`);
}

/** The texts of wanted batches; the other fields are those of BatchesRead in search/shared/events.ts. */
export interface BatchTexts {
	readonly texts: readonly Pick<BatchRow, "text" | "sig">[];
	readonly bytes: number;
	readonly remaining: readonly Want[];
}

/** One chunk of the records of all batches. */
export interface RecordsPart {
	readonly chunk: PackedRecords;
	/** The argument for the next call; null at the end. */
	readonly after: number | null;
}

/** Records are sent in chunks of 4,096, which keep their reader busy for about a millisecond. */
const CHUNK_NUMBERS = 4_096 * PACKED_NUMBERS;
/** The last batch of a chunk may exceed that: a record takes at least four bytes of a batch. */
const BATCH_NUMBERS = (MAX_BATCH_BYTES / 4) * PACKED_NUMBERS;

type RecordRow = [id: number, journal: number, seq: number, sum: string, sig: string, text: string];

export class Store {
	readonly #database: DatabaseSync;
	/** The journals that existed when the database was opened, by id. place: their index in Remembered.journals. */
	readonly #places = new Map<number, { readonly key: string; readonly place: number }>();
	/** The id of the last batch that existed when the database was opened. */
	readonly #lastId: number;
	/** Whether a power cut could still undo the last write. */
	isVolatile = false;

	constructor(database: DatabaseSync) {
		this.#database = database;
		[[this.#lastId]] = query<[number]>(database, "SELECT coalesce(max(id), 0) FROM pages") as [[number]];
		const journals = query<[number, string]>(database, "SELECT id, key FROM journals WHERE seq > 0 ORDER BY id");
		for (const [place, [id, key]] of journals.entries()) this.#places.set(id, { key, place });
	}

	/** Writes all orders in one transaction. Throws SQLite's errors. */
	write(orders: readonly WriteOrder[]): void {
		const isDurable = orders.some((order) => order.durable);
		this.#database.exec(`PRAGMA synchronous = ${isDurable ? "FULL" : "NORMAL"}; BEGIN IMMEDIATE`);
		try {
			for (const order of orders) this.#apply(order);
			this.#database.exec("COMMIT");
		} catch (error) {
			if (this.#database.isTransaction) this.#database.exec("ROLLBACK");
			throw error;
		}
		this.isVolatile = !isDurable;
	}

	/** Makes everything before it durable, by a durable write that changes nothing. */
	makeDurable(): void {
		this.#database.exec(`PRAGMA synchronous = FULL; PRAGMA user_version = ${SCHEMA_VERSION}`);
		this.isVolatile = false;
	}

	/** Reads the wanted batches, journal by journal, until a RESULT message is full. */
	batches(wants: readonly Want[]): BatchTexts {
		const texts: BatchTexts["texts"][number][] = [];
		let bytes = 0;
		for (const [at, [key, from, count]] of wants.entries()) {
			const [id = 0, last = 0] = this.#journal(key) ?? [];
			for (let seq = from; seq < from + count && seq <= last; seq++) {
				if (bytes >= FULL_RESULT_BYTES || texts.length >= MAX_BATCHES_PER_MESSAGE)
					return { texts, bytes, remaining: [[key, seq, from + count - seq], ...wants.slice(at + 1)] };
				const [batch] = this.#query<[string, string, string]>("SELECT sum, sig, text FROM pages WHERE journal = ? AND seq = ?", id, seq);
				if (batch === undefined) throw new LedgerError("damaged", `the ledger is damaged: page ${seq} of ${key} is missing`);
				const [sum, sig, text] = batch;
				expectUnchanged({ key, seq, sum, sig, text });
				texts.push({ text, sig });
				bytes += Buffer.byteLength(text);
			}
		}
		return { texts, bytes, remaining: [] };
	}

	/** The next chunk of records, from the batches after this id. */
	records(after: number): RecordsPart {
		const rows = new Uint32Array(CHUNK_NUMBERS + BATCH_NUMBERS);
		let length = 0;
		const finders: PackedRecords["finders"][number][] = [];
		const chunk = (): PackedRecords => ({ rows: rows.slice(0, length), finders });
		const batches = "SELECT id, journal, seq, sum, sig, text FROM pages WHERE id > ? AND id <= ? ORDER BY id";
		for (const [id, journal, seq, sum, sig, text] of rowByRow<RecordRow>(this.#database, batches, after, this.#lastId)) {
			const known = this.#places.get(journal);
			// This journal was created after the opening, with the id of a deleted one.
			if (known === undefined) continue;
			expectUnchanged({ key: known.key, seq, sum, sig, text });
			const { records } = toBatch({ text, sig });
			for (const found of records.flatMap((wire) => findersIn(wire) ?? [])) finders.push({ ...found, key: known.place });
			for (const record of recordsOf({ records })) {
				const { kind, high, low, shift } = packed(record);
				rows.set([known.place, record.exponent, kind, high, low, shift], length);
				length += PACKED_NUMBERS;
			}
			if (length >= CHUNK_NUMBERS) return { chunk: chunk(), after: id };
		}
		return { chunk: chunk(), after: null };
	}

	close(): void {
		this.#database.close();
	}

	#apply(order: WriteOrder): void {
		const { dropKeys = [], batches, forks = [], lease, primes = [], peers, standing, unwritten, isJournalRecovered, givenUpKey } = order;
		for (const key of dropKeys) this.#drop(key);
		for (const batch of batches) this.#keepBatch(batch);
		for (const fork of forks) this.#keepFork(fork.key, JSON.stringify(fork.batches));
		if (lease !== undefined) this.#query("INSERT OR REPLACE INTO leases (id, value) VALUES (1, ?)", JSON.stringify(lease));
		const addPrime = "INSERT OR REPLACE INTO primes (exponent, finder, message) VALUES (?, ?, ?)";
		for (const { exponent, finder, message, isTested } of primes)
			this.#query(addPrime, exponent, finder, JSON.stringify({ message, isTested }));
		if (peers !== undefined) this.#query("DELETE FROM peers");
		for (const { address, id } of peers ?? [])
			this.#query("INSERT OR REPLACE INTO peers (address, id, last_good_at) VALUES (?, ?, unixepoch())", address, id);
		if (standing !== undefined) this.#note(STANDING, JSON.stringify(standing));
		if (unwritten !== undefined) this.#note(UNWRITTEN, JSON.stringify(unwritten));
		if (isJournalRecovered === true) for (const name of [LOST_LEDGER, GIVEN_UP_KEY]) this.#note(name, "");
		if (givenUpKey !== undefined) this.#note(GIVEN_UP_KEY, givenUpKey);
	}

	#note(name: string, text: string): void {
		this.#query("INSERT OR REPLACE INTO notes (name, text) VALUES (?, ?)", name, text);
	}

	#keepBatch({ key, seq, low, high, hash, sig, text }: BatchRow): void {
		const [id, last] = this.#journal(key) ?? this.#addJournal(key);
		if (seq <= last) return;
		if (seq > last + 1) throw new LedgerError("gap", `page ${seq} of ${key} cannot be kept: the last one kept is ${last}`);
		const insert = "INSERT INTO pages (journal, seq, low, high, sum, sig, text) VALUES (?, ?, ?, ?, ?, ?, ?)";
		this.#query(insert, id, seq, low, high, sumOf({ text, sig }), sig, text);
		this.#query("UPDATE journals SET seq = ?, hash = ?, bytes = bytes + ? WHERE id = ?", seq, hash, Buffer.byteLength(text), id);
	}

	#keepFork(key: string, text: string): void {
		const [id] = this.#journal(key) ?? this.#addJournal(key);
		const added = this.#query("INSERT OR IGNORE INTO forks (journal, pages) VALUES (?, ?) RETURNING journal", id, text);
		if (added.length > 0) this.#query("UPDATE journals SET bytes = bytes + ? WHERE id = ?", Buffer.byteLength(text), id);
	}

	#drop(key: string): void {
		for (const table of ["pages", "forks"])
			this.#query(`DELETE FROM ${table} WHERE journal = (SELECT id FROM journals WHERE key = ?)`, key);
		this.#query("DELETE FROM journals WHERE key = ?", key);
	}

	/** The id of a journal, and the number of its last batch. */
	#journal(key: string): [id: number, seq: number] | undefined {
		return this.#query<[number, number]>("SELECT id, seq FROM journals WHERE key = ?", key)[0];
	}

	#addJournal(key: string): [id: number, seq: number] {
		return this.#query<[number, number]>("INSERT INTO journals (key) VALUES (?) RETURNING id, seq", key)[0]!;
	}

	#query<Found>(sql: string, ...values: readonly (string | number | null)[]): Found[] {
		return query(this.#database, sql, ...values);
	}
}
