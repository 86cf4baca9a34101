// Tracks the larumour that has passed through a visitor's node, so that their phone can show it. node-worker.ts
// calls the tracker for each message. A broadcast is a PRIME message that announces a new prime, or a rumour,
// which is a PRIME with the dummy exponent RUMOUR_EXPONENT (2).
//
// The difficulty is that nodes also use PRIMEs for housekeeping, which the phone should not show. Those have ttl 0, but
// so does a real broadcast whose ttl has run out, and no field tells them apart. So the tracker guesses: a PRIME with
// ttl 0 is housekeeping in the three cases that onReceived() lists.
import { RUMOUR_EXPONENT } from "../../status/finds.ts";
import type { AnyMessage } from "../../protocol/messages/kinds.ts";

export interface PassingBroadcast {
	/** The broadcast's identity, as "ORIGINATOR:MSG_ID". */
	readonly key: string;
	readonly exponent: number;
	readonly originator: number;
	/** The neighbour that sent the first copy; null if the broadcast started here. */
	readonly from: number | null;
	/** The neighbours to which this node sent the broadcast. */
	readonly sentTo: readonly number[];
}

/** How long a neighbour counts as new after its first message. */
const NEW_NEIGHBOUR_MS = 2_000;

export class BroadcastTracker {
	/**
	 * The larumour, if any. It is replaced by a new object at each change, so that the caller can detect changes
	 * by comparing references.
	 */
	latest: PassingBroadcast | null = null;
	/** When each neighbour's first message arrived. */
	readonly #connectedAt = new Map<number, number>();
	readonly #seenOriginators = new Set<number>();

	/**
	 * Handles an outgoing PRIME: adds `peer` to the recipients of the larumour, or starts tracking a new
	 * broadcast if this node originated it.
	 */
	onSent(message: AnyMessage, peer: number, ownId: number | null): void {
		if (message.msg_type !== "PRIME") return;
		const broadcast = toBroadcast(message, null);
		if (this.latest?.key === broadcast.key) {
			this.latest = { ...this.latest, sentTo: [...new Set([...this.latest.sentTo, peer])] };
		} else if (message.msg_originator === ownId && message.ttl > 0) {
			this.latest = { ...broadcast, sentTo: [peer] };
		}
	}

	onReceived(message: AnyMessage, isDuplicate: boolean, acceptedExponents: readonly number[], nowMs: number): void {
		const { msg_forwarder: peer, msg_originator, ttl } = message;
		if (!this.#connectedAt.has(peer)) this.#connectedAt.set(peer, nowMs);
		if (message.msg_type !== "PRIME") return;

		// 1. A new neighbour sends the largest prime that it knows.
		const isFromNewNeighbour = nowMs - this.#connectedAt.get(peer)! < NEW_NEIGHBOUR_MS;

		// 2. A neighbour repeats a prime that this node has already accepted, for example to introduce
		//    its finder.
		const isOldPrime = message.data !== RUMOUR_EXPONENT && acceptedExponents.includes(message.data);

		// 3. A neighbour introduces another node by repeating a PRIME with the dummy exponent that the
		//    other node sent earlier.
		const isNewOriginator = message.data === RUMOUR_EXPONENT && !this.#seenOriginators.has(msg_originator);
		this.#seenOriginators.add(msg_originator);

		const isHousekeeping = ttl === 0 && (isFromNewNeighbour || isOldPrime || isNewOriginator);
		if (!isDuplicate && !isHousekeeping) this.latest = toBroadcast(message, peer);
	}
}

function toBroadcast(
	message: Extract<AnyMessage, { readonly msg_type: "PRIME" }>,
	from: number | null,
): PassingBroadcast {
	const { msg_originator: originator, msg_id, data: exponent } = message;
	return { key: `${originator}:${msg_id}`, exponent, originator, from, sentTo: [] };
}
