// A simulated database in virtual time. It survives the end of its node, loses recent writes in a crash, and can be full.
import type { Archive, ArchivedBatch, Chain } from "./archive.ts";
import type { Clock } from "../../src/simulation/clock.ts";
import type { Input, RestoredCore } from "../../src/node/events.ts";
import type { Done, Records } from "../../src/node/driver.ts";
import type { AcceptedPrime } from "../../src/protocol/base/events.ts";
import type { Want } from "../../src/search/payloads.ts";
import { MAX_BATCHES_PER_MESSAGE, FULL_RESULT_BYTES } from "../../src/search/limits.ts";
import type { HashedBatch, Batch } from "../../src/search/batch.ts";
import type { PackedRecords } from "../../src/search/knowledge/table.ts";
import type { Fork, BatchesRead } from "../../src/search/shared/events.ts";
import { findersIn, PACKED_NUMBERS, type WireRecord } from "../../src/search/record.ts";
import type { RestoredSearch, StoredLease } from "../../src/search/shared/events.ts";

const WRITE_MS = 2;
/** The time until a write that is not durable has reached the disk. */
const FLUSH_MS = 1_000;

interface Stored {
	readonly chains: Map<string, Chain>;
	readonly primes: Map<number, AcceptedPrime>;
	readonly forks: Fork[];
	lease: StoredLease | null;
	standing: { readonly known: readonly string[]; readonly wrong: readonly string[] };
}

export class SimulatedDatabase {
	readonly #clock: Clock;
	readonly #archive: Archive;
	readonly #stored: Stored = { chains: new Map(), primes: new Map(), forks: [], lease: null, standing: { known: [], wrong: [] } };
	/** Recent writes that are not durable. A crash before the time `at` undoes them. */
	readonly #unflushed: { readonly at: number; readonly batches: readonly HashedBatch[] }[] = [];
	#answer: (input: Input) => void = () => {};
	/** Whether an earlier database was lost and no peer was asked for the end of the journal yet. */
	#isLost = false;
	#unwritten: readonly WireRecord[] = [];
	isFull = false;

	constructor(clock: Clock, archive: Archive) {
		this.#clock = clock;
		this.#archive = archive;
	}

