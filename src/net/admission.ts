// Two defences against floods of inbound connections, besides the slots of connection-slots.ts. ConnectionGate refuses
// banned hosts and those that connect too often. PendingConnections limits how many connections may be open without
// having sent anything valid. Hosts are counted by "source" (an IPv4 address or a public IPv6 /64) and by "network"
// (a /24 or a /48), so that changing addresses helps an attacker less.
import { isLoopback, networkOf, reachOf, sourceOf } from "../common/address.ts";
import { dropOldest } from "../common/drop-oldest.ts";
import { type Rate, TokenBucket } from "../common/token-bucket.ts";
import { CROWD_CONNECTION_RATE, MAX_RATE_LIMITED_SOURCES, type TransportLimits } from "./limits.ts";

export class ConnectionGate {
	readonly #limits: TransportLimits;
	readonly #isPrivate: boolean;
	/** When the ban of each source ends, the oldest ban first. */
	readonly #bans = new Map<string, number>();
	/** The rate limit of each source, the least recently used first. */
	readonly #buckets = new Map<string, TokenBucket>();

	constructor(limits: TransportLimits, { isPrivate = false } = {}) {
		this.#limits = limits;
		this.#isPrivate = isPrivate;
	}

	/** Counts a new connection against its source's rate limit. Returns why it is refused, or else undefined. */
	check(host: string, nowMs: number, isInRoom = false): string | undefined {
		if (isExempt(host, this.#limits)) return undefined;
		const source = sourceOf(host);
		if (nowMs < (this.#bans.get(source) ?? 0)) return "banned";
		this.#bans.delete(source);

		// A private address may be a gateway, where one node that reconnects in a loop would use up the rate of all.
		if (!this.#isPrivate && reachOf(host) === "private") return undefined;
		return this.#isWithinRate(source, nowMs, isInRoom) ? undefined : "too many connections a second";
	}

	#isWithinRate(source: string, nowMs: number, isInRoom: boolean): boolean {
		if (!isInRoom && !this.#isPrivate) return this.#strangerBucket(source, nowMs).take(nowMs);
		if (this.#isPrivate && !this.#strangerBucket(source, nowMs).hasToken(nowMs)) return false;
		return this.#bucket(`crowd ${source}`, nowMs, CROWD_CONNECTION_RATE).take(nowMs);
	}

	/**
	 * Counts a failed handshake against the host's `inboundPerSecond` limit. In a private network, only failed handshakes
	 * count towards that limit.
	 */
	onFailedHandshake(host: string, nowMs: number): void {
		this.#strangerBucket(sourceOf(host), nowMs).take(nowMs);
	}

	#strangerBucket(source: string, nowMs: number): TokenBucket {
		const { inboundPerSecond } = this.#limits;
		return this.#bucket(source, nowMs, { burst: inboundPerSecond, perSecond: inboundPerSecond });
	}

	#bucket(key: string, nowMs: number, rate: Rate): TokenBucket {
		const bucket = this.#buckets.get(key) ?? new TokenBucket(nowMs, rate);
		this.#buckets.delete(key);
		this.#buckets.set(key, bucket);
		dropOldest(this.#buckets, MAX_RATE_LIMITED_SOURCES);
		return bucket;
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
 * Connections that have not sent anything valid yet. When there are too many, it drops the oldest connection of the
 * busiest source in the busiest network. So a flood of connections displaces its own members, and a lone peer still has
 * time to send its first message.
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
	 * Adds a connection. If that exceeds the limit, removes and returns the connection that the caller must close, which
	 * may be the new one.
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

	/** Stops tracking a connection. Call this when it has sent something valid, or has closed. */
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
