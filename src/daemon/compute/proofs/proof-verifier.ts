// Verifies other nodes' proofs on the engine. Marker files record the outcome, so that it survives a restart.
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import type { TestProgress } from "../../../engine/engine.ts";
import { looksLikeProofOf } from "../../../engine/proof-header.ts";
import { rm, writeFile } from "../../../platform/retrying-files.ts";
import { isResidueOfPrime } from "../../../search/record.ts";
import type { ProofAuthor, ProofVerdict } from "../../../search/shared/events.ts";
import { removeProof } from "./list-proofs.ts";
import type { ProofDownloads } from "./proof-downloads.ts";
import type { ProofStore } from "./proof-store.ts";

export class ProofVerifier {
	readonly #store: ProofStore;
	readonly #downloads: ProofDownloads;
	/** The latest progress report of each running verification, by proof hash. */
	readonly #progress = new Map<string, TestProgress>();

	constructor(store: ProofStore, downloads: ProofDownloads) {
		this.#store = store;
		this.#downloads = downloads;
	}

	/**
	 * Stores a complete download if there is room, and verifies it or the stored proof with this hash. Feeds the verdict
	 * to the core as "proof-checked".
	 */
	check(exponent: number, hash: string, author: ProofAuthor = "member"): void {
		this.#store.underCheck.set(hash, false);
		void this.#verify(exponent, hash, author)
			.finally(() => {
				const isDropped = this.#store.underCheck.get(hash) === true;
				this.#store.underCheck.delete(hash);
				if (isDropped && this.#store.partial.has(hash)) this.#downloads.remove(hash);
				return this.#store.prune();
			})
			.catch((error: unknown): ProofVerdict => this.#store.report(error) ?? { type: "failed" })
			.then((verdict) => this.#store.options.feed({ type: "proof-checked", exponent, verdict }));
	}

	/** The verifications whose progress the engine has reported. */
	running(): Readonly<Record<"exponent" | "done" | "to_go", number>>[] {
		return [...this.#progress.values()].map(({ exponent, iteration, iterations, msPerIteration }) => ({
			exponent,
			done: Number((iteration / iterations).toFixed(6)),
			to_go: Math.round(((iterations - iteration) * msPerIteration) / 1_000),
		}));
	}

	async #verify(exponent: number, hash: string, author: ProofAuthor): Promise<ProofVerdict> {
		const report = (error: unknown): undefined => this.#store.report(error);
		const problem = await this.#downloads.problemWith(hash);
		if (problem !== null) return { type: problem };

		// A stored file stays in this case, because anybody can offer the hash of a valid proof for another exponent.
		if (!(await looksLikeProofOf(exponent, this.#store.fileOf(hash)))) return { type: "false" };

		const isNew = this.#store.partial.has(hash) && !existsSync(this.#store.pathOf(hash, "proof"));
		if (isNew) await this.#downloads.place(hash, author).then(() => this.#store.prune());

		const path = this.#store.fileOf(hash);
		const res64 = await this.#provedResidue(hash);
		if (res64 === null) {
			// A file that was damaged during its verification says nothing about its author.
			const damage = await this.#downloads.problemWith(hash);
			if (damage !== null) return { type: damage };

			const wasValid = existsSync(this.#store.pathOf(hash, "own")) || existsSync(this.#store.pathOf(hash, "verified"));
			if (!wasValid) await this.#store.enqueue(() => removeProof(path));
			return { type: "false" };
		}

		// Record the verification in a .verified file. If the write fails, an export just verifies the proof again.
		await writeFile(this.#store.pathOf(hash, "verified"), res64).catch(report);
		if (isResidueOfPrime("PRP", res64)) {
			await this.#store.keepForever(path, exponent).catch(report);
			if (this.#store.options.maxBytes > 0) this.#store.ofPrimes.add(hash);
		}

		await this.#store.enqueue(() => rm(this.#store.pathOf(hash, "waiting"), { force: true }));
		await this.#downloads.place(hash, "verified");
		return this.#store.partial.has(hash) ? { type: "failed" } : { type: "holds", res64 };
	}

	/** Returns the residue that the file proves, or null if it is invalid. */
	async #provedResidue(hash: string): Promise<string | null> {
		// An export may have verified the file while it was waiting.
		const earlier = await readFile(this.#store.pathOf(hash, "verified"), "utf8").catch(() => "");
		if (/^[\dA-F]{16}$/.test(earlier) && existsSync(this.#store.pathOf(hash, "waiting"))) return earlier;

		const marker = this.#store.pathOf(hash, "checking");
		if (!this.#store.partial.has(hash)) await this.#store.enqueue(() => writeFile(marker, ""));
		const { base, refusal, res64 } = await this.#store.options.engine
			.verifyProof(this.#store.fileOf(hash), { onProgress: (progress) => this.#progress.set(hash, progress) })
			.finally(() => this.#progress.delete(hash));
		await this.#store.enqueue(() => rm(marker, { force: true }));

		// Like GIMPS, all nodes test to base 3, so that their residues can be compared.
		return base === 3 && refusal === null ? res64 : null;
	}
}
