// Recovers this node's journal (the signed log of its results) after its database was lost or
// damaged. Peers may hold batches of the journal that the node no longer has. If it signed another
// batch with one of their numbers, that would count as a fork, and nobody would trust its key
// again. So the node signs no batch until it has fetched its journal back and no peer has delivered
// more of it for a while. If it finds no peer, it gives up its key.
import { event } from "../shared/events.ts";
import type { Common } from "./dependencies.ts";

/**
 * The journal counts as complete after this long without a new batch. Waiting for an announced
 * batch restarts the period.
 */
const QUIET_PERIOD_MS = 15_000;
/**
 * How long to wait for batches that a partner announces but does not deliver. Even a slow
 * connection needs less time for a batch.
 */
const DELIVERY_TIMEOUT_MS = 120_000;
const POLL_INTERVAL_MS = 1_000;
/**
 * How long to wait for the first peer. A peer that is still redialling this node over TCP waits up
 * to about 30 s between dials.
 */
const FIRST_PEER_TIMEOUT_MS = 40_000;

interface Dependencies extends Pick<Common, "emit" | "partners" | "table"> {
	/** The node may sign batches again. */
	readonly onRecovered: (now: number) => void;
}

export class Recovery {
	readonly #dependencies: Dependencies;
	/** Whether batches may be missing at the end of this node's journal. */
	isNeeded = false;
	/** Whether the key was given up because no peer answered. */
	isGivenUp = false;
	/** The start of the current quiet period; null until the first peer has answered. */
	#quietSince: number | null = null;
	/** The number of the journal's last batch at the previous poll. */
	#lastSeq = 0;
	#grewAt = 0;
	/** A partner was seen to have the journal at least up to this batch. */
	#announcedSeq = 0;
	timerAt = Number.POSITIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	start(now: number): void {
		if (this.isNeeded) this.timerAt = now + FIRST_PEER_TIMEOUT_MS;
	}

	/** A peer has announced which batches it has. The first announcement starts the polling. */
	onHave(now: number): void {
		if (!this.isNeeded) return;
		this.#noteAnnouncements();
		if (this.#quietSince !== null) return;
		this.#quietSince = this.#grewAt = now;
		this.timerAt = now + POLL_INTERVAL_MS;
	}

	#noteAnnouncements(): void {
		const { table, partners } = this.#dependencies;
		const { key, seq } = table.own;
		if (partners.withBatch(key, seq + 1).length > 0) this.#announcedSeq = seq + 1;
	}

	onTimer(now: number): void {
		const { table, partners, onRecovered, emit } = this.#dependencies;
		const { key, seq } = table.own;
		if (this.#quietSince === null) {
			this.timerAt = Number.POSITIVE_INFINITY;
			this.isGivenUp = true;
			return emit({ type: "store", change: { givenUpKey: key }, isDurable: true });
		}
		this.#noteAnnouncements();
		// If the partner that had more of the journal has left, the silence shows nothing.
		if (partners.active().length === 0 && seq < this.#announcedSeq) {
			this.#quietSince = null;
			return this.start(now);
		}
		this.timerAt = now + POLL_INTERVAL_MS;
		if (seq !== this.#lastSeq) this.#quietSince = this.#grewAt = now;
		this.#lastSeq = seq;
		if (partners.withBatch(key, seq + 1).length > 0 && now - this.#grewAt < DELIVERY_TIMEOUT_MS) this.#quietSince = now;
		if (now - this.#quietSince < QUIET_PERIOD_MS) return;
		// Even a key that was given up can be used again if a peer answers before the node restarts.
		this.isNeeded = this.isGivenUp = false;
		this.timerAt = Number.POSITIVE_INFINITY;
		emit({ type: "store", change: { isJournalRecovered: true }, isDurable: false });
		if (seq > 0) emit(event("journal-recovered", { seq }));
		onRecovered(now);
	}
}
