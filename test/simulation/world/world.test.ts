/** @module-tag rounds */
// Runs the checker on worlds that are drawn from seeds. GIMPS_SEEDS=5000 runs more of them, and
// `npm run simulate -- --worlds 1 --seed N` prints what happens in one.
import { test } from "vitest";
import { seedsOf } from "../seeds.ts";
import { World } from "./world.ts";

/**
 * Seeds that once found a rare fault. They do so only as long as the worlds are drawn as they are
 * now.
 */
const REGRESSIONS = [
	811, 1_414, 2_491, 7_745, 9_711, 12_010, 14_791, 17_171, 21_050, 24_653, 41_020, 52_546, 57_980, 59_277,
];

test.for([...seedsOf(60, 300), ...REGRESSIONS])("the world of seed %i keeps all promises", (seed) =>
	new World(seed).run(),
);
