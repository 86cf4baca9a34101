// Sends this node's requests for pieces, and its statements about proof files, within each link's rate limit.
import type { Journals } from "../../journals/journals.ts";
import type { ProofPiece } from "../../payloads.ts";
import type { Partner } from "../events.ts";
import type { PartDependencies } from "../part-dependencies.ts";

/**
 * The rate limit for requesting proof pieces. A node drops PIECE messages on a link beyond a burst of 100 and 50 per
 * second (protocol/limits.ts). Requests and answers both count towards that limit, so two nodes that download from each
 * other get half each.
 */
const REQUEST_RATE = { intervalMs: 1_000 / 48, burstMs: 800 };
/**
 * For this long after a partner requests a proof piece, it counts as downloading from this node, and the two directions
 * share the link's rate limit.
 */
const SHARED_RATE_MS = 2_000;

type Dependencies = Pick<PartDependencies, "emit"> & { readonly journals: Pick<Journals, "partners"> };

export class PieceSender {
	readonly #dependencies: Dependencies;
	/** The receipts and other statements about files that wait for a link's rate limit, by link and hash. */
	readonly #unsent = new Map<string, { readonly data: ProofPiece; readonly to: Partner }>();
	/** When each link's rate limiter, a leaky bucket, will be empty. */
	readonly #bucketEmptyAt = new Map<number, number>();
	/** When the partner on each link last requested a piece. */
	readonly #askedAt = new Map<number, number>();
	/** When the next rate-limited request may be sent; infinity if none is waiting. */
	timerAt = Number.POSITIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Sends a statement about a file within the rate limit. It replaces one about the same file that is still waiting. */
	tell(now: number, data: ProofPiece, partners?: readonly Partner[]): void {
		for (const to of partners ?? this.#dependencies.journals.partners.active()) {
			const id = `${to.link} ${data.hash}`;
			if (this.send(now, to, data)) this.#unsent.delete(id);
			else this.#unsent.set(id, { data, to });
		}
	}

	/** Notes that the partner is downloading from this node, so both directions must share the link's rate limit. */
	onAsked(now: number, from: Partner): void {
		this.#askedAt.set(from.link, now);
	}

	onUnlinked(link: number): void {
		this.#bucketEmptyAt.delete(link);
		this.#askedAt.delete(link);
	}

	onTimer(now: number): void {
		this.timerAt = Number.POSITIVE_INFINITY;
		for (const [id, { data, to }] of this.#unsent) {
			if (this.#dependencies.journals.partners.get(to.link) === undefined || this.send(now, to, data)) {
				this.#unsent.delete(id);
			}
		}
	}

	/** Returns false, and sets the timer, if the link's rate limit does not allow the message yet. */
	send(now: number, to: Partner, data: ProofPiece): boolean {
		const emptyAt = Math.max(now, this.#bucketEmptyAt.get(to.link) ?? now);
		const allowedAt = emptyAt - REQUEST_RATE.burstMs;
		if (now < allowedAt) {
			this.timerAt = Math.min(this.timerAt, allowedAt);
			return false;
		}

		const isShared = now - (this.#askedAt.get(to.link) ?? Number.NEGATIVE_INFINITY) < SHARED_RATE_MS;
		this.#bucketEmptyAt.set(to.link, emptyAt + REQUEST_RATE.intervalMs * (isShared ? 2 : 1));
		this.#dependencies.emit({ type: "send", to: [to], payload: { msg_type: "PIECE", data } });
		return true;
	}
}
