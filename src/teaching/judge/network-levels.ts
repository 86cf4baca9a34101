// Grades the measurements of `gimps-node judge --network` (network.ts) as levels 8 to 11. A level fails only on
// measurements during which the machine kept up. If only the others miss its target, it is not judged.

export const NODE_COUNT = 25;
const MAX_LATENCY_MS = 500;
const MAX_MESSAGES_PER_NODE = 15;
/** The report names up to this many nodes that missed a broadcast, and otherwise only counts them. */
const MAX_NAMED_NODES = 5;
/** A measurement is disturbed if the judge had to wait for a processor for longer than this in all. */
const MAX_STALLED_MS = 50;

/** How one rumour spread. */
export interface Measurement {
	readonly origin: number;
	/** The running nodes that did not receive the broadcast. */
	readonly missing: Set<number>;
	/** The last node that received the broadcast, and how long that took. */
	lastNode: number;
	latencyMs: number;
	/** All messages that were sent during the broadcast, except PINGs, PONGs and unrelated PRIMEs. */
	messages: number;
	/**
	 * Other PRIMEs that were sent during the broadcast. They are not part of the cost, but may have delayed the
	 * broadcast.
	 */
	unrelatedPrimes: number;
	/** How long the judge, which relays every message, was held up while the broadcast spread. */
	stalledMs: number;
}

/** The result for one level. The field names are public, as part of the output of --json. */
export interface LevelResult {
	readonly level: number;
	readonly sentence: string;
	readonly passed: boolean;
	/** False if the level was missed only while the machine was too busy. */
	readonly judged: boolean;
	/** The value measured for the user's node. */
	readonly yours: string;
	/**
	 * Reference values: `ours` for gimps-node with `--search alone`, and `flood` for plain flooding over a full mesh
	 * (test/teaching/judge/solutions/node.py).
	 */
	readonly ours: string;
	readonly flood: string;
}

const LEVELS = {
	8: { sentence: "All nodes receive a message.", ours: "all", flood: "all" },
	9: { sentence: "The last node receives it within 500 ms, with 100 ms per link.", ours: "280 ms", flood: "110 ms" },
	10: { sentence: "It takes at most 15 messages per node.", ours: "12.7", flood: "23.0" },
	11: {
		sentence: "All nodes receive it while a tenth of the links are cut, and nodes come and go.",
		ours: "all, 0.3 s, 11.4 messages",
		flood: "all, 0.3 s, 18.2 messages",
	},
};

type Summary = ReturnType<typeof summarise>;

export function gradeLevels(steady: readonly Measurement[], withChurn: readonly Measurement[]): LevelResult[] {
	const { reached, medianMs, messagesPerNode } = summarise(steady);
	const churn = summarise(withChurn);
	const churnFigures = `${churn.reached}, ${(churn.medianMs / 1_000).toFixed(1)} s, ${churn.messagesPerNode.toFixed(1)} messages`;

	const reachesAll = (summary: Summary): boolean => summary.reached === "all";
	const isFast = (summary: Summary): boolean => reachesAll(summary) && summary.medianMs <= MAX_LATENCY_MS;
	const isCheap = (summary: Summary): boolean =>
		reachesAll(summary) && summary.messagesPerNode <= MAX_MESSAGES_PER_NODE;
	return [
		{ level: 8, ...LEVELS[8], ...verdictOn(steady, reachesAll), yours: reached },
		{ level: 9, ...LEVELS[9], ...verdictOn(steady, isFast), yours: `${medianMs.toFixed()} ms` },
		{ level: 10, ...LEVELS[10], ...verdictOn(steady, isCheap), yours: messagesPerNode.toFixed(1) },
		{ level: 11, ...LEVELS[11], ...verdictOn(withChurn, reachesAll), yours: churnFigures },
	];
}

function verdictOn(
	measurements: readonly Measurement[],
	isMet: (summary: Summary) => boolean,
): Pick<LevelResult, "passed" | "judged"> {
	if (isMet(summarise(measurements))) return { passed: true, judged: true };

	const reliable = measurements.filter((measurement) => !isDisturbed(measurement));
	return { passed: false, judged: reliable.length > 0 && !isMet(summarise(reliable)) };
}

function isDisturbed({ stalledMs }: Measurement): boolean {
	return stalledMs > MAX_STALLED_MS;
}

/** Whether a broadcast has missed a node or was slow, and a busy machine may be the cause. */
export function isWorthRepeating(measurement: Measurement): boolean {
	return isDisturbed(measurement) && (measurement.missing.size > 0 || measurement.latencyMs > MAX_LATENCY_MS);
}

/** Returns the worst coverage, the median latency and the mean cost of the broadcasts. */
function summarise(measurements: readonly Measurement[]) {
	const maxMissing = Math.max(...measurements.map(({ missing }) => missing.size));
	const latencies = measurements.map(({ latencyMs }) => latencyMs).toSorted((a, b) => a - b);
	return {
		reached: maxMissing === 0 ? "all" : `${maxMissing} missed it`,
		medianMs: latencies[Math.floor(latencies.length / 2)]!,
		messagesPerNode: measurements.reduce((sum, { messages }) => sum + messages, 0) / measurements.length / NODE_COUNT,
	};
}

export function describeMeasurement(measurement: Measurement): string {
	const { origin, missing, lastNode, latencyMs, messages, unrelatedPrimes, stalledMs } = measurement;
	const who = missing.size > MAX_NAMED_NODES ? `${missing.size} nodes` : [...missing].join(", ");
	const parts = [
		missing.size > 0 ? `${who} did not receive it` : `${lastNode} received it last, after ${latencyMs.toFixed()} ms`,
		`${(messages / NODE_COUNT).toFixed(1)} messages per node`,
	];
	if (unrelatedPrimes > 0) parts.push(`meanwhile ${unrelatedPrimes} messages about other primes`);
	if (isDisturbed(measurement)) parts.push(`the judge waited ${stalledMs.toFixed()} ms for a processor`);
	return `from node ${origin}: ${parts.join("; ")}`;
}
