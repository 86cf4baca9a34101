// Measures how many messages the nodes of the assignment send, beside the figure for a correct function. It states
// only these facts: what causes a storm is for the checker's rules to say.
import { sum } from "../common/sum.ts";
import type { ClusterConfig } from "../options/options.ts";
import { GENERATE_INTERVAL_MS } from "../protocol/base/limits.ts";
import { formatCount } from "../status/describe/overview-parts.ts";
import type { NodeState } from "../status/node-state.ts";

/** The rate is an average over this many seconds, in which every routine runs at least once by default. */
const WINDOW_SECONDS = 10;

export class Traffic {
	readonly #config: ClusterConfig;
	/** How many messages each node had sent at the latest sample, and when it had last started over. */
	readonly #totals = new Map<number, { readonly total: number; readonly since: number }>();
	#samples: number[] = [];

	constructor(config: ClusterConfig) {
		this.#config = config;
	}

	/** Call it once a second, with the last states of the nodes that answer and of those that no longer do. */
	measure(answering: readonly NodeState[], silent: readonly NodeState[]): string {
		let sent = 0;
		let hasStartedOver = false;
		for (const { id, counters, reset, started } of answering) {
			const latest = { total: counters?.["messages_sent"] ?? 0, since: Math.max(reset ?? 0, started) };
			const before = this.#totals.get(id) ?? latest;
			this.#totals.set(id, latest);

			sent += Math.max(0, latest.total - before.total);
			hasStartedOver ||= latest.since !== before.since;
		}

		// A save resets the nodes, and what they sent before describes other code.
		this.#samples = hasStartedOver ? [] : [...this.#samples, sent].slice(-WINDOW_SECONDS);
		const rate = Math.round(sum(this.#samples) / (this.#samples.length || 1));

		const usual = this.#usualRate(Math.max(this.#config.nodes, this.#totals.size));
		const stopped = silent.length === 0 ? "" : ` Stopped answering: ${silent.map(({ label }) => label).join(", ")}.`;
		return `Messages per second: ${formatCount(rate)} (usually up to about ${formatCount(usual)}).${stopped}`;
	}

	/** Each node pings all others, which answer. It also finds primes, which every node sends to all others once. */
	#usualRate(nodes: number): number {
		const { "ping-every": pingMs, "generate-every": searchMs } = this.#config;
		return Math.ceil(nodes * (nodes - 1) * (2_000 / pingMs + (nodes * 1_000) / (searchMs || GENERATE_INTERVAL_MS)));
	}
}
