// Downloads the proof files of PRP tests from partners (peers in the shared search), for proofs.ts. Several files can be downloaded at the same time, each
// piece by piece from one partner. If that partner does not have the file or is too slow, the download starts again with the next one. The pieces go
// straight to the disk, and the hash of the file is verified only when the proof is checked.
import type { Journals } from "../journals/journals.ts";
import { PROOF_PIECE_BYTES, WANT_TIMEOUT_MS } from "../limits.ts";
import { base64Length, type ProofPiece, type PublishedProof } from "../payloads.ts";
import type { PartDependencies, Partner } from "./events.ts";

/** A partner that sends more slowly is replaced. A connection this slow is not good enough for taking part in the search. */
const MIN_BYTES_PER_MS = 16;

interface Dependencies extends Pick<PartDependencies, "emit" | "random"> {
	readonly journals: Pick<Journals, "partners">;
}

interface Download {
	readonly proof: PublishedProof;
	readonly untried: Partner[];
	/** The partner that is sending the file. */
	source?: Partner | undefined;
	receivedBytes: number;
	/** Whether any piece is on the disk, perhaps from an earlier source. */
	hasPieces: boolean;
	/** When the source was asked for the first piece, and for the latest one. */
	startedAt: number;
	requestedAt: number;
}

export class ProofFetcher {
	readonly #dependencies: Dependencies;
	readonly #onFailure: (now: number, exponent: number) => void;
	/** By exponent. A complete download stays here until its proof has been checked. */
	readonly #downloads = new Map<number, Download>();
	/** The exponents whose files are being checked, even if their downloads were aborted since. proofs.ts removes each when its verdict arrives. */
	readonly awaitingVerdict = new Set<number>();

	/** onFailure is called when no partner could deliver a file. */
	constructor(dependencies: Dependencies, onFailure: (now: number, exponent: number) => void) {
		this.#dependencies = dependencies;
		this.#onFailure = onFailure;
	}

	start(now: number, proof: PublishedProof): void {
		const { journals, random } = this.#dependencies;
		const untried = journals.partners.pickRandom(Number.POSITIVE_INFINITY, random);
		this.#downloads.set(proof.exponent, { proof, untried, receivedBytes: 0, hasPieces: false, startedAt: now, requestedAt: now });
		this.tryNextPartner(now, proof.exponent);
	}

	tryNextPartner(now: number, exponent: number): void {
		const download = this.#downloads.get(exponent);
		if (download === undefined) return;
		do download.source = download.untried.pop();
		while (download.source !== undefined && !this.#isConnected(download.source));
		download.receivedBytes = 0;
		download.startedAt = now;
		if (download.source !== undefined) return this.#requestPiece(now, download, download.source);
		this.abort(exponent);
		this.#onFailure(now, exponent);
	}

	/** Stores a piece if it was requested. A piece of the wrong length, such as an empty one, means that the partner does not have the file. */
	onPiece(now: number, from: Partner, { hash, at, bytes = "" }: ProofPiece): void {
		for (const download of this.#downloads.values()) {
			const { proof, source } = download;
			if (hash !== proof.hash || from.link !== source?.link || at !== download.receivedBytes || at === proof.bytes) continue;
			const expectedBytes = Math.min(PROOF_PIECE_BYTES, proof.bytes - at);
			if (bytes.length !== base64Length(expectedBytes)) return this.tryNextPartner(now, proof.exponent);
			this.#dependencies.emit({ type: "store-piece", hash, at, bytes });
			download.receivedBytes += expectedBytes;
			download.hasPieces = true;
			if (download.receivedBytes < proof.bytes) return this.#requestPiece(now, download, source);
			this.awaitingVerdict.add(proof.exponent);
			return this.#dependencies.emit({ type: "check-proof", exponent: proof.exponent, hash });
		}
	}

	/** Replaces the sources that have disconnected or are too slow. */
	onTick(now: number): void {
		for (const [exponent, { proof, source, receivedBytes, startedAt, requestedAt }] of this.#downloads) {
			if (receivedBytes === proof.bytes) continue;
			const isGone = source === undefined || !this.#isConnected(source);
			const isSlow = now - startedAt > WANT_TIMEOUT_MS + receivedBytes / MIN_BYTES_PER_MS;
			if (isGone || isSlow || now >= requestedAt + WANT_TIMEOUT_MS) this.tryNextPartner(now, exponent);
		}
	}

	/** Ends the download of a valid proof. The file stays on the disk, and is served to others. */
	finish(exponent: number): void {
		this.#downloads.delete(exponent);
	}

	/** Ends the download, if there is one, and deletes what has arrived. */
	abort(exponent: number): void {
		const download = this.#downloads.get(exponent);
		this.#downloads.delete(exponent);
		if (download?.hasPieces === true) this.#dependencies.emit({ type: "drop-proof", hash: download.proof.hash });
	}

	#isConnected({ link }: Partner): boolean {
		return this.#dependencies.journals.partners.get(link) !== undefined;
	}

	#requestPiece(now: number, download: Download, to: Partner): void {
		download.requestedAt = now;
		const data = { hash: download.proof.hash, at: download.receivedBytes };
		this.#dependencies.emit({ type: "send", to: [to], payload: { msg_type: "PIECE", data } });
	}
}
