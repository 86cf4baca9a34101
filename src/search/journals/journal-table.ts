// The table of all journals (the signed logs of results, one of each key): the last batch of each, how much is stored of it, and whether its key is trusted. It
// gives each key a small number, and decides how much may be stored. The batches themselves are in the database.
import { dropOldest } from "../../common/drop-oldest.ts";
import { keyHash } from "../blocks.ts";
import { MAX_JOURNALS, EVICTION_FRACTION } from "../limits.ts";
import { type Head, headOf } from "../payloads.ts";
import type { Journal, TrustLevel } from "../shared/events.ts";

/** The most bytes stored for all untrusted keys together: a million records. */
const UNTRUSTED_BYTES = 64 * 1_048_576;
/** The most bytes stored for one untrusted key: all known factors for exponents below 200 million. */
const UNTRUSTED_BYTES_PER_KEY = 24 * 1_048_576;
/** Up to this size the journal of a trusted key may grow at any speed: a million records, for which a thousand processors need days. */
const TRUSTED_BYTES_PER_KEY = 64 * 1_048_576;
/** The same for all trusted keys together: everything that can be known about exponents below 200 million. */
const TRUSTED_BYTES = 256 * 1_048_576;
/**
 * Beyond these two sizes each journal may grow by about one batch with a single record per second. At exponents that high no machine produces more, so the
 * search can go on forever, which a fixed limit would prevent, and a faulty node still cannot fill the disk.
 */
const TRUSTED_BYTES_PER_SECOND = 256;
/** The most deleted journals that are remembered, so that their batches are not fetched again until there are more of them. */
const DELETED_JOURNALS = 16_384;

/** Only the table can change a journal. */
type Entry = { -readonly [Field in keyof Journal]: Journal[Field] } & {
	/** When the next batch of a trusted key may be added. */
	growsAt: number;
};

export class JournalTable {
	readonly #byKey = new Map<string, Entry>();
	/** By the number of the journal; undefined if it was deleted. */
	readonly #list: (Entry | undefined)[] = [];
	/** Numbers of deleted journals, to be used again. */
	readonly #free: number[] = [];
	/** A checksum of the last batches of all trusted keys, below 2^52. It is equal on nodes that trust the same keys and have the same batches. */
	sum = 0;
	/** Bytes stored for all trusted keys, and for all others. */
	#trustedBytes = 0;
	#untrustedBytes = 0;
	/** Keys of deleted journals, each with the last batch that was here; infinity if no more batches are wanted. */
	readonly #deleted = new Map<string, number>();

	constructor(ownKey: string) {
		this.setTrust(this.admit(0, ownKey)!, "trusted");
	}

	get own(): Journal {
		return this.#list[0]!;
	}

	get size(): number {
		return this.#byKey.size;
	}

	find(key: string): Journal | undefined {
		return this.#byKey.get(key);
	}

	get(number: number): Journal {
		return this.#list[number]!;
	}

