// The tables of the ledger: their migrations, and everything that is read from them at the start except the batches. A journal is the signed append-only log of
// one key, and a batch (a row of the table "pages") is a signed group of its records.
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import { attempt } from "../common/attempt.ts";
import type { WireRecord } from "../search/record.ts";
import type { Fork, StoredLease } from "../search/shared/events.ts";
import type { Remembered, StoredPrime } from "./ledger.ts";
import { query } from "./sqlite.ts";

/**
 * Schema migrations: step n turns the tables of version n - 1 into those of version n. Released steps never change.
 * pages.text is the exact text that was signed (textOf in search/batch.ts), and sum a checksum of text and sig. low and high are its lowest and highest
 * exponent. journals.seq and hash belong to the journal's last batch; bytes is the size of its batches and its fork.
 */
const STEPS = [
	`CREATE TABLE journals (
		id INTEGER PRIMARY KEY,
		key TEXT NOT NULL UNIQUE,
		seq INTEGER NOT NULL DEFAULT 0,
		hash TEXT NOT NULL DEFAULT '',
		bytes INTEGER NOT NULL DEFAULT 0
	) STRICT;
	CREATE TABLE pages (
		id INTEGER PRIMARY KEY,
		journal INTEGER NOT NULL REFERENCES journals (id),
		seq INTEGER NOT NULL,
		low INTEGER NOT NULL,
		high INTEGER NOT NULL,
		sum TEXT NOT NULL,
		sig TEXT NOT NULL,
		text TEXT NOT NULL,
		UNIQUE (journal, seq)
	) STRICT;
	CREATE TABLE forks (journal INTEGER PRIMARY KEY REFERENCES journals (id), pages TEXT NOT NULL) STRICT;
	CREATE TABLE primes (exponent INTEGER PRIMARY KEY, finder INTEGER NOT NULL, message TEXT NOT NULL) STRICT;
	CREATE TABLE peers (address TEXT PRIMARY KEY, id INTEGER, last_good_at REAL NOT NULL) STRICT;
	CREATE TABLE leases (id INTEGER PRIMARY KEY CHECK (id = 1), value TEXT NOT NULL) STRICT;
	CREATE TABLE notes (name TEXT PRIMARY KEY, text TEXT NOT NULL) STRICT;`,
] as const;

export const SCHEMA_VERSION = STEPS.length;

/** Names of notes. LOST_LEDGER is Remembered.lostKey. */
export const LOST_LEDGER = "lost-ledger";
export const GIVEN_UP_KEY = "given-up-key";
export const STANDING = "standing";
export const UNWRITTEN = "unwritten";

/** 0 for an empty database. */
export function versionOf(database: DatabaseSync): number {
	return query<[number]>(database, "PRAGMA user_version")[0]![0];
}

/** Runs all missing migrations in one transaction. firstRows: statements that fill a new database. */
export function migrate(database: DatabaseSync, firstRows = ""): void {
	const version = versionOf(database);
	if (version === SCHEMA_VERSION) return;
	const rows = version === 0 ? firstRows : "";
	database.exec(`BEGIN IMMEDIATE; ${STEPS.slice(version).join("")} ${rows} PRAGMA user_version = ${SCHEMA_VERSION}; COMMIT`);
}

/** Every column that this program reads or writes. Preparing this query fails if one of them is missing. */
const ALL_COLUMNS = `
	SELECT j.id, j.key, j.seq, j.hash, j.bytes, p.id, p.journal, p.seq, p.low, p.high, p.sum, p.sig, p.text, f.journal, f.pages,
		e.exponent, e.finder, e.message, a.address, a.id, a.last_good_at, l.id, l.value, n.name, n.text
	FROM journals j, pages p, forks f, primes e, peers a, leases l, notes n`;

/** Whether the database has the ledger's tables and columns; users may add their own. True for an empty database. */
export function hasOwnTables(database: DatabaseSync): boolean {
	if (versionOf(database) === 0) return query(database, "SELECT 1 FROM sqlite_schema").length === 0;
	return attempt(() => database.prepare(ALL_COLUMNS) !== undefined, false);
}

/** The values of a row in the order of its columns, so that a damaged column name does not lose the data below it. */
export type Row = readonly SQLOutputValue[];

/** Reads everything that is stored besides the batches. Values that are damaged are left out, and onDamaged() is called with the name of their table. */
export function valuesIn(
	rowsOf: (table: string) => readonly Row[],
	onDamaged: (table: string) => void = () => {},
): Omit<Remembered, "journals"> {
	const parsed = (table: string, text: SQLOutputValue | undefined): unknown => {
		if (typeof text !== "string") return undefined;
		try {
			return JSON.parse(text);
		} catch {
			onDamaged(table);
			return undefined;
		}
	};
	const notes = new Map(rowsOf("notes").map(([name, text]) => [name, String(text)]));
	const { known = [], wrong = [] } = (parsed("notes", notes.get(STANDING)) ?? {}) as Partial<Remembered["standing"]>;
	return {
		standing: { known, wrong },
		unwritten: (parsed("notes", notes.get(UNWRITTEN)) ?? []) as readonly WireRecord[],
		lostKey: notes.get(LOST_LEDGER) ?? "",
		givenUpKey: notes.get(GIVEN_UP_KEY) ?? "",
		lease: (parsed("leases", rowsOf("leases")[0]?.[1]) ?? null) as StoredLease | null,
		primes: rowsOf("primes").flatMap(([exponent, finder, text]) => {
			const { message = null, isTested = false } = (parsed("primes", text) ?? {}) as Partial<StoredPrime>;
			return typeof exponent === "number" && typeof finder === "number" ? { exponent, finder, message, isTested } : [];
		}),
		peers: rowsOf("peers").flatMap(([address, id]) => (typeof address === "string" && typeof id === "number" ? { address, id } : [])),
		forks: rowsOf("forks").flatMap(([, text]) => {
			const batches = parsed("forks", text) as Fork["batches"] | undefined;
			return batches === undefined ? [] : { key: batches[0].key, batches };
		}),
	};
}
