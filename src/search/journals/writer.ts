// Writes this node's own journal, the signed log of its results. It collects results and puts them into a new signed batch every few seconds. Each batch contains
// the hash of the one before, and is stored before anybody is told of it. While batches may be missing at the end of the journal, none is written, so that no
// batch number is used twice.
import { BATCH_INTERVAL_MS } from "../limits.ts";
import { byteLength, MAX_BATCH_BYTES, MAX_RECORDS_PER_BATCH, batchText } from "../batch.ts";
import type { WireRecord } from "../record.ts";
import { event } from "../shared/events.ts";
import type { Journals } from "./journals.ts";

/** The first batch of a key is written sooner, because other nodes can begin to trust the key only when they have results of it to check. */
const FIRST_BATCH_MS = 1_000;
/** The bytes of a batch apart from its records. */
const FRAME_BYTES = 400;

export class Writer {
	readonly #journals: Journals;
	/** Results that are not in a batch yet. */
	#pending: WireRecord[] = [];
	/** When the next batch is to be written. */
	batchAt = Number.POSITIVE_INFINITY;
	/** How many of the pending results are stored outside of a batch. */
	#saved = 0;

	constructor(journals: Journals) {
		this.#journals = journals;
	}

	get pending(): number {
		return this.#pending.length;
	}

	/** Restores the results that were not in a batch yet when the node stopped. */
	remember(now: number, records: readonly WireRecord[]): void {
		this.#pending.push(...records);
		this.#saved = records.length;
		if (records.length > 0) this.batchAt = now;
	}

	/** Adds a result. If the next one is expected only after the batch is due, the batch is written at once, because waiting could only lose the result. */
	add(now: number, record: WireRecord, nextInMs = 0): void {
		this.#pending.push(record);
		const everyMs = this.#journals.table.own.seq === 0 ? FIRST_BATCH_MS : BATCH_INTERVAL_MS;
		this.batchAt = Math.min(this.batchAt, nextInMs > everyMs ? now : now + everyMs);
		if (this.#pending.length >= MAX_RECORDS_PER_BATCH && !this.#isBlocked) this.write(now);
	}

	/** Nothing is written while the end of the journal may be missing, nor ever again after another node has used this key. */
	get #isBlocked(): boolean {
		const { recovery, forks, table } = this.#journals;
		return recovery.needsRecovery || forks.has(table.own.key);
	}

	/** Writes a batch with the pending results, if there are any. */
	write(now: number): void {
		if (this.#pending.length === 0) return;
		if (this.#isBlocked) return this.#save();
		const { table, announcer, dependencies } = this.#journals;
		const { own } = table;
		const unsigned = { key: own.key, seq: own.seq + 1, prev: own.hash, time: Math.floor(now / 1_000), records: this.#fitting() };
		const text = batchText(unsigned);
		const hashed = { batch: { ...unsigned, sig: dependencies.sign(text) }, hash: dependencies.hash(text) };
		this.#pending = this.#pending.slice(unsigned.records.length);
		this.batchAt = this.#pending.length > 0 ? now + BATCH_INTERVAL_MS : Number.POSITIVE_INFINITY;
		table.advance(now, own, unsigned.seq, hashed.hash, byteLength(text));
		const unwritten = this.#saved > 0 ? { unwritten: [...this.#pending] } : {};
		this.#saved = Math.min(this.#saved, this.#pending.length);
		dependencies.emit({ type: "store", change: { batches: [hashed], ...unwritten }, isDurable: true });
		dependencies.emit(event("page-written", { seq: unsigned.seq, records: unsigned.records.length }));
		announcer.changed(now, own);
	}

	/** Stores the pending results outside of a batch. After a restart this node writes them, perhaps under another key. */
	#save(): void {
		this.batchAt = Number.POSITIVE_INFINITY;
		if (this.#saved === this.#pending.length) return;
		this.#saved = this.#pending.length;
		this.#journals.dependencies.emit({ type: "store", change: { unwritten: [...this.#pending] }, isDurable: true });
	}

	/** As many of the pending results as fit into one batch. */
	#fitting(): WireRecord[] {
		const records: WireRecord[] = [];
		let bytes = FRAME_BYTES;
		for (const record of this.#pending) {
			bytes += JSON.stringify(record).length + 1;
			if (records.length >= MAX_RECORDS_PER_BATCH || bytes > MAX_BATCH_BYTES) break;
			records.push(record);
		}
		return records;
	}
}
