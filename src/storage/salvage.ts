// Recovers what is intact in a damaged database: the signed batches of each journal up to the first one that is missing, and every other row
// that SQLite can still read. Never changes the damaged database.
import type { DatabaseSync } from "node:sqlite";
import type { Batch } from "../search/batch.ts";
import { hashText } from "./signatures.ts";
import { isFromSqlite, openSqlite, query, rowByRow } from "./sqlite.ts";
import { type Row, valuesIn } from "./schema.ts";
import { sumOf, toBatch, toRow, type WriteOrder } from "./store.ts";

const BATCH_COLUMNS_BEFORE = ["id", "journal", "seq", "low", "high"].length;
type Head = Pick<Batch, "seq"> & { readonly hash: string };
const NO_BATCH: Head = { seq: 0, hash: "" };

/**
 * Passes what it finds to write() in parts, in the order in which they must be written. Returns the number of batches, and whether no journal was cut off:
 * then no peer has to be asked for the rest, unless an earlier database was lost, too.
 */
export function salvage(path: string, write: (part: WriteOrder) => void) {
	using database = openSqlite(path, { readOnly: true, defensive: false });
	const heads = new Map<string, Head>();
	let batches = 0;
	for (const row of batchRows(database)) {
		const [sum, sig, text] = row.slice(BATCH_COLUMNS_BEFORE).map(String) as [string, string, string];
		if (sumOf({ text, sig }) !== sum) continue;
		const batch = toBatch({ text, sig });
		const { seq, hash } = heads.get(batch.key) ?? NO_BATCH;
		if (batch.seq !== seq + 1 || batch.prev !== hash) continue;
		const head = { seq: batch.seq, hash: hashText(text) };
		heads.set(batch.key, head);
		write({ durable: false, batches: [toRow({ batch, hash: head.hash })] });
		batches++;
	}
	const { lease, lostKey, ...others } = valuesIn((table) => rowsOf(database, table).rows);
	write({ ...others, ...(lease !== null && { lease }), durable: false, batches: [] });
	const journals = rowsOf(database, "journals");
	const isWhole = ([, key, seq, hash]: Row): boolean => {
		const head = heads.get(String(key)) ?? NO_BATCH;
		return head.seq === seq && head.hash === hash;
	};
	return { batches, isWhole: lostKey === "" && journals.isAll && rowsOf(database, "notes").isAll && journals.rows.every(isWhole) };
}

/** Returns undefined if SQLite reports damage. */
function unlessDamaged<Result>(read: () => Result): Result | undefined {
	try {
		return read();
	} catch (error) {
		if (isFromSqlite(error)) return undefined;
		throw error;
	}
}

/** The readable rows of the table "pages", in the order in which they were written. */
function* batchRows(database: DatabaseSync): Generator<Row> {
	// With a writable schema SQLite also reads a truncated file, as far as it goes.
	unlessDamaged(() => database.exec("PRAGMA writable_schema = ON"));
	const next = "SELECT * FROM pages WHERE id >= ? ORDER BY id LIMIT 1";
	/** The next row from this id on. Null: there is none. Undefined: it is damaged. */
	const from = (id: number): Row | null | undefined => unlessDamaged(() => query<Row>(database, next, id)[0] ?? null);
	for (let id = 1; id < Number.MAX_SAFE_INTEGER;) {
		const row = from(id);
		if (row === null) return;
		if (row !== undefined) yield row;
		id = row === undefined ? afterDamage((each) => from(each) !== undefined, id) : Number(row[0]) + 1;
	}
}

/** Finds the lowest id after the damage that can be read again, by doubling steps and then a binary search. */
function afterDamage(isReadable: (id: number) => boolean, damaged: number): number {
	let step = 1;
	while (!isReadable(damaged + step)) if ((step *= 2) >= Number.MAX_SAFE_INTEGER) return step;
	let [bad, good] = [damaged + Math.floor(step / 2), damaged + step];
	while (good - bad > 1) {
		const middle = Math.floor((bad + good) / 2);
		if (isReadable(middle)) good = middle;
		else bad = middle;
	}
	return good;
}

/** Reads a table up to the first damage. isAll: whether there was none. */
function rowsOf(database: DatabaseSync, table: string): { readonly rows: readonly Row[]; readonly isAll: boolean } {
	const rows: Row[] = [];
	const isAll = unlessDamaged(() => {
		for (const row of rowByRow<Row>(database, `SELECT * FROM ${table} NOT INDEXED`)) rows.push(row);
		return true;
	});
	return { rows, isAll: isAll === true };
}
