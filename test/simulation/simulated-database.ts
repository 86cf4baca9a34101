// A node's database in virtual time: the real store and schema on SQLite in memory. It survives the
// end of its node, can be full, and in a power cut loses exactly the writes that were not durable.
import { DatabaseSync } from "node:sqlite";
import type { Done } from "../../src/peer/write-queue.ts";
import type { Input, Records } from "../../src/search/core/events.ts";
import type { Batch } from "../../src/search/batch.ts";
import type { PackedRecords } from "../../src/search/knowledge/table.ts";
import type { Want } from "../../src/search/payloads.ts";
import type { Clock } from "../../src/simulation/clock.ts";
import { readState } from "../../src/storage/database.ts";
import { migrate, NOTES, readSmallTables } from "../../src/storage/schema.ts";
import { query } from "../../src/storage/sqlite.ts";
import { Store, toBatch, toRow } from "../../src/storage/store.ts";
import type { StoredState } from "../../src/storage/types.ts";

const REQUEST_MS = 2;
/** The time until a write that is not durable has reached the disk. */
const SYNC_DELAY_MS = 1_000;

/**
 * What has not reached the disk is an open transaction, and the store's own transactions are
 * savepoints in it. As on a real disk, a commit is durable if the store has asked for an fsync.
 */
class Disk extends DatabaseSync {
	#wantsSync = true;

	constructor() {
		super(":memory:");
		migrate(this, "");
		super.exec("BEGIN");
	}

	override exec(sql: string): void {
		if (sql.endsWith("BEGIN IMMEDIATE")) {
			this.#wantsSync = sql.includes("synchronous = FULL");
			query(this, "SAVEPOINT write");
			return;
		}
		if (sql !== "COMMIT") return super.exec(sql === "ROLLBACK" ? "ROLLBACK TO write; RELEASE write" : sql);
		query(this, "RELEASE write");
		if (this.#wantsSync) this.sync();
	}

	sync(): void {
		query(this, "COMMIT");
		query(this, "BEGIN");
	}

	/** A disk with the same contents. */
	copy(): Disk {
		const copy = new Disk();
		DatabaseSync.prototype.exec.call(copy, "COMMIT");
		copy.deserialize(this.serialize());
		copy.exec("BEGIN");
		return copy;
	}

	cutPower(): void {
		super.exec("ROLLBACK; BEGIN");
	}
}

export class SimulatedDatabase {
	readonly #clock: Clock;
	#disk = new Disk();
	/** Null while the node is not running. */
	#store: Store | null = null;
	/** The requests that are not answered yet, oldest first. */
	#pending: (() => void)[] = [];
	/** When the writes since the last fsync reach the disk. */
	#syncAt = Infinity;
	/** The writes that a power cut would undo. */
	#unsynced: Records[] = [];
	#answer: (input: Input) => void = () => {};
	readonly #ownKey: () => string;
	onWritten: (records: Records) => void = () => {};
	isFull = false;
	/** How often everything was lost. */
	losses = 0;

	constructor(clock: Clock, ownKey: () => string) {
		this.#ownKey = ownKey;
		this.#clock = clock;
	}

