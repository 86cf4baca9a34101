// Opens the database file of the ledger for the daemon, which writes to it, after checking it. A damaged database is moved aside, never deleted, and
// everything intact is copied into a new one (salvage.ts). The database of a later version of the program is not touched.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { attempt } from "../common/attempt.ts";
import { hasIdentity, readPublicKey } from "./identity.ts";
import { LedgerError, type Remembered } from "./ledger.ts";
import { hashText } from "./signatures.ts";
import { openSqlite, query, rowByRow, toLedgerError } from "./sqlite.ts";
import { salvage } from "./salvage.ts";
import { hasOwnTables, LOST_LEDGER, migrate, type Row, SCHEMA_VERSION, valuesIn, versionOf } from "./schema.ts";
import { isBatchOf, Store } from "./store.ts";
import { renameSync, rmSync } from "../platform/retrying-files.ts";

/** The name of a database that was moved aside ends with this and the time. */
const ASIDE = ".damaged-";

/** How long to wait for another writer, which can only be a user with SQLite's own tools. */
const BUSY_MS = 5_000;
/** Larger files are not checked at the start, as that reads the whole file at about 1 GB a second. Their batches are checked when they are read. */
const CHECKED_BYTES = 256 * 1_048_576;
/** The write-ahead log is truncated to this size after a burst. */
const LOG_BYTES = 16 * 1_048_576;

interface OpenedDatabase {
	readonly database: DatabaseSync;
	readonly remembered: Remembered;
	/** One line for the log, if a damaged database was moved aside. */
	readonly report?: string;
}

export function databasePath(folder: string): string {
	return join(folder, "ledger.sqlite");
}

/** The caller must hold the folder's lock. Throws LedgerError or SQLite's errors. */
export function openDatabase(folder: string): OpenedDatabase {
	const path = databasePath(folder);
	// An earlier start was killed between the two renames of replaceDamaged().
	if (!existsSync(path) && existsSync(freshOf(path))) renameSync(freshOf(path), path);
	try {
		expectGood(path);
		return openForWriting(path);
	} catch (error) {
		const refusal = toLedgerError(error, path);
		if (refusal.code !== "damaged") throw refusal;
		const { aside, batches } = replaceDamaged(path);
		const kept = batches === 0 ? "" : ` with the ${batches} pages that could be read`;
		return { ...openForWriting(path), report: `${refusal.message}; it was moved to ${aside}, and a new one begun${kept}` };
	}
}

/** Makes the next opening move the database aside, even if the check at the start finds no damage. */
export function markDamaged(folder: string, why: string): void {
	// If this fails, the next reading of the damaged place reports it again.
	attempt(() => writeFileSync(markOf(databasePath(folder)), `${why}\n`), undefined);
}

/** Throws LedgerError if a later version made the database, or if it lacks tables or columns of the ledger. */
export function openForReading(path: string): DatabaseSync {
	let database: DatabaseSync | undefined;
	try {
		database = openSqlite(path, { readOnly: true, timeout: BUSY_MS });
		const version = versionOf(database);
		if (version > SCHEMA_VERSION)
			throw new LedgerError(
				"newer",
				`${path} was made by a later version of this program (${version}, here ${SCHEMA_VERSION}): start that version`,
			);
		if (!hasOwnTables(database)) throw new LedgerError("damaged", `${path} is damaged: its tables are not those of a ledger`);
		return database;
	} catch (error) {
		database?.close();
		throw toLedgerError(error, path);
	}
}

/** Throws LedgerError if the database is damaged or newer. Opens it read-only, so that it stays as it is. */
function expectGood(path: string): void {
	const size = statSync(path, { throwIfNoEntry: false })?.size;
	if (size === undefined) return;
	if (existsSync(markOf(path))) throw new LedgerError("damaged", readFileSync(markOf(path), "utf8").trim());
	using database = openForReading(path);
	const isEmpty = query(database, "SELECT 1 FROM sqlite_schema").length === 0;
	// The file lost its content in a power cut, or was never written. SQLite would silently begin a new database in it.
	if (isEmpty) throw new LedgerError("damaged", `${path} is damaged: it is empty`);
	if (size > CHECKED_BYTES) return;
	const [[verdict]] = query<[string]>(database, "PRAGMA integrity_check(1)") as [[string]];
	if (verdict !== "ok") throw new LedgerError("damaged", `${path} is damaged: ${verdict.replaceAll("\n", " ")}`);
}

