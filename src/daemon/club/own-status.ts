// Publishes this node's status, such as "working" or "paused" (search/member-status.ts), to the other nodes whenever it
// changes. Only a node of a private network does so, or one whose owner has given it a name.
import { isDeepStrictEqual } from "node:util";
import { type Rate, TokenBucket } from "../../common/token-bucket.ts";
import type { NodeConfig } from "../../options/options.ts";
import type { RecentEvents } from "../logging/recent-events.ts";
import type { MemberStatus } from "../../search/member-status.ts";
import type { DaemonNode } from "../create-node.ts";

/**
 * How often the status is checked for changes. It must be shorter than LEAVE_DELAY_MS, so that an idle node publishes
 * "leaving" before it exits.
 */
export const OWN_STATUS_INTERVAL_MS = 500;
/**
 * The rate limit for publishing the "paused" status. A node that yields to other programs may pause every minute, and
 * each published status is stored forever.
 */
const PAUSE_RATE: Rate = { burst: 8, perSecond: 1 / 1_800 };

interface Dependencies extends Pick<DaemonNode, "clock" | "core" | "database" | "feed"> {
	readonly key: string;
	readonly recent: RecentEvents;
	readonly isPaused: () => boolean;
}

export class OwnStatus {
	readonly #config: NodeConfig;
	readonly #dependencies: Dependencies;
	readonly #pauses: TokenBucket;
	/** The last status that this run has passed to the journal. */
	#published: MemberStatus | undefined;

	constructor(config: NodeConfig, dependencies: Dependencies) {
		this.#config = config;
		this.#dependencies = dependencies;
		this.#pauses = new TokenBucket(dependencies.clock.now(), PAUSE_RATE);
	}

	get current(): MemberStatus {
		const { from, to } = this.#config;
		return { activity: this.#activity, role: this.#role, from, to };
	}

	get isPublished(): boolean {
		const { search, name, "network-key": networkKey } = this.#config;
		return search === "shared" && (name !== null || networkKey !== null);
	}

	/** Publishes the status if it has changed. Call this only after the stored results are loaded. */
	publish(): void {
		if (!this.isPublished) return;
		const { clock, database, feed, key } = this.#dependencies;
		const status = this.current;
		if (isDeepStrictEqual(status, this.#published ?? database.summaries.get(key)?.status)) return;
		if (status.activity === "paused" && !this.#pauses.take(clock.now())) return;
		this.#published = status;
		feed({ type: "status-changed", status });
	}

	get #activity(): MemberStatus["activity"] {
		const { core, isPaused, recent } = this.#dependencies;
		if (core.isLeaving) return "leaving";
		// A batch job (--exit-when-done) does not publish "finished", because delivering that record to its peers would
		// delay its exit.
		if (this.#role !== "job" && recent.latest("range-settled") !== undefined) return "finished";
		return isPaused() ? "paused" : "working";
	}

	get #role(): MemberStatus["role"] {
		if (this.#config["exit-when-done"]) return "job";
		return this.#config.workers === 0 ? "relay" : "worker";
	}
}
