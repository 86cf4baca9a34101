// Decides what a free worker does next: continue a test that it has begun (begun-tests.ts), check a result of another
// key (checks.ts), or test an exponent of this node's own blocks (scheduler.ts).
import type { Evidence } from "../checks/evidence.ts";
import { kindToCheck } from "../checks/kind-to-check.ts";
import type { Proofs } from "../proofs/proofs.ts";
import type { RunningTests } from "./running-tests.ts";
import type { Scheduler } from "./scheduler.ts";
import type { Test } from "../stored-agenda.ts";

interface Search {
	readonly evidence: Evidence;
	readonly isLeaving: boolean;
	readonly isSearching: boolean;
	readonly proofs: Proofs;
	readonly scheduler: Scheduler;
	readonly tests: RunningTests;
}

/**
 * The most double checks to run between two of this node's own tests. Faster nodes can produce results to check without
 * end, which would otherwise stall this node's own search.
 */
const MAX_DOUBLE_CHECKS_IN_A_ROW = 4;

/**
 * Chooses the next test to run. Tests in progress come first, then checks of other keys' results, then this node's own
 * blocks.
 */
export function nextTest(now: number, search: Search): Test | undefined {
	const begun = search.scheduler.begun.next(now, search.isSearching);
	if (begun !== undefined || search.isLeaving) return begun;

	const { doubleChecks } = search.evidence.checks;
	const isOwnTurn = doubleChecks.inARow >= MAX_DOUBLE_CHECKS_IN_A_ROW;
	const test =
		nextCheck(now, search, { skipsDoubleChecks: isOwnTurn }) ??
		nextOwnTest(now, search) ??
		(isOwnTurn ? nextCheck(now, search, { skipsDoubleChecks: false }) : undefined);
	// Only a test from this node's own blocks resets the count of consecutive double checks, since any peer can trigger
	// the other kinds of check.
	if (test?.reason === "own-block") doubleChecks.inARow = 0;
	else if (test?.reason === "double-check" && !isOwnTurn) doubleChecks.inARow++;
	return test;
}

function nextCheck(
	now: number,
	search: Search,
	{ skipsDoubleChecks }: { readonly skipsDoubleChecks: boolean },
): Test | undefined {
	const { evidence, proofs, scheduler, tests } = search;
	for (const check of evidence.checks.due(now)) {
		const { exponent, reason } = check;
		if (tests.has(exponent) || scheduler.begun.isPaused(now, exponent)) continue;

		if (reason === "double-check") {
			// Defer the double check if the exponent is unresolved again and another node has reserved it. Nothing relies on
			// the old result in the meantime.
			const isLeftToOthers =
				!evidence.isResolved(exponent) && scheduler.reservations.rivalsOf(now, exponent).length > 0;
			if (skipsDoubleChecks || isLeftToOthers) continue;
		}

		// If the range cannot finish without this double check and its proof file is unavailable, repeat the test instead.
		// The worker would be idle anyway.
		const isOverdue = evidence.checks.doubleChecks.final.includes(exponent) && proofs.isMissing(exponent);
		if (proofs.checkInsteadOfTest(exponent, reason) && !isOverdue) continue;

		evidence.checks.onTestStarted(now, check);
		return { exponent, reason, kind: kindToCheck(evidence, exponent, reason) };
	}

	return undefined;
}

function nextOwnTest(now: number, search: Search): Test | undefined {
	const { evidence, scheduler } = search;
	const exponent = search.isSearching ? scheduler.next(now) : undefined;
	if (exponent === undefined) return undefined;
	// For a disputed exponent, run the kind of test (LL or PRP) whose residues conflict, since no other can decide the
	// dispute.
	return {
		exponent,
		reason: "own-block",
		kind: evidence.knowledge.state(exponent) === "disputed" ? kindToCheck(evidence, exponent) : undefined,
	};
}
