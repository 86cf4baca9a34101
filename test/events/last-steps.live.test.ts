// The riskiest of the file operations after a test's last squaring (last-steps.ts).
// `npm run verify -- events --last-steps kill` tries all of them.
import { expect, test } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";
import { EXPONENTS, hitLastSteps, lastStepsSkipReason } from "./last-steps.ts";
import { skipFor } from "../helpers/skip.ts";

const skipReason = lastStepsSkipReason();

test.concurrent.for([
	["kill", "work", /^unlink .*residue$|^(write|fsync) .*results\.json\.txt$|^rename .*worktodo/],
	["kill", "run", /^(rename|link) .*proof$|^open .*runs\.jsonl$/],
	["absent-disk", "work", /^rename .*(proof|worktodo)|^open .*results\.json\.txt$|worktodo\.txt\.lck$/],
] as const)(
	"the fault %s at the end of a test costs %s only time",
	skipFor(skipReason),
	async ([fault, command, only]) => {
		const { hits, faults } = await hitLastSteps({
			command,
			exponent: EXPONENTS.composite,
			fault,
			only,
			clone: ROOT,
			atOnce: 1,
		});
		expect(faults).toEqual([]);
		expect(hits).toBeGreaterThanOrEqual(3);
	},
);
