// The types of the node's database: what can be written to it, what a node reads from it at its next start, and the
// errors of this folder. Its main content is journals. A journal is the append-only log in which one node (identified
// by its public key) publishes its results, as a chain of signed batches.
import { UserError } from "../common/user-error.ts";
import type { StoredPeer } from "../protocol/events.ts";
import type { RestoredSearch, SearchChange } from "../search/shared/events.ts";

/**
 * The data for one atomic write. Omitted fields are left unchanged. Batches that are already stored are ignored, and
 * only the first fork (a pair of conflicting batches) is kept for each signer.
 */
export interface Change extends SearchChange {
	/** The primes to store. Each replaces any stored prime with the same exponent. */
	readonly primes?: readonly StoredPrime[];
	/** The other nodes that this one knows. Replaces the whole list. */
	readonly peers?: StoredState["peers"];
	readonly delivered?: StoredState["delivered"];
}

/** What the database contained when it was opened, apart from the batches. */
export interface StoredState extends Pick<
	RestoredSearch,
	"journals" | "forks" | "unwritten" | "unwrittenTimes" | "lease" | "agenda"
> {
	readonly primes: readonly StoredPrime[];
	readonly peers: readonly StoredPeer[];
	/** The number of the last batch of the node's own journal that a peer has confirmed as stored. */
	readonly delivered?: { readonly key: string; readonly seq: number } | undefined;
	/** The trusted keys (`known`), and those that published a false result (`wrong`). */
	readonly standing: Pick<RestoredSearch, "known" | "wrong" | "isKnownOutdated" | "trustsAllKeys">;
	/**
	 * The key that the node had when a database was lost; empty if there was no loss, or the journal has been recovered
	 * from the peers since.
	 */
	readonly lostKey: string;
	/**
	 * A public key that the node must stop using, because its database was lost and no peer could say which batch of
	 * results it had signed last. Empty if there is no such key.
	 */
	readonly givenUpKey: string;
}

export interface StoredPrime {
	readonly exponent: number;
	/** The id of the node that is credited with the prime. */
	readonly finder: number;
	/** The PRIME message that announced the prime, or null. */
	readonly message: unknown;
	/** Whether this node has tested the prime itself. */
	readonly isTested: boolean;
	/** When this node first accepted the prime, in Unix milliseconds. Missing if that is unknown. */
	readonly acceptedAt?: number | undefined;
}

export type StorageErrorCode =
	| "in-use" // Another process holds the lock of the data folder.
	| "lost" // Another host has taken the data folder over, or it or its database is gone.
	| "gap" // A batch was to be stored before its predecessor. Only this change is refused.
	| "damaged" // A node that finds this while it runs replaces the database at its next start, and salvages what it can.
	| "newer" // A later version of this program has written the database.
	| "unusable"; // Any other reason, such as a full disk.

/**
 * A problem with the data folder, the database or the key, as opposed to a bug. The message is one line for the user.
 */
export class StorageError extends UserError {
	override readonly name = "StorageError";
	readonly code: StorageErrorCode;

	constructor(code: StorageErrorCode, message: string) {
		super(message);
		this.code = code;
	}
}
