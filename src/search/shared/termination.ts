// Detects the end of a shared search with an upper bound, and decides when this node may exit. If it left too early, its last results could be lost. So for
// up to a minute it waits until it is idle, no other node holds a lease (a reservation of exponents), and each peer in the search has been sent, or already has,
// this node's whole journal (the signed log of its results). So that the others can exit too, it gives up its lease and confirms what it has received.
import { event, type SharedEventOutput } from "./events.ts";
import type { SharedSearch } from "./shared-search.ts";

/** Once every exponent is resolved, a node waits at most this long for the others. */
const EXIT_TIMEOUT_MS = 60_000;

export class Termination {
	readonly #search: SharedSearch;
	/** Since when no exponent has needed a test; null while one does. */
	#resolvedSince: number | null = null;
	#isReported = false;

	constructor(search: SharedSearch) {
		this.#search = search;
	}

	get isFinished(): boolean {
		return this.#isRangeResolved && this.#search.journals.writer.pendingCount === 0;
	}

	get #isRangeResolved(): boolean {
		return this.#search.small.isDone && this.#search.evidence.knowledge.frontier === null;
	}

	/** Called after each input, once the search is loaded. Returns the event that reports the end of the range, but only once. */
	update(now: number): SharedEventOutput[] {
		// The timeout starts even while results are unwritten. Otherwise a liar could keep this node here forever, by provoking one check after another.
		this.#resolvedSince = this.#isRangeResolved ? (this.#resolvedSince ?? now) : null;
		const { journals, options, scheduler } = this.#search;
		const { from, to } = options;
		if (this.#resolvedSince === null || to === null || !this.isFinished) return [];
		scheduler.own.releaseFinished(now);
		if (now - this.#resolvedSince < EXIT_TIMEOUT_MS) journals.announcer.onRangeResolved(now);
		if (this.#isReported) return [];
		this.#isReported = true;
		return [event("range-settled", { from, to })];
	}

	/** A node that can no longer use its key does not exit, because it first has to continue under a new one. Nor does one that is confirming its prime. */
	mayExit(now: number): boolean {
		const { journals, proofs, scheduler, tests } = this.#search;
		if (this.#resolvedSince === null || journals.isKeyUnusable) return false;
		if (scheduler.begun.isConfirmingPrime && tests.size > 0) return false;
		if (now - this.#resolvedSince >= EXIT_TIMEOUT_MS) return true;
		if (journals.writer.pendingCount > 0 || tests.size > 0 || proofs.isBusy(now) || scheduler.leases.active.size > 0) return false;
		return !journals.fetcher.isBehind && journals.isReplicated;
	}
}
