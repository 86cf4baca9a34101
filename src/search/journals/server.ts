// Answers the requests of partners: for batches of signed results, for the two batches that prove a fork of a journal,
// and for pieces of the proof files of PRP tests. Partners are served round-robin, one message at a time, and a link
// gets its next message only after it has sent the previous one. A rate limit for all partners together keeps endless
// requests from slowing down this node's own work.
import { MAX_CONCURRENT_PROOFS, MAX_WANTS_PER_MESSAGE } from "../limits.ts";
import type { JournalsPayload, ProofPiece, Want } from "../payloads.ts";
import type { BatchesRead, Partner } from "../shared/events.ts";
import type { Common } from "./dependencies.ts";
import { forkBytes } from "./fork-detector.ts";

/** The sustained upload limit for all partners together. Sending at this rate takes an eighth of one CPU core. */
const BYTES_PER_MS = 2_000;
/**
 * Uploads may exceed the rate limit in a burst of BYTES_PER_MS * BURST_MS bytes: enough for a new node that is missing
 * a million records.
 */
const BURST_MS = 32_000;

interface Requests {
	readonly to: Partner;
	readonly wants: readonly Want[];
	readonly pieces: readonly ProofPiece[];
}

type Dependencies = Pick<Common, "ask" | "emit" | "forks" | "partners" | "table">;

export class Server {
	readonly #dependencies: Dependencies;
	/** The requests of each link, in the order in which the links are served. */
	readonly #queue = new Map<number, Requests>();
	/** Links that are still sending their last answer. */
	readonly #busyLinks = new Set<number>();
	/** Whether a disk read is in progress. Only one runs at a time. */
	#isReading = false;
	/** When the leaky bucket that limits the upload rate will be empty. */
	#bucketEmptyAt = Number.NEGATIVE_INFINITY;
	/** When the rate limit allows the next answer; infinity if no request is waiting for it. */
	timerAt = Number.POSITIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/**
	 * Queues the requests that this node can answer. If the link has too many, the new ones are dropped: the partner will
	 * ask again, or ask another node.
	 */
	onWant(now: number, from: Partner, newWants: readonly Want[]): void {
		const { table, forks } = this.#dependencies;
		const requests = this.#requestsOf(from);

		// Batch number 0 stands for the proof of a fork.
		const available = newWants.filter(([key, seq]) =>
			seq === 0 ? forks.has(key) : seq <= (table.find(key)?.seq ?? 0),
		);
		const wants = [...requests.wants, ...available];
		if (wants.length <= MAX_WANTS_PER_MESSAGE) this.#enqueue({ ...requests, wants });
		this.serve(now);
	}

	/**
	 * Queues a request for a piece of a proof file. A link may have MAX_CONCURRENT_PROOFS queued, since a partner
	 * requests one piece at a time per file.
	 */
	onPieceRequest(now: number, from: Partner, piece: ProofPiece): void {
		const requests = this.#requestsOf(from);
		if (requests.pieces.length < MAX_CONCURRENT_PROOFS) {
			this.#enqueue({ ...requests, pieces: [...requests.pieces, piece] });
		}
		this.serve(now);
	}

	onDrained(now: number, link: number): void {
		this.#busyLinks.delete(link);
		this.serve(now);
	}

	onUnlinked(link: number): void {
		this.#queue.delete(link);
		this.#busyLinks.delete(link);
	}

	/** Answers the partners whose links are ready for a message. */
	serve(now: number): void {
		this.timerAt = Number.POSITIVE_INFINITY;
		for (const [link, requests] of this.#queue) {
			if (this.#isReading || this.#busyLinks.has(link)) continue;
			if (now < this.#bucketEmptyAt - BURST_MS) {
				this.timerAt = this.#bucketEmptyAt - BURST_MS;
				return;
			}
			this.#queue.delete(link);
			this.#answer(now, requests);
		}
	}

	#requestsOf(to: Partner): Requests {
		return this.#queue.get(to.link) ?? { to, wants: [], pieces: [] };
	}

	#enqueue(requests: Requests): void {
		if (requests.wants.length + requests.pieces.length > 0) this.#queue.set(requests.to.link, requests);
	}

	/**
	 * Answers with at most one message: the proof of a fork if one was requested, otherwise batches, otherwise a piece of
	 * a file. Queues the rest again.
	 */
	#answer(now: number, { to, wants, pieces }: Requests): void {
		const { ask, forks } = this.#dependencies;
		const forkWant = wants.find(([, seq]) => seq === 0);
		if (forkWant !== undefined) {
			this.#enqueue({ to, wants: wants.filter((want) => want !== forkWant), pieces });
			const fork = forks.get(forkWant[0]);
			if (fork !== undefined) this.#send(now, to, { msg_type: "RESULT", data: fork.batches }, forkBytes(fork));
			return;
		}

		this.#isReading = true;
		if (wants.length > 0) {
			this.#enqueue({ to, wants: [], pieces });
			ask({ type: "read-batches", wants }, (later, read) => this.#onBatchesRead(later, to, read));
		} else {
			const { hash, at } = pieces[0]!;
			this.#enqueue({ to, wants, pieces: pieces.slice(1) });
			ask({ type: "read-piece", hash, at }, (later, { bytes }) => this.#onPieceRead(later, to, { hash, at, bytes }));
		}
	}

	#onBatchesRead(now: number, to: Partner, { batches, bytes, remaining }: BatchesRead): void {
		this.#isReading = false;
		const partner = this.#dependencies.partners.get(to.link);
		if (partner !== undefined) {
			const requests = this.#requestsOf(to);
			this.#enqueue({ ...requests, wants: [...remaining, ...requests.wants] });
			if (batches.length > 0) this.#send(now, to, { msg_type: "RESULT", data: batches }, bytes);
			// Assume that the peer now has the batches sent from this node's own journal. That is safe, because every
			// checksum message announces that journal again. Don't assume it for other journals: the peer ignores batches
			// that arrive late, and would then need another announcement.
			for (const { key, seq } of batches) {
				if (key === this.#dependencies.table.own.key) partner.heads.raise(key, seq);
			}
		}

		this.serve(now);
	}

	#onPieceRead(now: number, to: Partner, piece: ProofPiece & { readonly bytes: string }): void {
		this.#isReading = false;
		if (this.#dependencies.partners.get(to.link) !== undefined) {
			this.#send(now, to, { msg_type: "PIECE", data: piece }, piece.bytes.length);
		}
		this.serve(now);
	}

	#send(now: number, to: Partner, payload: JournalsPayload, bytes: number): void {
		this.#bucketEmptyAt = Math.max(this.#bucketEmptyAt, now) + bytes / BYTES_PER_MS;
		this.#busyLinks.add(to.link);
		this.#dependencies.emit({ type: "send", to: [to], payload });
		this.#dependencies.emit({ type: "await-drain", link: to.link });
	}
}
