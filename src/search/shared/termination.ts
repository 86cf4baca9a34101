// Detects the end of a shared search with an upper bound, and decides when this node may exit. If
// it left too early, its last results could be lost. So for up to a minute it waits until it is
// idle, no other node holds a lease (a reservation of exponents), and each peer in the search has
// been sent, or already has, this node's whole journal (the signed log of its results). So that the
// others can exit too, it gives up its lease and confirms what it has received.
import { event, type SharedEventOutput } from "./events.ts";
import type { PartDependencies } from "./part-dependencies.ts";

/** Once every exponent is resolved, a node waits at most this long for the others. */
const EXIT_TIMEOUT_MS = 60_000;

interface Dependencies extends Pick<PartDependencies, "journals" | "options"> {
	/** Whether no exponent of the range needs a test. */
	readonly isRangeResolved: () => boolean;
	readonly isConfirmingPrime: () => boolean;
	/**
	 * Whether a test or the check of a proof is running here, the search has yet to begin or is
	 * asleep, or another node holds a lease.
	 */
	readonly isAnybodyBusy: (now: number) => boolean;
	readonly releaseFinishedBlocks: (now: number) => void;
}

export class Termination {
	readonly #dependencies: Dependencies;
	/** Since when no exponent has needed a test; null while one does. */
	#resolvedSince: number | null = null;
	#isReported = false;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	get isFinished(): boolean {
		return this.#dependencies.isRangeResolved() && this.#dependencies.journals.writer.pendingCount === 0;
	}

	/** Meanwhile the peers could fetch nothing, so that time does not count towards the timeout. */
	onSuspended(forMs: number): void {
		if (this.#resolvedSince !== null) this.#resolvedSince += forMs;
	}

	/**
	 * Called after each input, once the search is loaded. Returns the event that reports the end of
	 * the range, but only once.
	 */
	update(now: number): SharedEventOutput[] {
		// The timeout starts even while results are unwritten. Otherwise a liar could keep this node
		// here forever, by provoking one check after another.
		this.#resolvedSince = this.#dependencies.isRangeResolved() ? (this.#resolvedSince ?? now) : null;
		const { journals, options, releaseFinishedBlocks } = this.#dependencies;
		const { from, to } = options;
		if (this.#resolvedSince === null || to === null || !this.isFinished) return [];
		releaseFinishedBlocks(now);
		if (now - this.#resolvedSince < EXIT_TIMEOUT_MS) journals.announcer.onRangeResolved(now);
		// A node without workers skips the small exponents, which may leave nothing of its range.
		if (this.#isReported || from > to) return [];
		this.#isReported = true;
		return [event("range-settled", { from, to })];
	}

	/**
	 * A node that can no longer use its key does not exit, because it first has to continue under a
	 * new one. Nor does one that is confirming its prime.
	 */
	mayExit(now: number): boolean {
		const { journals, isConfirmingPrime, isAnybodyBusy } = this.#dependencies;
		if (this.#resolvedSince === null || journals.isKeyUnusable) return false;
		if (isConfirmingPrime()) return false;
		if (now - this.#resolvedSince >= EXIT_TIMEOUT_MS) return true;
		if (journals.writer.pendingCount > 0 || isAnybodyBusy(now)) return false;
		return !journals.fetcher.isBehind && journals.isReplicated(now);
	}
}
