// Downloads the proof files of PRP tests from partners (peers in the shared search), for proofs.ts. Several files can
// be downloaded at the same time, each piece by piece from one partner, at a rate that the link's limit allows. If that
// partner lacks the file, leaves or is too slow, the download continues from the same byte with the next one, or in a
// later attempt. The pieces go straight to the disk, and the hash of the file is verified only when the proof is
// checked.
import type { Journals } from "../../journals/journals.ts";
import { MAX_CONCURRENT_PROOFS, PROOF_PIECE_BYTES, WANT_TIMEOUT_MS } from "../../limits.ts";
import { base64Length, type ProofPiece, type PublishedProof } from "../../payloads.ts";
import type { PartialDownload, Partner } from "../events.ts";
import type { PartDependencies } from "../part-dependencies.ts";

/** The lowest acceptable download speed. A slower peer is replaced: its connection is too slow for the search. */
const MIN_BYTES_PER_MS = 16;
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
/** How many interrupted downloads stay on disk. The largest are kept. */
const MAX_INTERRUPTED = MAX_CONCURRENT_PROOFS;

interface Dependencies extends Pick<PartDependencies, "emit" | "random"> {
	readonly journals: Pick<Journals, "partners">;
	/** Whether the file is only relayed (proof-relay.ts), so that just its hash is checked. Default: false. */
	readonly isHashOnly?: (exponent: number) => boolean;
}

type OnFailure = (now: number, exponent: number, receivedBytes: number) => void;

interface Download {
	readonly proof: PublishedProof;
	untried: Partner[];
	/** The partner that is sending the file. */
	source?: Partner | undefined;
	receivedBytes: number;
	/** Whether any piece is on the disk. */
	hasPieces: boolean;
	/**
	 * Set once a completed download has had the wrong hash. From then on the whole file must come from a single peer, so
	 * that one dishonest peer cannot corrupt every attempt.
	 */
	isFromOneSource: boolean;
	/** When the download from the current partner began. `firstByte` is the offset at which it began. */
	startedAt: number;
	firstByte: number;
	/** When the latest piece was requested; null while the request waits for the rate limit. */
	requestedAt: number | null;
	/** Whether the current peer has delivered a piece, and no request to it has timed out since. */
	isDelivering: boolean;
}

export class ProofFetcher {
	readonly #dependencies: Dependencies;
	readonly #onFailure: OnFailure;
	/** The downloads, by exponent. A complete download stays here until its proof has been checked. */
	readonly #downloads = new Map<number, Download>();
	/** How many bytes of each interrupted download are on the disk, by hash; the oldest first. */
	readonly #interrupted = new Map<string, number>();
	/** When each link's rate limiter, a leaky bucket, will be empty. */
	readonly #bucketEmptyAt = new Map<number, number>();
	/** When the partner on each link last requested a piece. */
	readonly #askedAt = new Map<number, number>();
	/**
	 * When each running proof check began, by exponent, even if its download was aborted later. proofs.ts removes the
	 * entry when the verdict arrives.
	 */
	readonly awaitingVerdict = new Map<number, number>();
	/** When the next rate-limited request may be sent; infinity if none is waiting. */
	timerAt = Number.POSITIVE_INFINITY;

	/** onFailure is called when no partner could deliver the rest of a file. */
	constructor(dependencies: Dependencies, onFailure: OnFailure) {
		this.#dependencies = dependencies;
		this.#onFailure = onFailure;
	}

	/** Takes over the incomplete files of an earlier run. Deletes those whose proofs are no longer wanted. */
	restore(downloads: readonly PartialDownload[], isWanted: (hash: string) => boolean): void {
		for (const { hash, bytes } of downloads) {
			if (isWanted(hash)) this.#keep(hash, bytes);
			else this.#dependencies.emit({ type: "drop-proof", hash });
		}
	}

