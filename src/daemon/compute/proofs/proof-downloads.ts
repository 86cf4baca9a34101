// Sends and receives proof files in pieces. A download is stored only if it has the hash under which it was offered.
import { existsSync } from "node:fs";
import { hashFile, readBytes } from "../../../engine/proof-header.ts";
import { isDiskFull } from "../../../platform/file-error.ts";
import { sync, syncFolder } from "../../../platform/fsync.ts";
import { open, rename, rm, writeFile } from "../../../platform/retrying-files.ts";
import { PROOF_PIECE_BYTES } from "../../../search/limits.ts";
import type { KeepOutcome, ProofAuthor } from "../../../search/shared/events.ts";
import { removeProof } from "./list-proofs.ts";
import type { ProofStore } from "./proof-store.ts";
import type { Rechecks } from "./rechecks.ts";
import type { DownloadFacts } from "./retention.ts";

export class ProofDownloads {
	readonly #store: ProofStore;
	readonly #rechecks: Rechecks;
	/** The hashes of the complete downloads that are served although they are not stored. */
	readonly #inTransit = new Set<string>();
	/** The hashes of downloads for which a piece could not be written. */
	readonly #incomplete = new Set<string>();

	constructor(store: ProofStore, rechecks: Rechecks) {
		this.#store = store;
		this.#rechecks = rechecks;
	}

	/**
	 * Reads a piece of a proof for a peer. Feeds the result to the core as "piece-read". The piece is in base64url, and
	 * empty if we do not have the proof.
	 */
	readPiece(id: number, hash: string, offset: number): void {
		void readBytes(this.#store.pathOf(hash, this.#inTransit.has(hash) ? "part" : "proof"), offset, PROOF_PIECE_BYTES)
			.catch(() => Buffer.alloc(0))
			.then((piece) => this.#store.options.feed({ type: "piece-read", id, bytes: piece.toString("base64url") }));
	}

	storePiece(hash: string, offset: number, base64url: string): void {
		this.#store.partial.add(hash);
		this.#inTransit.delete(hash);
		void this.#store.enqueue(async () => {
			if (offset > 0 && this.#incomplete.has(hash)) return;

			this.#incomplete.add(hash);
			await this.#writePiece(hash, offset, Buffer.from(base64url, "base64url"));
			this.#incomplete.delete(hash);
		});
	}

	/** Downloads are outside the limit, so they can fill a small disk. Cached proofs then make room for them. */
	async #writePiece(hash: string, offset: number, piece: Buffer): Promise<void> {
		try {
			await using file = await open(this.#store.pathOf(hash, "part"), offset === 0 ? "w" : "r+");
			for (let done = 0; done < piece.length;) {
				done += (await file.write(piece, done, piece.length - done, offset + done)).bytesWritten;
			}
		} catch (error) {
			if (!isDiskFull(error) || !(await this.#store.makeRoom())) throw error;
			await this.#writePiece(hash, offset, piece);
		}
	}

	/**
	 * Stores a complete download if it has the right hash, without verifying the proof. Without room, a club's relay
	 * serves the file until it is dropped, and any other node fails. Feeds the outcome to the core as "proof-kept".
	 */
	keep(exponent: number, hash: string, author?: ProofAuthor): void {
		void this.problemWith(hash)
			.then(async (problem): Promise<KeepOutcome> => {
				if (problem === null) await this.place(hash, author ?? "relayed");
				await this.#store.prune();
				if (problem !== null) return problem;
				if (this.#inTransit.has(hash)) return "in-transit";
				return existsSync(this.#store.pathOf(hash, "proof")) && !this.#store.partial.has(hash) ? "kept" : "failed";
			})
			.catch((error: unknown): KeepOutcome => this.#store.report(error) ?? "failed")
			.then((outcome) => this.#store.options.feed({ type: "proof-kept", exponent, outcome }));
	}

	/** Deletes the download with this hash if there is one, otherwise the stored proof. */
	remove(hash: string): void {
		this.#inTransit.delete(hash);
		const path = this.#store.pathOf(hash, this.#store.partial.delete(hash) ? "part" : "proof");
		void this.#store.enqueue(() => {
			this.#incomplete.delete(hash);
			return removeProof(path);
		});
		if (path.endsWith(".proof")) void this.#store.list();
	}

	/** Checks that a file is completely on disk and has the expected hash. Returns the problem, or null. */
	async problemWith(hash: string): Promise<"failed" | "wrong-file" | null> {
		await this.#store.flush();
		if (this.#incomplete.has(hash)) return "failed";
		if (this.#store.partial.has(hash)) return (await hashFile(this.#store.fileOf(hash))) === hash ? null : "wrong-file";
		if (await this.#rechecks.isIntact(hash, 0)) return null;

		return this.#store.unreadable.has(hash) ? "failed" : "wrong-file";
	}

	/** Does with a complete download what the retention policy says. */
	place(hash: string, kind: DownloadFacts["kind"]): Promise<void> {
		const part = this.#store.pathOf(hash, "part");
		return this.#store.enqueue(async () => {
			if (!this.#store.partial.has(hash)) return;

			this.#inTransit.delete(hash);
			const action = await this.#store.planDownload(hash, kind);

			if (action === "borrow") await writeFile(this.#store.pathOf(hash, "borrowed"), "");
			if (action === "acknowledge" || action === "borrow") await this.#storeDurably(hash, kind);
			if (action === "pass-on") this.#inTransit.add(hash);
			if (action === "delete") {
				this.#store.partial.delete(hash);
				for (const path of [part, this.#store.pathOf(hash, "verified")]) await rm(path, { force: true });
			}
		});
	}

	/** Turns a download into a stored proof. It is synced to disk, because the sender may rely on the receipt. */
	async #storeDurably(hash: string, kind: DownloadFacts["kind"]): Promise<void> {
		const part = this.#store.pathOf(hash, "part");
		if (kind === "member" || kind === "stranger") await writeFile(this.#store.pathOf(hash, "waiting"), kind);

		const file = await open(part, "r+");
		await sync(file).finally(() => file.close());
		await rename(part, this.#store.pathOf(hash, "proof"));

		this.#store.partial.delete(hash);
		this.#rechecks.onStored(hash);
		this.#store.receipts.onStored(hash);
		await syncFolder(this.#store.options.folder);
	}
}
