// Interprets what the node's database contained at the start: the state with which the node's state machine (the core)
// resumes, and whether the node may still use its key.
import type { RestoredCore } from "../search/core/events.ts";
import type { PrimeMessage } from "../protocol/messages/kinds.ts";
import { parseMessage } from "../protocol/messages/parse.ts";
import type { Retired } from "../storage/identity.ts";
import type { StoredState } from "../storage/types.ts";

/**
 * Converts the stored state into the core's initial state. `formerKeys` are the keys that the node has retired since
 * its last wrong result.
 */
export function restoreCore(stored: StoredState, ownKey: string, formerKeys: readonly string[] = []): RestoredCore {
	// `standing` lists the trusted and the rejected keys. `lostKey` is our key if an earlier database was lost: peers
	// must then send us our own results.
	const { primes, peers, standing, lostKey, ...search } = stored;
	// Treat any previously used database as a possible restored backup, which may lack the node's latest results.
	const mayBeBackup = stored.journals.length > 0 || stored.lease !== null || peers.length > 0;
	return {
		node: { primes: primes.map((prime) => ({ ...prime, message: parsePrimeMessage(prime.message) })), peers },
		search: { ...search, ...standing, needsRecovery: lostKey === ownKey, mayBeBackup, formerKeys },
	};
}

/** Validates a stored PRIME message as if a peer had sent it. Returns null if it is invalid. */
function parsePrimeMessage(stored: unknown): PrimeMessage | null {
	const received = parseMessage(JSON.stringify(stored));
	return received.kind === "message" && received.message.msg_type === "PRIME" ? received.message : null;
}

/** Why the node must not use this key any more; null if it may. */
export function whyRetired(stored: StoredState, ownKey: string): Retired | null {
	if (stored.agenda?.mistakes.some(({ key }) => key === ownKey) === true) return "mistaken";
	if (stored.forks.some(({ key }) => key === ownKey)) return "forked";
	return stored.givenUpKey === ownKey ? "given-up" : null;
}
