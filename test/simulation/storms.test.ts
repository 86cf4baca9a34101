/** @module-tag long */
// After a storm of failures and attacks, a network accepts a new node, bans no honest one, finishes its search and
// agrees on the result.
import { it } from "vitest";
import { seedsOf } from "./seeds.ts";
import { failedStorms } from "./storm-runner.ts";
import { commandOf, failureOf, type Plan, planOf } from "./storm.ts";

function expectRecovery(plan: Plan): void {
	const error = failureOf(plan);
	if (error !== null) throw new Error(commandOf(plan), { cause: error });
}

it.for(failedStorms())("a network recovers from a storm that once failed (seed $seed)", expectRecovery);

it.for(seedsOf(8, 8, 100).map(planOf))("a network recovers from a storm (seed $seed)", expectRecovery);
