// Decides which keys this node trusts: a web of trust rooted in its own key. A trusted key confirms a result of another key by publishing the same residue
// for the exponent, and a key with CONFIRMATIONS_FOR_TRUST confirmed results becomes trusted. A key that is caught lying is rejected, and its confirmations
// no longer count. evidence.ts reports agreements and lies. Keys are given by the numbers of their journals (journals/journal-table.ts).
import { CONFIRMATIONS_FOR_TRUST } from "../limits.ts";
import type { TrustLevel } from "./events.ts";

/** The number of this node's own key. */
export const OWN = 0;

export class Trust {
	readonly #levels = new Map<number, TrustLevel>([[OWN, "trusted"]]);
	/** The keys that are trusted without confirmations: this node's own, and those passed to trustUnchecked(). */
	readonly #roots = new Set([OWN]);
	/** For each pair of keys, up to CONFIRMATIONS_FOR_TRUST exponents for which both published the same residue. */
	readonly #agreements = new Map<number, Map<number, number[]>>();
	/** Whether the lists of trusted and rejected keys have to be stored again. */
	isDirty = false;

	levelOf(key: number): TrustLevel {
		return this.#levels.get(key) ?? "untrusted";
	}

	isTrusted(key: number): boolean {
		return this.levelOf(key) === "trusted";
	}

	isRejected(key: number): boolean {
		return this.levelOf(key) === "rejected";
	}

	/** Neither trusted nor rejected. */
	isUntrusted(key: number): boolean {
		return this.levelOf(key) === "untrusted";
	}

	get trustedKeys(): number[] {
		return [...this.#levels.keys()].filter((key) => key !== OWN && this.isTrusted(key));
	}

	get rejectedKeys(): number[] {
		return [...this.#levels.keys()].filter((key) => this.isRejected(key));
	}

	/** For how many different exponents trusted keys have confirmed the key's result. Stops counting once there are enough. */
	confirmed(key: number): number {
		const confirmed = new Set<number>();
		for (const [other, exponents] of this.#agreements.get(key) ?? []) {
			if (this.isTrusted(other)) for (const exponent of exponents) confirmed.add(exponent);
			if (confirmed.size >= CONFIRMATIONS_FOR_TRUST) break;
		}
		return confirmed.size;
	}

	/** Records that two keys published the same residue for the exponent. Returns the keys that become trusted as a result. */
	addAgreement(a: number, b: number, exponent: number): number[] {
		const exponents = this.#agreementsOf(a).get(b) ?? [];
		if (exponents.length < CONFIRMATIONS_FOR_TRUST && !exponents.includes(exponent)) exponents.push(exponent);
		this.#agreementsOf(a).set(b, exponents);
		this.#agreementsOf(b).set(a, exponents);
		return [...this.#trustIfConfirmed(a), ...this.#trustIfConfirmed(b)];
	}

	#agreementsOf(key: number): Map<number, number[]> {
		if (!this.#agreements.has(key)) this.#agreements.set(key, new Map());
		return this.#agreements.get(key)!;
	}

	/** Trusts the key if it has enough confirmations, and then, recursively, the keys that agree with it. Returns all newly trusted keys. */
	#trustIfConfirmed(key: number): number[] {
		if (!this.isUntrusted(key) || this.confirmed(key) < CONFIRMATIONS_FOR_TRUST) return [];
		this.#levels.set(key, "trusted");
		this.isDirty = true;
		return [key, ...[...this.#agreementsOf(key).keys()].flatMap((other) => this.#trustIfConfirmed(other))];
	}

	/** Trusts a key without confirmations, for example because it was trusted before a restart. Returns false if it is rejected. */
	trustUnchecked(key: number): boolean {
		if (this.isRejected(key)) return false;
		this.#roots.add(key);
		this.#levels.set(key, "trusted");
		return true;
	}

	/** Rejects the key, and rebuilds the web of trust from its roots. Returns the keys that were trusted before and no longer are. */
	reject(key: number): number[] {
		if (key === OWN || this.isRejected(key)) return [];
		const trustedBefore = this.trustedKeys;
		for (const other of trustedBefore) this.#levels.delete(other);
		this.#levels.set(key, "rejected");
		this.#roots.delete(key);
		this.isDirty = true;
		for (const root of this.#roots) this.#levels.set(root, "trusted");
		for (const root of this.#roots) for (const other of this.#agreementsOf(root).keys()) this.#trustIfConfirmed(other);
		return trustedBefore.filter((other) => !this.isTrusted(other));
	}

	forget(key: number): void {
		this.#levels.delete(key);
		this.isDirty = true;
		for (const other of this.#agreementsOf(key).keys()) this.#agreementsOf(other).delete(key);
		this.#agreements.delete(key);
	}
}
