// Statistics for the nodes that this node has talked to. For each: messages exchanged, when it was last seen, and its
// protocol violations ("faults"). message-log.ts counts each message here, and GET /state reports the result as
// "acquaintances".
import { MAX_PEERS } from "../protocol/base/limits.ts";
import type { Acquaintance } from "./observations.ts";

const MAX_VIOLATION_KINDS = 16;

type Violation = Acquaintance["faults"][number];
type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };
type PeerRecord = Mutable<Acquaintance> & { readonly faults: Violation[]; pings: number; links: number };

export class PeerHistory {
	/**
	 * Each peer's statistics, by id. The key null collects the violations on connections whose node was not identified.
	 */
	readonly #peers = new Map<number | null, PeerRecord>();

	countLink(peer: number): void {
		this.#recordOf(peer).links++;
	}

	countReceived(peer: number, type: string, timestamp: number): void {
		const record = this.#recordOf(peer);
		if (type === "PING") record.pings++;
		record.messages_received++;
		record.heard = timestamp;
	}

	countSent(peer: number): void {
		this.#recordOf(peer).messages_sent++;
	}

	/** Counts a protocol violation. The list has one item for each of the latest error texts, the most recent one last. */
	addViolation(peer: number | null, error: string, timestamp: number): void {
		const { faults } = this.#recordOf(peer);
		const index = faults.findIndex((violation) => violation.error === error);
		const earlierCount = index < 0 ? 0 : faults.splice(index, 1)[0]!.count;
		faults.push({ error, count: earlierCount + 1, last: timestamp });
		if (faults.length > MAX_VIOLATION_KINDS) faults.shift();
	}

	/** Records when a peer was evicted; `at` is null if it has returned. Unknown peers are ignored. */
	setEvicted(peer: number, at: number | null, wasConnected?: boolean): void {
		const record = this.#peers.get(peer);
		if (record === undefined) return;
		record.evicted = at;
		if (wasConnected !== undefined) record.was_connected = wasConnected;
	}

	forgetEvictions(): void {
		for (const record of this.#peers.values()) record.evicted = null;
	}

	get list(): readonly Acquaintance[] {
		return [...this.#peers.values()].map(({ pings, links, ...record }) => {
			const onlyPinged =
				pings > 0 && pings <= links && pings === record.messages_received && record.faults.length === 0;
			return { ...record, faults: [...record.faults], ...(onlyPinged && { only_pinged: true }) };
		});
	}

	#recordOf(peer: number | null): PeerRecord {
		const record = this.#peers.get(peer);
		if (record !== undefined) return record;

		const added = {
			peer,
			heard: null,
			evicted: null,
			messages_received: 0,
			messages_sent: 0,
			faults: [],
			pings: 0,
			links: 0,
		};
		this.#peers.set(peer, added);
		if (this.#peers.size <= MAX_PEERS) return added;

		// Forget the peer that has been silent the longest, so that many short-lived peers do not displace the active ones.
		const others = [...this.#peers.values()].slice(0, -1);
		this.#peers.delete(others.reduce((a, b) => ((b.heard ?? 0) < (a.heard ?? 0) ? b : a)).peer);
		return added;
	}
}
