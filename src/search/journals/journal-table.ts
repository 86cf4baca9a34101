// The index of all journals, whose batches are in the database. It holds each journal's last batch number and hash,
// size, and trust level. It gives each key a small number (this node's is 0), and tracks quotas.
import { dropOldest } from "../../common/drop-oldest.ts";
import { fnv1a } from "../blocks.ts";
import { EVICTION_FRACTION, MAX_JOURNALS } from "../limits.ts";
import type { Journal, TrustLevel } from "../shared/events.ts";

/**
 * The storage quota of all untrusted keys together: about a million records. It grows in proportion if the table has
 * room for more than MAX_JOURNALS.
 */
const MAX_UNTRUSTED_BYTES = 64 * 1_048_576;
/** The storage quota of one untrusted key: roughly two million imported factors. */
export const MAX_UNTRUSTED_BYTES_PER_KEY = 24 * 1_048_576;
/**
 * Up to this size the journal of a trusted key may grow at any speed: about a million records, or days of work for a
 * thousand CPUs.
 */
const UNTHROTTLED_BYTES_PER_KEY = 64 * 1_048_576;
/**
 * Up to this total size, trusted journals may grow at any speed. It holds roughly one result for every candidate
 * exponent below 200 million.
 */
const UNTHROTTLED_BYTES = 256 * 1_048_576;
/**
 * The growth limit of a trusted journal beyond UNTHROTTLED_BYTES or UNTHROTTLED_BYTES_PER_KEY: about one single-record
 * batch per second. By then the exponents are so high that no machine produces more. Unlike a fixed quota, a rate lets
 * the search continue forever, yet keeps a faulty node from filling the disk quickly.
 */
const THROTTLED_BYTES_PER_SECOND = 256;
const MAX_REMEMBERED_DELETIONS = 16_384;
/**
 * After a journal is evicted, this node waits (its size / this rate) seconds before fetching it again. Otherwise a few
 * large journals would keep evicting each other.
 */
const REFETCHED_BYTES_PER_SECOND = 1_024;

/** A journal with writable fields. Only the table changes them. */
type Entry = { -readonly [Field in keyof Journal]: Journal[Field] } & { throttledUntil: number };

export class JournalTable {
	readonly #byKey = new Map<string, Entry>();
	readonly #byNumber: (Entry | undefined)[] = [];
	/** The numbers of deleted journals, for reuse. */
	readonly #freeNumbers: number[] = [];
	/**
	 * A checksum of the last batches of all trusted keys, below 2^52. It is equal on nodes that trust the same keys and
	 * have the same batches of them.
	 */
	checksum = 0;
	#trustedBytes = 0;
	/** The total size of the journals of untrusted and rejected keys. */
	#untrustedBytes = 0;
	/**
	 * The deleted journals by key, each with its last batch number (infinity for a rejected key). A journal is fetched
	 * again only if it has grown, and not before `pausedUntil`.
	 */
	readonly #deleted = new Map<string, { readonly seq: number; readonly pausedUntil: number }>();

	/** How many journals the table can hold. */
	capacity: number;

	constructor(ownKey: string, capacity = MAX_JOURNALS) {
		this.capacity = capacity;
		this.setTrust(this.admit(0, ownKey)!, "trusted");
	}

	get own(): Journal {
		return this.get(0);
	}

	get size(): number {
		return this.#byKey.size;
	}

	find(key: string): Journal | undefined {
		return this.#byKey.get(key);
	}

	get(number: number): Journal {
		return this.#byNumber[number]!;
	}

