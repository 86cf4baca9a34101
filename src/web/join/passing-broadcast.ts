// Tracks the latest broadcast that has passed through a visitor's node, so that their phone can show it. node-worker.ts
// calls the tracker for each message. A broadcast is a PRIME message that announces a new prime, or a rumour,
// which is a PRIME with the dummy exponent RUMOUR_EXPONENT (2).
//
// Nodes also repeat old PRIMEs to greet and introduce each other, always with ttl 0. So a PRIME with ttl 0 counts as a
// broadcast only if it has a larger prime than the greetings had.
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

export class BroadcastTracker {
	/**
	 * The latest broadcast, if any. It is replaced by a new object at each change, so that the caller can detect changes
	 * by comparing references.
	 */
	latest: PassingBroadcast | null = null;
	/** The largest exponent in any PRIME so far. */
	#largest = RUMOUR_EXPONENT;

	/**
	 * Handles an outgoing PRIME: adds `peer` to the recipients of the latest broadcast, or starts tracking a new
	 * broadcast if this node originated it.
	 */
	onSent(message: AnyMessage, peer: number, ownId: number | null): void {
		if (message.msg_type !== "PRIME") return;
		this.#largest = Math.max(this.#largest, message.data);

		const broadcast = toBroadcast(message, null);
		if (this.latest?.key === broadcast.key) {
			this.latest = { ...this.latest, sentTo: [...new Set([...this.latest.sentTo, peer])] };
		} else if (message.msg_originator === ownId && message.ttl > 0) {
			this.latest = { ...broadcast, sentTo: [peer] };
		}
	}

	onReceived(message: AnyMessage, isDuplicate: boolean): void {
		if (message.msg_type !== "PRIME") return;

		const isNewRecord = this.#largest > RUMOUR_EXPONENT && message.data > this.#largest;
		this.#largest = Math.max(this.#largest, message.data);
		if (!isDuplicate && (message.ttl > 0 || isNewRecord)) this.latest = toBroadcast(message, message.msg_forwarder);
	}
}

function toBroadcast(
	message: Extract<AnyMessage, { readonly msg_type: "PRIME" }>,
	from: number | null,
): PassingBroadcast {
	const { msg_originator: originator, msg_id, data: exponent } = message;
	return { key: `${originator}:${msg_id}`, exponent, originator, from, sentTo: [] };
}
