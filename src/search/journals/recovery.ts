// Recovers this node's journal after its database was lost or damaged. Peers may hold batches of the journal that the
// node no longer has. If it signed another batch with one of their numbers, that would count as a fork, and nobody
// would trust its key again. So the node signs no batch until it has fetched its journal back and no peer has delivered
// more of it for a while. If it finds no peer, it gives up its key.
import { event } from "../shared/events.ts";
import type { Common } from "./dependencies.ts";

/**
 * How long to wait for batches that a partner announces but does not deliver. Even a slow connection needs less time
 * for a batch.
 */
const DELIVERY_TIMEOUT_MS = 120_000;
const POLL_INTERVAL_MS = 1_000;
/** If a poll is this late, the node was asleep or suspended. */
const MAX_POLL_DELAY_MS = 5_000;

interface Dependencies extends Pick<Common, "emit" | "partners" | "table" | "timing"> {
	/** Called when the node may sign batches again. */
	readonly onRecovered: (now: number) => void;
	readonly isStorageWorking: () => boolean;
}

export class Recovery {
	readonly #dependencies: Dependencies;
	/** Whether batches may be missing at the end of this node's journal. */
	isNeeded = false;
	/** Whether this node has abandoned its key, because no peer could be asked for the lost journal. */
	isGivenUp = false;
	/** When the current quiet period (timing.recoveryQuietMs) began; null until the first peer has answered. */
	#quietSince: number | null = null;
	/** The number of the journal's last batch at the previous poll. */
	#lastSeq = 0;
	/** Since when the node has been waiting for its first peer, or for the next batch. */
	#waitingSince = 0;
	/** The highest batch number of this node's journal that any partner has announced. */
	#announcedSeq = 0;
	timerAt = Number.POSITIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	start(now: number): void {
		if (!this.isNeeded) return;
		this.#waitingSince = now;
		this.timerAt = now + POLL_INTERVAL_MS;
	}

	/** Notes how much of this node's journal the partners have announced. The first HAVE starts the quiet period. */
	onHave(now: number): void {
		if (!this.isNeeded) return;
		this.#noteAnnouncements();
		if (this.#quietSince !== null) return;
		this.#quietSince = this.#waitingSince = now;
		this.timerAt = now + POLL_INTERVAL_MS;
	}

	#noteAnnouncements(): void {
		const { table, partners } = this.#dependencies;
		for (const { heads } of partners.active()) {
			this.#announcedSeq = Math.max(this.#announcedSeq, heads.get(table.own.key));
		}
	}

	onTimer(now: number): void {
		const { table, partners, isStorageWorking, onRecovered, emit } = this.#dependencies;
		const { key, seq } = table.own;

		// Extend the deadlines by any time that the node spent suspended, since it could fetch nothing then.
		const lostMs = now - this.timerAt > MAX_POLL_DELAY_MS ? now - this.timerAt : 0;
		this.#waitingSince = Math.min(now, this.#waitingSince + lostMs);
		if (this.#quietSince !== null) this.#quietSince = Math.min(now, this.#quietSince + lostMs);

		if (seq !== this.#lastSeq || !isStorageWorking()) {
			this.#waitingSince = now;
			if (this.#quietSince !== null) this.#quietSince = now;
		}

		this.#lastSeq = seq;
		this.timerAt = now + POLL_INTERVAL_MS;

		if (this.#quietSince === null) {
			if (now - this.#waitingSince < this.#dependencies.timing.firstPeerMs) return;
			this.timerAt = Number.POSITIVE_INFINITY;
			this.isGivenUp = true;
			return emit({ type: "store", change: { givenUpKey: key }, isDurable: true });
		}

		this.#noteAnnouncements();

		// Without a connected partner, silence does not show that the journal is complete, so start the wait again.
		if (partners.active().length === 0) {
			this.#quietSince = null;
			return this.start(now);
		}

		if (seq < this.#announcedSeq && now - this.#waitingSince < DELIVERY_TIMEOUT_MS) this.#quietSince = now;
		if (now - this.#quietSince < this.#dependencies.timing.recoveryQuietMs) return;

		// Even a key that was given up can be used again if a peer answers before the node restarts.
		this.isNeeded = this.isGivenUp = false;
		this.timerAt = Number.POSITIVE_INFINITY;
		emit({ type: "store", change: { isJournalRecovered: true }, isDurable: false });
		if (seq > 0) emit(event("journal-recovered", { seq }));
		onRecovered(now);
	}
}
