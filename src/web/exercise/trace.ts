// A Trace records one run of the exercise's network (base-network.ts), so that the page can play it back and summarise it.
// Nodes are numbered from 0, and times are virtual milliseconds.

/** The id of node 0. */
export const FIRST_ID = 5_001;
export const NODE_COUNT = 12;
/** Long enough for several primes to spread, and for nodes to evict the peers that the function neglects. */
export const DURATION_MS = 45_000;

export interface Trace {
	/** In the order in which they were sent. */
	readonly messages: readonly Transmission[];
	readonly peerChanges: readonly PeerChange[];
	/** An entry for each change of a node's largest prime, or of the finder that the node credits with it. */
	readonly largestPrimes: readonly LargestPrime[];
	/** When the run was aborted because the nodes sent too many messages; null if it was not. */
	readonly floodedAt: number | null;
}

export interface Transmission {
	readonly sentAt: number;
	readonly arrivesAt: number;
	readonly from: number;
	readonly to: number;
	readonly type: "PING" | "PONG" | "PRIME";
	/** The node that created the message: the finder of a PRIME. */
	readonly originator: number;
	/** 0 for PING and PONG. */
	readonly exponent: number;
}

/** A node added a peer to its list, or removed it. */
export interface PeerChange {
	readonly at: number;
	readonly node: number;
	readonly peer: number;
	readonly isAdded: boolean;
}

export interface LargestPrime {
	readonly at: number;
	readonly node: number;
	readonly exponent: number;
	readonly finder: number;
}

/** How far one prime spread. */
export interface PrimeSpread {
	readonly at: number;
	readonly finder: number;
	/** How many nodes it was sent to, not counting the finder. */
	readonly reached: number;
	readonly messages: number;
}

/** In the order in which the primes were found. */
export function spreadOfPrimes({ messages }: Trace): PrimeSpread[] {
	const primes = messages.filter(({ type }) => type === "PRIME");
	return [...Map.groupBy(primes, ({ originator, exponent }) => `${originator} ${exponent}`).values()].map((copies) => {
		const { sentAt: at, originator: finder } = copies[0]!;
		const reached = new Set(copies.map(({ to }) => to));
		reached.delete(finder);
		return { at, finder, reached: reached.size, messages: copies.length };
	});
}

/** How many nodes have at least one peer, after each change. */
export function connectedCounts({ peerChanges }: Trace): { readonly at: number; readonly count: number }[] {
	const peerCounts = Array.from({ length: NODE_COUNT }, () => 0);
	return peerChanges.map(({ at, node, isAdded }) => {
		peerCounts[node]! += isAdded ? 1 : -1;
		return { at, count: peerCounts.filter((count) => count > 0).length };
	});
}
