// What new results mean for the rest of the search. evidence.ts and review.ts collect this, and
// shared-search.ts acts on it.

interface VerifiedPrime {
	readonly exponent: number;
	/** Whether this node is to announce it as its own find. */
	readonly isFound: boolean;
	/** The key that is credited until a PRIME names the finder. */
	readonly claimant: string | undefined;
	/** Set if an earlier run has verified it, and has written what it witnessed. */
	readonly isRestored?: true;
}

export class Consequences {
	/** Exponents that need no test any more. */
	resolved: number[] = [];
	/** Exponents whose tests should not start for now. */
	readonly postponed: number[] = [];
	/** Keys that have become trusted, and keys that were rejected. */
	readonly trusted: number[] = [];
	readonly rejected: number[] = [];
	readonly primes: VerifiedPrime[] = [];
	/**
	 * How many of the results were new to this node. A fetched result counts only if there was no
	 * other to compare it with.
	 */
	newResults = 0;
	/** Set if this node's new result contradicts another key, so that a crash must not lose it. */
	isEvidence = false;
	/** An exponent for which one of this node's own residues is certainly wrong. */
	ownMistake: number | null = null;
}
