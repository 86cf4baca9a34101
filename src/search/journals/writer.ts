// Writes this node's journal. Records are collected for up to a few seconds and then signed as one batch, which
// contains the hash of the previous batch. A batch is stored durably before it is announced, so that a crash cannot
// make the node sign two different batches with the same number. Other nodes would take that for a fork and reject the
// key. Users can read a record as soon as it is stored, signed or not, so its timestamp is fixed when it is first
// stored.
import { batchText, byteLength, MAX_BATCH_BYTES } from "../batch.ts";
import { MAX_RECORDS_PER_BATCH } from "../../protocol/limits.ts";
import { type EncodedRecord, isEncodedRecord } from "../../protocol/messages/shared.ts";
import { decodeRecord, encodeRecord } from "../large-records.ts";
import type { JournalRecord } from "../record.ts";
import { event, type SearchChange } from "../shared/events.ts";
import type { Common } from "./dependencies.ts";

/**
 * How long records wait for a journal's first batch. The delay is short, because other nodes cannot begin to trust the
 * key until they have results to check.
 */
const FIRST_BATCH_DELAY_MS = 1_000;
/** An upper bound for the size of a batch without its records. */
const BATCH_OVERHEAD_BYTES = 400;

interface Dependencies extends Pick<
	Common,
	"emit" | "forks" | "hash" | "onJournalChanged" | "sign" | "table" | "timing" | "unixMs"
> {
	readonly isRecovering: () => boolean;
}

interface Pending {
	readonly record: EncodedRecord;
	/** The time under which the record will be published, in Unix seconds; undefined until it is first stored. */
	time: number | undefined;
}

export class Writer {
	readonly #dependencies: Dependencies;
	/** The records that are not in a batch yet. */
	#pending: Pending[] = [];
	/** The pending records as last saved in the database. */
	#saved: readonly Pending[] = [];
	/** Whether the key has been retired because of a wrong result. */
	isRetired = false;
	/** When the next batch is due. */
	timerAt = Number.POSITIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	get pendingCount(): number {
		return this.#pending.length;
	}

	get pending(): readonly EncodedRecord[] {
		return this.#pending.map(({ record }) => record);
	}

	/** Whether the database has exactly the pending records. */
	get isSaved(): boolean {
		return this.#saved.length === this.#pending.length && this.#saved.at(-1) === this.#pending.at(-1);
	}

	/** Restores the records that an earlier run saved because it could not write them. */
	restore(now: number, records: readonly EncodedRecord[], times: readonly number[] = []): void {
		this.#saved = records.map((record, index) => ({ record, time: times[index] }));
		this.#pending = [...this.#pending, ...this.#saved];
		if (records.length > 0) this.timerAt = now;
	}

	/**
	 * Queues a record for the next batch. If no other result is expected soon, the batch is due immediately, since
	 * waiting would only risk losing the record.
	 */
	add(now: number, record: JournalRecord, nextResultInMs = 0): void {
		this.#add(now, { record: encodeRecord(record), time: undefined }, nextResultInMs);
	}

	/** Queues a record that a former key of this node published, keeping its original `time` (Unix seconds). */
	addAgain(now: number, record: JournalRecord, time: number): void {
		this.#add(now, { record: encodeRecord(record), time }, 0);
	}

	#add(now: number, pending: Pending, nextResultInMs: number): void {
		// Drop an invalid record, such as an overlong factor. Peers would refuse its batch, and hence all later ones.
		if (!isEncodedRecord(pending.record)) return;
		this.#pending.push(pending);
		const delayMs = this.#dependencies.table.own.seq === 0 ? FIRST_BATCH_DELAY_MS : this.#dependencies.timing.batchMs;
		this.timerAt = Math.min(this.timerAt, nextResultInMs > delayMs ? now : now + delayMs);
		if (this.#pending.length >= MAX_RECORDS_PER_BATCH && !this.#isBlocked) this.write(now);
	}

	/** Stops signing with this key. Pending records that pass the filter are saved for the next key. */
	retire(now: number, isKept: (record: JournalRecord) => boolean): void {
		this.isRetired = true;
		this.#pending = this.#pending.filter(({ record }) => isKept(decodeRecord(record)));
		this.write(now);
	}

	/** Signs all pending records, in as many batches as necessary. If signing is blocked, stores them unsigned. */
	flush(now: number): void {
		do this.write(now);
		while (this.#pending.length > 0 && !this.#isBlocked);
	}

	/** Whether signing is forbidden: the journal is being recovered from peers, has forked, or its key is retired. */
	get #isBlocked(): boolean {
		const { isRecovering, forks, table } = this.#dependencies;
		return isRecovering() || this.isRetired || forks.has(table.own.key);
	}

	/**
	 * Signs up to one batch's worth of pending records, using a separate batch for each timestamp. If signing is blocked,
	 * saves the records unsigned instead.
	 */
	write(now: number): void {
		if (this.#isBlocked) return this.#savePending(now);
		for (let left = countFitting(this.pending); left > 0;) {
			const time = this.#timeOf(now, this.#pending[0]!);
			let count = 1;
			while (count < left && this.#timeOf(now, this.#pending[count]!) === time) count++;
			this.#writeBatch(now, count, time);
			left -= count;
		}
	}

	#timeOf(now: number, { time }: Pending): number {
		return time ?? Math.floor(this.#dependencies.unixMs(now) / 1_000);
	}

	#writeBatch(now: number, count: number, time: number): void {
		const { table, onJournalChanged, emit, hash, sign } = this.#dependencies;
		const { own } = table;
		const records = this.#pending.splice(0, count).map(({ record }) => record);
		const unsigned = { key: own.key, seq: own.seq + 1, prev: own.hash, time, records };
		const text = batchText(unsigned);
		const hashed = { batch: { ...unsigned, sig: sign(text) }, hash: hash(text) };

		this.timerAt = this.#pending.length > 0 ? now + this.#dependencies.timing.batchMs : Number.POSITIVE_INFINITY;
		table.advance(now, own, unsigned.seq, hashed.hash, byteLength(text));

		// If pending records were stored unsigned, update that list in the same transaction, so that it no longer includes
		// the records just signed.
		const unwritten = this.#saved.length > 0 ? this.#markSaved(now) : {};
		emit({ type: "store", change: { batches: [hashed], ...unwritten }, isDurable: true });
		emit(event("page-written", { seq: unsigned.seq, records: records.length }));
		onJournalChanged(now, own);
	}

	/** Stores the pending records unsigned, so that they survive a restart, possibly with a new key. */
	#savePending(now: number): void {
		this.timerAt = Number.POSITIVE_INFINITY;
		if (!this.isSaved) this.#dependencies.emit({ type: "store", change: this.#markSaved(now), isDurable: true });
	}

	/** Timestamps the pending records that have no time yet, and returns the change that stores them all. */
	#markSaved(now: number): SearchChange {
		for (const pending of this.#pending) pending.time = this.#timeOf(now, pending);
		this.#saved = [...this.#pending];
		return { unwritten: this.pending, unwrittenTimes: this.#pending.map(({ time }) => time!) };
	}
}

/** How many of the records, from the first one on, fit into one batch. */
function countFitting(records: readonly EncodedRecord[]): number {
	let bytes = BATCH_OVERHEAD_BYTES;
	for (const [index, record] of records.entries()) {
		bytes += JSON.stringify(record).length + 1;
		if (index >= MAX_RECORDS_PER_BATCH || bytes > MAX_BATCH_BYTES) return index;
	}
	return records.length;
}
