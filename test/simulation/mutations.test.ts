/** @module-tag long */
// Mutation testing of the simulation itself: each bug that mutations.ts puts into the nodes must be
// detected by one of the first seeds, and that seed must pass without the bug.
import { expect, it } from "vitest";
import { ATTACKS } from "./attacks.ts";
import { attackOf, MUTATION_NAMES, type MutationName } from "./mutations.ts";
import { failureOf, planOf, runPlan } from "./storm.ts";

/**
 * One seed in 15 detects the hardest mutation. Which seeds do so changes whenever the messages
 * change.
 */
const SEEDS = Array.from({ length: 120 }, (_, index) => index + 1);
/** The seeds that last detected these mutations are tried first. An outdated entry costs only time. */
const LAST_DETECTED_BY: Partial<Record<MutationName, number>> = {
	credit: 25,
	"eviction-before-reading": 5,
	"points-for-relays": 4,
	"endless-leases": 2,
};

it.each(MUTATION_NAMES)("the mutation %s is detected", (mutation) => {
	const seeds = new Set([LAST_DETECTED_BY[mutation] ?? 1, ...SEEDS]);
	const seed = [...seeds].find((each) => failureOf({ ...planOf(each), mutation }) !== null);
	expect(seed).toBeDefined();

	const attack = attackOf(mutation);
	if (attack === undefined) runPlan(planOf(seed!));
	else ATTACKS[attack](seed!);
});
