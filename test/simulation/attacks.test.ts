/** @module-tag long */
// Tests that no attack by untrusted keys succeeds. A failure names its seed; GIMPS_SEED=17 runs
// only that one.
import { describe, it } from "vitest";
import { ATTACKS } from "./attacks.ts";
import { seedsOf } from "./seeds.ts";

describe.for(Object.entries(ATTACKS))("%s", ([, attack]) => {
	// In the full sweep the attacker is next to each node at least once.
	it.for(seedsOf(1, 1, 7))("and does no harm (seed %i)", (seed) => attack(seed));
});
