// Two defences against floods of inbound connections, besides the slots of connection-slots.ts.
// ConnectionGate refuses banned hosts and those that connect too often. PendingConnections limits
// how many connections may be open without having sent anything valid. Hosts are counted by
// "source" (an IPv4 address or a public IPv6 /64) and by "network" (a /24 or a /48), so that
// changing addresses helps an attacker less.
import { isLoopback, networkOf, sourceOf } from "../common/address.ts";
import { dropOldest } from "../common/drop-oldest.ts";
import { TokenBucket } from "../common/token-bucket.ts";
import { MAX_RATE_LIMITED_SOURCES, ROOM_CONNECTION_RATE, type TransportLimits } from "./limits.ts";

export class ConnectionGate {
	readonly #limits: TransportLimits;
	/** When the ban of each source ends, the oldest ban first. */
	readonly #bans = new Map<string, number>();
	/** The rate limit of each source, the least recently used first. */
	readonly #buckets = new Map<string, TokenBucket>();

	constructor(limits: TransportLimits) {
		this.#limits = limits;
	}

	/**
	 * Counts a new connection against the rate limit of its source. Returns why it is refused, or
	 * undefined if it is not.
	 */
	check(host: string, nowMs: number, isInRoom = false): string | undefined {
		if (isExempt(host, this.#limits)) return undefined;
		const source = sourceOf(host);
		if (nowMs < (this.#bans.get(source) ?? 0)) return "banned";
		this.#bans.delete(source);

		const { inboundPerSecond } = this.#limits;
		const key = isInRoom ? `room ${source}` : source;
		const rate = isInRoom ? ROOM_CONNECTION_RATE : { burst: inboundPerSecond, perSecond: inboundPerSecond };
		const bucket = this.#buckets.get(key) ?? new TokenBucket(nowMs, rate);
		this.#buckets.delete(key);
		this.#buckets.set(key, bucket);
		dropOldest(this.#buckets, MAX_RATE_LIMITED_SOURCES);
		return bucket.take(nowMs) ? undefined : "too many connections a second";
	}

	ban(host: string, untilMs: number): void {
		if (isExempt(host, this.#limits)) return;
		const source = sourceOf(host);
		this.#bans.delete(source);
		this.#bans.set(source, untilMs);
		dropOldest(this.#bans, this.#limits.bannedHostsLimit);
	}
}

/** Whether bans and per-host limits do not apply to this host. */
export function isExempt(host: string, limits: TransportLimits): boolean {
	return limits.loopbackExempt && isLoopback(host);
}

/**
 * Connections that have not sent anything valid yet. When there are too many, it drops the oldest
 * connection of the busiest source in the busiest network. So a flood of connections displaces its
 * own members, and a lone peer still has time to send its first message.
 */
export class PendingConnections<Item> {
	readonly #limit: number;
	readonly #random: () => number;
	/** The host of each connection, the oldest first. */
	readonly hosts = new Map<Item, string>();

	constructor(limit: number, random: () => number) {
		this.#limit = limit;
		this.#random = random;
	}

	/**
	 * Adds a connection. If that exceeds the limit, removes and returns the connection that the
	 * caller must close, which may be the new one.
	 */
	enter(item: Item, host: string): Item | undefined {
		this.hosts.set(item, host);
		if (this.hosts.size <= this.#limit) return undefined;
		const inBusiestNetworks = largestGroups([...this.hosts.keys()], (other) =>
			networkOf(this.hosts.get(other)!),
		).flat();
		const busiestSources = largestGroups(inBusiestNetworks, (other) => sourceOf(this.hosts.get(other)!));
		// Ties are broken at random, so that nobody gains by connecting first.
		const oldest = busiestSources[Math.floor(this.#random() * busiestSources.length)]![0]!;
		this.leave(oldest);
		return oldest;
	}

	/** Call this when the connection has sent something valid, or has closed. */
	leave(item: Item): void {
		this.hosts.delete(item);
	}
}

/** Groups the items by key, and returns the groups that are tied for the most members. */
function largestGroups<Item>(items: readonly Item[], keyOf: (item: Item) => string): Item[][] {
	const groups = [...Map.groupBy(items, keyOf).values()];
	const maxLength = Math.max(...groups.map(({ length }) => length));
	return groups.filter(({ length }) => length === maxLength);
}
