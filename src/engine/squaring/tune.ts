// Finds the fastest way to square modulo 2^p - 1 on this machine, by timing each kernel (build of the code) with each
// of a few shapes (arrangements of its data). plan.ts stores the results.
import type { KernelName } from "../kernel/variants.ts";
import { availableKernels } from "./kernels.ts";
import { largestExponent, lengthFor, supportedLength, supportsLength } from "./lengths.ts";
import { candidateShapes, usefulThreads } from "./default-shape.ts";
import { isSameShape, type Shape } from "../transform/shape.ts";
import type { PlanEntry } from "./plan.ts";
import { SquaringTimer } from "./squaring-timer.ts";
import { TransformSquarer } from "./transform-squarer.ts";

/** The URL of this module, for runInThread(). */
export const TUNE_MODULE: string = import.meta.url;

interface TuneOptions {
	readonly threads?: number;
	readonly kernels?: readonly KernelName[];
	/** The transform length. Default: the shortest that fits any kind of test. */
	readonly length?: number;
	/**
	 * Milliseconds of measurement for each candidate, not including the warm-up. At least one squaring is timed. Default:
	 * 20.
	 */
	readonly msPerCandidate?: number;
	/** The result of the previous measurement, if any. */
	readonly known?: PlanEntry | undefined;
}

/** If a kernel is this many times slower than the best so far with one FFT shape, its other shapes are not timed. */
const HOPELESS_RATIO = 1.15;
/** A measurement with a lower CPU share counts as disturbed by other programs. An idle machine gives at least 0.96. */
const MIN_CPU_SHARE = 0.88;
/**
 * The speed of a shared machine can change by half within seconds. So each candidate is timed in turns with the best
 * one so far, and replaces it only if it takes less than IMPROVEMENT_RATIO of the time in all turns but one.
 */
const TURNS = 5;
const IMPROVEMENT_RATIO = 0.98;

interface Candidate {
	readonly kernel: KernelName;
	readonly shape: Shape;
	readonly threads: number;
}

interface Contestant extends Candidate {
	readonly squarer: TransformSquarer;
	readonly timer: SquaringTimer;
}

/**
 * Finds the fastest kernel and shape. This blocks the thread: for less than a second with small exponents, and for
 * several seconds or more with the largest.
 */
export function tune(exponent: number, options: TuneOptions = {}): PlanEntry {
	const { threads = 1, kernels = availableKernels(), msPerCandidate = 20, known } = options;
	const isKnown = ({ kernel, shape }: Candidate): boolean =>
		kernel === known?.kernel && shape.length === known.length && isSameShape(shape, known);
	const candidates = listCandidates(exponent, options.length ?? lengthFor(exponent, kernels[0]), kernels, threads);
	const first = candidates.find(isKnown) ?? candidates[0];
	if (first === undefined) throw new RangeError("no kernel to benchmark");

	const totals = { wallMs: 0, cpuMs: 0 };
	const open = (candidate: Candidate): Contestant => {
		const squarer = new TransformSquarer({ exponent, ...candidate });
		return { ...candidate, squarer, timer: new SquaringTimer(squarer, msPerCandidate, totals) };
	};

	const hopeless = new Set<KernelName>();
	const challenge = (leader: Contestant, next: Candidate): Contestant =>
		hopeless.has(next.kernel) ? leader : keepFaster(leader, open(next), hopeless);
	const best = candidates.filter((each) => each !== first).reduce(challenge, open(first));
	const { length, points, columnStages, groupColumns } = best.shape;
	const msPerIteration = best.timer.fastest();
	best.squarer.close();

	const entry = { length, kernel: best.kernel, threads, points, columnStages, groupColumns, msPerIteration };
	if (totals.cpuMs < MIN_CPU_SHARE * best.threads * totals.wallMs) return { ...entry, wasBusy: true };

	// A choice is settled, and not measured again, once two undisturbed measurements in a row agree.
	return isKnown(best) && known?.wasBusy !== true ? { ...entry, isSettled: true } : entry;
}

/**
 * Returns the faster contestant and closes the slower. If the rival's kernel is far behind, it is added to `hopeless`.
 */
function keepFaster(leader: Contestant, rival: Contestant, hopeless: Set<KernelName>): Contestant {
	const lostRatios: number[] = [];
	for (let turn = 0; turn < TURNS && lostRatios.length < 2; turn++) {
		const ratio = rival.timer.run() / leader.timer.run();
		if (ratio >= IMPROVEMENT_RATIO) lostRatios.push(ratio);
	}

	if (lostRatios.length < 2) {
		leader.squarer.close();
		return rival;
	}

	if (rival.kernel !== leader.kernel && Math.min(...lostRatios) > HOPELESS_RATIO) hopeless.add(rival.kernel);
	rival.squarer.close();
	return leader;
}

/** Lists the kernels and shapes to time, starting with the default. */
function listCandidates(
	exponent: number,
	wantedLength: number,
	kernels: readonly KernelName[],
	wantedThreads: number,
): Candidate[] {
	// The FFT length was chosen for kernels[0]. Skip less precise kernels, which cannot handle as large an exponent at
	// this length.
	const bits = Math.min(exponent, largestExponent(wantedLength, kernels[0]));
	return kernels.flatMap((kernel) => {
		const isSuitable = supportsLength(kernel, wantedLength) && largestExponent(wantedLength, kernel) >= bits;
		if (kernels.length > 1 && !isSuitable) return [];
		const length = supportedLength(wantedLength, kernel);
		const threads = usefulThreads(length, wantedThreads);
		return candidateShapes(length, kernel, threads).map((shape) => ({ kernel, shape, threads }));
	});
}
