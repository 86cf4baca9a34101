// The terms of the challenge, after the broadcast challenges of Gossip Glomers
// (https://fly.io/dist-sys/): bring each new prime to all nodes, over links that fail, in as few
// messages as possible. challenge-network.ts simulates it. Flooding misses all three targets.
import { formatInt } from "../common/format.ts";

export const CHALLENGE = {
	nodes: 100,
	peers: 20,
	/** One of these is found at the start of each round, and has that round to spread. */
	primes: [31, 61, 89, 107],
	roundMs: 30_000,
	tickMs: 5_000,
	lossRate: 0.1,
	/** At the start of each round, this many nodes are cut off for this long. */
	offlineNodes: 10,
	offlineMs: 8_000,
} as const;

export interface Score {
	/** For each prime, how many nodes had accepted it by the end of its round. */
	readonly reached: readonly number[];
	/** All messages, also the lost ones, divided by the number of primes. */
	readonly messagesPerPrime: number;
	/** The average number of peers to which a node passed a new prime on at once. */
	readonly fanOut: number;
	/** Whether `respond` drew random numbers. */
	readonly isRandom: boolean;
	/** The share of the calls of `tick` that sent something. */
	readonly busyTicks: number;
}

export interface Target {
	readonly text: string;
	readonly isMet: (score: Score) => boolean;
	/** Points the way, without the name of the technique. */
	readonly hint: (score: Score) => string;
}

const MOST_NODES = 80;
const BUDGET = 1_000;
const TIGHT_BUDGET = 500;
const TICKS_PER_PRIME = (CHALLENGE.nodes * CHALLENGE.roundMs) / CHALLENGE.tickMs;

export const averageReach = ({ reached }: Score): number =>
	Math.floor(reached.reduce((sum, count) => sum + count) / reached.length);
export const reachesAll = (score: Score): boolean => averageReach(score) === CHALLENGE.nodes;

export const TARGETS: readonly Target[] = [
	{
		text: `Reach ${MOST_NODES} nodes, with at most ${formatInt(BUDGET)} messages per prime.`,
		isMet: (score) => averageReach(score) >= MOST_NODES && score.messagesPerPrime <= BUDGET,
		hint: ({ messagesPerPrime, fanOut, busyTicks }) => {
			if (messagesPerPrime <= BUDGET)
				return "The prime dies out too early. Let each node tell a few more peers, chosen at random.";
			if (busyTicks > 0 && fanOut < CHALLENGE.peers / 2)
				return `Each message in tick costs ${TICKS_PER_PRIME} per prime. Send at most one there, and tell fewer peers in respond.`;
			return "Most messages tell a node what it knows already. What if it told only a few peers? The last function of the file picks some.";
		},
	},
	{
		text: `Reach all ${CHALLENGE.nodes}, with at most ${formatInt(BUDGET)}.`,
		isMet: (score) => reachesAll(score) && score.messagesPerPrime <= BUDGET,
		hint: ({ busyTicks }) =>
			busyTicks === 0
				? `${CHALLENGE.offlineNodes} nodes are offline while the prime spreads, and nobody tells them later. In tick, a node could tell one random peer its largest prime.`
				: "A node that is behind must wait until somebody happens to pick it. In respond, answer a smaller prime with your larger one.",
	},
	{
		text: `Reach all ${CHALLENGE.nodes}, with at most ${TIGHT_BUDGET}.`,
		isMet: (score) => reachesAll(score) && score.messagesPerPrime <= TIGHT_BUDGET,
		hint: () =>
			`Most ticks find nothing new. A prime is found at 0 s, ${CHALLENGE.roundMs / 1_000} s, ${(2 * CHALLENGE.roundMs) / 1_000} s and so on, so a node can tell that it is behind. Note when it learns one, and send in tick only while the next is overdue.`,
	},
];

/** Names the known techniques by which the student has met a target. */
export function techniquesOf(score: Score): string[] {
	const [reachesMost, isComplete, isFrugal] = TARGETS.map(({ isMet }) => isMet(score));
	const techniques: string[] = [];
	if (reachesMost === true && score.fanOut > 0 && score.fanOut < CHALLENGE.peers / 2)
		techniques.push(
			score.isRandom
				? "Telling a few random peers is called gossip with a random fan-out."
				: "Telling only a few peers is called limiting the fan-out. Gossip protocols pick them at random.",
		);
	if (isComplete === true && score.busyTicks > 0)
		techniques.push("Repairing gaps by a periodic exchange is called anti-entropy.");
	if (isFrugal === true && score.busyTicks > 0)
		techniques.push("Asking only for what is overdue is called a negative acknowledgement.");
	return techniques;
}
