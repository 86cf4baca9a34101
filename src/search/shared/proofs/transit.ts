// Lets a proof pass a club's relay that has no room for it. When a partner asks for such a file, the relay fetches it,
// and serves it at the partner's next attempt. It sends no receipt, because it does not keep the file.
//
// At most one file is in transit, complete or not, and it is no larger than --proof-disk. It is deleted once it has been
// sent or has waited for HOLD_MS. proof-plan.ts says when another may replace it, and proof-collector.ts downloads it.
import { dropOldest } from "../../../common/drop-oldest.ts";
import { PROOF_PIECE_BYTES, WANT_TIMEOUT_MS } from "../../limits.ts";
import type { ProofPiece } from "../../payloads.ts";
import type { ProofFetcher, SignedProof } from "./proof-fetcher.ts";
import { MAX_OFFERS, retryDelayMs } from "./proof-offers.ts";
import type { ProofPlan } from "./proof-plan.ts";

/** How long a file waits to be fetched: as long as the longest pause between two attempts. */
const HOLD_MS = retryDelayMs(Number.POSITIVE_INFINITY);

export class Transit<Offer extends SignedProof & { readonly retryAt: number }> {
	readonly #fetcher: ProofFetcher;
	readonly #plan: ProofPlan;
	/** The files that partners have asked for, and that this relay lacks, in order of the first request. */
	readonly #asked = new Set<Offer>();
	/** The file in transit, and when it is deleted. */
	#current: { readonly offer: Offer; until: number } | undefined;

	constructor(fetcher: ProofFetcher, plan: ProofPlan) {
		this.#fetcher = fetcher;
		this.#plan = plan;
	}

	/** Notes a partner's request for a piece of a file that is not stored. */
	onRequest(now: number, offer: Offer, { at, copy }: ProofPiece): void {
		if (this.#current !== undefined && this.#fetcher.isHeld(offer)) {
			const isLastPiece = at + PROOF_PIECE_BYTES >= offer.bytes;
			this.#current.until = Math.max(isLastPiece ? now : this.#current.until, now + WANT_TIMEOUT_MS);
		} else if (copy !== "spare") {
			dropOldest(this.#asked.add(offer), MAX_OFFERS);
		}
	}

	/** Deletes the file in transit if its time is up. */
	expire(now: number): void {
		if (this.#current === undefined || this.#fetcher.has(this.#current.offer.exponent)) return;
		if (now >= this.#current.until) this.#release();
	}

	/** Returns the next file to download, if the one in transit may be replaced. The caller must start that download. */
	takeNext(now: number): Offer | undefined {
		const fetcher = this.#fetcher;
		const current = this.#current?.offer;
		for (const offer of this.#asked) {
			if (fetcher.isStored(offer)) this.#asked.delete(offer);
		}

		const next = [...this.#asked].find((each) => now >= each.retryAt && this.#plan.mayPassOn(each, current));
		if (next === undefined) return undefined;

		if (next.hash !== current?.hash) this.#release();
		this.#current = { offer: next, until: now + HOLD_MS };
		return next;
	}

	/** Holds a complete download that has no room. Returns false if it is not the file in transit. */
	hold(now: number, offer: Offer): boolean {
		if (this.#current?.offer.hash !== offer.hash) return false;

		this.#asked.delete(offer);
		this.#current.until = now + HOLD_MS;
		this.#fetcher.hold(offer);
		return true;
	}

	/** Gives up on a file that no partner has delivered, unless its verification still depends on it. */
	onFailure(offer: Offer): void {
		if (!this.#plan.isUnchecked(offer)) this.#asked.delete(offer);
	}

	#release(): void {
		if (this.#current !== undefined) this.#fetcher.release(this.#current.offer);
		this.#current = undefined;
	}
}
