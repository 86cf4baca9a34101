/** @module-tag rounds */
// Tests that no attack by untrusted keys succeeds. A failure names its seed; GIMPS_SEED=17 runs
// only that one.
import { describe, it } from "vitest";
import { type AttackName, ATTACKS } from "./attacks.ts";
import { seedsOf } from "./seeds.ts";

/**
 * These take most of the time. `npm test` runs variants of them, or direct tests of their rules.
 */
const LONG: readonly string[] = [
	"two new keys contradict long tests that have proofs",
	"a key leases every block without working, with tests of 1 s",
	"a key leases every block without working, with tests of 15 s",
	"an attacker leases a find while others are asleep",
	"several attackers mislead a new node",
	"an attacker claims a find after a restart",
] satisfies AttackName[];

describe.for(Object.entries(ATTACKS))("%s", ([name, attack]) => {
	// With seven consecutive seeds the attacker is next to each node at least once.
	it.for(seedsOf(1, 2, 7))("and does no harm (seed %i)", { tags: LONG.includes(name) ? ["long"] : [] }, (seed) =>
		attack(seed),
	);
});