	start(now: number, proof: PublishedProof): void {
		const storedBytes = this.#interrupted.get(proof.hash);
		this.#interrupted.delete(proof.hash);
		const pieces = Math.floor(Math.min(storedBytes ?? 0, proof.bytes - 1) / PROOF_PIECE_BYTES);
		const download: Download = {
			proof,
			untried: this.#shuffledPartners(),
			receivedBytes: pieces * PROOF_PIECE_BYTES,
			hasPieces: storedBytes !== undefined,
			isFromOneSource: false,
			startedAt: now,
			firstByte: 0,
			requestedAt: null,
			isDelivering: false,
		};
		this.#downloads.set(proof.exponent, download);
		if (storedBytes !== proof.bytes) return this.#tryNextPartner(now, download);
		// The whole file was downloaded before the restart, so go straight to checking it.
		download.receivedBytes = storedBytes;
		this.check(now, proof);
	}

	/** Whether the partner currently asked for the exponent's proof file has delivered any of it. */
	hasSource(exponent: number): boolean {
		const download = this.#downloads.get(exponent);
		return download !== undefined && download.receivedBytes > download.firstByte;
	}

	/**
	 * Restarts a download whose complete file had the wrong hash. If several partners sent parts of it, any of them may
	 * still have the right file.
	 */
	onWrongFile(now: number, exponent: number): void {
		const download = this.#downloads.get(exponent);
		if (download === undefined) return;
		if (download.firstByte > 0) download.untried = this.#shuffledPartners();
		download.isFromOneSource = true;
		this.#tryNextPartner(now, download);
	}

	/**
	 * Stores a piece if it was requested. A piece of the wrong length, such as an empty one, means that the partner does
	 * not have the file.
	 */
	onPiece(now: number, from: Partner, { hash, at, bytes = "", stored }: ProofPiece): void {
		if (stored === true) return this.#dependencies.emit({ type: "proof-delivered", hash });
		for (const download of this.#downloads.values()) {
			const { proof, source } = download;
			if (hash !== proof.hash || from.link !== source?.link || at !== download.receivedBytes || at === proof.bytes) {
				continue;
			}
			const expectedBytes = Math.min(PROOF_PIECE_BYTES, proof.bytes - at);
			if (bytes.length !== base64Length(expectedBytes)) return this.#tryNextPartner(now, download);
			this.#dependencies.emit({ type: "store-piece", hash, at, bytes });
			download.receivedBytes += expectedBytes;
			download.hasPieces = download.isDelivering = true;
			if (download.receivedBytes < proof.bytes) return this.#requestPiece(now, download, source);
			return this.check(now, proof);
		}
	}

	/** Asks the engine to check a completely downloaded file. */
	check(now: number, { exponent, hash }: PublishedProof): void {
		const { emit } = this.#dependencies;
		const isHashOnly = this.#dependencies.isHashOnly?.(exponent) === true;
		this.awaitingVerdict.set(exponent, now);
		emit({ type: "check-proof", exponent, hash, ...(isHashOnly && { isHashOnly }) });
	}

	/** Notes that the partner is downloading from this node, so both directions must share the link's rate limit. */
	onAsked(now: number, from: Partner): void {
		this.#askedAt.set(from.link, now);
	}

	onUnlinked(link: number): void {
		this.#bucketEmptyAt.delete(link);
		this.#askedAt.delete(link);
	}

	/**
	 * Sends the requests that waited for the rate limit, repeats lost ones, and replaces the sources that have
	 * disconnected or are too slow.
	 */
	onTimer(now: number): void {
		this.timerAt = Number.POSITIVE_INFINITY;
		for (const download of this.#downloads.values()) {
			const { proof, source, receivedBytes, startedAt, firstByte, requestedAt } = download;
			if (receivedBytes === proof.bytes) continue;
			const isSlow = now - startedAt > WANT_TIMEOUT_MS + (receivedBytes - firstByte) / MIN_BYTES_PER_MS;
			const isOverdue = requestedAt !== null && now >= requestedAt + WANT_TIMEOUT_MS;
			if (source === undefined || !this.#isConnected(source) || isSlow || (isOverdue && !download.isDelivering)) {
				this.#tryNextPartner(now, download);
			} else if (requestedAt === null || isOverdue) {
				// Repeat an overdue request once. A piece may have been dropped, because nodes of earlier releases ignore the
				// link's rate limit when they download from this node.
				if (isOverdue) download.isDelivering = false;
				this.#requestPiece(now, download, source);
			}
		}
	}