	/** All journals that are not empty. */
	all(): Journal[] {
		return [...this.#byKey.values()].filter(({ seq }) => seq > 0);
	}

	/**
	 * Returns the key's journal, creating it if necessary; undefined if the table is full. Call this when a valid
	 * signature by the key arrives.
	 */
	admit(now: number, key: string): Journal | undefined {
		let entry = this.#byKey.get(key);
		if (entry === undefined) {
			if (this.size >= this.capacity) return undefined;
			const number = this.#freeNumbers.pop() ?? this.#byNumber.length;
			entry = {
				key,
				number,
				keyHash: fnv1a(key),
				seq: 0,
				hash: "",
				bytes: 0,
				trust: "untrusted",
				lastSeenAt: 0,
				throttledUntil: Number.NEGATIVE_INFINITY,
			};
			this.#byKey.set(key, entry);
			this.#byNumber[number] = entry;
		}

		entry.lastSeenAt = now;
		return entry;
	}

	setTrust({ number }: Journal, trust: TrustLevel): void {
		const entry = this.#byNumber[number]!;
		// +1 if the key gains trust, -1 if it loses it, otherwise 0.
		const sign = Number(trust === "trusted") - Number(entry.trust === "trusted");
		this.checksum += sign * checksumOf(entry);
		this.#trustedBytes += sign * entry.bytes;
		this.#untrustedBytes -= sign * entry.bytes;
		entry.trust = trust;
	}

	/** Makes the batch with this number and hash the last one of the journal, which has grown by `bytes`. */
	advance(now: number, { number }: Journal, seq: number, hash: string, bytes: number): void {
		const entry = this.#byNumber[number]!;
		const before = checksumOf(entry);
		entry.seq = seq;
		entry.hash = hash;
		if (entry.trust === "trusted") this.checksum += checksumOf(entry) - before;
		this.addBytes(now, entry, bytes);
	}

	/** Counts a batch or the proof of a fork towards the quotas. */
	addBytes(now: number, { number }: Journal, bytes: number): void {
		const entry = this.#byNumber[number]!;
		entry.bytes += bytes;
		if (entry.trust === "trusted") this.#trustedBytes += bytes;
		else this.#untrustedBytes += bytes;

		const isLarge = entry.bytes >= UNTHROTTLED_BYTES_PER_KEY || this.#trustedBytes >= UNTHROTTLED_BYTES;
		// This node's journal is never throttled: if it was lost, all of it must be fetched before the node can write
		// again.
		if (isLarge && entry !== this.own) {
			entry.throttledUntil = Math.max(now, entry.throttledUntil) + (1_000 * bytes) / THROTTLED_BYTES_PER_SECOND;
		}
		this.#deleted.delete(entry.key);
	}

	/**
	 * Whether the key's storage quota allows another batch now. A new key has room, because other journals can be evicted
	 * for it, unless its own journal was deleted recently.
	 */
	hasRoom(now: number, key: string): boolean {
		const journal = this.#byKey.get(key);
		if (journal === undefined || journal.seq === 0) return now >= (this.#deleted.get(key)?.pausedUntil ?? now);
		return journal.trust === "trusted" ? now >= journal.throttledUntil : journal.bytes < MAX_UNTRUSTED_BYTES_PER_KEY;
	}

	wantsBatch(now: number, key: string, seq: number): boolean {
		return this.hasRoom(now, key) && this.isNew(key, seq);
	}

	/** Whether batch `seq` is newer than anything evicted from the key's journal. Always false if `seq` is 0. */
	isNew(key: string, seq: number): boolean {
		return seq > (this.#deleted.get(key)?.seq ?? 0);
	}

	/** Whether a fork proof is worth fetching. It is not if the key is already rejected and its journal deleted. */
	wantsForkProof(key: string): boolean {
		return this.#deleted.get(key)?.seq !== Number.POSITIVE_INFINITY;
	}

	/**
	 * Chooses journals to delete to make room: rejected ones, then unconfirmed ones, then other untrusted ones. In each
	 * group, least recently seen first.
	 */
	chooseEvictions(newKeys: number, newBytes: number, isConfirmed: (journal: Journal) => boolean): readonly Journal[] {
		const toFree = (needed: number, max: number): number =>
			needed <= max ? 0 : needed - max + max * EVICTION_FRACTION;
		let keysToFree = toFree(this.size + newKeys, this.capacity);
		let bytesToFree = toFree(this.#untrustedBytes + newBytes, (MAX_UNTRUSTED_BYTES * this.capacity) / MAX_JOURNALS);
		if (keysToFree === 0 && bytesToFree === 0) return [];

		const rankOf = (journal: Journal): number => (journal.trust === "rejected" ? 0 : 1 + Number(isConfirmed(journal)));
		const evictable = [...this.#byKey.values()].filter(({ trust }) => trust !== "trusted");
		const ranked = evictable.map((journal) => ({ journal, rank: rankOf(journal) }));
		ranked.sort((a, b) => a.rank - b.rank || a.journal.lastSeenAt - b.journal.lastSeenAt);

		const chosen: Journal[] = [];
		for (const { journal } of ranked) {
			if (keysToFree <= 0 && bytesToFree <= 0) break;
			chosen.push(journal);
			keysToFree--;
			bytesToFree -= journal.bytes;
		}

		return chosen;
	}

	/** Deletes a journal, and frees its number for reuse. The caller must not pass a trusted journal. */
	delete(now: number, journal: Journal): void {
		const lastSeq = journal.trust === "rejected" ? Number.POSITIVE_INFINITY : journal.seq;
		const pausedUntil = now + (1_000 * journal.bytes) / REFETCHED_BYTES_PER_SECOND;
		if (lastSeq > 0) this.#deleted.set(journal.key, { seq: lastSeq, pausedUntil });

		dropOldest(this.#deleted, MAX_REMEMBERED_DELETIONS);
		this.#untrustedBytes -= journal.bytes;
		this.#byKey.delete(journal.key);
		this.#byNumber[journal.number] = undefined;
		this.#freeNumbers.push(journal.number);
	}
}

/** One journal's term in the checksum of all trusted journals. It has 32 bits, so that the sum stays exact. */
function checksumOf({ seq, hash }: Journal): number {
	return seq === 0 ? 0 : fnv1a(hash);
}
