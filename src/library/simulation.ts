// The entry point `gimps-node/simulation`: networks of real nodes in virtual time. The same options
// and calls give the same results on every machine. docs/LIBRARY.md has an example.
import { MAX_VALID_TTL } from "../protocol/base/limits.ts";
import type { Respond } from "../protocol/respond.ts";
import { Simulation } from "../simulation/network.ts";
import { SeededRandom } from "../simulation/random.ts";

const FIRST_ID = 5_001;
/** Long enough for all nodes to dial their peers, and for a broadcast to cross a large network. */
const SETTLE_MS = 5_000;

export interface NetworkOptions {
	/** Nodes are numbered from 0. On the wire, node 0 has the id 5001, and so on. */
	readonly nodes: number;
	/**
	 * About how many links each node has at the start: two for a ring, the others at random.
	 * Default: 4.
	 */
	readonly links?: number;
	/** Default: 1. */
	readonly seed?: number;
	/** Each link gets a random latency up to this. Default: 20. */
	readonly maxDelayMs?: number;
	/** Handles the messages at every node, in place of the built-in function. */
	readonly respond?: Respond;
}

export interface Broadcast {
	/** The nodes that have the message, including its originator. */
	readonly reached: number;
	/** Copies that were sent, and those that arrived at a node that already had one. */
	readonly messages: number;
	readonly duplicates: number;
	/** Virtual time until the last node was reached. */
	readonly ms: number;
}

export interface Network {
	/** The nodes to which this one is connected now. */
	neighbours(node: number): number[];
	/** Makes the path between two nodes silent, as a pulled cable does, or lets it work again. */
	cut(a: number, b: number): void;
	mend(a: number, b: number): void;
	/** Lets virtual time pass. */
	advance(ms: number): void;
	/**
	 * Floods a test message, and lets five seconds pass. It may be forwarded `ttl` times, by
	 * default 63.
	 */
	broadcast(from: number, options?: { readonly ttl?: number }): Broadcast;
}

/** Returns the network once its nodes have connected. */
export function createNetwork({ nodes, links = 4, seed = 1, maxDelayMs = 20, respond }: NetworkOptions): Network {
	if (!Number.isInteger(nodes) || nodes < 1)
		throw new RangeError(`nodes must be a whole number of at least 1, not ${nodes}`);
	let flood:
		| { readonly from: number; readonly reachedAt: Map<number, number>; messages: number; duplicates: number }
		| undefined;
	const simulation: Simulation = new Simulation({
		peers: ringWithChords(nodes, links, new SeededRandom(seed)),
		firstPort: FIRST_ID,
		maxDelayMs,
		seed,
		respond,
		onMessage: ({ node, message, received }) => {
			if (message.msg_type !== "PRIME" || flood?.from !== message.msg_originator) return;
			if (received === null) flood.messages++;
			else if (flood.reachedAt.has(node)) flood.duplicates++;
			else flood.reachedAt.set(node, simulation.clock.now);
		},
	});
	const nodeAt = (index: number): Simulation["nodes"][number] => {
		const node = simulation.nodes[index];
		if (node === undefined) throw new RangeError(`there is no node ${index}: they are numbered from 0 to ${nodes - 1}`);
		return node;
	};
	const directions = (a: number, b: number): string[] => [
		`${nodeAt(a).port}>${nodeAt(b).port}`,
		`${nodeAt(b).port}>${nodeAt(a).port}`,
	];
	const { silent } = simulation.connections;
	simulation.advance(SETTLE_MS);
	return {
		neighbours: (node) => [...new Set(nodeAt(node).links.map(({ peer }) => peer! - FIRST_ID))],
		cut: (a, b) => directions(a, b).forEach((direction) => silent.add(direction)),
		mend: (a, b) => directions(a, b).forEach((direction) => silent.delete(direction)),
		advance: (ms) => simulation.advance(ms),
		broadcast: (from, { ttl = MAX_VALID_TTL - 1 } = {}) => {
			const originator = nodeAt(from);
			const startedAt = simulation.clock.now;
			flood = { from: originator.port, reachedAt: new Map([[originator.port, startedAt]]), messages: 0, duplicates: 0 };
			originator.feed({ type: "rumour", ttl });
			simulation.advance(SETTLE_MS);
			const { reachedAt, messages, duplicates } = flood;
			return { reached: reachedAt.size, messages, duplicates, ms: Math.max(...reachedAt.values()) - startedAt };
		},
	};
}

/** For each node, the nodes that it dials. Each link is listed at one end only. */
function ringWithChords(nodes: number, links: number, random: SeededRandom): number[][] {
	const dialled = Array.from({ length: nodes }, () => new Set<number>());
	const link = (a: number, b: number): void => void (a === b || dialled[b]!.has(a) || dialled[a]!.add(b));
	for (let node = 0; node < nodes; node++) link(node, (node + 1) % nodes);
	for (let chord = 0; chord < (nodes * (links - 2)) / 2; chord++) link(chord % nodes, random.integer(0, nodes - 1));
	return dialled.map((peers) => [...peers]);
}
