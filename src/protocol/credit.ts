// Decides who is credited with a prime when several nodes (candidates) claim to have found it. The protocol (keys.ts)
// and the search's reports share this rule. It is a total order, so the order in which a node learns of the candidates
// does not matter.
import { isSigned, type PrimeMessage } from "./messages/kinds.ts";

export interface Candidate {
	readonly id: number;
	/** The candidate's public key; null unless its claim is signed. */
	readonly key: string | null;
}

/**
 * Compares two possible finders of a prime. Negative if `a` is credited rather than `b`: a signed claim beats an
 * unsigned one, then more evidence from the search wins (search/shared/credit/finders.ts), and then the lower id.
 */
export function compareCandidates(a: Candidate, b: Candidate, evidenceFor: (key: string) => number): number {
	const scoreOf = ({ key }: Candidate): number => (key === null ? 0 : 1 + evidenceFor(key));
	return scoreOf(b) - scoreOf(a) || a.id - b.id;
}

export function candidateOf(message: PrimeMessage): Candidate {
	return { id: message.msg_originator, key: isSigned(message) ? message.msg_originator_key : null };
}
