// Answers the requests of partners for batches (signed batches of results), proofs of forks and pieces of proof files. It serves them round-robin: each gets one
// message, and the next one only after its link has sent the last. A rate limit for all of them together keeps a partner with endless requests from slowing
// down this node's own work.
import { MAX_CONCURRENT_PROOFS, MAX_WANTS_PER_MESSAGE } from "../limits.ts";
import type { JournalsPayload, ProofPiece, Want } from "../payloads.ts";
import type { BatchesRead, Partner } from "../shared/events.ts";
import { sizeOf } from "./fork-detector.ts";
import type { Journals } from "./journals.ts";

/** The sustained rate at which a node sends batches and proofs to all partners together. It takes an eighth of one processor core. */
const SENT_BYTES_PER_MS = 2_000;
/** A node may send at once what that rate would allow in this time. This is enough for a new node that lacks a million records. */
const SENT_BURST_MS = 32_000;

interface Requests {
	readonly to: Partner;
	readonly wants: readonly Want[];
	readonly pieces: readonly ProofPiece[];
}

export class Server {
	readonly #journals: Journals;
	/** The requests of each link. The first link is served next. */
	readonly #queue = new Map<number, Requests>();
	/** Links on which the last message is not sent completely yet. */
	readonly #undrained = new Set<number>();
	/** Whether a read is under way. There is only one at a time. */
	#isReading = false;
	/** The rate limit is a leaky bucket: at the sustained rate, sending everything so far would have taken until this time. */
	#paidUntil = Number.NEGATIVE_INFINITY;
	/** When the rate limit allows the next answer; infinity if nobody waits for that. */
	serveAt = Number.POSITIVE_INFINITY;

	constructor(journals: Journals) {
		this.#journals = journals;
	}

	/** Queues requests for batches and for proofs of forks. If one link has too many, they are dropped: the partner will ask again, or ask another node. */
	wanted(now: number, to: Partner, wants: readonly Want[]): void {
		const { table, forks } = this.#journals;
		const requests = this.#requestsOf(to);
		const available = wants.filter(([key, seq]) => (seq === 0 ? forks.has(key) : seq <= (table.find(key)?.seq ?? 0)));
		if (requests.wants.length + available.length <= MAX_WANTS_PER_MESSAGE)
			this.#put({ ...requests, wants: [...requests.wants, ...available] });
		this.serve(now);
	}

	/** Queues a request for a piece of a proof file: one for each file that a partner may fetch at the same time. */
	pieceWanted(now: number, to: Partner, piece: ProofPiece): void {
		const requests = this.#requestsOf(to);
		if (requests.pieces.length < MAX_CONCURRENT_PROOFS) this.#put({ ...requests, pieces: [...requests.pieces, piece] });
		this.serve(now);
	}

	drained(now: number, link: number): void {
		this.#undrained.delete(link);
		this.serve(now);
	}

	unlinked(link: number): void {
		this.#queue.delete(link);
		this.#undrained.delete(link);
	}

	/** Answers the partners whose links are ready for a message. */
	serve(now: number): void {
		this.serveAt = Number.POSITIVE_INFINITY;
		for (const [link, requests] of this.#queue) {
			if (this.#isReading || this.#undrained.has(link)) continue;
			if (now < this.#paidUntil - SENT_BURST_MS) {
				this.serveAt = this.#paidUntil - SENT_BURST_MS;
				return;
			}
			this.#queue.delete(link);
			this.#answer(now, requests);
		}
	}

	#requestsOf(to: Partner): Requests {
		return this.#queue.get(to.link) ?? { to, wants: [], pieces: [] };
	}

	#put(requests: Requests): void {
		if (requests.wants.length + requests.pieces.length > 0) this.#queue.set(requests.to.link, requests);
	}

	/** Answers with one message: the proof of a fork if one was requested, otherwise batches, otherwise a piece of a file. */
	#answer(now: number, requests: Requests): void {
		const { dependencies, forks } = this.#journals;
		const { to, wants, pieces } = requests;
		const proof = wants.find(([, from]) => from === 0);
		if (proof !== undefined) {
			this.#put({ ...requests, wants: wants.filter((want) => want !== proof) });
			const fork = forks.get(proof[0]);
			if (fork !== undefined) this.#send(now, to, { msg_type: "RESULT", data: fork.batches }, sizeOf(fork));
			return;
		}
		const [piece, ...others] = pieces;
		this.#isReading = true;
		if (wants.length > 0) {
			this.#put({ ...requests, wants: [] });
			dependencies.ask({ type: "read-batches", wants, onAnswer: (later, read) => this.#batchesRead(later, to, read) });
		} else if (piece !== undefined) {
			this.#put({ ...requests, pieces: others });
			dependencies.ask({
				type: "read-piece",
				hash: piece.hash,
				at: piece.at,
				onAnswer: (later, { bytes }) => this.#pieceRead(later, to, { ...piece, bytes }),
			});
		}
	}

	#batchesRead(now: number, to: Partner, { batches, bytes, remaining: left }: BatchesRead): void {
		this.#isReading = false;
		const view = this.#journals.partners.get(to.link);
		if (view !== undefined) {
			const requests = this.#requestsOf(to);
			this.#put({ ...requests, wants: [...left, ...requests.wants] });
			if (batches.length > 0) this.#send(now, to, { msg_type: "RESULT", data: batches }, bytes);
			for (const { key, seq } of batches) this.#journals.partners.hasUpTo(view, key, seq);
		}
		this.serve(now);
	}

	#pieceRead(now: number, to: Partner, piece: Required<ProofPiece>): void {
		this.#isReading = false;
		if (this.#journals.partners.get(to.link) !== undefined) this.#send(now, to, { msg_type: "PIECE", data: piece }, piece.bytes.length);
		this.serve(now);
	}

	#send(now: number, to: Partner, payload: JournalsPayload, bytes: number): void {
		this.#paidUntil = Math.max(this.#paidUntil, now) + bytes / SENT_BYTES_PER_MS;
		this.#undrained.add(to.link);
		this.#journals.dependencies.emit({ type: "send", to: [to], payload });
		this.#journals.dependencies.emit({ type: "await-drain", link: to.link });
	}
}
