// Checks that stored proofs still have their hashes: before the node promises one to a peer, and each about once a month.
// A damaged file is deleted. The core then learns that it is missing, and has it fetched again.
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { isMissingFile, isSystemError } from "../../../platform/file-error.ts";
import { rm } from "../../../platform/retrying-files.ts";
import { isOutOfReach } from "../../../platform/write-fence.ts";
import { DAY_MS } from "../../../search/limits.ts";
import { FileHashes } from "./file-hashes.ts";
import { type ListedProof, primeProofPath } from "./list-proofs.ts";
import type { ProofStore } from "./proof-store.ts";

/** A file is read again after this many days. Its hash adds up to `spread`, so that not all are due on one day. */
const RECHECK_DAYS = { least: 23, spread: 6 };
/** A peer that is about to delete its copy gets a receipt only if the file was read this recently. */
const JUST_READ_MS = 600_000;

export class Rechecks {
	readonly #store: ProofStore;
	readonly #hashes: FileHashes;
	#isInRound = false;
	#isClosed = false;

	constructor(store: ProofStore) {
		this.#store = store;
		this.#hashes = new FileHashes(dirname(store.options.folder), store.options.now);
	}

	/** Checks a file, and then feeds "proof-rechecked" to the core. */
	async recheck(hash: string, isLastCopy: boolean): Promise<void> {
		await this.isIntact(hash, isLastCopy ? JUST_READ_MS : recheckMs(hash));
		this.#store.options.feed({ type: "proof-rechecked", hash });
	}

	/** Checks the files that have changed or are due. A call during an earlier one does nothing. */
	async recheckDue(): Promise<void> {
		const { listed, options, unreadable } = this.#store;
		if (this.#isInRound || isOutOfReach(options.folder)) return;

		this.#isInRound = true;
		for (const hash of [...listed.map((proof) => proof.hash), ...unreadable]) {
			if (!this.#isClosed) await this.isIntact(hash, recheckMs(hash));
		}
		for (const proof of this.#store.listed) {
			if (!this.#isClosed) await this.#repairPrimeCopy(proof).catch((error: unknown) => this.#store.report(error));
		}
		if (!this.#isClosed) this.#hashes.save();
		this.#isInRound = false;
	}

	/** Whether the stored file had its hash at most `maxAgeMs` ago, and has not changed. If not, it no longer counts. */
	async isIntact(hash: string, maxAgeMs: number): Promise<boolean> {
		const store = this.#store;
		const path = store.pathOf(hash, "proof");
		const hasHash = async (ageMs: number): Promise<boolean> => (await this.#hashes.hashOf(path, ageMs)) === hash;
		const wasUnreadable = store.unreadable.has(hash);

		try {
			// A second reading keeps a passing error from costing the file.
			if ((await hasHash(maxAgeMs)) || (await hasHash(0))) {
				if (store.unreadable.delete(hash)) await store.list();
				return true;
			}
			await this.#deleteDamaged(hash);
		} catch (error) {
			if (!isSystemError(error)) throw error;
			if (isMissingFile(error)) store.unreadable.delete(hash);
			else store.unreadable.add(hash);
			if (wasUnreadable) return false;
			if (!isMissingFile(error)) store.report(Object.assign(error, { path }));
			await store.forget(hash);
		}
		return false;
	}

	/** Call this when a file whose hash has just been checked is stored. */
	onStored(hash: string): void {
		this.#store.unreadable.delete(hash);
		this.#hashes.note(this.#store.pathOf(hash, "proof"), hash);
	}

	close(): void {
		if (!this.#isClosed) this.#hashes.save();
		this.#isClosed = true;
	}

	/** The other markers stay, because they will be true of the file that replaces this one. */
	async #deleteDamaged(hash: string): Promise<void> {
		const store = this.#store;
		for (const extension of ["proof", "waiting", "checking", "borrowed"] as const) {
			await rm(store.pathOf(hash, extension), { force: true });
		}

		store.options.onFailure(new Error(`deleted ${store.pathOf(hash, "proof")}, which was damaged`));
		await store.forget(hash);
		store.options.feed({ type: "proof-damaged", hash });
	}

	/** Replaces the permanent copy of a prime's proof if it equals no stored proof, and this one is known to be valid. */
	async #repairPrimeCopy({ exponent, hash, origin, path }: ListedProof): Promise<void> {
		const store = this.#store;
		const copy = primeProofPath(store.options.folder, exponent);
		if (!existsSync(copy) || (origin !== "own" && !existsSync(store.pathOf(hash, "verified")))) return;

		const found = await this.#hashes.hashOf(copy, recheckMs(hash));
		if (store.listed.some((proof) => proof.hash === found)) return;
		if (await this.isIntact(hash, 0)) await store.keepForever(path, exponent);
	}
}

function recheckMs(hash: string): number {
	return (RECHECK_DAYS.least + (hash.charCodeAt(0) % RECHECK_DAYS.spread)) * DAY_MS;
}
