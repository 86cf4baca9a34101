// Recovers the end of this node's own journal, the signed log of its results, after its database was lost or damaged. The number of a batch must never be used
// twice, because that would count as a fork. So the node first asks its peers for its latest batches, and writes again once a peer has answered and none has more
// of them. If no peer can be asked, the node gives up its key and continues under a new one.
import { event } from "../shared/events.ts";
import type { Journals } from "./journals.ts";

/** The journal is complete if it has not grown and no partner has had more of it for this time. */
const PATIENCE_MS = 15_000;
/** A partner that announces further batches and does not deliver any is believed for this time. Even a slow connection needs less for a batch. */
const LONGEST_DOUBT_MS = 120_000;
const LOOK_EVERY_MS = 1_000;
/** A node without a peer for this time is alone, because any peer that knows it dials it at least every 30 s. */
const ALONE_AFTER_MS = 40_000;

export class Recovery {
	readonly #journals: Journals;
	/** Whether batches may be missing at the end of this node's own journal. */
	needsRecovery = false;
	/** Whether no peer could be asked, so that the own key can no longer be used. */
	isGivenUp = false;
	/** Since when no batch has come and none was announced; null until the first peer has answered. */
	#completeSince: number | null = null;
	/** The last batch at the latest look, and when that look first saw it. */
	#seq = 0;
	#grewAt = 0;
	/** When to look next whether the journal is complete. */
	lookAt = Number.POSITIVE_INFINITY;

	constructor(journals: Journals) {
		this.#journals = journals;
	}

	start(now: number): void {
		if (this.needsRecovery) this.lookAt = now + ALONE_AFTER_MS;
	}

	/** A peer announced which batches it has. */
	answered(now: number): void {
		if (!this.needsRecovery || this.#completeSince !== null) return;
		this.#completeSince = this.#grewAt = now;
		this.lookAt = now + LOOK_EVERY_MS;
	}

	look(now: number): void {
		const { table, partners, writer, dependencies } = this.#journals;
		const { key, seq } = table.own;
		if (this.#completeSince === null) {
			this.lookAt = Number.POSITIVE_INFINITY;
			this.isGivenUp = true;
			return dependencies.emit({ type: "store", change: { givenUpKey: key }, isDurable: true });
		}
		this.lookAt = now + LOOK_EVERY_MS;
		const hasGrown = seq !== this.#seq;
		if (hasGrown) [this.#seq, this.#grewAt] = [seq, now];
		const isMoreAnnounced = partners.having(key, seq + 1).length > 0 && now - this.#grewAt < LONGEST_DOUBT_MS;
		if (hasGrown || isMoreAnnounced) this.#completeSince = now;
		if (now - this.#completeSince < PATIENCE_MS) return;
		// Even a key that was given up can be used again if a peer answers before the node restarts.
		this.needsRecovery = this.isGivenUp = false;
		this.lookAt = Number.POSITIVE_INFINITY;
		dependencies.emit({ type: "store", change: { isJournalRecovered: true }, isDurable: false });
		if (seq > 0) dependencies.emit(event("journal-recovered", { seq }));
		writer.write(now);
	}
}
