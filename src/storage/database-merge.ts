// Adds to a node's database what another version of it has. `backup` and `restore` both use this, in opposite directions.
//
// A table has room for one history of each key. A node whose database went back in time may have signed a second one. Its
// results from the first then become unsigned results again, which it publishes in its next batch.
import type { DatabaseSync } from "node:sqlite";
import type { EncodedRecord } from "../protocol/messages/shared.ts";
import { type Batch, recordsOf } from "../search/batch.ts";
import { decodeRecord } from "../search/large-records.ts";
import { readState } from "./database.ts";
import { copyBatches, headsOf, readValues } from "./salvage.ts";
import { query, rowByRow } from "./sqlite.ts";
import { type RowChange, Store, toBatch } from "./store.ts";
import type { StoredState } from "./types.ts";

export interface Source {
	/** The other database. If it is damaged, what can be read from it is added. */
	readonly path: string;
	readonly isIntact: boolean;
	/** The node's key in its backup, if that is known. */
	readonly key: string | undefined;
	/** All keys of the node, past and present. */
	readonly ownKeys: readonly string[];
}

type Values = Omit<StoredState, "journals">;
type TimedRecord = readonly [record: EncodedRecord, time: number];

const OF_KEY = "journal = (SELECT id FROM journals WHERE key = ?)";

/** Returns whether the database lacked any batch, or any result of its own. Throws StorageError or SQLite's errors. */
export function addMissing(database: DatabaseSync, { path, isIntact, key, ownKeys }: Source): boolean {
	const [current, saved, store] = [readState(database), readValues(path), new Store(database)];
	const wrongKeys = new Set([...current.standing.wrong, ...(current.agenda?.mistakes ?? []).map((each) => each.key)]);

	const unplaced = unsignedIn(saved);
	const onSkipped = ({ key: signer, seq, sig, records, time }: Batch): void => {
		if (!ownKeys.includes(signer) || wrongKeys.has(signer)) return;
		const isStored = query(database, `SELECT 1 FROM pages WHERE ${OF_KEY} AND seq = ? AND sig = ?`, signer, seq, sig);
		if (isStored.length === 0) unplaced.push(...records.map((record) => [record, time] as const));
	};
	const heads = headsOf(database, current);
	const batchCount = copyBatches(path, store, heads, onSkipped);

	const lostResults = unplaced.length === 0 ? [] : withoutKnown(unplaced, ownRecordsIn(database, current, ownKeys));
	const unsigned = [...lostResults, ...unsignedIn(current)];
	const isLoss = batchCount > 0 || lostResults.length > 0;
	const wasReplaced = key !== undefined && [current.lostKey, current.givenUpKey].includes(key);

	const change: Partial<RowChange> = {
		primes: saved.primes.filter((prime) => !current.primes.some(({ exponent }) => exponent === prime.exponent)),
		forks: saved.forks.filter((fork) => (heads.get(fork.key)?.seq ?? 0) >= 0),
		...(lostResults.length > 0 && {
			unwritten: unsigned.map(([record]) => record),
			unwrittenTimes: unsigned.map(([, time]) => time),
		}),
		...((isLoss || wasReplaced) && lostValues(current, saved)),
		// The node now continues as from any backup: it asks its peers for later batches, but need not give up its key.
		...(wasReplaced && isIntact && saved.lostKey === "" && current.givenUpKey === "" && { isJournalRecovered: true }),
	};
	store.write([{ ...change, durable: false, batches: [] }]);
	return isLoss;
}

function unsignedIn({ unwritten, unwrittenTimes }: Values): TimedRecord[] {
	return unwritten.map((record, index) => [record, unwrittenTimes?.[index] ?? 0]);
}

function* ownRecordsIn(database: DatabaseSync, state: Values, ownKeys: readonly string[]): Generator<EncodedRecord> {
	yield* state.unwritten;
	for (const key of new Set(ownKeys)) {
		for (const [text, sig] of rowByRow<[string, string]>(
			database,
			`SELECT text, sig FROM pages WHERE ${OF_KEY}`,
			key,
		)) {
			yield* toBatch({ text, sig }).records;
		}
	}
}

/** The results for the exponents that have no known result, each with its other records, such as its proof's hash. */
function withoutKnown(records: readonly TimedRecord[], known: Iterable<EncodedRecord>): TimedRecord[] {
	const computedIn = (record: EncodedRecord): number[] =>
		recordsOf({ records: [decodeRecord(record)] })
			.filter((result) => (result.kind === "factor" ? result.isListed : result.isByProof) !== true)
			.map(({ exponent }) => exponent);

	const lost = new Set(records.flatMap(([record]) => computedIn(record)));
	for (const record of known) {
		for (const exponent of computedIn(record)) lost.delete(exponent);
	}
	return records.filter(([record]) => lost.has(decodeRecord(record)[0]));
}

/** What else a database has lost together with its batches. */
function lostValues(current: Values, saved: Values): Partial<RowChange> {
	const wrong = [...new Set([...saved.standing.wrong, ...current.standing.wrong])];
	const known = [...new Set([...saved.standing.known, ...current.standing.known])];
	return {
		primes: saved.primes,
		peers: current.peers.length > 0 ? current.peers : saved.peers,
		standing: { known: known.filter((key) => !wrong.includes(key)), wrong },
	};
}
