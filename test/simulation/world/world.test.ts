// Runs the checker on worlds that are drawn from seeds. GIMPS_SEEDS=5000 runs more of them, and
// `npm run simulate -- --worlds 1 --seed N` prints what happens in one.
import { test } from "vitest";
import { seedsOf } from "../seeds.ts";
import { World } from "./world.ts";

const SEEDS_PER_TEST = 20;

const groups = Map.groupBy(seedsOf(100, 1_500), (seed) => Math.ceil(seed / SEEDS_PER_TEST));

test.for([...groups.values()].map((seeds) => ({ first: seeds[0], seeds })))(
	"the worlds from seed $first keep all promises",
	({ seeds }) => {
		for (const seed of seeds) {
			try {
				new World(seed).run();
			} catch (error) {
				throw new Error(`npm run simulate -- --worlds 1 --seed ${seed}`, { cause: error });
			}
		}
	},
);
