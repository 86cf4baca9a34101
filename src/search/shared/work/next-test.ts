// Decides what a free worker does next: continue a test that it has begun (begun-tests.ts), check a
// result of another key (checks.ts), or test an exponent of this node's own blocks (scheduler.ts).
import type { Evidence } from "../checks/evidence.ts";
import { kindToCheck } from "../checks/kind-to-check.ts";
import type { Proofs } from "../proofs/proofs.ts";
import type { RunningTests } from "./running-tests.ts";
import type { Scheduler } from "./scheduler.ts";
import type { QueuedCheck, Test } from "../stored-agenda.ts";

interface Search {
	readonly evidence: Evidence;
	readonly isSearching: boolean;
	readonly proofs: Proofs;
	readonly scheduler: Scheduler;
	readonly tests: RunningTests;
	isLong(exponent: number): boolean;
}

/**
 * Faster nodes can supply double checks without end, which must not stop this node's own search.
 */
const MAX_DOUBLE_CHECKS_IN_A_ROW = 4;

/** Begun tests come first, then checks of other keys' results, then this node's own blocks. */
export function nextTest(now: number, search: Search): Test | undefined {
	const begun = search.scheduler.begun.next(now, search.isSearching);
	if (begun !== undefined) return begun;
	const { checks } = search.evidence;
	const isOwnTurn = checks.doubleChecksInARow >= MAX_DOUBLE_CHECKS_IN_A_ROW;
	const test =
		nextCheck(now, search, { skipsDoubleChecks: isOwnTurn }) ??
		nextOwnTest(now, search) ??
		(isOwnTurn ? nextCheck(now, search, { skipsDoubleChecks: false }) : undefined);
	// Anybody can provoke another kind of check, so that does not end the row.
	if (test?.reason === "own-block") checks.doubleChecksInARow = 0;
	else if (test?.reason === "double-check" && !isOwnTurn) checks.doubleChecksInARow++;
	return test;
}

function nextCheck(
	now: number,
	search: Search,
	{ skipsDoubleChecks }: { readonly skipsDoubleChecks: boolean },
): Test | undefined {
	const { evidence, proofs, scheduler, tests } = search;
	// A running test of the exponent may still be cancelled, so the check stays queued.
	const mustWait = ({ exponent, reason }: QueuedCheck): boolean =>
		tests.has(exponent) ||
		scheduler.begun.isPaused(now, exponent) ||
		(reason === "dispute" && !evidence.disputes.isDue(now, exponent)) ||
		(reason === "double-check" && (skipsDoubleChecks || scheduler.reservations.rivalsOf(now, exponent).length > 0));
	for (let check = evidence.checks.next(now, mustWait); check; check = evidence.checks.next(now, mustWait)) {
		const { exponent, reason } = check;
		// A double check waits for a free worker. If tests are long, somebody has usually checked the
		// proof by then. A factor may have arrived, too.
		const isFactored = evidence.knowledge.state(exponent) === "factored";
		const isDone = isFactored ? search.isLong(exponent) : reason === "double-check" && evidence.isProved(exponent);
		if (isDone || proofs.checkInsteadOfTest(exponent, reason)) continue;
		if (reason === "dispute") evidence.disputes.onTestStarted(now, exponent);
		return { exponent, reason, kind: kindToCheck(evidence, exponent, reason) };
	}
	return undefined;
}

function nextOwnTest(now: number, search: Search): Test | undefined {
	const { evidence, scheduler } = search;
	const exponent = search.isSearching ? scheduler.next(now) : undefined;
	if (exponent === undefined) return undefined;
	// Only the disputed kind of test can decide a dispute.
	return {
		exponent,
		reason: "own-block",
		kind: evidence.knowledge.state(exponent) === "disputed" ? kindToCheck(evidence, exponent) : undefined,
	};
}
