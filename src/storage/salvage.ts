// Copies what is still intact from a damaged database into a new one, and never changes the damaged file. Each key's
// journal, a hash chain of signed batches of results, is copied up to its first missing or altered batch; the node
// fetches the rest from its peers later. The "small tables", which hold the node's other state (primes, peers, forks,
// its reserved exponents, and named values called notes), are copied as far as SQLite can read them.
import type { DatabaseSync } from "node:sqlite";
import { attempt } from "../common/attempt.ts";
import { type Batch, decoded, recordsOf } from "../search/batch.ts";
import { dividesMersenne } from "../search/exponents.ts";
import { readSmallTables, type Row } from "./schema.ts";
import { hashText } from "./signatures.ts";
import { isSqliteError, openSqlite, query, rowByRow } from "./sqlite.ts";
import { checksum, type RowChange, type Store, toBatch, toRow } from "./store.ts";
import type { StoredState } from "./types.ts";

/** The last batch of a journal. */
export interface Head {
	readonly seq: number;
	readonly hash: string;
}

const EMPTY_JOURNAL: Head = { seq: 0, hash: "" };
/** Each write to a backup waits for its disk. */
const BATCHES_PER_WRITE = 256;

/**
 * Copies the intact data of a damaged database into `target`. Returns the number of batches copied, and whether the
 * journal of `ownKey` is certainly complete, so that the node may continue it without asking its peers.
 */
export function salvage(
	damagedPath: string,
	target: Store,
	ownKey: string,
): { readonly batchCount: number; readonly isComplete: boolean } {
	const heads = new Map<string, Head>();
	const batchCount = copyBatches(damagedPath, target, heads);

	using database = openDamaged(damagedPath);
	const areNotesIntact = readUntilDamage(database, "notes").isIntact;
	const { lease, lostKey, ...values } = readValues(damagedPath);
	// write() does not accept null for the lease (the reserved exponents), so a missing one is omitted.
	target.write([{ ...values, ...(lease !== null && { lease }), durable: false, batches: [] }]);

	const journals = readUntilDamage(database, "journals");
	const isCopiedToItsEnd = ([_id, key, seq, hash]: Row): boolean => {
		const head = heads.get(String(key)) ?? EMPTY_JOURNAL;
		return head.seq === seq && head.hash === hash;
	};
	// `lostKey` equals this node's key if the node was still recovering its journal after an earlier loss.
	const hadNoEarlierLoss = lostKey !== ownKey && areNotesIntact;
	// If no row has this node's public key, the key may be corrupted in its row. Any journal could then be this node's,
	// so require all of them to be complete.
	const own = journals.rows.filter(([_id, key]) => key === ownKey);
	const isWhole = (own.length > 0 ? own : journals.rows).every(isCopiedToItsEnd);
	return { batchCount, isComplete: hadNoEarlierLoss && journals.isIntact && isWhole };
}

/**
 * Copies the intact batches that continue the journals of `target`, and returns their number. `heads` has the end of
 * each of these journals by key, and is kept up to date. `onSkipped` gets the other intact batches.
 */
export function copyBatches(
	path: string,
	target: Store,
	heads: Map<string, Head>,
	onSkipped?: (batch: Batch) => void,
): number {
	using database = openDamaged(path);
	const areNotesIntact = readUntilDamage(database, "notes").isIntact;
	const changes: RowChange[] = [];
	let batchCount = 0;
	for (const row of readableBatchRows(database)) {
		const [_id, _journal, _seq, _low, _high, sum, sig = "", text = ""] = row.map(String);
		if (checksum({ text, sig }) !== sum) continue;

		const batch = toBatch({ text, sig });
		const head = heads.get(batch.key) ?? EMPTY_JOURNAL;
		if (batch.seq !== head.seq + 1 || batch.prev !== head.hash) {
			onSkipped?.(batch);
			continue;
		}

		const hash = hashText(text);
		heads.set(batch.key, { seq: batch.seq, hash });

		// The table "notes" lists the nodes that published false factors, so stored factors normally need no new check. If
		// that table is damaged, verify the factors again to identify those nodes.
		const rejection = !areNotesIntact && hasFalseFactor(batch) && { rejectedKey: batch.key };
		changes.push({ durable: false, batches: [toRow({ batch, hash })], ...rejection });
		if (++batchCount % BATCHES_PER_WRITE === 0) target.write(changes.splice(0));
	}

	target.write(changes);
	return batchCount;
}

