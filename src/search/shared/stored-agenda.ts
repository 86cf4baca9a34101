// The stored form of the agenda (agenda.ts). Later versions may add fields, but must still read
// these.
import type { DisputeKind } from "../knowledge/evaluation.ts";
import type { ResidueRecord } from "../record.ts";

export interface StoredAgenda {
	readonly tests: readonly BegunTest[];
	/** How much of a test this node has left to others since its last result (begun-tests.ts). */
	readonly lostShare: number;
	/** The exponents whose tests the user has dropped. */
	readonly dropped?: readonly number[] | undefined;
	readonly checks: readonly OwedCheck[];
	/** The exponents of those for which only a trusted key's proof may replace the test. */
	readonly failedProofs?: readonly number[] | undefined;
	readonly doubleChecksInARow?: number | undefined;
	/** The state of the minimum of double checks, and of the final ones (double-checks.ts). */
	readonly coveredResidues?: number | undefined;
	readonly finalChecks?: readonly number[] | undefined;
	/** Their times are stored as Unix milliseconds, as is the next one. */
	readonly disputes: readonly Dispute[];
	/** The rate limit of the checks of disputes (gate.ts). */
	readonly disputesPausedUntil?: number | undefined;
	readonly mistakes: readonly Mistake[];
	/** One entry for each exponent that several keys have reserved (reservations.ts). */
	readonly firstReserved?: readonly FirstReserved[] | undefined;
	readonly postponed?: readonly Postponement[] | undefined;
	readonly repeated?: readonly RepeatedTest[] | undefined;
	readonly witnessed?: readonly Witnessed[] | undefined;
}

/** The keys that held the lease when a prime was first announced (finders.ts). */
export interface Witnessed {
	readonly exponent: number;
	readonly keys: readonly string[];
}

/** A residue that a test of this node has reproduced (repeated-tests.ts). */
export type RepeatedTest = Pick<ResidueRecord, "exponent" | "kind" | "res64">;

export interface Postponement {
	readonly exponent: number;
	readonly until: number;
}

/** When a key first reserved an exponent: Unix milliseconds. */
export interface FirstReserved {
	readonly exponent: number;
	readonly byAny: number;
}

/** Why a result of another key is tested again; checks.ts explains each. */
export type CheckReason = "prime" | "dispute" | "untrusted" | "double-check";

export interface OwedCheck {
	readonly exponent: number;
	readonly reason: CheckReason;
}

export interface Test {
	readonly exponent: number;
	/**
	 * own-block: the exponent is part of this node's own work. confirmation: the second run of its
	 * own prime.
	 */
	readonly reason: "own-block" | "confirmation" | CheckReason;
	/** Set if the residue must be comparable with an earlier one. */
	readonly kind?: ResidueRecord["kind"] | undefined;
}

export interface BegunTest extends Test {
	/** The completed share, from 0 to 1. */
	readonly done: number;
	/** Set while the test is left to another key that says it is further. */
	readonly isLeft?: boolean | undefined;
	/** When it was first left: Unix milliseconds. */
	readonly leftAt?: number | undefined;
	/** Set once this node has answered another key's reservation with its own progress. */
	readonly hasAnswered?: boolean | undefined;
	/**
	 * Set if the user has taken the exponent over: reservations of others count only if they were
	 * written after this time, in Unix milliseconds.
	 */
	readonly ignoresUntil?: number | undefined;
	/** When the engine first failed in this test at that progress. */
	readonly firstFailure?: { readonly at: number; readonly done: number } | undefined;
}

export interface Dispute {
	readonly exponent: number;
	readonly kind: DisputeKind;
	readonly since: number;
}

export interface Mistake {
	/** The key that was retired for it. */
	readonly key: string;
	/** When it was found: Unix milliseconds. */
	readonly at: number;
}
