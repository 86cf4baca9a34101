// Finds the fastest way to square modulo 2^p - 1 on this machine, by timing the candidates: each
// kernel (build of the Fourier transform) with each of a few shapes (arrangements of its data).
// plan.ts stores the results.
import { cpuSeconds } from "../host/machine.ts";
import { isNative, type KernelName } from "../kernel/variants.ts";
import { availableKernels } from "./kernels.ts";
import { supportedLength, lengthFor } from "./lengths.ts";
import { candidateShapes, usefulThreads } from "./default-shape.ts";
import { isSameShape } from "../transform/shape.ts";
import type { PlanEntry } from "./plan.ts";
import type { Squarer } from "./squarer.ts";
import { TransformSquarer } from "./transform-squarer.ts";

/** The URL of this module, for runInThread(). */
export const TUNE_MODULE: string = import.meta.url;

interface TuneOptions {
	readonly threads?: number;
	readonly kernels?: readonly KernelName[];
	/**
	 * Milliseconds of measurement for each candidate, not including the warm-up. At least one
	 * squaring is timed. Default: 20.
	 */
	readonly msPerCandidate?: number;
	/** The result of the previous measurement, if any. */
	readonly known?: PlanEntry | undefined;
}

/**
 * Once a shape of another kernel is this many times slower than the best so far, the rest of that
 * kernel's shapes are skipped.
 */
const HOPELESS_RATIO = 1.15;
/**
 * If the measurement got a smaller share of the processor, other programs disturbed it. On an idle
 * machine it gets at least 0.96.
 */
const MIN_CPU_SHARE = 0.88;
/**
 * A new result replaces the earlier one only if it takes less than this share of its time.
 * Otherwise, equally fast shapes would alternate.
 */
const IMPROVEMENT_RATIO = 0.97;

/**
 * This blocks the thread: for less than a second with small exponents, and for several seconds or
 * more with the largest.
 */
export function tune(exponent: number, options: TuneOptions = {}): PlanEntry {
	const { threads = 1, kernels = availableKernels(), msPerCandidate = 20, known } = options;
	let best: PlanEntry | undefined;
	const isPreviousBest = (entry: PlanEntry): boolean => entry.kernel === known?.kernel && isSameShape(entry, known);
	const score = (entry: PlanEntry): number => entry.msPerIteration * (isPreviousBest(entry) ? IMPROVEMENT_RATIO : 1);
	const totals = { wallMs: 0, cpuMs: 0 };
	const firstLength = lengthFor(exponent, kernels[0]);
	for (const kernel of kernels) {
		const length = supportedLength(lengthFor(exponent, kernel), kernel);
		// The result is stored for one length, so a kernel that needs another length for this exponent
		// is left out.
		if (length !== firstLength && kernels.length > 1) continue;
		const usedThreads = usefulThreads(length, threads);
		for (const shape of candidateShapes(length, kernel, usedThreads)) {
			const squarer = new TransformSquarer({ exponent, shape, kernel, threads: usedThreads });
			const msPerIteration = timeSquarer(squarer, msPerCandidate, totals);
			squarer.close();
			if (best !== undefined && best.kernel !== kernel && msPerIteration > HOPELESS_RATIO * best.msPerIteration) break;
			const { points, columnStages, groupColumns } = shape;
			const entry = { length, kernel, threads, points, columnStages, groupColumns, msPerIteration };
			if (best === undefined || score(entry) < score(best)) best = entry;
		}
	}
	if (best === undefined) throw new RangeError("no kernel to time");
	const wasBusy = totals.cpuMs < MIN_CPU_SHARE * usefulThreads(best.length, threads) * totals.wallMs;
	if (wasBusy) return { ...best, wasBusy };
	return isPreviousBest(best) && known?.wasBusy !== true ? { ...best, isSettled: true } : best;
}

/** WebAssembly needs a warm-up, during which V8 optimises the code. */
const WARM_UP_MS = 30;

/**
 * Returns the best milliseconds per squaring of up to five runs, which take about `ms` and are
 * added to `totals`. It overwrites the squarer's value.
 */
export function timeSquarer(squarer: Squarer, ms: number, totals = { wallMs: 0, cpuMs: 0 }): number {
	squarer.load(3n ** 40n);
	const timeRun = (count: number) => {
		const start = performance.now();
		const cpuBefore = 1_000 * cpuSeconds();
		squarer.square(count);
		const tookMs = performance.now() - start;
		totals.wallMs += tookMs;
		totals.cpuMs += 1_000 * cpuSeconds() - cpuBefore;
		return tookMs / count;
	};
	// The first squaring waits for the helper threads, if any, to start, so it is not timed.
	squarer.square(1);
	let latestMs = timeRun(1);
	const warmUpEnd = performance.now() + (isNative(squarer.kernel) ? 0 : WARM_UP_MS);
	while (performance.now() < warmUpEnd && latestMs < ms) latestMs = timeRun(Math.ceil(1 / latestMs));
	const runs = 5;
	const count = Math.max(1, Math.floor(ms / runs / latestMs));
	let bestMs = timeRun(count);
	for (let run = 1; run < runs && bestMs * run < ms; run++) bestMs = Math.min(bestMs, timeRun(count));
	return bestMs;
}
