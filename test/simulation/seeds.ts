// The seeds that a simulation test runs. GIMPS_SEED=17 runs only that one, and GIMPS_SEEDS=5000
// that many. Otherwise their number depends on how thorough the run is (helpers/long.ts).
import { isFullSweep, isLong } from "../helpers/long.ts";

const { GIMPS_SEED, GIMPS_SEEDS } = process.env;

/** A list of seeds, or a number N for the seeds 1 to N. */
type Seeds = number | readonly number[];

/** `quick` is for `npm test`, `long` for the gate, and `full` for the sweeps before a release. */
export function seedsOf(quick: Seeds, long: Seeds = quick, full: Seeds = long): number[] {
	if (GIMPS_SEED !== undefined) return [Number(GIMPS_SEED)];
	const usual = isFullSweep ? full : isLong ? long : quick;
	const seeds = GIMPS_SEEDS === undefined ? usual : Number(GIMPS_SEEDS);
	return typeof seeds === "number" ? Array.from({ length: seeds }, (_, index) => index + 1) : [...seeds];
}

/** Like seedsOf(), for a test with a limit for the average, which a single seed may exceed by chance. */
export function seedsForAverage(...seeds: Parameters<typeof seedsOf>): number[] {
	return GIMPS_SEED === undefined ? seedsOf(...seeds) : [0, 1, 2].map((offset) => Number(GIMPS_SEED) + offset);
}