function openForWriting(path: string): OpenedDatabase {
	const folder = dirname(path);
	const key = hasIdentity(folder) ? readPublicKey(folder) : "";
	// A node with a key but without a ledger had one before: it was deleted, or has just been moved aside.
	const lossNote = key === "" ? "" : `INSERT OR IGNORE INTO notes (name, text) VALUES ('${LOST_LEDGER}', '${key}');`;
	const database = openSqlite(path, { timeout: BUSY_MS });
	try {
		database.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA journal_size_limit = ${LOG_BYTES}`);
		migrate(database, lossNote);
		const own = query(database, "SELECT 1 FROM journals WHERE key = ? AND seq > 0", key);
		if (own.length === 0 && hasDamagedOne(path)) database.exec(lossNote);
		return { database, remembered: recall(database) };
	} catch (error) {
		database.close();
		throw error;
	}
}

/** Completes the new database before it replaces the damaged one. Throws LedgerError if the disk has no room for it. */
function replaceDamaged(path: string): { readonly aside: string; readonly batches: number } {
	const fresh = freshOf(path);
	for (const suffix of ["-wal", "-shm", ""]) rmSync(fresh + suffix, { force: true });
	try {
		using database = openForWriting(fresh).database;
		const store = new Store(database);
		const { batches, isWhole } = salvage(path, (part) => store.write([part]));
		// Nothing was lost that peers might have. An empty text means that they need not be asked.
		if (isWhole) database.exec(`INSERT OR REPLACE INTO notes (name, text) VALUES ('${LOST_LEDGER}', '')`);
		store.makeDurable();
		store.close();
		const aside = moveAside(path);
		renameSync(fresh, path);
		return { aside, batches };
	} catch (error) {
		throw toLedgerError(error, fresh);
	}
}

function freshOf(path: string): string {
	return `${path}.new`;
}

/** Returns the new path. The write-ahead log is renamed in the same way, so that SQLite finds it. */
function moveAside(path: string): string {
	const aside = `${path}${ASIDE}${new Date().toISOString().replaceAll(":", "")}`;
	for (const suffix of ["-wal", "-shm", ""]) if (existsSync(path + suffix)) renameSync(path + suffix, aside + suffix);
	if (existsSync(markOf(path))) renameSync(markOf(path), `${aside}.why`);
	return aside;
}

/** Releases up to 0.1.0 did not record the loss, but the database that they moved aside still shows it. */
function hasDamagedOne(path: string): boolean {
	return readdirSync(dirname(path)).some((name) => name.startsWith(`${basename(path)}${ASIDE}`));
}

function markOf(path: string): string {
	return `${path}.is-damaged`;
}

/**
 * Reads everything but the batches. Throws LedgerError if a value is damaged, since the next write would replace it, or if the last batch of a journal is: the
 * next batch will contain its hash, so a wrong one would make the journal invalid forever.
 */
function recall(database: DatabaseSync): Remembered {
	// In the order of their ids: records refer to journals by their index in this list.
	const heads = `SELECT j.key, j.seq, j.hash, j.bytes, p.text FROM journals j
		LEFT JOIN pages p ON p.journal = j.id AND p.seq = j.seq WHERE j.seq > 0 ORDER BY j.id`;
	const journals: Remembered["journals"][number][] = [];
	for (const [key, seq, hash, bytes, text] of rowByRow<[string, number, string, number, string | null]>(database, heads)) {
		if (text === null || hashText(text) !== hash || !isBatchOf(text, key, seq))
			throw new LedgerError("damaged", `the ledger is damaged: the end of ${key} is lost`);
		journals.push({ key, seq, hash, bytes });
	}
	const refuse = (table: string): never => {
		throw new LedgerError("damaged", `the ledger is damaged: the table ${table} has an entry that is not JSON`);
	};
	return { ...valuesIn((table) => query<Row>(database, `SELECT * FROM ${table} ORDER BY 1`), refuse), journals };
}
