/** @module-tag rounds */
// Runs the checker on worlds that are drawn from seeds. GIMPS_SEEDS=5000 runs more of them, and
// `npm run simulate -- --worlds 1 --seed N` prints what happens in one. A seed means
// another world whenever the drawing changes, so a fault that one finds gets a scripted test.
import { test } from "vitest";
import { seedsOf } from "../seeds.ts";
import { World } from "./world.ts";

test.for(seedsOf(2, 16, 300))("the world of seed %i keeps all promises", (seed) => new World(seed).run());