/** The ends of a database's journals, for copyBatches(). No batch continues one that was discarded, or has forked. */
export function headsOf(database: DatabaseSync, { journals, forks, standing }: StoredState): Map<string, Head> {
	const discarded = readUntilDamage(database, "discarded").rows.map(([key]) => String(key));
	const closed = [...discarded.filter((key) => !standing.known.includes(key)), ...forks.map(({ key }) => key)];
	const heads = new Map<string, Head>(journals.map((journal) => [journal.key, journal]));
	for (const key of closed) heads.set(key, { seq: -1, hash: "" });
	return heads;
}

/** Reads the small tables as far as they are intact. */
export function readValues(path: string): Omit<StoredState, "journals"> {
	using database = openDamaged(path);
	return readSmallTables((table) => readUntilDamage(database, table).rows);
}

function openDamaged(path: string): DatabaseSync {
	const database = openSqlite(path, { readOnly: true, defensive: false });
	// This pragma makes SQLite read the remaining part of a truncated file instead of rejecting it.
	unlessDamaged(() => database.exec("PRAGMA writable_schema = ON"));
	return database;
}

function hasFalseFactor(batch: Batch): boolean {
	return recordsOf(decoded(batch)).some(
		(record) => record.kind === "factor" && !dividesMersenne(record.exponent, record.factor),
	);
}

/** Runs a read, and returns undefined instead of throwing if SQLite reports an error. */
function unlessDamaged<Result>(read: () => Result): Result | undefined {
	return attempt(read, undefined, isSqliteError);
}

/**
 * Yields the batches (the table "pages") in the order in which they were written. Uses one query per row, so that it
 * can skip damaged regions.
 */
function* readableBatchRows(database: DatabaseSync): Generator<Row> {
	const readFrom = (id: number): Row | "end" | "damaged" => {
		const rows = unlessDamaged(() => query<Row>(database, "SELECT * FROM pages WHERE id >= ? ORDER BY id LIMIT 1", id));
		if (rows === undefined) return "damaged";
		const [row] = rows;
		if (row === undefined) return "end";
		// Treat a row with a smaller id than requested as damaged. SQLite can return one if the id is corrupt, and
		// continuing from that id would loop forever.
		return Number(row[0]) >= id ? row : "damaged";
	};

	let id = 1;
	while (id < Number.MAX_SAFE_INTEGER) {
		const row = readFrom(id);
		if (row === "end") return;
		if (row === "damaged") {
			id = nextReadableId(id, (candidate) => readFrom(candidate) !== "damaged");
		} else {
			yield row;
			id = Number(row[0]) + 1;
		}
	}
}

/**
 * Finds the end of a damaged region by exponential search: doubles the distance until an id is readable, then bisects.
 * Infinity if there is no end.
 */
function nextReadableId(damagedId: number, isReadable: (id: number) => boolean): number {
	let distance = 1;
	while (!isReadable(damagedId + distance)) {
		distance *= 2;
		if (distance >= Number.MAX_SAFE_INTEGER) return Number.POSITIVE_INFINITY;
	}

	let bad = damagedId + Math.floor(distance / 2);
	let good = damagedId + distance;
	while (good - bad > 1) {
		const middle = Math.floor((bad + good) / 2);
		if (isReadable(middle)) good = middle;
		else bad = middle;
	}

	return good;
}

function readUntilDamage(
	database: DatabaseSync,
	table: string,
): { readonly rows: readonly Row[]; readonly isIntact: boolean } {
	const rows: Row[] = [];
	const reachedEnd = unlessDamaged(() => {
		for (const row of rowByRow<Row>(database, `SELECT * FROM ${table} NOT INDEXED`)) rows.push(row);
		return true;
	});
	return { rows, isIntact: reachedEnd === true };
}