	/** All journals that have batches here. */
	all(): Journal[] {
		return [...this.#byKey.values()].filter(({ seq }) => seq > 0);
	}

	heads(journals: readonly Journal[]): Head[] {
		return journals.map(({ key, seq, hash }) => headOf(key, seq, hash));
	}

	/** The journal of a key whose signature was received just now, created if there is none; undefined if the table is full. */
	admit(now: number, key: string): Journal | undefined {
		let entry = this.#byKey.get(key);
		if (entry === undefined) {
			if (this.size >= MAX_JOURNALS) return undefined;
			const number = this.#free.pop() ?? this.#list.length;
			entry = { key, number, hashOfKey: keyHash(key), seq: 0, hash: "", bytes: 0, trust: "untrusted", lastSeenAt: 0, growsAt: 0 };
			this.#byKey.set(key, entry);
			this.#list[number] = entry;
		}
		entry.lastSeenAt = now;
		return entry;
	}

	setTrust(journal: Journal, trust: TrustLevel): void {
		const sign = Number(trust === "trusted") - Number(journal.trust === "trusted");
		this.sum += sign * headSum(journal);
		this.#trustedBytes += sign * journal.bytes;
		this.#untrustedBytes -= sign * journal.bytes;
		this.#entry(journal).trust = trust;
	}

	/** A batch with this number, hash and length was added to the journal. */
	advance(now: number, journal: Journal, seq: number, hash: string, bytes: number): void {
		const entry = this.#entry(journal);
		const before = headSum(entry);
		[entry.seq, entry.hash] = [seq, hash];
		if (entry.trust === "trusted") this.sum += headSum(entry) - before;
		this.grew(now, entry, bytes);
	}

	/** This much more was stored of the journal: a batch or the proof of a fork. If much is stored already, the next batch has to wait. */
	grew(now: number, journal: Journal, bytes: number): void {
		const entry = this.#entry(journal);
		entry.bytes += bytes;
		if (journal.trust === "trusted") this.#trustedBytes += bytes;
		else this.#untrustedBytes += bytes;
		const isLarge = entry.bytes >= TRUSTED_BYTES_PER_KEY || this.#trustedBytes >= TRUSTED_BYTES;
		// The own journal grows only by own tests, and has to be fetched as a whole if it was lost.
		if (isLarge && entry !== this.own) entry.growsAt = now + (1_000 * bytes) / TRUSTED_BYTES_PER_SECOND;
		this.#deleted.delete(journal.key);
	}

	/** Whether the journal of this key may grow now. There is always room for a new key: the least useful journals are deleted for it. */
	hasRoom(now: number, key: string): boolean {
		const journal = this.#byKey.get(key);
		if (journal === undefined) return true;
		return journal.trust === "trusted" ? now >= journal.growsAt : journal.bytes < UNTRUSTED_BYTES_PER_KEY;
	}

	/** Whether to fetch the batches of this key up to the given one: there is room, and they are not the ones that were deleted. */
	wants(now: number, key: string, seq: number): boolean {
		return this.hasRoom(now, key) && seq > (this.#deleted.get(key) ?? 0);
	}

	/** Whether to fetch the proof that the key is forked. */
	wantsProof(key: string): boolean {
		return this.#deleted.get(key) !== Number.POSITIVE_INFINITY;
	}

	/** The journals to delete to make room for this much: of rejected keys first, then unconfirmed ones, and the longest unseen first. */
	crowdedOut(newKeys: number, newBytes: number, isConfirmed: (journal: Journal) => boolean): readonly Journal[] {
		const toFree = (excess: number, room: number): number => (excess <= 0 ? 0 : excess + room * EVICTION_FRACTION);
		let places = toFree(this.size + newKeys - MAX_JOURNALS, MAX_JOURNALS);
		let bytes = toFree(this.#untrustedBytes + newBytes - UNTRUSTED_BYTES, UNTRUSTED_BYTES);
		if (places === 0 && bytes === 0) return [];
		const rank = (journal: Journal): number => {
			if (journal.trust === "rejected") return 0;
			return isConfirmed(journal) ? 2 : 1;
		};
		const untrusted = [...this.#byKey.values()].filter(({ trust }) => trust !== "trusted");
		const ranked = untrusted.map((journal) => ({ journal, rank: rank(journal) }));
		ranked.sort((one, other) => one.rank - other.rank || one.journal.lastSeenAt - other.journal.lastSeenAt);
		const deleted: Journal[] = [];
		for (const { journal } of ranked) {
			if (places <= 0 && bytes <= 0) break;
			deleted.push(journal);
			places--;
			bytes -= journal.bytes;
		}
		return deleted;
	}

	/** Deletes the journal of a key that is not trusted. Its number may be given to another key. */
	delete(journal: Journal): void {
		const last = journal.trust === "rejected" ? Number.POSITIVE_INFINITY : journal.seq;
		if (last > 0) this.#deleted.set(journal.key, last);
		dropOldest(this.#deleted, DELETED_JOURNALS);
		this.#untrustedBytes -= journal.bytes;
		this.#byKey.delete(journal.key);
		this.#list[journal.number] = undefined;
		this.#free.push(journal.number);
	}

	#entry({ number }: Journal): Entry {
		return this.#list[number]!;
	}
}

/** The contribution of one journal to the checksum. It has 32 bits, so that the sum over all journals stays exact. */
function headSum({ seq, hash }: Journal): number {
	return seq === 0 ? 0 : keyHash(hash);
}
