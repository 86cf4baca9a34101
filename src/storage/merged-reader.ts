// Reads the databases of several nodes as one, for example for all jobs on a compute cluster. They mostly have the same
// batches, so each part of a journal is read from only one of them.
import { statSync } from "node:fs";
import { attempt } from "../common/attempt.ts";
import type { DecodedBatch } from "../search/batch.ts";
import { databasePath } from "./database.ts";
import { readPublicKey } from "./identity.ts";
import { type BatchRange, DatabaseReader } from "./reader.ts";
import { StorageError } from "./types.ts";

interface Source {
	readonly reader: DatabaseReader;
	/** Which batches to read from this database: for each signer's public key, those with `after` < seq <= `last`. */
	readonly parts: ReadonlyMap<string, { readonly after: number; readonly last: number }>;
}

/** Sorts the folders of nodes by the size of their databases. */
export function largestFirst(folders: readonly string[]): string[] {
	const sizeOf = (file: string): number => attempt(() => statSync(file).size, 0);
	const sizes = new Map(folders.map((folder) => [folder, sizeOf(databasePath(folder))]));
	return folders.toSorted((a, b) => sizes.get(b)! - sizes.get(a)!);
}

export class MergedReader {
	/**
	 * The public keys of the nodes whose databases are read. `mistakenKeys` holds the keys with which those nodes signed
	 * a wrong result.
	 */
	readonly ownKeys = new Set<string>();
	readonly mistakenKeys = new Set<string>();
	/** The keys that any of the nodes trusts. `rejectedKeys` and `forkedKeys` likewise combine the lists of all nodes. */
	readonly trustedKeys = new Set<string>();
	readonly rejectedKeys = new Set<string>();
	readonly forkedKeys = new Set<string>();
	/** The errors of the databases that could not be read. */
	readonly problems: StorageError[] = [];
	readonly #sources: Source[] = [];
	readonly #unsigned = new Map<string, readonly DecodedBatch[]>();
	readonly #lastSeqs = new Map<string, number>();

	/** Opens the databases. Batches that are stored afterwards are not seen. Throws StorageError if none can be read. */
	constructor(folders: readonly string[]) {
		// Reading the largest first means that most later databases add nothing, and can be closed immediately.
		for (const folder of largestFirst(folders)) {
			try {
				this.#add(folder);
			} catch (error) {
				if (!(error instanceof StorageError)) throw error;
				this.problems.push(error);
			}
		}
		if (this.problems.length === folders.length) throw this.problems[0];
	}

	/** Yields each batch once, and then the results that are not signed yet. Throws StorageError. */
	*batches(range: BatchRange): Generator<DecodedBatch> {
		for (const { reader, parts } of this.#sources) {
			for (const batch of reader.batches(range)) {
				const part = parts.get(batch.key);
				if (part !== undefined && batch.seq > part.after && batch.seq <= part.last) yield batch;
			}
		}
		for (const [key, batches] of this.#unsigned) {
			if (key === (range.key ?? key)) yield* batches;
		}
	}

	close(): void {
		for (const { reader } of this.#sources) reader.close();
	}

	#add(folder: string): void {
		const reader = new DatabaseReader(folder);
		const parts = new Map<string, { after: number; last: number }>();
		try {
			const { standing, forks, agenda } = reader.values();
			for (const [key, last] of reader.journalEnds()) {
				if (standing.trustsAllKeys === true) this.trustedKeys.add(key);
				const after = this.#lastSeqs.get(key) ?? 0;
				if (last <= after) continue;
				parts.set(key, { after, last });
				this.#lastSeqs.set(key, last);
			}

			// The key file is missing if only the database was copied.
			const ownKey = attempt(() => readPublicKey(folder), undefined);
			if (ownKey !== undefined) this.ownKeys.add(ownKey);

			const unsigned = reader.unsignedBatches();
			if (unsigned.length > 0) this.#unsigned.set(unsigned[0]!.key, unsigned);
			for (const { key } of agenda?.mistakes ?? []) this.mistakenKeys.add(key);
			for (const key of standing.known) this.trustedKeys.add(key);
			for (const key of standing.wrong) this.rejectedKeys.add(key);
			for (const { key } of forks) this.forkedKeys.add(key);
		} finally {
			if (parts.size > 0) this.#sources.push({ reader, parts });
			else reader.close();
		}
	}
}
