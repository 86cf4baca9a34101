// Decides which keys this node trusts. At first it trusts only its own. Another key becomes trusted once trusted keys have confirmed CONFIRMATIONS_FOR_TRUST of its
// results. A key that published a false result, or signed two different batches of its journal with one number, is never trusted again. Each node decides for
// itself.
import { CONFIRMATIONS_FOR_TRUST } from "../limits.ts";
import type { TrustLevel } from "./events.ts";

/** The number of this node's key among the journals. */
export const OWN = 0;

export class Trust {
	/** Keys that are not listed are untrusted. */
	readonly #levels = new Map<number, TrustLevel>([[OWN, "trusted"]]);
	/** Keys that were trusted before a restart. */
	readonly #remembered = new Set<number>();
	/** For each two keys, exponents for which they published the same residue; at most CONFIRMATIONS_FOR_TRUST. */
	readonly #agreed = new Map<number, Map<number, number[]>>();
	/** Whether anything has changed since the trusted and the rejected keys were last stored. */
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

	isUntrusted(key: number): boolean {
		return this.levelOf(key) === "untrusted";
	}

	/** The trusted keys, without this node's own. */
	get trustedKeys(): number[] {
		return [...this.#levels.keys()].filter((key) => key !== OWN && this.isTrusted(key));
	}

	get rejectedKeys(): number[] {
		return [...this.#levels.keys()].filter((key) => this.isRejected(key));
	}

	/** How many of the key's exponents were confirmed by trusted keys. An exponent that several keys confirm counts once. */
	confirmed(key: number): number {
		const confirmed = new Set<number>();
		for (const [other, exponents] of this.#agreed.get(key) ?? []) {
			if (this.isTrusted(other)) for (const exponent of exponents) confirmed.add(exponent);
			if (confirmed.size >= CONFIRMATIONS_FOR_TRUST) break;
		}
		return confirmed.size;
	}

	/** Two keys published the same residue of the exponent. Returns the keys that become trusted by this. */
	agreed(one: number, other: number, exponent: number): number[] {
		const exponents = this.#agreed.get(one)?.get(other) ?? [];
		if (exponents.length < CONFIRMATIONS_FOR_TRUST && !exponents.includes(exponent)) exponents.push(exponent);
		this.#setAgreed(one, other, exponents);
		this.#setAgreed(other, one, exponents);
		return [...this.#trustIfConfirmed(one), ...this.#trustIfConfirmed(other)];
	}

	#setAgreed(one: number, other: number, exponents: number[]): void {
		const agreed = this.#agreed.get(one) ?? new Map<number, number[]>();
		this.#agreed.set(one, agreed.set(other, exponents));
	}

	/** Trusts an untrusted key if enough of its results are confirmed. Keys whose results it confirms may then become trusted too. */
	#trustIfConfirmed(key: number): number[] {
		if (!this.isUntrusted(key) || this.confirmed(key) < CONFIRMATIONS_FOR_TRUST) return [];
		this.#levels.set(key, "trusted");
		this.isDirty = true;
		return [key, ...[...this.#agreed.get(key)!.keys()].flatMap((other) => this.#trustIfConfirmed(other))];
	}

	/** Trusts a key again that was trusted before a restart; false if it published a false result. */
	remember(key: number): boolean {
		if (this.isRejected(key)) return false;
		this.#remembered.add(key);
		this.#levels.set(key, "trusted");
		return true;
	}

	/** The key published a false result. Returns the keys that are no longer trusted: this one, and those that were trusted only because of it. */
	reject(key: number): number[] {
		if (key === OWN || this.isRejected(key)) return [];
		const before = this.trustedKeys;
		for (const trusted of before) this.#levels.delete(trusted);
		this.#levels.set(key, "rejected");
		this.#remembered.delete(key);
		this.isDirty = true;
		// Trusts the others again as far as they are still confirmed.
		for (const remembered of this.#remembered) this.#levels.set(remembered, "trusted");
		for (const root of [OWN, ...this.#remembered]) for (const other of this.#agreed.get(root)?.keys() ?? []) this.#trustIfConfirmed(other);
		return before.filter((other) => !this.isTrusted(other));
	}

	forget(key: number): void {
		this.#levels.delete(key);
		this.isDirty = true;
		for (const other of this.#agreed.get(key)?.keys() ?? []) this.#agreed.get(other)?.delete(key);
		this.#agreed.delete(key);
	}
}
