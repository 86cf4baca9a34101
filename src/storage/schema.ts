// Defines and migrates the tables of the node's database. docs/reference/files.md describes them for users.
//
// Each node publishes its results in a journal: an append-only chain of signed batches, identified by the node's public
// key. These are stored in the tables "journals" and "pages" (one row per batch). This file also reads the remaining
// "small tables", including "notes", which maps names to miscellaneous values.
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import { keyOfAddress } from "../common/address.ts";
import { attempt } from "../common/attempt.ts";
import { isCount, isKey } from "../common/json-values.ts";
import { fieldsOf } from "../common/loose-json.ts";
import type { StoredPeer } from "../protocol/events.ts";
import { type EncodedRecord, isEncodedRecord } from "../protocol/messages/shared.ts";
import { CHECK_REASONS } from "../search/shared/checks/checks.ts";
import type { Fork, StoredLease } from "../search/shared/events.ts";
import type { StoredState, StoredPrime } from "./types.ts";
import { query } from "./sqlite.ts";

/**
 * Migration n turns the tables of version n - 1 into those of version n. Released migrations never change.
 * - journals: `seq` and `hash` are those of the journal's last batch; `bytes` is the size of its batches and its fork.
 * - pages: `text` is the exact text that was signed, `sum` a checksum of text and signature, `low` and `high` the
 *   lowest and highest exponent.
 * - forks: two different batches that a key signed with the same number.
 * - leases: at most one row, with the exponents that this node has reserved.
 */
