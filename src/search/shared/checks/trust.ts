// Decides which keys this node trusts: a web of trust rooted in its own key. A trusted key confirms a result of another
// key by publishing the same residue for the exponent, and a key with CONFIRMATIONS_FOR_TRUST confirmed results becomes
// trusted. A key that is caught lying is rejected, and its confirmations no longer count. review.ts reports agreements
// and lies.
//
// The number of trusted keys is limited, and the limit rises with each result that this node checks itself.
import { CONFIRMATIONS_FOR_TRUST, MAX_JOURNALS } from "../../limits.ts";
import type { TrustLevel } from "../events.ts";

/** The number of this node's own key. */
export const OWN = 0;

/**
 * How many keys a node trusts before it has checked any result itself. Each check allows KEYS_PER_CHECK more, so a
 * newcomer to a network of 4,000 nodes needs 125 checks. The limit exists because keys are free and residues can be
 * copied: only a result that this node checks afterwards shows real work.
 */
export const KEYS_WITHOUT_CHECK = 16;
export const KEYS_PER_CHECK = 32;
/**
 * The largest share of the journal table that trusted keys may fill. Their journals are never deleted, so they must
 * leave room for new keys.
 */
const MAX_TRUSTED_FRACTION = 3 / 4;
/**
 * When a new residue matches those of earlier keys, the agreement is recorded with at most this many trusted keys and
 * as many untrusted ones. Otherwise the number of recorded pairs would grow quadratically.
 */
const MAX_PAIRS_PER_RESULT = 8;

export class Trust {
	#trusted = new Set([OWN]);
	readonly #rejected = new Set<number>();
	/** Keys that have enough confirmations, but exceed the current limit on trusted keys. */
	readonly #waiting = new Set<number>();
	/** The exponents for which a test of this node has confirmed an earlier result of another key. */
	readonly #checkedExponents = new Set<number>();
	/** The keys that are trusted without confirmations: this node's own, and those passed to trustUnchecked(). */
	readonly #roots = new Set([OWN]);
	/** For each pair of keys, up to CONFIRMATIONS_FOR_TRUST exponents for which both published the same residue. */
	readonly #agreements = new Map<number, Map<number, number[]>>();
	#isDirty = false;
	readonly #maxTrustedKeys: number;

	constructor(journalCapacity = MAX_JOURNALS) {
		this.#maxTrustedKeys = MAX_TRUSTED_FRACTION * journalCapacity;
	}

	/** Whether the lists of trusted and rejected keys have to be stored again. */
	get isDirty(): boolean {
		return this.#isDirty;
	}

	onStored(): void {
		this.#isDirty = false;
	}

