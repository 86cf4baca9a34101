// The sentences that say what a student's function does to a network. The exercise page uses them for its simulation,
// and the assignment for its real nodes (symptoms.ts).
import { plural } from "../../common/plural.ts";
import { formatCount, listOf } from "./words.ts";

export type Headline = readonly [title: string, caption: string];

/** How far a prime spread: the other nodes that it reached, and the messages that this took. */
export interface Spread {
	readonly reached: number;
	readonly messages: number;
}

export const DOES_NOT_RUN = "Your code does not run.";
export const SOME_RULES_FAIL = "The nodes gossip, but some rules fail.";

export const TOO_SLOW: Headline = [
	"The primes have become too large for your function.",
	"It follows the rules, but runs out of time. It need not test primes: the node does.",
];

export function floodHeadline(messages: number, seconds: number, useful: number): Headline {
	const traffic = `${formatCount(messages)} messages in ${Math.round(seconds)} s`;
	return ["Duplicates flood the network.", `${traffic}, and only ${useful} of them delivered a new prime.`];
}

export function forgettingHeadline(staleAfterSeconds: number, marksAnyPeer: boolean): Headline {
	const cause = marksAnyPeer ? "" : ", and your function never marks one as alive";
	return [
		"The nodes forget each other.",
		`A node evicts a peer after ${staleAfterSeconds} seconds of silence${cause}.`,
	];
}

/** `exponent` names the prime that was measured, unless it is a typical one. */
export function noSpreadHeadline(reached: number, others: number, exponent?: number): Headline {
	const subject = exponent === undefined ? "A new prime reaches" : `2^${exponent} - 1 reached`;
	return ["Nodes stay in touch, but primes don't spread.", `${subject} ${reached} of ${plural(others, "other node")}.`];
}

export function findersHeadline(exponent: number, finders: readonly string[]): Headline {
	return ["The nodes credit different finders.", `They credit 2^${exponent} - 1 to ${listOf(finders)}.`];
}

/** The headline for a network without any of the symptoms above. */
export function workingHeadline(nodeCount: number, isFinished: boolean, spread: Spread): Headline {
	const title = isFinished ? `Your function runs a network of ${nodeCount}.` : SOME_RULES_FAIL;
	return [title, describeCost(spread)];
}

export function describeCost({ reached, messages }: Spread): string {
	const cost = `${formatCount(messages)} ${messages === 1 ? "message" : "messages"}`;
	return `It takes ${cost} to deliver a prime to ${plural(reached, "other node")}.`;
}
