// What the worker of a visitor's node (node-worker.ts) reports to the main thread.
import { MIN_SHARED_EXPONENT } from "../../search/limits.ts";
import type { PassingBroadcast } from "./passing-broadcast.ts";

export interface TestStatus {
	/** The running test, or null. `done` is its progress from 0 to 1. */
	readonly testing: { readonly exponent: number; readonly done: number; readonly secondsToGo: number } | null;
	/** How many exponents the node has tested or factored, in all visits (see isCounted()). */
	readonly testCount: number;
	/** Why the latest test has failed; null if it has not. */
	readonly testError: string | null;
}

export interface NodeStatus extends TestStatus {
	/** The node's id; null until the node has its key. */
	readonly id: number | null;
	/** Ids of the connected nodes. */
	readonly peers: readonly number[];
	/** How long the benchmark's test takes on this device; null until it has run. */
	readonly benchmarkSeconds: number | null;
	/** The accepted primes. `seconds` is the duration of the test, if the engine ran it during this visit. */
	readonly primes: readonly {
		readonly exponent: number;
		readonly isOwnFind: boolean;
		readonly seconds: number | null;
	}[];
	readonly broadcast: PassingBroadcast | null;
	/** Whether every exponent of the range has a result. */
	readonly isRangeDone: boolean;
	/** True while the browser fails to store the node's results. They are not published until they are stored. */
	readonly isStorageFailing: boolean;
	/** Set once another tab has taken the node over (see database.ts). The page then ends the worker. */
	readonly hasMoved?: true;
}

export const INITIAL_STATUS: NodeStatus = {
	id: null,
	peers: [],
	testing: null,
	testCount: 0,
	testError: null,
	benchmarkSeconds: null,
	primes: [],
	broadcast: null,
	isRangeDone: false,
	isStorageFailing: false,
};

/**
 * Whether an exponent counts towards the visitor's totals. As in the table of members, the small ones don't: each node
 * tests them itself, so it finds their primes without getting the credit, and may repeat them after a reload.
 */
export function isCounted(exponent: number): boolean {
	return exponent >= MIN_SHARED_EXPONENT;
}

export function countFinds({ primes }: Pick<NodeStatus, "primes">): number {
	return primes.filter(({ exponent, isOwnFind }) => isOwnFind && isCounted(exponent)).length;
}