	levelOf(key: number): TrustLevel {
		if (this.#rejected.has(key)) return "rejected";
		return this.#trusted.has(key) ? "trusted" : "untrusted";
	}

	isTrusted(key: number): boolean {
		return this.levelOf(key) === "trusted";
	}

	/**
	 * Whether this node trusts the key unconditionally, rather than because its results were confirmed. Other nodes might
	 * not trust such a key.
	 */
	isRoot(key: number): boolean {
		return this.#roots.has(key);
	}

	isRejected(key: number): boolean {
		return this.levelOf(key) === "rejected";
	}

	/** Whether the key is neither trusted nor rejected. */
	isUntrusted(key: number): boolean {
		return this.levelOf(key) === "untrusted";
	}

	get trustedKeys(): number[] {
		return [...this.#trusted].filter((key) => key !== OWN);
	}

	get rejectedKeys(): number[] {
		return [...this.#rejected];
	}

	/** How many of the key's results trusted keys have confirmed; one too few for trust if it is in `#waiting`. */
	confirmed(key: number): number {
		return this.#waiting.has(key) ? CONFIRMATIONS_FOR_TRUST - 1 : this.confirmedExponents(key).size;
	}

	/** The exponents for which trusted keys have confirmed the key's result. Stops once there are enough for trust. */
	confirmedExponents(key: number): ReadonlySet<number> {
		const confirmed = new Set<number>();
		for (const [other, exponents] of this.#agreements.get(key) ?? []) {
			if (this.isTrusted(other)) {
				for (const exponent of exponents) confirmed.add(exponent);
			}
			if (confirmed.size >= CONFIRMATIONS_FOR_TRUST) break;
		}
		return confirmed;
	}

	/** Whether a test of this node has confirmed an earlier result of another key. */
	hasChecked(exponent: number): boolean {
		return this.#checkedExponents.has(exponent);
	}

	/**
	 * Records that the key `later` has repeated the residue of the `earlier` keys, which are ascending. Returns the keys
	 * that become trusted as a result.
	 */
	addAgreements(later: number, earlier: readonly number[], exponent: number): number[] {
		const trusted = earlier.filter((key) => this.isTrusted(key)).slice(0, MAX_PAIRS_PER_RESULT);
		const untrusted = earlier.filter((key) => this.isUntrusted(key));

		// If `later` is one of the first trusted keys to publish this residue, record its agreement with every untrusted
		// key. With a limit, keys that copied the residue could crowd out the one that computed it.
		const confirmsAll = this.isTrusted(later) && trusted.length < MAX_PAIRS_PER_RESULT;
		const paired = [...trusted, ...(confirmsAll ? untrusted : untrusted.slice(0, MAX_PAIRS_PER_RESULT))];
		if (later === OWN && earlier.length > 0 && paired.length === 0) this.#checkedExponents.add(exponent);
		return paired.flatMap((key) => this.addAgreement(later, key, exponent));
	}

	addAgreement(later: number, earlier: number, exponent: number): number[] {
		const exponents = this.#agreementsOf(later).get(earlier) ?? [];
		if (exponents.length < CONFIRMATIONS_FOR_TRUST && !exponents.includes(exponent)) exponents.push(exponent);
		this.#agreementsOf(later).set(earlier, exponents);
		this.#agreementsOf(earlier).set(later, exponents);
		if (later !== OWN || this.#checkedExponents.has(exponent)) return this.#trustConfirmed([later, earlier]);

		this.#checkedExponents.add(exponent);
		return this.#trustConfirmed([earlier, ...this.#waiting]);
	}

	#agreementsOf(key: number): Map<number, number[]> {
		if (!this.#agreements.has(key)) this.#agreements.set(key, new Map());
		return this.#agreements.get(key)!;
	}

	/**
	 * Trusts those of the keys that have enough confirmations, and then, breadth first, the keys that agree with them.
	 * Returns all newly trusted keys.
	 */
	#trustConfirmed(keys: readonly number[], hasRoomFor: (key: number) => boolean = () => this.#hasRoom): number[] {
		const trusted: number[] = [];
		const queue = [...keys];
		for (const key of queue) {
			this.#waiting.delete(key);
			if (!this.isUntrusted(key) || this.confirmedExponents(key).size < CONFIRMATIONS_FOR_TRUST) continue;
			if (!hasRoomFor(key)) {
				this.#waiting.add(key);
				continue;
			}

			this.#trusted.add(key);
			this.#isDirty = true;
			trusted.push(key);
			for (const other of this.#agreementsOf(key).keys()) queue.push(other);
		}

		return trusted;
	}

	get #hasRoom(): boolean {
		const earned = KEYS_WITHOUT_CHECK + KEYS_PER_CHECK * this.#checkedExponents.size;
		return this.#trusted.size - this.#roots.size < earned && this.#trusted.size < this.#maxTrustedKeys;
	}

	/**
	 * Trusts a key without requiring confirmations, so that rejecting other keys does not affect it. Returns false if the
	 * key is already rejected, or if the limit on trusted keys is reached.
	 */
	trustUnchecked(key: number): boolean {
		this.#isDirty ||= this.isUntrusted(key);
		if (this.#trusted.size < this.#maxTrustedKeys && this.restore(key)) this.#roots.add(key);
		return this.isTrusted(key);
	}

	/**
	 * Trusts a key that was trusted before a restart. Its trust still depends on the keys that confirmed it. Returns
	 * false if it is rejected.
	 */
	restore(key: number): boolean {
		if (!this.isRejected(key)) this.#trusted.add(key);
		return this.isTrusted(key);
	}

	/**
	 * Rejects the key. If it was trusted, rebuilds the web of trust from its roots. Returns the keys that were trusted
	 * before and no longer are.
	 */
	reject(key: number): number[] {
		if (key === OWN || this.isRejected(key)) return [];

		this.#rejected.add(key);
		this.#waiting.delete(key);
		this.#isDirty = true;
		if (!this.#trusted.has(key)) return [];

		const trustedBefore = this.#trusted;
		this.#roots.delete(key);
		this.#trusted = new Set(this.#roots);
		this.#trustConfirmed([...trustedBefore], (other) => trustedBefore.has(other));
		return [...trustedBefore].filter((other) => !this.isTrusted(other));
	}

	/** Trusts as many waiting keys as the limit now allows, and returns them. */
	trustWaiting(): number[] {
		const trusted: number[] = [];
		for (const key of this.#waiting) {
			if (!this.#hasRoom) break;
			trusted.push(...this.#trustConfirmed([key]));
		}
		return trusted;
	}

	/** Removes all data about a key. The caller must not pass a trusted key. */
	forget(key: number): void {
		this.#rejected.delete(key);
		this.#waiting.delete(key);
		this.#isDirty = true;
		for (const other of this.#agreementsOf(key).keys()) this.#agreementsOf(other).delete(key);
		this.#agreements.delete(key);
	}
}
