// Remembers the sources (IP addresses) whose links a full node has evicted. If each could evict another link on
// reconnecting, the topology would never settle. As in email greylisting, only a source that keeps retrying gets
// through. A node that has other peers retries rarely, and so waits for a free slot.
import { dropOldest } from "../common/drop-oldest.ts";

/**
 * How long an evicted source (IP address) must keep reconnecting before it may evict another link. A node without peers
 * never pauses this long between two dials.
 */
export const GREYLIST_MS = 45_000;
/** How many sources are remembered: enough for a campus, in about 1 MiB. */
const MAX_SOURCES = 10_000;

export class Greylist {
	/**
	 * For each evicted IP address: the times of the first and the latest of its current series of reconnection attempts.
	 */
	readonly #attempts = new Map<string, { firstAtMs: number; latestAtMs: number }>();

	add(source: string, nowMs: number): void {
		this.#attempts.set(source, { firstAtMs: nowMs, latestAtMs: nowMs });
		dropOldest(this.#attempts, MAX_SOURCES);
	}

	/**
	 * Records a connection attempt from an IP address. Returns true if the address is still greylisted, and so may not
	 * displace another link.
	 */
	defers(source: string, nowMs: number): boolean {
		const attempts = this.#attempts.get(source);
		if (attempts === undefined) return false;
		if (nowMs - attempts.latestAtMs > GREYLIST_MS) attempts.firstAtMs = nowMs;
		attempts.latestAtMs = nowMs;
		return nowMs - attempts.firstAtMs < GREYLIST_MS;
	}
}
