// Keeps the first stage of the column FFT from prefetching the next group (next-group.ts), in kernels with
// PROCESSOR.skipsFirstStagePrefetch. This is AssemblyScript, and affects only the speed.
//
// The first stage in each direction waits for the L2 cache, and prefetches from main memory would delay it further.
// So, if there are other stages, they and the carry stage prefetch the whole group.
import { PREFETCH_FRACTION_BITS } from "../../engine/kernel/kernel.ts";
import { PROCESSOR } from "./target.ts";

/** The pace of the next stage. At its end, each generated stage resets it to the usual one, `prefetchPace`. */
export let stagePace: usize = 0;
let firstStagePace: usize = 0;

/** Returns the usual pace for `stages` prefetching stages in each direction, and prepares that of the first. */
export function choosePace(stages: i32): usize {
	// An odd stage with twiddle factors comes first, and never prefetches.
	const skipped: i32 = stages > 1 && g_hasOddTwiddles == 0 ? 1 : 0;
	// The pace is a sixteenth higher than necessary, so that the last rows arrive before they are read.
	stagePace = (17 << (PREFETCH_FRACTION_BITS - 4)) / (PROCESSOR.turnPrefetchShares + 2 * (stages - skipped));
	firstStagePace = skipped == 0 ? stagePace : 0;
	return stagePace;
}

/** Announces a stage whose inputs are not in the L1 cache. */
export function beforeFirstStage(): void {
	stagePace = firstStagePace;
}
