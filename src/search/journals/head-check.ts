// Asks the peers for the head (last batch) of this node's own journal before the node signs anything after a start. Its
// folder may have been restored from a backup, which it cannot detect: peers then have later batches, and using their
// numbers again would fork the journal.
//
// Nearly every start is an ordinary one, so the wait ends soon after the first peer has answered, unlike the wait after
// a known data loss (recovery.ts). Tests run meanwhile, and their results are stored unsigned. If the peers with the
// later batches are switched off, the journal does fork, and forked-journals.ts saves its results.
import { SLOW_LINE_TIMEOUT_MS } from "../../common/connection.ts";
import { WANT_TIMEOUT_MS } from "../limits.ts";
import type { Common } from "./dependencies.ts";

/** How long partners get to report this node's journal head, counted from the first partner's greeting. */
const ANSWER_MS = 2_000;
/** The wait for a batch that a peer has announced but may never deliver: long enough to ask a second peer. */
const DELIVERY_MS = 2 * WANT_TIMEOUT_MS;
const POLL_INTERVAL_MS = 250;

interface Dependencies extends Pick<Common, "partners" | "table" | "timing"> {
	readonly isReceiving: (now: number, link: number) => boolean;
	/** Called when the node may sign batches. `hasGrown` is true if peers supplied batches that its journal lacked. */
	readonly onEnded: (now: number, hasGrown: boolean) => void;
}

export class HeadCheck {
	readonly #dependencies: Dependencies;
	isWaiting = false;
	/**
	 * When this node stops waiting for its peers and may sign again. The wait is extended while a partner has batches of
	 * this node's journal that are missing here.
	 */
	#endsAt = Number.POSITIVE_INFINITY;
	#hasPartner = false;
	#storedSeq = 0;
	#lastSeq = 0;
	timerAt = Number.POSITIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/**
	 * Starts waiting for the peers to report the last batch of this node's journal, if `isWaiting` is set. Call this once
	 * batches can be fetched.
	 */
	start(now: number): void {
		if (!this.isWaiting) return;
		this.#storedSeq = this.#lastSeq = this.#dependencies.table.own.seq;
		this.#endsAt = now + this.#dependencies.timing.firstPeerMs;
		this.timerAt = now;
	}

	onTimer(now: number): void {
		const { onEnded, partners, table } = this.#dependencies;
		const { seq } = table.own;
		const isFirstPartner = !this.#hasPartner && partners.active().length > 0;
		if (isFirstPartner || seq > this.#lastSeq) this.#endsAt = now + ANSWER_MS;

		this.#hasPartner ||= isFirstPartner;
		this.#lastSeq = seq;
		this.isWaiting = now < this.#endsAt + this.#deliveryMs(now);
		this.timerAt = this.isWaiting ? now + POLL_INTERVAL_MS : Number.POSITIVE_INFINITY;
		if (!this.isWaiting) onEnded(now, seq > this.#storedSeq);
	}

	/** How much longer to wait for the next batch of this node's journal; 0 if no partner has announced one. */
	#deliveryMs(now: number): number {
		const { isReceiving, partners, table } = this.#dependencies;
		const sources = partners.withBatch(table.own.key, table.own.seq + 1);
		if (sources.length === 0) return 0;
		return sources.some(({ link }) => isReceiving(now, link)) ? SLOW_LINE_TIMEOUT_MS : DELIVERY_MS;
	}
}
