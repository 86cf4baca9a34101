// Estimates how long a primality test of 2^p - 1, which is about p squarings, takes on this machine. It starts from the
// speed of a typical machine, and learns from the progress reports and results of real tests.
import type { Certificate, FactorProgress, FactorResult, ProofVerdict, TestResult } from "../engine.ts";
import { MAX_BRIEF_EXPONENT, MAX_TRANSFORM_EXPONENT } from "../limits.ts";

/** Milliseconds per squaring for p = 1,000,000 on one typical core. This is used until something has been measured. */
const DEFAULT_MS_AT_A_MILLION = 0.1;
/** Tests of smaller exponents are too short to justify a measurement in advance. */
const MIN_MEASURED_EXPONENT = 500_000;
/**
 * A test of a smaller exponent takes at most a millisecond, so its measured time is mostly code loading and scheduling.
 * Extrapolating half a second at p = 5 would predict minutes for p = 41.
 */
const MIN_LEARNED_EXPONENT = 4_096;
/**
 * Up to MAX_BRIEF_EXPONENT, a test counts as at most this many times slower than on a typical machine. The rest of its
 * time is taken to be a wait for the CPU, which must not turn it into a long test with a reservation and a proof.
 */
const MAX_BRIEF_SLOWNESS = 50;
/** The weight of the previous value in the exponential moving average of the time per squaring. */
const OLD_WEIGHT = 0.7;

export class CostModel {
	/** Measured milliseconds per unit of squaringCost(), by octave: floor(log2(p)). */
	readonly #rates = new Map<number, number>();
	readonly #measure: ((exponent: number) => number) | undefined;
	readonly #defaultRate: number;

	/**
	 * `measure` times one squaring, in milliseconds. If it is given, it is called for large exponents that are far from
	 * all known measurements. `slowdown` multiplies the typical machine's time, until something has been measured.
	 */
	constructor({ measure, slowdown = 1 }: { measure?: (exponent: number) => number; slowdown?: number } = {}) {
		this.#defaultRate = (slowdown * DEFAULT_MS_AT_A_MILLION) / squaringCost(1_000_000);
		this.#measure = measure;
	}

	/**
	 * Learns from a progress report. Trial factoring and stage 2 of P-1 are ignored, because their steps are not
	 * squarings.
	 */
	recordProgress(progress: FactorProgress): void {
		if (progress.kind !== "TF" && progress.kind !== "P-1 stage 2") {
			this.#learn(progress.exponent, progress.msPerIteration);
		}
	}

	/**
	 * Updates the speed estimate from a finished test. Tests that found a prime are ignored, because their time may
	 * include a confirmation run. `busyShare` is the fraction of the time in which the process was not paused by
	 * `throttle`.
	 */
	recordResult(result: TestResult | Pick<FactorResult, "factor"> | ProofVerdict | Certificate, busyShare = 1): void {
		// Only results with a residue have a `kind`.
		if (!("kind" in result) || result.prime) return;

		// A long test has reported its speed here, whereas its total time may come from another device.
		const { exponent } = result;
		const ms = (busyShare * result.seconds * 1000) / result.iterations;
		const hasReported = exponent >= MIN_MEASURED_EXPONENT && this.#rates.has(Math.floor(Math.log2(exponent)));
		if (!hasReported) this.#learn(exponent, ms);
	}

	/**
	 * Estimates the time of one squaring from the nearest measured octave. This also works for exponents that can only be
	 * factored, not tested.
	 */
	msPerIteration(exponent: number): number {
		const distance = (octave: number): number => Math.abs(octave + 0.5 - Math.log2(exponent));
		const [nearest = Number.POSITIVE_INFINITY] = [...this.#rates.keys()].toSorted((a, b) => distance(a) - distance(b));
		const isMeasurable = exponent >= MIN_MEASURED_EXPONENT && exponent <= MAX_TRANSFORM_EXPONENT;
		if (distance(nearest) >= 1 && isMeasurable && this.#measure !== undefined) {
			this.#learn(exponent, this.#measure(exponent));
			return this.msPerIteration(exponent);
		}

		const maxRate = exponent <= MAX_BRIEF_EXPONENT ? MAX_BRIEF_SLOWNESS * this.#defaultRate : Number.POSITIVE_INFINITY;
		return Math.min(this.#rates.get(nearest) ?? this.#defaultRate, maxRate) * squaringCost(exponent);
	}

	testSeconds(exponent: number): number {
		return (exponent * this.msPerIteration(exponent)) / 1000;
	}

	#learn(exponent: number, msPerIteration: number): void {
		if (exponent < MIN_LEARNED_EXPONENT || !(msPerIteration > 0)) return;
		const octave = Math.floor(Math.log2(exponent));
		const rate = msPerIteration / squaringCost(exponent);
		const before = this.#rates.get(octave);
		this.#rates.set(octave, before === undefined ? rate : OLD_WEIGHT * before + (1 - OLD_WEIGHT) * rate);
	}
}

/** Estimates a test's duration on one core of a typical machine, ignoring all local measurements. */
export function typicalTestSeconds(exponent: number): number {
	return (exponent * DEFAULT_MS_AT_A_MILLION * squaringCost(exponent)) / squaringCost(1_000_000) / 1_000;
}

/** The cost of a squaring by fast Fourier transform, up to a constant factor. */
function squaringCost(exponent: number): number {
	return exponent * Math.log2(exponent);
}
