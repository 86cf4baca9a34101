// Measures how fast the search is: that of this node by its own work, and that of the others by the results that they sign.

export type Work = Readonly<Record<"tests" | "squarings", number>>;

/** at: by the clock of the node that did the work. */
type Sample = Work & { readonly at: number };
type BatchWork = Sample & { readonly key: string };

/** Interval at which sample() has to be called. */
export const SAMPLE_EVERY_MS = 5_000;
const OWN_WINDOW_MS = 60_000;
/** Longer than the time between two batches (signed batches of results) of a node, unless that is too slow to be measured. */
const OTHERS_WINDOW_MS = 300_000;
/** The rate is averaged over at least this time, also in a network that is younger. */
const OTHERS_LEAST_MS = 60_000;
/** Batches remembered from that window: one a second from some thirty nodes. In a larger network the rate that is shown is too low. */
const BATCHES = 10_000;

export class SearchRate {
	#samples: Sample[] = [];
	#batches: BatchWork[] = [];

	/** Takes the totals since the start. */
	sample(now: number, total: Work): void {
		this.#samples = [...this.#samples, { ...total, at: now }].filter(({ at }) => now - at <= OWN_WINDOW_MS);
	}

	/** A batch of another node arrived. Old ones say nothing about its present speed. */
	batch(now: number, batch: BatchWork): void {
		if (now - batch.at <= OTHERS_WINDOW_MS) this.#batches.push(batch);
		if (this.#batches.length > BATCHES) this.#batches.splice(0, BATCHES / 2);
	}

	/** What this node does per second, from its present totals. */
	own(now: number, total: Work): Work {
		const [first] = this.#samples;
		if (first === undefined || now <= first.at) return { tests: 0, squarings: 0 };
		const seconds = (now - first.at) / 1_000;
		return { tests: (total.tests - first.tests) / seconds, squarings: (total.squarings - first.squarings) / seconds };
	}

	/** What all other trusted keys do per second. */
	others(now: number, isTrusted: (key: string) => boolean): Work {
		this.#batches = this.#batches.filter(({ at }) => now - at <= OTHERS_WINDOW_MS);
		const since = Math.min(now - OTHERS_LEAST_MS, ...this.#batches.map(({ at }) => at));
		const trusted = this.#batches.filter(({ key }) => isTrusted(key));
		const rateOf = (kind: keyof Work): number => trusted.reduce((sum, batch) => sum + batch[kind], 0) / ((now - since) / 1_000);
		return { tests: rateOf("tests"), squarings: rateOf("squarings") };
	}
}