	/** What a node would read if it started now, apart from the records. */
	get state(): StoredState {
		return readState(this.#disk);
	}

	/** The stored lists of keys. This is much faster than `state`. */
	get standing(): StoredState["standing"] {
		return readSmallTables((table) => (table === "notes" ? query(this.#disk, "SELECT * FROM notes") : [])).standing;
	}

	/** Opens the database at a start of the node. `answer` receives the batches that are read. */
	open(answer: (input: Input) => void): void {
		this.#answer = answer;
		this.#store = new Store(this.#disk);
	}

	/** The stored records, as the node receives them after its start. */
	*records(): Generator<PackedRecords> {
		for (let afterId: number | null = 0; afterId !== null;) {
			const chunk = this.#store!.records(afterId);
			yield chunk.records;
			afterId = chunk.lastId;
		}
	}

	write(records: Records, isDurable: boolean, done: Done): void {
		this.#request((store) => {
			if (this.isFull) return done(new Error("no space left on device"));

			this.#syncIfDue();
			store.write([{ ...records, durable: isDurable, batches: (records.batches ?? []).map(toRow) }]);
			this.#syncAt = store.needsSync ? Math.min(this.#syncAt, this.#clock.now + SYNC_DELAY_MS) : Infinity;
			this.onWritten(records);
			if (store.needsSync) this.#unsynced.push(records);
			else this.#unsynced = [];
			done(null);
		});
	}

	readBatches(id: number, wants: readonly Want[]): void {
		this.#request((store) => {
			const { texts, bytes, remaining } = store.batches(wants);
			this.#answer({ type: "batches-read", id, batches: texts.map(toBatch), bytes, remaining });
		});
	}

	/**
	 * The process ends at once. The operating system still completes what was written, unless the
	 * power has failed.
	 */
	crash({ isPowerCut }: { readonly isPowerCut: boolean }): void {
		this.#syncIfDue();
		if (isPowerCut) this.#disk.cutPower();
		this.#pending = [];
		this.close();
	}

	/** Completes the pending writes, as at an orderly stop. */
	close(): void {
		for (const request of this.#pending.splice(0)) request();
		this.#pending = [];
		this.#store = null;
		this.#unsynced = [];
		this.#syncAt = Infinity;
		this.#disk.sync();
	}

	/** Deletes everything, as after a disk failure. The node will have to recover its journal. */
	lose(): void {
		this.losses++;
		this.#disk = new Disk();
		query(this.#disk, "INSERT INTO notes (name, text) VALUES (?, ?)", NOTES.lostKey, this.#ownKey());
		this.#disk.sync();
	}

	/** Call this, and the function that restores the backup, while the node is not running. */
	backUp(): (target?: SimulatedDatabase) => void {
		const backup = this.#disk.copy();
		return (target = this) => {
			target.losses++;
			target.#disk = backup.copy();
		};
	}

	/** Whether this batch of the key would survive a power cut now. */
	isBatchDurable(key: string, seq: number): boolean {
		this.#syncIfDue();
		if (
			this.#unsynced.some(({ batches = [] }) => batches.some(({ batch }) => batch.key === key && batch.seq === seq))
		) {
			return false;
		}
		return query(this.#disk, "SELECT 1 FROM journals WHERE key = ? AND seq >= ?", key, seq).length > 0;
	}

	isPrimeDurable(exponent: number): boolean {
		this.#syncIfDue();
		if (this.#unsynced.some(({ primes = [] }) => primes.some((prime) => prime.exponent === exponent))) return false;
		return query(this.#disk, "SELECT 1 FROM primes WHERE exponent = ?", exponent).length > 0;
	}

	batchesOf(key: string): readonly Batch[] {
		const sql = "SELECT text, sig FROM pages WHERE journal = (SELECT id FROM journals WHERE key = ?) ORDER BY seq";
		return query<[string, string]>(this.#disk, sql, key).map(([text, sig]) => toBatch({ text, sig }));
	}

	/** The last batch and the size of each journal. */
	get journals(): StoredState["journals"] {
		return this.state.journals;
	}

	/** A description of the stored batches, equal for equal contents. */
	get contents(): string {
		const heads = this.journals.map(({ key, seq, hash }) => `${key.slice(0, 6)}:${seq}:${hash}`);
		return heads.sort().join(" ");
	}

	#request(perform: (store: Store) => void): void {
		const store = this.#store;
		const pending = this.#pending;
		if (store === null) return;
		pending.push(() => perform(store));
		this.#clock.after(REQUEST_MS, () => pending === this.#pending && pending.shift()!());
	}

	#syncIfDue(): void {
		if (this.#clock.now < this.#syncAt) return;
		this.#disk.sync();
		this.#unsynced = [];
		this.#syncAt = Infinity;
	}
}