	/** Opens the database at a start of the node. `answer` receives the results. */
	open(answer: (input: Input) => void): RestoredCore {
		this.#answer = answer;
		const { primes, forks, lease, standing } = this.#stored;
		return {
			node: { primes: [...primes.values()], peers: [] },
			search: { journals: this.journals, forks: [...forks], lease, ...standing, needsRecovery: this.#isLost, unwritten: this.#unwritten },
		};
	}

	/** The stored records, as the node receives them after its start. */
	records(): PackedRecords {
		const chains = [...this.#stored.chains.values()];
		const finders = chains.flatMap((chain, key) =>
			[...batchesIn(chain)].flatMap(({ batch }) =>
				batch.records.flatMap((record) => findersIn(record) ?? []).map((found) => ({ ...found, key })),
			),
		);
		let length = 0;
		for (const chain of chains) for (const { records } of batchesIn(chain)) length += records.length;
		const rows = new Uint32Array(length * PACKED_NUMBERS);
		let at = 0;
		for (const [key, chain] of chains.entries())
			for (const { records } of batchesIn(chain))
				for (const record of records) {
					rows[at] = key;
					rows.set(record, at + 1);
					at += PACKED_NUMBERS;
				}
		return { rows, finders };
	}

	crash(): void {
		const { now } = this.#clock;
		for (const { at, batches } of this.#unflushed) if (at > now) for (const { batch } of batches) this.#undo(batch);
		this.close();
	}

	/** Closes the database in an orderly way. */
	close(): void {
		this.#unflushed.length = 0;
		this.#answer = () => {};
	}

	/** Deletes everything, as after a disk failure. */
	lose(): void {
		const { chains, primes, forks } = this.#stored;
		chains.clear();
		primes.clear();
		forks.length = 0;
		this.#stored.lease = null;
		this.#isLost = true;
		this.#unwritten = [];
	}

	batchesOf(key: string): readonly Batch[] {
		const chain = this.#stored.chains.get(key);
		return chain === undefined ? [] : Array.from(batchesIn(chain), ({ batch }) => batch);
	}

	/** A description of the stored batches, equal for equal contents. */
	get contents(): string {
		return [...this.#stored.chains]
			.map(([key, { batches, length }]) => `${key.slice(0, 6)}:${length}:${batches[length - 1]!.hash}`)
			.sort()
			.join(" ");
	}

	write(records: Records, isDurable: boolean, done: Done): void {
		const answer = this.#answer;
		this.#clock.after(WRITE_MS, () => {
			if (answer !== this.#answer) return;
			if (this.isFull) return done(new Error("no space left on device"));
			done(this.#store(records, isDurable));
		});
	}

	readBatches(id: number, wants: readonly Want[]): void {
		const answer = this.#answer;
		this.#clock.after(WRITE_MS, () => answer({ type: "batches-read", id, ...this.#read(wants) }));
	}

	/** Reads as many batches as fit into one RESULT, like the real database. */
	#read(wants: readonly Want[]): BatchesRead {
		const read: Batch[] = [];
		let bytes = 0;
		for (const [at, [key, from, batches]] of wants.entries()) {
			for (const batch of this.#batchesFrom(key, from, batches)) {
				if (bytes >= FULL_RESULT_BYTES || read.length === MAX_BATCHES_PER_MESSAGE) {
					const { seq } = batch.batch;
					return { batches: read, bytes, remaining: [[key, seq, from + batches - seq], ...wants.slice(at + 1)] };
				}
				read.push(batch.batch);
				bytes += batch.bytes;
			}
		}
		return { batches: read, bytes, remaining: [] };
	}

	#batchesFrom(key: string, from: number, batches: number): readonly ArchivedBatch[] {
		const chain = this.#stored.chains.get(key);
		return chain === undefined ? [] : chain.batches.slice(from - 1, Math.min(chain.length, from - 1 + batches));
	}

	/** The last batch and the size of each journal. */
	get journals(): RestoredSearch["journals"] {
		return [...this.#stored.chains].map(([key, { batches, length }]) => {
			const { hash, bytesSoFar } = batches[length - 1]!;
			return { key, seq: length, hash, bytes: bytesSoFar };
		});
	}

	/** Stores the records. Fails if an earlier batch of the same journal is missing; then the driver tries again. */
	#store(stored: Records, isDurable: boolean): Error | null {
		const { dropKeys = [], batches = [], primes = [], forks = [], lease, standing, isJournalRecovered, unwritten } = stored;
		for (const key of dropKeys) {
			this.#stored.chains.delete(key);
			this.#stored.forks.splice(0, Infinity, ...this.#stored.forks.filter((fork) => fork.key !== key));
		}
		for (const hashed of batches) {
			const { key, seq } = hashed.batch;
			const chain = this.#stored.chains.get(key) ?? this.#archive.emptyChain(key);
			if (seq > chain.length + 1) return new Error(`a gap in the journal of ${key}: ${seq} after ${chain.length}`);
			if (seq === chain.length + 1) this.#stored.chains.set(key, this.#archive.append(chain, hashed));
		}
		const { now } = this.#clock;
		while (this.#unflushed.length > 0 && this.#unflushed[0]!.at <= now) this.#unflushed.shift();
		if (!isDurable && batches.length > 0) this.#unflushed.push({ at: now + FLUSH_MS, batches });
		for (const { exponent, finder, message, isTested } of primes)
			this.#stored.primes.set(exponent, { exponent, finder, message, isTested });
		this.#stored.forks.push(...forks);
		if (lease !== undefined) this.#stored.lease = lease;
		if (standing !== undefined) this.#stored.standing = standing;
		if (unwritten !== undefined) this.#unwritten = [...unwritten];
		if (isJournalRecovered) this.#isLost = false;
		return null;
	}

	/** Undoes the writing of a batch and of all later ones. */
	#undo({ key, seq }: Batch): void {
		const chain = this.#stored.chains.get(key);
		if (chain === undefined) return;
		chain.length = Math.min(chain.length, seq - 1);
		if (chain.length === 0) this.#stored.chains.delete(key);
	}
}

function* batchesIn({ batches, length }: Chain): Generator<ArchivedBatch> {
	for (let index = 0; index < length; index++) yield batches[index]!;
}
