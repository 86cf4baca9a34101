/** @module-tag long */
// Mutation testing of the simulation itself: each bug that mutations.ts puts into the nodes must be
// detected by one of the first seeds.
import { expect, it } from "vitest";
import { MUTATION_NAMES } from "./mutations.ts";
import { failureOf, planOf } from "./storm.ts";

/**
 * One seed in 15 detects the hardest mutation. Which seeds do so changes whenever the messages
 * change.
 */
const SEEDS = Array.from({ length: 120 }, (_, index) => index + 1);

it.each(MUTATION_NAMES)("the mutation %s is detected", (mutation) => {
	const seed = SEEDS.find((each) => failureOf({ ...planOf(each), mutation }) !== null);
	expect(seed).toBeDefined();
});
