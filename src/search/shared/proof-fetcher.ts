// Fetches proof files from partners, several at the same time and each piece by piece. It asks one partner after another until one has the file, and changes to
// another one if it is too slow. The pieces go straight to the disk. Whether a file is the right one is found out when the proof is checked.
import type { Journals } from "../journals/journals.ts";
import { PROOF_PIECE_BYTES, WANT_TIMEOUT_MS } from "../limits.ts";
import { charactersOf, type NamedProof, type ProofPiece } from "../payloads.ts";
import type { PartDependencies, Partner } from "./events.ts";

/** If a partner sends a proof more slowly than this, another one is asked. On a slower connection it is not worth taking part in the search. */
const PROOF_LEAST_BYTES_EACH_MS = 16;

interface Dependencies extends Pick<PartDependencies, "emit" | "random"> {
	readonly journals: Pick<Journals, "partners">;
}

interface Download {
	readonly proof: NamedProof;
	/** The partners that were not asked yet, and the one that is sending the file. */
	readonly left: Partner[];
	source: Partner | undefined;
	/** How many bytes have arrived. */
	at: number;
	/** Whether a piece was stored, perhaps from an earlier source. */
	hasPieces: boolean;
	/** When the source was asked for its first piece. */
	since: number;
	askedAt: number;
}

export class ProofFetcher {
	readonly #dependencies: Dependencies;
	readonly #onFailure: (now: number, exponent: number) => void;
	/** The downloads by exponent. A complete file stays here until the proof is checked. */
	readonly #downloads = new Map<number, Download>();

	constructor(dependencies: Dependencies, onFailure: (now: number, exponent: number) => void) {
		this.#dependencies = dependencies;
		this.#onFailure = onFailure;
	}

	begin(now: number, proof: NamedProof): void {
		const { journals, random } = this.#dependencies;
		const left = journals.partners.some(Number.POSITIVE_INFINITY, random);
		this.#downloads.set(proof.exponent, { proof, left, source: undefined, at: 0, hasPieces: false, since: now, askedAt: now });
		this.askNext(now, proof.exponent);
	}

	/** Asks the next partner for the file, from its beginning. */
	askNext(now: number, exponent: number): void {
		const download = this.#downloads.get(exponent);
		if (download === undefined) return;
		do download.source = download.left.pop();
		while (download.source !== undefined && !this.#isLinked(download.source));
		download.at = 0;
		download.since = now;
		if (download.source !== undefined) return this.#ask(now, download, download.source);
		this.end(exponent);
		this.#onFailure(now, exponent);
	}

	/** Stores a requested piece. Ignores any other. */
	received(now: number, from: Partner, { hash, at, bytes = "" }: ProofPiece): void {
		for (const download of this.#downloads.values()) {
			const { proof, source } = download;
			if (hash !== proof.hash || from.link !== source?.link || at !== download.at) continue;
			const expected = Math.min(PROOF_PIECE_BYTES, proof.bytes - at);
			if (bytes.length !== charactersOf(expected)) return this.askNext(now, proof.exponent);
			this.#dependencies.emit({ type: "store-piece", hash, at, bytes });
			download.at += expected;
			download.hasPieces = true;
			if (download.at < proof.bytes) this.#ask(now, download, source);
			else this.#dependencies.emit({ type: "check-proof", exponent: proof.exponent, hash });
			return;
		}
	}

	/** Changes to other partners where the present ones are gone or too slow. */
	wake(now: number): void {
		for (const [exponent, { proof, source, at, since, askedAt }] of this.#downloads) {
			if (at === proof.bytes) continue;
			const isGone = source === undefined || !this.#isLinked(source);
			const isSlow = now - since > WANT_TIMEOUT_MS + at / PROOF_LEAST_BYTES_EACH_MS;
			if (isGone || isSlow || now >= askedAt + WANT_TIMEOUT_MS) this.askNext(now, exponent);
		}
	}

	/** The proof is valid, so the file stays here and is served to others. */
	keep(exponent: number): void {
		this.#downloads.delete(exponent);
	}

	/** Ends the download and deletes what has arrived. */
	end(exponent: number): void {
		const download = this.#downloads.get(exponent);
		this.#downloads.delete(exponent);
		if (download?.hasPieces === true) this.#dependencies.emit({ type: "drop-proof", hash: download.proof.hash });
	}

	#isLinked({ link }: Partner): boolean {
		return this.#dependencies.journals.partners.get(link) !== undefined;
	}

	#ask(now: number, download: Download, to: Partner): void {
		download.askedAt = now;
		const piece = { hash: download.proof.hash, at: download.at };
		this.#dependencies.emit({ type: "send", to: [to], payload: { msg_type: "PIECE", data: piece } });
	}
}
