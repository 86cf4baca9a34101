// The primes that a node knows: the largest one, the finder of each, and how far each is verified. No prime counts on a peer's claim alone.
import { type AcceptedPrime, event, type Output, type PrimeFacts, type Rules, type Verdict } from "./events.ts";
import { FOUND_TOGETHER_MS } from "./limits.ts";
import type { Prime } from "./messages.ts";

/** The finder of a verified prime: the originator of this message. at: when the prime was first accepted. */
interface Credit {
	readonly message: Prime;
	readonly at: number;
}

export class Primes {
	readonly #own: number;
	readonly #precedes: Rules["precedes"];
	readonly #emit: (output: Output) => void;
	/** The verified exponents, and whether this node tested each. It found the others in the list of known primes. */
	readonly #verified = new Map([[2, true]]);
	/** The exponents for which "prime-found" or "prime-confirmed" was reported. */
	readonly reported = new Set([2]);
	readonly #credits = new Map<number, Credit>();
	largest: Omit<AcceptedPrime, "isTested">;
	/** The largest prime that this node tested itself. Its search continues above it; primes that were only looked up do not move the search. */
	testedUpTo = 2;
	isSearching = false;

	constructor(own: number, precedes: Rules["precedes"], emit: (output: Output) => void) {
		[this.#own, this.#precedes, this.#emit] = [own, precedes, emit];
		this.largest = { exponent: 2, finder: own, message: null };
	}

	/** Starts the search for the next prime, unless it is running. */
	search(): void {
		if (!this.isSearching) this.#emit({ type: "search", above: this.testedUpTo });
		this.isSearching = true;
	}

	rest(): void {
		this.isSearching = false;
		this.#emit({ type: "stop-search" });
	}

	/** Forgets all primes but the first. Verified exponents need not be tested again. */
	forget(): void {
		this.#credits.clear();
		this.largest = { exponent: 2, finder: this.#own, message: null };
		this.testedUpTo = 2;
	}

	isVerified(exponent: number): boolean {
		return this.#verified.has(exponent);
	}

	/** The message whose originator is credited with the prime. */
	creditedBy(exponent: number): Prime | undefined {
		return this.#credits.get(exponent)?.message;
	}

	/** The search found a prime. Returns false if that search was cancelled meanwhile. */
	found(exponent: number): boolean {
		this.markVerified(exponent, true);
		const isAnswer = this.isSearching && exponent > this.testedUpTo;
		if (isAnswer) this.isSearching = false;
		return isAnswer;
	}

	/** The verdict about a claim has arrived. */
	decided(now: number, claim: Prime, verdict: Verdict): void {
		const { data: exponent, msg_originator: originator } = claim;
		if (verdict === "composite" || verdict === "unverified")
			return this.#emit(event(verdict === "composite" ? "claim-refuted" : "claim-unverified", { exponent, originator }));
		this.markVerified(exponent, verdict === "prime");
		this.accept(now, claim);
	}

	/** Accepts a PRIME, this node's own or a peer's, whose exponent is verified. */
	accept(now: number, message: Prime): void {
		const { data: exponent, msg_originator: finder } = message;
		const known = this.#credits.get(exponent);
		const isLarger = exponent > this.largest.exponent;
		const isTested = this.#verified.get(exponent) === true;
		// Every node knows 2^2 - 1. PRIMEs of it only introduce nodes, or are test broadcasts.
		const isCredited = exponent !== 2 && (known === undefined || this.#takesCredit(now, message, known));
		if (isCredited) {
			this.#credits.set(exponent, { message, at: known?.at ?? now });
			if (exponent >= this.largest.exponent) this.largest = { exponent, finder, message };
			this.#emit({ type: "record", exponent, finder, message, isTested });
		}
		if (isTested && exponent > this.testedUpTo) {
			this.testedUpTo = exponent;
			if (this.isSearching) this.#emit({ type: "search", above: exponent });
		}
		if (isCredited) this.#report(message, isLarger, known);
		if (!isTested || this.reported.has(exponent)) return;
		this.reported.add(exponent);
		this.#emit(event("prime-confirmed", { exponent, finder: this.#credits.get(exponent)!.message.msg_originator }));
	}

	/** Reports a find, a larger prime, or a changed finder. */
	#report(
		{ data: exponent, msg_originator: originator, msg_forwarder: forwarder, ttl, msg_id }: Prime,
		isLarger: boolean,
		known?: Credit,
	): void {
		const facts: PrimeFacts = { exponent, originator, forwarder, ttl, msg_id };
		if (forwarder === this.#own) {
			this.reported.add(exponent);
			this.#emit(event("prime-found", { exponent, msg_id, ttl }));
		} else if (isLarger) this.#emit(event("largest-prime", facts));
		else if (known !== undefined && known.message.msg_originator !== originator) this.#emit(event("finder-settled", facts));
	}

	/**
	 * Whether the originator of this message takes over the credit. For the largest prime this may happen at any time, since two separate parts of a network
	 * may have found it. For a smaller one only shortly after the first find.
	 */
	#takesCredit(now: number, message: Prime, known: Credit): boolean {
		const mayChange = message.data === this.largest.exponent || now - known.at < FOUND_TOGETHER_MS;
		return mayChange && this.#precedes(message, known.message);
	}

	/** isTested: this node tested the exponent itself. */
	markVerified(exponent: number, isTested: boolean): void {
		this.#verified.set(exponent, isTested || this.#verified.get(exponent) === true);
	}
}
