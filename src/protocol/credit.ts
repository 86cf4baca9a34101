// Who gets the credit for a prime that several nodes claim to have found:
// 1. A signed claim beats an unsigned one.
// 2. More evidence wins. The search scores each key by what witnesses saw of its lease (search/shared/credit/).
// 3. The lower id wins. This is the only rule of the base protocol.
// That is a total order, so it does not matter which claim arrives first. The credit for the largest prime can move at
// any time. For a smaller prime it moves only within FOUND_TOGETHER_MS, or to a key with evidence (base/primes.ts).
import { dropOldest } from "../common/drop-oldest.ts";
import { isKnownMersenne } from "../common/known-primes.ts";
import type { Rules } from "./base/events.ts";
import type { Primes } from "./base/primes.ts";
import type { Evidence } from "./events.ts";
import type { Keys } from "./keys.ts";
import { MAX_CLAIMS, MIN_SHARED_EXPONENT } from "./limits.ts";
import { isSigned, Placeholder, type PrimeMessage, type SignedPrimeMessage } from "./messages/kinds.ts";

export interface Candidate {
	readonly id: number;
	/** The candidate's public key; null unless its claim is signed. */
	readonly key: string | null;
}

/** Negative if `a` is credited rather than `b`. */
function compare(exponent: number, a: Candidate, b: Candidate, evidence: Evidence | undefined): number {
	const scoreOf = ({ key }: Candidate): number => (key === null ? 0 : 1 + (evidence?.scoreOf(exponent, key) ?? 0));
	return scoreOf(b) - scoreOf(a) || a.id - b.id;
}

function candidateOf(message: PrimeMessage): Candidate {
	return { id: message.msg_originator, key: isSigned(message) ? message.msg_originator_key : null };
}

/** The rule, as the base protocol asks for it. */
export function creditRules(evidence: Evidence | undefined): Pick<Rules, "takesPrecedence" | "hasEvidence"> {
	return {
		takesPrecedence: (a, b) => compare(a.data, candidateOf(a), candidateOf(b), evidence) < 0,
		hasEvidence: (prime) => isSigned(prime) && (evidence?.scoreOf(prime.data, prime.msg_originator_key) ?? 0) > 0,
	};
}

/** Keeps signed PRIMEs, in case later evidence shows that a signer was the finder, and names each prime's finder. */
export class Credit {
	/** For each signer: one PRIME per known prime from MIN_SHARED_EXPONENT up, and the largest of its other PRIMEs. */
	readonly #signed = new Map<string, SignedPrimeMessage>();
	readonly #primes: Primes;
	readonly #keys: Keys;
	readonly #evidence: Evidence | undefined;

	constructor(primes: Primes, keys: Keys, evidence: Evidence | undefined) {
		this.#primes = primes;
		this.#keys = keys;
		this.#evidence = evidence;
	}

	/** Notes that the signature is valid, and keeps the PRIME if its signer could still be credited. */
	remember(message: SignedPrimeMessage, largestExponent = this.#primes.largest.exponent): void {
		const { msg_originator_key: key, data: exponent } = message;
		this.#keys.markValid(message);

		if (exponent >= MIN_SHARED_EXPONENT && isKnownMersenne(exponent)) this.#signed.set(`${key} ${exponent}`, message);
		else if (exponent >= Math.max(largestExponent, this.#signed.get(key)?.data ?? 0)) this.#signed.set(key, message);
		dropOldest(this.#signed, MAX_CLAIMS);
	}

	signedPrimesFor(exponent: number): SignedPrimeMessage[] {
		return [...this.#signed.values()].filter(({ data }) => data === exponent);
	}

	clear(): void {
		this.#signed.clear();
	}

	/** The credited PRIME, if it is a real one, or else the signed one that would win the credit. */
	announcementOf(exponent: number): PrimeMessage | undefined {
		const credited = this.#primes.creditedMessage(exponent);
		if (credited !== undefined && !(credited instanceof Placeholder)) return credited;

		const signed = this.signedPrimesFor(exponent);
		return signed.sort((a, b) => compare(exponent, candidateOf(a), candidateOf(b), this.#evidence))[0];
	}

	/** The finder for reports. The PRIME of a smaller prime may have been missed, so its `testers` compete too. */
	finderOf(exponent: number, testers: readonly (Candidate & { readonly key: string })[]): Candidate | undefined {
		const announcement = this.announcementOf(exponent);
		const announced = announcement && candidateOf(announcement);
		if (announced !== undefined && exponent === this.#primes.largest.exponent) return announced;

		// A node competes with an announced or trusted finder only if it claims the find. Otherwise it has merely repeated
		// the test, even if witnesses saw its lease.
		const claimants = testers.filter(({ key }) => key !== announced?.key && this.#evidence?.namesItself(exponent, key));
		const isAnnounced =
			announced && (this.#primes.isVerified(exponent) || testers.some(({ key }) => key === announced.key));
		const hasClaim = isAnnounced || claimants.some(({ key }) => this.#evidence?.hasEarnedTrust(exponent, key));

		const candidates = [...(isAnnounced ? [announced] : []), ...(hasClaim ? claimants : testers)];
		return candidates.sort((a, b) => compare(exponent, a, b, this.#evidence))[0];
	}
}
