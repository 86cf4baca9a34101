/** @module-tag long */
import { expect, it } from "vitest";
import { runFleet } from "./fleet.ts";

it("preempted jobs do 97 % useful work, and the always-on member gets their results", () => {
	const { useful, results, repeated, resultsAtKeeper } = runFleet({ jobs: 8, minutes: 5.5, seed: 1 });
	expect(useful).toBeGreaterThan(0.97);
	expect(results).toBe(8);
	expect(repeated).toBe(0);
	expect(resultsAtKeeper).toBe(8);
});
