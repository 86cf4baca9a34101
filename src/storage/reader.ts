// Reads a ledger for a command. It needs no lock, so it works while a daemon writes, and it changes nothing.
import { existsSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import type { Batch } from "../search/batch.ts";
import { databasePath, openForReading } from "./database.ts";
import { LedgerError, type Remembered } from "./ledger.ts";
import { valuesIn } from "./schema.ts";
import { query, toLedgerError } from "./sqlite.ts";
import { expectUnchanged, toBatch } from "./store.ts";

/** Batches are read in parts of this size. Between two parts the daemon can truncate its write-ahead log. */
const PART_BATCHES = 64;

export interface BatchRange {
	/** Only batches that may contain exponents in this range. */
	readonly from?: number;
	readonly to?: number;
	/** Only batches of this key. */
	readonly key?: string;
}

type PartRow = [id: number, key: string, seq: number, sum: string, sig: string, text: string];

export class LedgerReader {
	readonly #path: string;
	readonly #database: DatabaseSync;

	/** Throws LedgerError if the folder contains no ledger that this version can read. */
	constructor(folder: string) {
		this.#path = databasePath(folder);
		if (!existsSync(this.#path)) throw new LedgerError("unusable", `there is no ledger in ${folder}`);
		this.#database = openForReading(this.#path);
	}

	/** The batches in the order in which they were written, including those written meanwhile. Throws LedgerError. */
	*batches({ from = 0, to = Number.MAX_SAFE_INTEGER, key }: BatchRange = {}): Generator<Batch> {
		const sql = `SELECT p.id, j.key, p.seq, p.sum, p.sig, p.text FROM pages p JOIN journals j ON j.id = p.journal
			WHERE p.id > ? AND p.high >= ? AND p.low <= ? AND j.key = coalesce(?, j.key) ORDER BY p.id LIMIT ${PART_BATCHES}`;
		for (let after: number | undefined = 0; after !== undefined;) {
			const part: PartRow[] = this.#all(sql, after, from, to, key ?? null);
			for (const [, owner, seq, sum, sig, text] of part) {
				expectUnchanged({ key: owner, seq, sum, sig, text });
				yield toBatch({ text, sig });
			}
			after = part.at(-1)?.[0];
		}
	}

	/** Everything else. Throws LedgerError. */
	values(): Omit<Remembered, "journals"> {
		return valuesIn((table) => this.#all(`SELECT * FROM ${table}`));
	}

	/** May be called any number of times. */
	close(): void {
		if (this.#database.isOpen) this.#database.close();
	}

	#all<Found>(sql: string, ...values: (number | string | null)[]): Found[] {
		try {
			return query(this.#database, sql, ...values);
		} catch (error) {
			throw toLedgerError(error, this.#path);
		}
	}
}
