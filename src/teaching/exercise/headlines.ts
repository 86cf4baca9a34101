// The sentences that say what a student's function does to a network. The exercise page uses them for its simulation,
// and the assignment for its real nodes (symptoms.ts).
import { runsNetwork, type Statuses } from "./rules.ts";

export type Headline = readonly [title: string, caption: string];

export const DOES_NOT_RUN = "Your code does not run.";
export const SOME_RULES_FAIL = "The nodes gossip, but some rules fail.";
export const FLOOD = "Messages flood the network.";
export const NO_SPREAD = "Nodes stay in touch, but primes don't spread.";
export const FAILS: Headline = ["Your function fails.", "A failed call has no effect."];

/** `staleAfterSeconds` is omitted if the student's own routines may be the cause. */
export function forgettingHeadline(staleAfterSeconds?: number): Headline {
	const rule = `A node evicts a peer that is not marked as alive for ${staleAfterSeconds} seconds.`;
	return [
		"The nodes forget each other.",
		staleAfterSeconds === undefined ? "They evict peers that are running." : rule,
	];
}

/** The title for a network without a symptom. */
export function workingTitle(nodeCount: number, statuses: Statuses): string {
	return runsNetwork(statuses) ? `Your function runs a network of ${nodeCount}.` : SOME_RULES_FAIL;
}