	/**
	 * Ends the download of a valid proof. The file stays on disk, to be served to other peers. The peer that sent it gets
	 * an acknowledgement, so that it knows that a second copy exists.
	 */
	finish(exponent: number): void {
		const download = this.#downloads.get(exponent);
		this.#downloads.delete(exponent);
		if (download?.source === undefined || !this.#isConnected(download.source)) return;
		const { source, proof } = download;
		// The acknowledgement sent below is a PIECE message, so count it towards the link's rate limit.
		this.#bucketEmptyAt.set(source.link, (this.#bucketEmptyAt.get(source.link) ?? 0) + REQUEST_RATE.intervalMs);
		const data = { hash: proof.hash, at: 0, bytes: "", stored: true } as const;
		this.#dependencies.emit({ type: "send", to: [source], payload: { msg_type: "PIECE", data } });
	}

	/** Ends the download, if there is one, and deletes what has arrived. */
	abort(exponent: number): void {
		const download = this.#downloads.get(exponent);
		this.#downloads.delete(exponent);
		if (download?.hasPieces === true) this.#dependencies.emit({ type: "drop-proof", hash: download.proof.hash });
	}

	/** Deletes the partial file left by an interrupted download, if there is one. */
	discard(hash: string): void {
		if (this.#interrupted.delete(hash)) this.#dependencies.emit({ type: "drop-proof", hash });
	}

	#tryNextPartner(now: number, download: Download): void {
		const { exponent, hash } = download.proof;
		do download.source = download.untried.pop();
		while (download.source !== undefined && !this.#isConnected(download.source));
		if (download.isFromOneSource) download.receivedBytes = 0;
		download.startedAt = now;
		download.firstByte = download.receivedBytes;
		download.isDelivering = false;
		if (download.source !== undefined) return this.#requestPiece(now, download, download.source);
		this.#downloads.delete(exponent);
		if (download.hasPieces) this.#keep(hash, download.receivedBytes);
		if (download.receivedBytes === 0) this.discard(hash);
		this.#onFailure(now, exponent, download.receivedBytes);
	}

	#keep(hash: string, bytes: number): void {
		this.#interrupted.set(hash, bytes);
		if (this.#interrupted.size <= MAX_INTERRUPTED) return;
		const [smallest] = [...this.#interrupted].reduce((a, b) => (b[1] < a[1] ? b : a));
		this.discard(smallest);
	}

	#shuffledPartners(): Partner[] {
		const { journals, random } = this.#dependencies;
		return journals.partners.pickRandom(Number.POSITIVE_INFINITY, random);
	}

	#isConnected({ link }: Partner): boolean {
		return this.#dependencies.journals.partners.get(link) !== undefined;
	}

	#requestPiece(now: number, download: Download, to: Partner): void {
		const emptyAt = Math.max(now, this.#bucketEmptyAt.get(to.link) ?? now);
		const allowedAt = emptyAt - REQUEST_RATE.burstMs;
		download.requestedAt = now < allowedAt ? null : now;
		if (now < allowedAt) {
			this.timerAt = Math.min(this.timerAt, allowedAt);
			return;
		}
		const isShared = now - (this.#askedAt.get(to.link) ?? Number.NEGATIVE_INFINITY) < SHARED_RATE_MS;
		this.#bucketEmptyAt.set(to.link, emptyAt + REQUEST_RATE.intervalMs * (isShared ? 2 : 1));
		const data = { hash: download.proof.hash, at: download.receivedBytes };
		this.#dependencies.emit({ type: "send", to: [to], payload: { msg_type: "PIECE", data } });
	}
}
