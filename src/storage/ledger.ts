// The types of the ledger, as the node's database is called: what is written, what a node finds again at its next start, and the errors.
import type { SearchChange, RestoredSearch as RememberedSearch, StoredLease } from "../search/shared/events.ts";

/** One change of the database. Fields that are left out change nothing. Batches that exist already change nothing, nor does a second proof of a fork. */
export interface Change extends SearchChange {
	/** A later prime with the same exponent replaces an earlier one. */
	readonly primes?: readonly StoredPrime[];
	/** Addresses at which nodes have answered, with their ids. Replaces the whole list. */
	readonly peers?: readonly KnownPeer[];
}

/** What the database contained when it was opened. */
export interface Remembered extends Pick<RememberedSearch, "journals" | "forks" | "unwritten"> {
	/** The node's own lease as it was last stored; null if there is none. */
	readonly lease: StoredLease | null;
	readonly primes: readonly StoredPrime[];
	readonly peers: readonly KnownPeer[];
	readonly standing: NonNullable<SearchChange["standing"]>;
	/**
	 * The node's public key, if an earlier ledger was lost: peers may have batches of the node's own journal that are missing here. Empty if nothing was
	 * lost, or the peers were asked since.
	 */
	readonly lostKey: string;
	/** A public key that this node must not use any more, because no peer knew where its journal ends; empty if there is none. */
	readonly givenUpKey: string;
}

export interface StoredPrime {
	readonly exponent: number;
	/** The id of the node that counts as its finder. */
	readonly finder: number;
	/** The PRIME message that announced it, or null. */
	readonly message: unknown;
	/** Whether this node tested it itself. */
	readonly isTested: boolean;
}

interface KnownPeer {
	readonly address: string;
	readonly id: number;
}

/**
 * in-use: another process holds the lock of the data folder. gap: an earlier batch of the journal is missing and must be stored first; only this change is
 * refused. damaged: the next opening moves the database aside. newer: a later version of the program made it. unusable: any other reason.
 */
export type LedgerErrorCode = "in-use" | "gap" | "damaged" | "newer" | "unusable";

export class LedgerError extends Error {
	override readonly name = "LedgerError";
	readonly code: LedgerErrorCode;

	/** message: one line for users, which says what would help. */
	constructor(code: LedgerErrorCode, message: string) {
		super(message);
		this.code = code;
	}
}
