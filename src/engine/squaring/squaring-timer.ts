// A micro-benchmark of one squarer, an object that squares modulo 2^p - 1 (squarer.ts). tune.ts uses it to compare FFT
// variants, and squarer-source.ts to estimate how long work will take.
import { cpuSeconds } from "../host/machine.ts";
import { isNative } from "../kernel/variants.ts";
import type { Squarer } from "./squarer.ts";

const RUNS = 5;
/** WebAssembly needs a warm-up, during which V8 optimises the code. */
const WARM_UP_MS = 30;

/** Measures milliseconds per squaring. It overwrites the squarer's value. */
export class SquaringTimer {
	readonly #squarer: Squarer;
	readonly #budgetMs: number;
	readonly #totals: { wallMs: number; cpuMs: number };
	readonly #squaringsPerCall: number;
	#fastestMs = Number.POSITIVE_INFINITY;

	/**
	 * Sizes the runs so that RUNS of them take about `budgetMs`, but a run has at least two squarings. All measured time
	 * is added to `totals`, from which the caller can tell that the machine was busy.
	 */
	constructor(squarer: Squarer, budgetMs: number, totals = { wallMs: 0, cpuMs: 0 }) {
		this.#squarer = squarer;
		this.#budgetMs = budgetMs;
		this.#totals = totals;
		squarer.load(3n ** 40n);

		// The first squaring waits for the helper threads, if any, to start, so it is not timed.
		squarer.square(1);
		let latestMs = this.#time(1);
		const warmUpEnd = performance.now() + (isNative(squarer.kernel) ? 0 : WARM_UP_MS);
		while (performance.now() < warmUpEnd && latestMs < budgetMs) {
			const squaringsPerMs = Math.ceil(1 / latestMs);
			latestMs = this.#time(squaringsPerMs);
		}

		const msPerCall = budgetMs / (2 * RUNS);
		this.#squaringsPerCall = Math.max(1, Math.floor(msPerCall / latestMs));
	}

	/**
	 * Times two batches of squarings, and returns the better time per squaring. The first may find another squarer's data
	 * in the caches, and either may be a trial of a stack address that turns out slow (../transform/stack-tuner.ts).
	 */
	run(): number {
		const ms = Math.min(this.#time(this.#squaringsPerCall), this.#time(this.#squaringsPerCall));
		this.#fastestMs = Math.min(this.#fastestMs, ms);
		return ms;
	}

	/** Returns the best time of the earlier runs and of up to RUNS more. */
	fastest(): number {
		for (let runs = 1; runs <= RUNS; runs++) {
			this.run();
			// Stop early for large exponents, where even one squaring per run uses up the time budget.
			if (this.#fastestMs * runs >= this.#budgetMs) break;
		}
		return this.#fastestMs;
	}

	#time(squarings: number): number {
		const start = performance.now();
		const cpuBefore = 1_000 * cpuSeconds();
		this.#squarer.square(squarings);

		const tookMs = performance.now() - start;
		this.#totals.wallMs += tookMs;
		this.#totals.cpuMs += 1_000 * cpuSeconds() - cpuBefore;
		return tookMs / squarings;
	}
}
