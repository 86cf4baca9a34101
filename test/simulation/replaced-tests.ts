// An invariant: whenever a proof replaces a test that is due, one of the two eventually runs.
import { strict as assert } from "node:assert";
import type { Parts } from "../../src/search/shared/parts.ts";
import { dueChecks } from "../search/shared/due-checks.ts";

/** The due tests that a proof replaces, although no proof of their exponent is being fetched or checked. */
function waitingTests(parts: Parts, now: number): number[] {
	const { proofs, tasks } = parts;
	return Array.from(dueChecks(parts, now), ({ exponent }) => exponent).filter(
		(exponent) => !tasks.isRunning(exponent) && proofs.plan.replacesTest(now, exponent) && !proofs.isFetching(exponent),
	);
}

/** Lets the time pass in `steps` calls of `advance`, which returns it. No test may be waiting after each of them. */
export function expectReplacedTestsToRun(searches: readonly Parts[], advance: () => number, steps: number): void {
	let starved: Set<string> | undefined;
	for (let step = 0; step < steps && starved?.size !== 0; step++) {
		const now = advance();
		const waiting = new Set(searches.flatMap((parts, node) => waitingTests(parts, now).map((p) => `M${p} on ${node}`)));
		starved = starved?.intersection(waiting) ?? waiting;
	}
	assert.deepEqual([...starved!], [], "neither the test nor the proof that replaces it runs");
}
