// The rate limiter that checks.ts applies to checks that untrusted keys can trigger. Keys cost nothing to create, so
// anybody can endlessly claim primes, contradict results or ask to be trusted. Each check blocks further checks of its
// kind for its own duration plus PAUSE_FACTOR times as long. Each kind has its own limit, so that a flood of one does
// not delay the others.
import { PAUSE_FACTOR } from "../../limits.ts";

export type MeteredKind = "prime" | "dispute" | "untrusted";

interface Charge {
	readonly kind: MeteredKind;
	/** The exponent that was checked; null if the charge was restored from an earlier run. */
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

	/** Shortens the pause that the exponent's check caused, as if that check started now and took `seconds`. */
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
