// Measures the speed of the search for GET /state, over sliding windows. This node's speed comes from samples of its
// own counters. The speed of other nodes is estimated from the signed batches of results that arrive from them.

export type Work = Readonly<Record<"tests" | "squarings", number>>;

/** An amount of work with a timestamp. `at` is in milliseconds, on the clock of the node that did the work. */
type TimedWork = Work & { readonly at: number };
type BatchWork = TimedWork & { readonly key: string };

/** How often sample() has to be called. */
export const SAMPLE_INTERVAL_MS = 5_000;
const OWN_WINDOW_MS = 60_000;
/**
 * The longest period over which other nodes' speed is averaged. Any node that is fast enough to matter publishes
 * results more often than this.
 */
const MAX_OTHERS_WINDOW_MS = 300_000;
/** The shortest period over which other nodes' speed is averaged, even if all their results are more recent. */
const MIN_OTHERS_WINDOW_MS = 60_000;
/**
 * How many result batches are kept for the speed estimate: enough for one batch a second from about thirty nodes. When
 * the limit is exceeded, the older half is dropped.
 */
const MAX_BATCHES = 10_000;

export class SearchRate {
	#samples: TimedWork[] = [];
	#batches: BatchWork[] = [];

	/** Records a speed sample. `total` is this node's work since its start. */
	sample(now: number, total: Work): void {
		this.#samples = [...this.#samples, { ...total, at: now }].filter(({ at }) => now - at <= OWN_WINDOW_MS);
	}

	/** Adds a batch from another node, unless it is too old to say anything about that node's current speed. */
	addBatch(now: number, batch: BatchWork): void {
		if (now - batch.at <= MAX_OTHERS_WINDOW_MS) this.#batches.push({ ...batch, at: Math.min(now, batch.at) });
		if (this.#batches.length > MAX_BATCHES) this.#batches.splice(0, MAX_BATCHES / 2);
	}

	/** This node's work per second. */
	ownRate(now: number, total: Work): Work {
		const [oldest] = this.#samples;
		if (oldest === undefined || now <= oldest.at) return { tests: 0, squarings: 0 };
		const seconds = (now - oldest.at) / 1_000;
		return { tests: (total.tests - oldest.tests) / seconds, squarings: (total.squarings - oldest.squarings) / seconds };
	}

	/** The work per second of all other nodes whose keys are trusted. */
	othersRate(now: number, isTrusted: (key: string) => boolean): Work {
		this.#batches = this.#batches.filter(({ at }) => now - at <= MAX_OTHERS_WINDOW_MS);
		const seconds = Math.max(MIN_OTHERS_WINDOW_MS, ...this.#batches.map(({ at }) => now - at)) / 1_000;
		const trusted = this.#batches.filter(({ key }) => isTrusted(key));
		const rateOf = (kind: keyof Work): number => trusted.reduce((sum, batch) => sum + batch[kind], 0) / seconds;
		return { tests: rateOf("tests"), squarings: rateOf("squarings") };
	}
}
