// Two graph algorithms for the gossip view: which nodes are connected, and how many ways there are to split a network
// by cutting links.
import type { ShownLink } from "../model/network.ts";

type Edge = Pick<ShownLink, "a" | "b">;

/**
 * Returns the nodes reachable from `start`, by breadth-first search. The loop also visits the nodes that it adds to the
 * set.
 */
export function reachableNodes(links: readonly Edge[], start: number): ReadonlySet<number> {
	const found = new Set([start]);
	for (const node of found) {
		for (const { a, b } of links) {
			if (a === node) found.add(b);
			if (b === node) found.add(a);
		}
	}
	return found;
}

/**
 * Tries every way to cut `cuts` of the links. Returns how many there are, and how many of them partition the network.
 */
export function countCuts(links: readonly Edge[], cuts: number) {
	const nodes = new Set(links.flatMap(({ a, b }) => [a, b]));
	const [start = 0] = nodes;
	const counts = { all: 0, partitioning: 0 };
	const tryCuts = (remaining: readonly Edge[], minIndex: number, cutsLeft: number): void => {
		if (cutsLeft > 0) {
			for (let index = minIndex; index < remaining.length; index++) {
				tryCuts(remaining.toSpliced(index, 1), index, cutsLeft - 1);
			}
			return;
		}
		counts.all++;
		if (reachableNodes(remaining, start).size < nodes.size) counts.partitioning++;
	};

	tryCuts(links, 0, cuts);
	return counts;
}
