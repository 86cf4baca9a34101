// Meters the work that strangers can cause. Keys cost nothing, so anybody can claim primes,
// contradict results or ask to be trusted without end. Each such check closes the gate to its kind
// for its duration plus PAUSE_FACTOR times as long. The kinds are metered separately, so that a
// flood of one does not hold up the others.
import { PAUSE_FACTOR } from "../../limits.ts";

export type MeteredKind = "prime" | "dispute" | "untrusted";

interface Charge {
	readonly kind: MeteredKind;
	/** Null for a charge of an earlier run. */
	readonly exponent: number | null;
	until: number;
}

export class Gate {
	#charges: Charge[] = [];

	isOpen(now: number, kind: MeteredKind): boolean {
		return now >= this.opensAt(kind);
	}

	opensAt(kind: MeteredKind): number {
		return Math.max(...this.#charges.filter((charge) => charge.kind === kind).map(({ until }) => until));
	}

	charge(now: number, kind: MeteredKind, exponent: number, seconds: number): void {
		this.#charges = this.#charges.filter(({ until }) => now < until);
		this.#charges.push({ kind, exponent, until: now + closedMs(seconds) });
	}

	/** Reduces the charge for the exponent to that of a check of this many seconds, starting now. */
	refund(now: number, kind: MeteredKind, exponent: number | null, seconds: number): void {
		for (const charge of this.#charges) {
			const isMeant = charge.kind === kind && (charge.exponent === exponent || charge.exponent === null);
			if (isMeant) charge.until = Math.min(charge.until, now + closedMs(seconds));
		}
	}

	restore(kind: MeteredKind, until: number): void {
		this.#charges.push({ kind, exponent: null, until });
	}
}

function closedMs(seconds: number): number {
	return (1 + PAUSE_FACTOR) * seconds * 1_000;
}
