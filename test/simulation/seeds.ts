// The seeds that a simulation test runs. GIMPS_SEED=17 runs only that one, and GIMPS_SEEDS=5000
// that many. Otherwise `npm test` runs few, and `npm run test:all` more.
import { isLong } from "../helpers/long.ts";

const { GIMPS_SEED, GIMPS_SEEDS } = process.env;

/**
 * `quick` is for `npm test`, `long` for `npm run test:all`. Each is a list of seeds, or a number N
 * for the seeds 1 to N.
 */
export function seedsOf(quick: number | readonly number[], long: number | readonly number[] = quick): number[] {
	if (GIMPS_SEED !== undefined) return [Number(GIMPS_SEED)];
	const usual = isLong ? long : quick;
	const seeds = GIMPS_SEEDS === undefined ? usual : Number(GIMPS_SEEDS);
	return typeof seeds === "number" ? Array.from({ length: seeds }, (_, index) => index + 1) : [...seeds];
}
