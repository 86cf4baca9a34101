// A model of how one message spreads among many nodes, by each of the protocol's three methods: how
// far, how fast, and how many copies each node receives. Links have a latency of 10 to 150 ms.
import type { SeededRandom } from "../../src/simulation/random.ts";
import { Clock } from "../../src/simulation/clock.ts";

export interface GossipMethod {
	/** To how many random partners each node forwards the message. */
	readonly fanout: number;
	/** How long a node collects messages before it forwards them. */
	readonly delayMs: number;
	/** The number of hops after which the message is not forwarded. */
	readonly hops: number;
	/**
	 * How many times the link is crossed until the receiver has the message: once, or three times if
	 * it is announced and then requested.
	 */
	readonly transits: number;
	/** How often each node compares its state with that of a random partner (anti-entropy). */
	readonly antiEntropyIntervalMs: number;
}

export interface Spread {
	/** The share of the nodes that the forwarding reaches. */
	readonly reachedShare: number;
	/** The time until half of these nodes have the message. */
	readonly p50Ms: number;
	/** The time until 99 % of them have it. */
	readonly p99Ms: number;
	/** The time until 99.9 % of all nodes have it, including those that only anti-entropy reaches. */
	readonly p999Ms: number;
	/** The average number of copies that a node receives. */
	readonly copies: number;
}

export function spread(graph: readonly (readonly number[])[], method: GossipMethod, random: SeededRandom): Spread {
	const clock = new Clock();
	const receivedAt = new Map<number, number>();

	/**
	 * The nodes that sent the message to each node before it forwarded it. It is not sent back to
	 * them.
	 */
	const senders = new Map<number, Set<number>>();
	let sent = 0;
	const transitMs = (): number => 10 * 15 ** random.next();
	const receive = (node: number, from: number, hop: number): void => {
		senders.get(node)?.add(from);
		if (receivedAt.has(node)) return;

		receivedAt.set(node, clock.now);
		senders.set(node, new Set([from]));
		if (hop >= method.hops) return;

		clock.after(from < 0 ? 0 : method.delayMs, () => {
			const partners = graph[node]!.filter((partner) => !senders.get(node)!.has(partner));
			for (let count = 0; count < method.fanout && partners.length > 0; count++) {
				const [partner] = partners.splice(Math.floor(random.next() * partners.length), 1) as [number];
				sent++;
				clock.after(method.transits * transitMs(), () => receive(partner, node, hop + 1));
			}
		});
	};

	receive(0, -1, 0);
	clock.runUntil(30_000);

	const times = [...receivedAt.values()];
	const copies = sent / graph.length;
	return {
		reachedShare: times.length / graph.length,
		p50Ms: times[times.length >> 1]!,
		p99Ms: times[Math.floor(times.length * 0.99)]!,
		p999Ms: antiEntropyMs(graph, receivedAt, method.antiEntropyIntervalMs, random),
		copies,
	};
}

/**
 * The time until 99.9 % of the nodes have the message. Each node compares its state with a
 * partner's at its own time, and afterwards both have the message if one had it.
 */
function antiEntropyMs(
	graph: readonly (readonly number[])[],
	receivedAt: ReadonlyMap<number, number>,
	everyMs: number,
	random: SeededRandom,
): number {
	const targetCount = 0.999 * graph.length;
	const informed = new Set(receivedAt.keys());
	if (informed.size >= targetCount) return [...receivedAt.values()][Math.ceil(targetCount) - 1]!;

	const schedule = graph
		.map((_, node) => ({ node, at: random.next() * everyMs }))
		.sort((one, other) => one.at - other.at);
	for (let round = 0; ; round++) {
		for (const { node, at } of schedule) {
			const partner = random.pick(graph[node]!);
			if (partner === undefined || informed.has(node) === informed.has(partner)) continue;
			informed.add(node).add(partner);
			if (informed.size >= targetCount) return round * everyMs + at;
		}
	}
}