const MIGRATIONS = [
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

export const SCHEMA_VERSION = MIGRATIONS.length;

/** The name under which each of these parts of StoredState is stored in the table "notes". */
export const NOTES = {
	lostKey: "lost-ledger",
	givenUpKey: "given-up-key",
	standing: "standing",
	trustsAllKeys: "trusts-all-keys",
	unwritten: "unwritten",
	unwrittenTimes: "unwritten-times",
	delivered: "delivered",
	agenda: "agenda",
	peerDetails: "peer-details",
} as const;

/**
 * A row named "rejected KEY" in the table "notes" marks that public key as rejected, even if the row "standing" does
 * not list it.
 */
export const REJECTED_PREFIX = "rejected ";

/** The database's schema version; 0 if it is empty. */
export function versionOf(database: DatabaseSync): number {
	return query<[number]>(database, "PRAGMA user_version")[0]![0];
}

export function isEmpty(database: DatabaseSync): boolean {
	return query(database, "SELECT 1 FROM sqlite_schema").length === 0;
}

/**
 * Runs all missing migrations in one transaction. If the database is new, `initialSql` runs in the same transaction.
 */
export function migrate(database: DatabaseSync, initialSql: string): void {
	const version = versionOf(database);
	if (version === SCHEMA_VERSION) return;
	const rows = version === 0 ? initialSql : "";
	database.exec(
		`BEGIN IMMEDIATE; ${MIGRATIONS.slice(version).join("")} ${rows} PRAGMA user_version = ${SCHEMA_VERSION}; COMMIT`,
	);
}

/** Every column that this program reads or writes. Preparing this query fails if one of them is missing. */
const ALL_COLUMNS = `
	SELECT j.id, j.key, j.seq, j.hash, j.bytes, p.id, p.journal, p.seq, p.low, p.high, p.sum, p.sig, p.text, f.journal, f.pages,
		e.exponent, e.finder, e.message, a.address, a.id, a.last_good_at, l.id, l.value, n.name, n.text
	FROM journals j, pages p, forks f, primes e, peers a, leases l, notes n`;

/** Whether the database is empty, or has all our tables and columns. Users may add their own. */
export function hasExpectedTables(database: DatabaseSync): boolean {
	const version = versionOf(database);
	if (version === 0) return isEmpty(database);
	return version > 0 && attempt(() => database.prepare(ALL_COLUMNS) !== undefined, false);
}

/**
 * A table row. Columns are read by position, not by name, so that their data can be salvaged even if a column's name is
 * damaged.
 */
export type Row = readonly SQLOutputValue[];

type Check = (value: unknown) => boolean;

const isText: Check = (value) => typeof value === "string";
const listOf =
	(isItem: Check): Check =>
	(value) =>
		Array.isArray(value) && value.every(isItem);
const optional =
	(check: Check): Check =>
	(value) =>
		value === undefined || check(value);
const withFields =
	(checks: Readonly<Record<string, Check>>): Check =>
	(value) =>
		Object.entries(checks).every(([name, check]) => check(fieldsOf(value)[name]));

function isStoredPeer(value: unknown): boolean {
	const { address, id, contact, dht, lastSeenAt = 0 } = fieldsOf(value);
	if (typeof address !== "string" || !isCount(id) || !isCount(lastSeenAt)) return false;
	if (contact !== undefined && contact !== "none" && contact !== "indirect") return false;
	const { join, udpAddress } = fieldsOf(dht);
	return (
		dht === undefined || (isKey(keyOfAddress(address)) && isText(join) && (udpAddress === null || isText(udpAddress)))
	);
}

/**
 * Validators for stored JSON values that have no checksum, since a flipped bit often leaves valid JSON. They check the
 * fields whose corruption would make the node crash at every start, or sign a malformed batch.
 */
const SHAPES = {
	standing: withFields({ known: listOf(isText), wrong: listOf(isText) }),
	unwritten: listOf(isEncodedRecord),
	unwrittenTimes: listOf(isCount),
	delivered: withFields({ key: isText, seq: isCount }),
	agenda: withFields({
		tests: listOf(withFields({ exponent: isCount })),
		checks: listOf(
			withFields({ exponent: isCount, reason: (reason) => CHECK_REASONS.some((each) => each === reason) }),
		),
		disputes: listOf(withFields({ exponent: isCount })),
		mistakes: listOf(withFields({ key: isText })),
		finalChecks: optional(listOf(isCount)),
		repeated: optional(listOf(withFields({ exponent: isCount, res64: isText }))),
	}),
	peerDetails: listOf(isStoredPeer),
	lease: withFields({ number: isCount, cells: listOf(isCount) }),
	prime: withFields({}),
	fork: listOf(withFields({ key: isText })),
} satisfies Readonly<Record<string, Check>>;

/**
 * Reads all tables except journals and pages. If a value is not JSON of the expected shape, calls `onDamaged` with the
 * table's name, and treats the value as missing.
 */
export function readSmallTables(
	readRows: (table: string) => readonly Row[],
	onDamaged: (table: string) => void = () => {},
): Omit<StoredState, "journals"> {
	const parseJson = (table: string, text: SQLOutputValue | undefined, hasShape: Check): unknown => {
		if (typeof text !== "string") return undefined;
		const value = attempt((): unknown => JSON.parse(text), undefined);
		if (value !== undefined && hasShape(value)) return value;
		onDamaged(table);
		return undefined;
	};

	const notes = new Map(readRows("notes").map(([name, text]) => [name, String(text)]));
	const { known = [], wrong = [] } = (parseJson("notes", notes.get(NOTES.standing), SHAPES.standing) ?? {}) as Partial<
		StoredState["standing"]
	>;
	const rejected = [...notes.keys()].map(String).filter((name) => name.startsWith(REJECTED_PREFIX));
	const allWrong = new Set([...wrong, ...rejected.map((name) => name.slice(REJECTED_PREFIX.length))]);
	return {
		standing: {
			known: known.filter((key) => !allWrong.has(key)),
			wrong: [...allWrong],
			...(known.some((key) => allWrong.has(key)) && { isKnownOutdated: true }),
			...(notes.get(NOTES.trustsAllKeys) === "true" && { trustsAllKeys: true }),
		},
		unwritten: (parseJson("notes", notes.get(NOTES.unwritten), SHAPES.unwritten) ?? []) as readonly EncodedRecord[],
		unwrittenTimes: parseJson(
			"notes",
			notes.get(NOTES.unwrittenTimes),
			SHAPES.unwrittenTimes,
		) as StoredState["unwrittenTimes"],
		delivered: parseJson("notes", notes.get(NOTES.delivered), SHAPES.delivered) as StoredState["delivered"],
		agenda: parseJson("notes", notes.get(NOTES.agenda), SHAPES.agenda) as StoredState["agenda"],
		lostKey: notes.get(NOTES.lostKey) ?? "",
		givenUpKey: notes.get(NOTES.givenUpKey) ?? "",
		lease: (parseJson("leases", readRows("leases")[0]?.[1], SHAPES.lease) ?? null) as StoredLease | null,
		primes: readRows("primes").flatMap(([exponent, finder, text]) => {
			const {
				message = null,
				isTested = false,
				acceptedAt,
			} = (parseJson("primes", text, SHAPES.prime) ?? {}) as Partial<StoredPrime>;
			if (typeof exponent !== "number" || typeof finder !== "number") return [];
			return { exponent, finder, message, isTested, ...(isCount(acceptedAt) && { acceptedAt }) };
		}),
		peers: withDetails(
			readRows("peers"),
			(parseJson("notes", notes.get(NOTES.peerDetails), SHAPES.peerDetails) ?? []) as readonly StoredPeer[],
		),
		forks: readRows("forks").flatMap(([, text]) => {
			const batches = parseJson("forks", text, SHAPES.fork) as Fork["batches"] | undefined;
			return batches === undefined ? [] : { key: batches[0].key, batches };
		}),
	};
}

/**
 * Merges the rows of the table "peers" with the "peer-details" entry of the table "notes", which holds further fields
 * and the peers that have no row.
 */
function withDetails(rows: readonly Row[], details: readonly StoredPeer[]): StoredPeer[] {
	const overTcp = rows.flatMap(([address, id, seconds]) => {
		if (typeof address !== "string" || typeof id !== "number") return [];
		const lastSeenAt = Math.round(1_000 * Number(seconds));
		const peer = details.find((each) => each.address === address && each.id === id) ?? { address, id };
		return isCount(lastSeenAt) ? { ...peer, lastSeenAt } : peer;
	});
	return [...overTcp, ...details.filter((peer) => !belongsInPeersTable(peer))];
}

export function belongsInPeersTable({ contact, dht }: StoredPeer): boolean {
	return dht === undefined && contact !== "none";
}
