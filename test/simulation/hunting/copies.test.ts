/** @module-tag rounds */
// Backups and a club keep what they are given, whatever happens to their files. life-with-backups.ts has the rules.
import { expect, it, onTestFinished } from "vitest";
import { seedsOf } from "../seeds.ts";
import { Life } from "./life-with-backups.ts";

// Seed 1 has no mishap. Seed 7 fails without the rechecks of proofs, and 29 if a backup mirrors its node's database.
it.for(seedsOf([29], [1, 2, 3, 4, 7, 29, 185], 300))(
	"no good copy is destroyed or miscounted (seed %i)",
	async (seed) => {
		const life = new Life(seed);
		onTestFinished(() => life.close());

		const failure = await life.run(seed % 5 !== 1).catch((error: Error) => error.stack);
		expect(failure, life.log.join("\n")).toBeUndefined();
	},
);
