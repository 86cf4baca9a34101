// What the node database says at the start of a node: the state that the core resumes with, and whether the node may still use its key.
import type { RestoredCore } from "../node/events.ts";
import type { PrimeMessage } from "../protocol/messages/kinds.ts";
import { parseMessage } from "../protocol/messages/parse.ts";
import type { Retired } from "../storage/identity.ts";
import type { Ledger } from "../storage/open-ledger.ts";

/** ownKey: the public key of this node. */
export function rememberedBy({ remembered }: Ledger, ownKey: string): RestoredCore {
	const { primes, peers, standing, lostKey, ...search } = remembered;
	return {
		node: { primes: primes.map((prime) => ({ ...prime, message: primeIn(prime.message) })), peers },
		search: { ...search, ...standing, needsRecovery: lostKey === ownKey },
	};
}

/** Stored messages are parsed like those from peers. */
function primeIn(stored: unknown): PrimeMessage | null {
	const received = parseMessage(JSON.stringify(stored));
	return received.kind === "message" && received.message.msg_type === "PRIME" ? received.message : null;
}

/** Why the node must not use this key any more; null if it may. */
export function whyRetired({ remembered: { forks, givenUpKey } }: Ledger, ownKey: string): Retired | null {
	if (forks.some(({ key }) => key === ownKey)) return "forked";
	return givenUpKey === ownKey ? "given-up" : null;
}
