// Checks that a node evicts only silent peers, also after it was suspended. Throws an error
// otherwise.
import { strict as assert } from "node:assert";

interface LastSeen {
	readonly at: number;
	/** A lower bound on how long the node has been suspended since then. */
	suspendedMs: number;
}

const NEVER: LastSeen = { at: 0, suspendedMs: 0 };

export class EvictionCheck {
	readonly #lastSeen = new Map<number, LastSeen>();
	readonly #peerOfLink = new Map<number, number>();
	readonly #unread: ReadonlyMap<number, number>;
	readonly #staleAfterMs: number;

	/** unread: how many messages wait to be read, by link. */
	constructor(unread: ReadonlyMap<number, number>, staleAfterMs: number) {
		this.#staleAfterMs = staleAfterMs;
		this.#unread = unread;
	}

	onSeen(now: number, peer: number): void {
		this.#lastSeen.set(peer, { at: now, suspendedMs: 0 });
	}

	onBound(link: number, peer: number): void {
		this.#peerOfLink.set(link, peer);
	}

	/**
	 * The node was suspended for this time before now, which does not count as silence of its peers.
	 */
	onSuspended(now: number, forMs: number): void {
		if (forMs > 0) {
			for (const seen of this.#lastSeen.values()) seen.suspendedMs += Math.min(forMs, now - seen.at - seen.suspendedMs);
		}
	}

	/**
	 * A peer was evicted. It must have been silent for long enough, and none of its messages may be
	 * waiting to be read.
	 */
	onEvicted(now: number, peer: number): void {
		const { at, suspendedMs } = this.#lastSeen.get(peer) ?? NEVER;
		assert(
			now - at - suspendedMs > this.#staleAfterMs,
			`evicted ${peer}, which was last seen ${now - at} ms ago; suspended for ${suspendedMs} of them`,
		);
		for (const [link, linkedPeer] of this.#peerOfLink) {
			assert(linkedPeer !== peer || (this.#unread.get(link) ?? 0) === 0, `evicted ${peer} before its message was read`);
		}
	}
}
