// Decides when it pays to measure which kernel (build of the code) and shape (arrangement of the data) square fastest.
// tune.ts measures, and plan.ts stores the result. The defaults are almost as fast as the best choice, so measurements
// may take only 1 % of the work. They are repeated until two in a row agree.
import { type Pause, runInThread } from "../host/thread-task.ts";
import { isNative, type KernelName } from "../kernel/variants.ts";
import { supportsLength } from "./lengths.ts";
import type { PlanFile } from "./plan.ts";
import type { TrustedKernels } from "./trusted-kernels.ts";
import { tune, TUNE_MODULE } from "./tune.ts";

const TUNING_SHARE = 0.01;
/** One tuning run takes about as long as this many squarings, but at least MIN_TUNING_MS. */
const TUNING_SQUARINGS = 700;
const MIN_TUNING_MS = 100;
/** The approximate time of a squaring, per word of the transform. */
const NS_PER_WORD = 2.5;
/** One process measures a length at most this many times, even if no two results in a row agree. */
const MAX_MEASUREMENTS = 4;
/** Larger exponents are benchmarked in a worker thread, to avoid blocking the event loop. */
const MAX_EXPONENT_WITHOUT_THREAD = 100_000;
/**
 * From this length on, machine code keeps its default shape. On Zen 3 and Skylake no other shape gained more than 1 %,
 * and finding that out delayed a test by up to 80 s.
 */
const MIN_UNTUNED_LENGTH: Partial<Record<KernelName, number>> = {
	"native-256": 2 * 2 ** 20,
	"native-512": 7 * 2 ** 20,
};

export interface TuningOptions {
	readonly threads: number;
	readonly kernels: TrustedKernels;
	/** Whether the user chose the first kernel by its name. */
	readonly isNamed?: boolean;
	readonly plans: PlanFile;
}

export class TuningPolicy {
	readonly #options: TuningOptions;
	/** For each transform length: how many squarings this process was asked for, and how many tuning runs it has made. */
	readonly #counts = new Map<number, { squarings: number; measurements: number }>();

	constructor(options: TuningOptions) {
		this.#options = options;
	}

	/** Adds `squarings` to the work requested at this FFT length, and runs tune() as often as the new total justifies. */
	async prepareFor(squarings: number, exponent: number, length: number, pause: Pause): Promise<void> {
		const kernels = this.#kernelsToMeasure(length);
		if (kernels.every((kernel) => length >= (MIN_UNTUNED_LENGTH[kernel] ?? Infinity))) return;

		const { plans, threads } = this.#options;
		const counts = this.#counts.get(length) ?? { squarings: 0, measurements: 0 };
		this.#counts.set(length, counts);
		counts.squarings += squarings;

		const affordable = Math.floor(counts.squarings / squaringsPerMeasurement(length));
		while (counts.measurements < Math.min(affordable, MAX_MEASUREMENTS)) {
			const known = plans.find(length, threads);
			if (known?.isSettled === true) return;

			const options = { threads, kernels, length, known };
			const isLong = exponent > MAX_EXPONENT_WITHOUT_THREAD;
			const entry = isLong ? await runInThread(TUNE_MODULE, tune, [exponent, options], pause) : tune(exponent, options);
			// If other programs disturbed the measurement, stop tuning, and keep the earlier result if there is one.
			counts.measurements = entry.wasBusy === true ? MAX_MEASUREMENTS : counts.measurements + 1;
			if (entry.wasBusy !== true || known === undefined) await plans.add(entry);
		}
	}

	/** Returns the kernels to benchmark: only the preferred one if it is native or was chosen by the user. */
	#kernelsToMeasure(length: number): readonly KernelName[] {
		const { kernels, isNamed = false } = this.#options;
		const { first } = kernels;
		const capable = kernels.usable.filter((kernel) => supportsLength(kernel, length));
		const isFirstCertain = first !== undefined && capable.includes(first) && (isNamed || isNative(first));
		return isFirstCertain ? [first] : capable;
	}
}

/** The number of squarings that justify one measurement. */
function squaringsPerMeasurement(length: number): number {
	return Math.max(TUNING_SQUARINGS, (MIN_TUNING_MS * 1e6) / (NS_PER_WORD * length)) / TUNING_SHARE;
}
