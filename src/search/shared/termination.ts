// The end of a search with an upper bound: when every exponent is settled, and when this node may leave.
//
// One rule: a node leaves once it has nothing left to do, nobody holds a lease, and every partner has its whole journal (the signed log of its results). Each
// node therefore gives up its lease when it sees that all is settled, and tells its partners how much it has of each journal.
import { event, type SharedEventOutput } from "./events.ts";
import type { SharedSearch } from "./shared-search.ts";

/** When a whole range is finished, a node waits at most this long for others to end their work and fetch its batches. */
const END_TIMEOUT_MS = 60_000;

export class Termination {
	readonly #search: SharedSearch;
	/** Since when every exponent is settled; null while one is open. */
	#settledAt: number | null = null;
	#isReported = false;

	constructor(search: SharedSearch) {
		this.#search = search;
	}

	/** Whether every exponent of the range is settled and this node's journal holds all its results. */
	get isSettled(): boolean {
		return this.#isRangeSettled && this.#search.journals.writer.pending === 0;
	}

	/** Results that are still to be written do not count here: false claims could add new ones without end, and the timeout would never come. */
	get #isRangeSettled(): boolean {
		const { evidence, small } = this.#search;
		return small.isDone && evidence.knowledge.isSettled;
	}

	/** Called after each input. Reports once that the range is settled. */
	update(now: number): SharedEventOutput[] {
		this.#settledAt = this.#isRangeSettled ? (this.#settledAt ?? now) : null;
		const { journals, options, scheduler } = this.#search;
		const { from, to } = options;
		if (this.#settledAt === null || to === null || !this.isSettled) return [];
		scheduler.own.releaseFinished(now);
		if (now - this.#settledAt < END_TIMEOUT_MS) journals.announcer.rangeFinished(now);
		const isReported = this.#isReported;
		this.#isReported = true;
		return isReported ? [] : [event("range-settled", { from, to })];
	}

	/** Never true once this node's key is spent: then nobody believes its results. */
	isDone(now: number): boolean {
		const { journals, proofs, scheduler, tests } = this.#search;
		if (this.#settledAt === null || journals.isKeySpent) return false;
		if (now - this.#settledAt >= END_TIMEOUT_MS) return true;
		if (journals.writer.pending > 0 || tests.size > 0 || proofs.isBusy(now) || scheduler.leases.active.size > 0) return false;
		return !journals.fetcher.isBehind && journals.isKnownToAll;
	}
}
