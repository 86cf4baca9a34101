// A model of how one message spreads among many nodes, by each of the protocol's three methods: how far, how fast, and how many copies each node
// receives. Links have a latency of 10 to 150 ms.
import type { SeededRandom } from "../../src/simulation/random.ts";
import { Clock } from "../../src/simulation/clock.ts";

export interface Method {
	/** To how many random partners each node forwards the message. */
	readonly fanout: number;
	/** How long a node collects messages before it forwards them. */
	readonly collectedForMs: number;
	/** The number of hops after which the message is not forwarded. */
	readonly hops: number;
	/** How many times the link is crossed until the receiver has the message: once, or three times if it is announced and then requested. */
	readonly transits: number;
	/** How often each node compares its state with a random partner. */
	readonly comparedEveryMs: number;
}

export interface Spread {
	/** The share of the nodes that the forwarding reaches. */
	readonly reachedShare: number;
	/** The time until half of these nodes have the message. */
	readonly halfAfterMs: number;
	/** The time until 99 % of them have it. */
	readonly mostAfterMs: number;
	/** The time until 99.9 % of all nodes have it, including by comparisons. */
	readonly allAfterMs: number;
	/** The average number of copies that a node receives. */
	readonly copies: number;
}

export function spread(graph: readonly (readonly number[])[], method: Method, chance: SeededRandom): Spread {
	const clock = new Clock();
	const hadAt = new Map<number, number>();
	/** The nodes that sent the message to each node before it forwarded it. It is not sent back to them. */
	const senders = new Map<number, Set<number>>();
	let sent = 0;
	const transitMs = (): number => 10 * 15 ** chance.next();
	const have = (node: number, from: number, hop: number): void => {
		senders.get(node)?.add(from);
		if (hadAt.has(node)) return;
		hadAt.set(node, clock.now);
		senders.set(node, new Set([from]));
		if (hop >= method.hops) return;
		clock.after(from < 0 ? 0 : method.collectedForMs, () => {
			const partners = graph[node]!.filter((partner) => !senders.get(node)!.has(partner));
			for (let count = 0; count < method.fanout && partners.length > 0; count++) {
				const [partner] = partners.splice(Math.floor(chance.next() * partners.length), 1) as [number];
				sent++;
				clock.after(method.transits * transitMs(), () => have(partner, node, hop + 1));
			}
		});
	};
	have(0, -1, 0);
	clock.runUntil(30_000);
	const times = [...hadAt.values()];
	const copies = sent / graph.length;
	return {
		reachedShare: times.length / graph.length,
		halfAfterMs: times[times.length >> 1]!,
		mostAfterMs: times[Math.floor(times.length * 0.99)]!,
		allAfterMs: compared(graph, hadAt, method.comparedEveryMs, chance),
		copies,
	};
}

/** The time until the comparisons have reached the rest. Each node compares at its own time, and afterwards both have the message if one had it. */
function compared(
	graph: readonly (readonly number[])[],
	hadAt: ReadonlyMap<number, number>,
	everyMs: number,
	chance: SeededRandom,
): number {
	const enough = 0.999 * graph.length;
	const have = new Set(hadAt.keys());
	if (have.size >= enough) return [...hadAt.values()][Math.ceil(enough) - 1]!;
	const moments = graph.map((_, node) => ({ node, at: chance.next() * everyMs })).sort((one, other) => one.at - other.at);
	for (let round = 0; ; round++)
		for (const { node, at } of moments) {
			const partner = chance.pick(graph[node]!);
			if (partner === undefined || have.has(node) === have.has(partner)) continue;
			have.add(node).add(partner);
			if (have.size >= enough) return round * everyMs + at;
		}
}
