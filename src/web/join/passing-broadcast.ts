// Tracks the latest broadcast that has passed through a visitor's node, so that the phone can show it. A broadcast is a PRIME message: either the
// announcement of a new prime, or a test broadcast ("rumour"), which announces 2^2 - 1.
//
// Not every PRIME is a broadcast. Nodes also send PRIMEs with ttl 0 to pass their largest prime to a new neighbour, and to introduce other nodes. Those
// look like the last hop of a broadcast, so the tracker has to guess from what the node already knows.
import { RUMOUR } from "../../http/finds.ts";
import type { AnyMessage } from "../../protocol/messages/kinds.ts";

export interface PassingBroadcast {
	/** "ORIGINATOR:MSG_ID" */
	readonly key: string;
	readonly exponent: number;
	readonly originator: number;
	/** The neighbour that sent the first copy; null if the broadcast started here. */
	readonly from: number | null;
	/** The neighbours to which this node sent it. */
	readonly sentTo: readonly number[];
}

/** A PRIME with ttl 0 that arrives this soon after a neighbour's first message belongs to the initial exchange. */
const INITIAL_SYNC_MS = 2_000;

export class BroadcastTracker {
	/** Replaced by a new object at each change. */
	latest: PassingBroadcast | null = null;
	/** When each neighbour's first message arrived. */
	readonly #connectedAt = new Map<number, number>();
	readonly #seenOriginators = new Set<number>();

	onSent(message: AnyMessage, peer: number, ownId: number | null): void {
		if (message.msg_type !== "PRIME") return;
		const broadcast = toBroadcast(message, null);
		if (this.latest?.key === broadcast.key) this.latest = { ...this.latest, sentTo: [...new Set([...this.latest.sentTo, peer])] };
		else if (message.msg_originator === ownId && message.ttl > 0) this.latest = { ...broadcast, sentTo: [peer] };
	}

	onReceived(message: AnyMessage, isDuplicate: boolean, acceptedExponents: readonly number[], nowMs: number): void {
		const { msg_forwarder: peer, msg_originator, ttl } = message;
		if (!this.#connectedAt.has(peer)) this.#connectedAt.set(peer, nowMs);
		if (message.msg_type !== "PRIME") return;
		// A node is introduced by repeating a prime that it found earlier or, if it has found none, by a first PRIME for 2^2 - 1 in its name.
		const isIntroduction = message.data === RUMOUR ? !this.#seenOriginators.has(msg_originator) : acceptedExponents.includes(message.data);
		const isInitialSync = nowMs - this.#connectedAt.get(peer)! < INITIAL_SYNC_MS;
		this.#seenOriginators.add(msg_originator);
		if (isDuplicate || (ttl === 0 && (isIntroduction || isInitialSync))) return;
		this.latest = toBroadcast(message, peer);
	}
}

function toBroadcast(message: Extract<AnyMessage, { readonly msg_type: "PRIME" }>, from: number | null): PassingBroadcast {
	const { msg_originator: originator, msg_id, data: exponent } = message;
	return { key: `${originator}:${msg_id}`, exponent, originator, from, sentTo: [] };
}
