// The SQLite database into which `gimps-node known` imports GIMPS's lists of factors and finished tests. It is shared
// by all nodes that use the data folder, and they can read it even during an import. Nodes publish the factors to the
// network, because division verifies them. The rest stays on this machine.
import { existsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../common/attempt.ts";
import { StorageError } from "../../storage/types.ts";
import { isBusy, lacksLocks, openSqlite, query, toStorageError } from "../../storage/sqlite.ts";
import type { Fact } from "./list-parser.ts";

const VERSION = 1;
/**
 * The tables of known.sqlite. `readings` has a row for each import of a list. `known` has a row for each exponent (see
 * Fact); if the row has a factor, `reading` is the import that brought it. `told` stores for each node, by its public
 * key, the last import whose factors that node has published.
 */
const SCHEMA = `
	CREATE TABLE IF NOT EXISTS readings (id INTEGER PRIMARY KEY, time INTEGER NOT NULL, name TEXT NOT NULL) STRICT;
	CREATE TABLE IF NOT EXISTS known (
		exponent INTEGER PRIMARY KEY,
		reading INTEGER NOT NULL,
		factor TEXT,
		bits INTEGER NOT NULL,
		b1 INTEGER NOT NULL,
		b2 INTEGER NOT NULL,
		composite INTEGER NOT NULL,
		ll TEXT,
		prp TEXT
	) STRICT;
	CREATE TABLE IF NOT EXISTS told (key TEXT PRIMARY KEY, reading INTEGER NOT NULL) STRICT;
	PRAGMA user_version = ${VERSION}`;
/**
 * The SQL that merges a Fact into its exponent's row. It never removes what is known: it keeps the highest bounds, and
 * the first factor and residues.
 */
const UPSERT = `INSERT INTO known VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET
	reading = iif(factor IS NULL AND excluded.factor IS NOT NULL, excluded.reading, reading), factor = coalesce(factor, excluded.factor),
	bits = max(bits, excluded.bits), b1 = max(b1, excluded.b1), b2 = max(b2, excluded.b2),
	composite = max(composite, excluded.composite), ll = coalesce(ll, excluded.ll), prp = coalesce(prp, excluded.prp)`;
/**
 * How long to wait for a locked database. The wait is short, because a node must not block while a long list is being
 * imported.
 */
const BUSY_TIMEOUT_MS = 20;
/** How long to wait, without blocking, for the import of another process. */
const MAX_WAIT_MS = 600_000;
const RETRY_MS = 100;

/** The factoring and testing that the imported lists report for an exponent. None of it has been verified. */
export interface ReportedWork {
	/**
	 * Trial factoring has covered all factors below 2^bits, and P-1 was run with the bounds b1 and b2. 0 means not done.
	 */
	readonly bits: number;
	readonly b1: number;
	readonly b2: number;
	/** The residues of the Lucas-Lehmer test (`ll`) and the PRP test (`prp`), as 16 upper-case hex digits. */
	readonly ll: string | null;
	readonly prp: string | null;
}

/**
 * The database of factors and test results imported from GIMPS's lists. Unless noted otherwise, methods throw SQLite's
 * own errors.
 */
export class KnownStore {
	readonly #path: string;
	readonly #database: DatabaseSync;
	readonly #reported: StatementSync;
	readonly #inode: bigint | undefined;

	/**
	 * Opens or creates the database in a data folder. Throws StorageError if it is damaged or was made by a later
	 * version.
	 */
	constructor(dataDir: string) {
		this.#path = pathIn(dataDir);

		let opened: DatabaseSync | undefined;
		try {
			this.#database = opened = openSqlite(this.#path, { timeout: BUSY_TIMEOUT_MS });
			this.#database.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL");

			const [version] = query<[number]>(this.#database, "PRAGMA user_version")[0]!;
			if (version > VERSION) {
				throw new StorageError("newer", `${this.#path} was created by a later version of gimps-node`);
			}

			if (version === 0) this.#database.exec(`BEGIN IMMEDIATE; ${SCHEMA}; COMMIT`);
			this.#inode = inodeOf(this.#path);
			this.#reported = this.#database.prepare("SELECT bits, b1, b2, ll, prp FROM known WHERE exponent = ?");
		} catch (error) {
			opened?.close();
			throw Object.assign(toStorageError(error, this.#path), { cause: error });
		}
	}

	/** Like the constructor, but waits while another process is creating the database. */
	static open(dataDir: string): Promise<KnownStore> {
		return whenUnlocked(dataDir, () => new KnownStore(dataDir));
	}

	static existsIn(dataDir: string): boolean {
		return existsSync(pathIn(dataDir));
	}

	/** Whether the database file has been deleted or replaced since it was opened. */
	get isDeleted(): boolean {
		return inodeOf(this.#path) !== this.#inode;
	}

	/**
	 * Imports a list in one transaction, after any other import. Throws StorageError if the database is damaged or unusable. `time` is in
	 * Unix seconds.
	 */
	async add(name: string, time: number, facts: AsyncIterable<Fact> | Iterable<Fact>): Promise<void> {
		try {
			await whenUnlocked(dirname(this.#path), () => this.#database.exec("BEGIN IMMEDIATE"));
			const [importId] = query<[number]>(
				this.#database,
				"INSERT INTO readings (time, name) VALUES (?, ?) RETURNING id",
				time,
				name,
			)[0]!;
			const upsert = this.#database.prepare(UPSERT);
			for await (const {
				exponent,
				factor = null,
				bits = 0,
				b1 = 0,
				b2 = 0,
				isComposite = false,
				kind,
				res64 = null,
			} of facts) {
				const [ll, prp] = [kind === "LL" ? res64 : null, kind === "PRP" ? res64 : null];
				upsert.run(exponent, importId, factor, bits, b1, b2, Number(isComposite), ll, prp);
			}
			this.#database.exec("COMMIT");
		} catch (error) {
			if (this.#database.isTransaction) this.#database.exec("ROLLBACK");
			throw toStorageError(error, this.#path);
		}
	}

	/** The number of the latest import; 0 if there is none. */
	get latestImport(): number {
		return query<[number]>(this.#database, "SELECT coalesce(max(id), 0) FROM readings")[0]![0];
	}

	/** The name and time of each import, oldest first. */
	imports(): { readonly name: string; readonly time: number }[] {
		const rows = query<[string, number]>(this.#database, "SELECT name, time FROM readings ORDER BY id");
		return rows.map(([name, time]) => ({ name, time }));
	}

	/** Returns up to `limit` factors that were imported after `afterImport`, in ascending order of their exponents. */
	factors(afterImport: number, aboveExponent: number, limit: number): Required<Pick<Fact, "exponent" | "factor">>[] {
		const sql =
			"SELECT exponent, factor FROM known WHERE exponent > ? AND reading > ? AND factor IS NOT NULL ORDER BY exponent LIMIT ?";
		const rows = query<[number, string]>(this.#database, sql, aboveExponent, afterImport, limit);
		return rows.map(([exponent, factor]) => ({ exponent, factor }));
	}

	/** Returns up to `limit` exponents whose Mersenne numbers are reported to be composite, in ascending order. */
	composites(aboveExponent: number, to: number, limit: number): number[] {
		const sql =
			"SELECT exponent FROM known WHERE exponent > ? AND exponent <= ? AND (composite = 1 OR factor IS NOT NULL) ORDER BY exponent LIMIT ?";
		return query<[number]>(this.#database, sql, aboveExponent, to, limit).map(([exponent]) => exponent);
	}

	/**
	 * Counts the exponents in a range that have a factor, that are marked as composite, and that have been searched for
	 * factors.
	 */
	counts(from: number, to: number): { readonly factors: number; readonly tests: number; readonly bounds: number } {
		const sql = `SELECT count(factor), count(*) FILTER (WHERE composite = 1), count(*) FILTER (WHERE bits + b1 > 0)
			FROM known WHERE exponent BETWEEN ? AND ?`;
		const [factors, tests, bounds] = query<[number, number, number]>(this.#database, sql, from, to)[0]!;
		return { factors, tests, bounds };
	}

	/** What is known about up to `limit` exponents of a range, in the form that add() takes. */
	facts(from: number, to: number, limit: number): Fact[] {
		const sql = "SELECT * FROM known WHERE exponent BETWEEN ? AND ? ORDER BY exponent LIMIT ?";
		type Row = ReportedWork & { exponent: number; factor: string | null; composite: number };
		const rows = this.#database.prepare(sql).all(from, to, limit) as unknown as Row[];
		return rows.flatMap(({ exponent, factor, bits, b1, b2, composite, ll, prp }) => {
			const facts: Fact[] = [
				{ exponent, bits, b1, b2, ...(factor !== null && { factor }), ...(composite === 1 && { isComposite: true }) },
			];
			if (ll !== null) facts.push({ exponent, kind: "LL", res64: ll });
			if (prp !== null) facts.push({ exponent, kind: "PRP", res64: prp });
			return facts;
		});
	}

	reported(exponent: number): ReportedWork | undefined {
		return this.#reported.get(exponent) as ReportedWork | undefined;
	}

	/**
	 * Takes the lock that lets one node at a time publish imported factors, or returns null if another node holds it. The
	 * lock is a transaction in an empty database; dispose of the returned object to release it.
	 */
	lockPublishing(): Disposable | null {
		const lock = openSqlite(`${this.#path}.turn`);
		try {
			lock.exec("PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE");
			return lock;
		} catch (error) {
			lock.close();
			if (isBusy(error)) return null;
			throw error;
		}
	}

	/** The latest import whose factors the node with this public key has published, or has received from other nodes. */
	lastImportPublishedBy(key: string): number {
		return query<[number]>(this.#database, "SELECT reading FROM told WHERE key = ?", key)[0]?.[0] ?? 0;
	}

	/**
	 * Records that the node with this public key has published the factors of all imports up to `latestImport`. Does
	 * nothing if an import has locked the database. The node then checks the same factors again later, and finds that
	 * they are already published.
	 */
	markPublished(key: string, latestImport: number): void {
		attempt(() => query(this.#database, "INSERT OR REPLACE INTO told VALUES (?, ?)", key, latestImport), [], isBusy);
	}

	close(): void {
		if (this.#database.isOpen) this.#database.close();
	}
}

/** Repeats the action while another process has locked the database, as when members join at the same moment. */
async function whenUnlocked<T>(dataDir: string, action: () => T): Promise<T> {
	const deadline = performance.now() + MAX_WAIT_MS;
	for (;;) {
		try {
			return action();
		} catch (error) {
			const isLocked = isBusy(error) || isBusy((error as Error).cause);
			if (!isLocked || performance.now() > deadline || lacksLocks(dataDir)) throw error;
		}
		await sleep(RETRY_MS);
	}
}

function pathIn(dataDir: string): string {
	return join(dataDir, "known.sqlite");
}

function inodeOf(path: string): bigint | undefined {
	return statSync(path, { bigint: true, throwIfNoEntry: false })?.ino;
}
