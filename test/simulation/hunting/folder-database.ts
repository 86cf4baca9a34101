// A simulated machine's database as a real file in its folder, so that it can be damaged, backed up and restored.
import type { DatabaseSync } from "node:sqlite";
import type { Done } from "../../../src/peer/write-queue.ts";
import type { Input, Records } from "../../../src/search/core/events.ts";
import type { PackedRecords } from "../../../src/search/knowledge/table.ts";
import type { Want } from "../../../src/search/payloads.ts";
import type { Clock } from "../../../src/simulation/clock.ts";
import { markDamaged, openDatabase } from "../../../src/storage/database.ts";
import { Store, toBatch, toRow } from "../../../src/storage/store.ts";
import { StorageError, type StoredState } from "../../../src/storage/types.ts";

export class FolderDatabase {
	readonly #clock: Clock;
	readonly #folder: string;
	#database: DatabaseSync | undefined;
	#store!: Store;
	#chunks: PackedRecords[] = [];
	#answer: (input: Input) => void = () => {};
	state!: StoredState;
	onWritten: (records: Records) => void = () => {};

	constructor(clock: Clock, folder: string) {
		this.#clock = clock;
		this.#folder = folder;
	}

	/** Like a daemon, it tries again if it finds damage among the stored results. */
	load(): void {
		({ database: this.#database, restored: this.state } = openDatabase(this.#folder));
		this.#store = new Store(this.#database);
		this.#chunks = [];
		try {
			for (let afterId: number | null = 0; afterId !== null;) {
				const chunk = this.#store.records(afterId);
				this.#chunks.push(chunk.records);
				afterId = chunk.lastId;
			}
		} catch (error) {
			if (!(error instanceof StorageError)) throw error;
			this.close();
			markDamaged(this.#folder, error.message);
			this.load();
		}
	}

	open(answer: (input: Input) => void): void {
		this.#answer = answer;
	}

	records(): PackedRecords[] {
		return this.#chunks;
	}

	write(records: Records, _isDurable: boolean, done: Done): void {
		this.#store.write([{ ...records, durable: false, batches: (records.batches ?? []).map(toRow) }]);
		this.onWritten(records);
		done(null);
	}

	readBatches(id: number, wants: readonly Want[]): void {
		const { texts, bytes, remaining } = this.#store.batches(wants);
		const answer = this.#answer;
		this.#clock.after(1, () => answer({ type: "batches-read", id, batches: texts.map(toBatch), bytes, remaining }));
	}

	crash(): void {
		this.close();
	}

	close(): void {
		this.#database?.close();
		this.#database = undefined;
	}
}
