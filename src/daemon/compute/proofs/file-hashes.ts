// Hashes proof files, one at a time and in small steps, so that the node keeps answering its peers. Reading 50 proofs of
// record size takes minutes on a slow disk, so a hash is reused while the file's metadata is unchanged, even after a
// restart. A disk can damage a file without changing its metadata, so the caller also limits the hash's age.
import { join, relative } from "node:path";
import { attempt } from "../../../common/attempt.ts";
import { dropOldest } from "../../../common/drop-oldest.ts";
import { hashFile } from "../../../engine/proof-header.ts";
import { fingerprintOf } from "../../../gimps/text-file.ts";
import { writeAtomicallySync } from "../../../platform/atomic-file.ts";
import { readTextSync } from "../../../platform/locked-files.ts";

const CACHE_FILE = "proof-hashes.json";
/** Only small proofs are this many, and hashing them again costs little. */
const MAX_ENTRIES = 16_384;

interface Entry {
	readonly fingerprint: string;
	readonly hash: string;
	/** In Unix milliseconds. */
	readonly hashedAt: number;
}

export class FileHashes {
	readonly #nodeFolder: string;
	readonly #now: () => number;
	/** By the path relative to the node's folder. */
	readonly #entries: Map<string, Entry>;
	#hasChanged = false;
	#queue: Promise<unknown> = Promise.resolve();

	constructor(nodeFolder: string, now: () => number) {
		this.#nodeFolder = nodeFolder;
		this.#now = now;
		this.#entries = attempt(() => new Map(JSON.parse(readTextSync(join(nodeFolder, CACHE_FILE)))), new Map());
	}

	/** Rejects with the system's error if the file cannot be read. */
	async hashOf(path: string, maxAgeMs: number): Promise<string> {
		const known = this.#lookUp(path, maxAgeMs);
		if (known !== undefined) return known;

		const hashing = this.#queue.then(() => this.#lookUp(path, maxAgeMs) ?? this.#read(path));
		this.#queue = hashing.catch(() => {});
		return hashing;
	}

	/** Notes a hash that the caller has just computed. */
	note(path: string, hash: string, fingerprint = fingerprintOf(path)): void {
		const entry = { fingerprint, hash, hashedAt: this.#now() };
		dropOldest(this.#entries.set(relative(this.#nodeFolder, path), entry), MAX_ENTRIES);
		this.#hasChanged = true;
	}

	/** Stores the hashes of the files that are unchanged. Errors are ignored, because the file is only a cache. */
	save(): void {
		if (!this.#hasChanged) return;

		this.#hasChanged = false;
		attempt(() => {
			const current = [...this.#entries].filter(([name]) => this.#lookUp(join(this.#nodeFolder, name), Infinity));
			writeAtomicallySync(join(this.#nodeFolder, CACHE_FILE), JSON.stringify(current), { isDurable: false });
		}, undefined);
	}

	#lookUp(path: string, maxAgeMs: number): string | undefined {
		const entry = this.#entries.get(relative(this.#nodeFolder, path));
		if (entry?.fingerprint !== fingerprintOf(path)) return undefined;
		return Math.abs(this.#now() - entry.hashedAt) < maxAgeMs ? entry.hash : undefined;
	}

	async #read(path: string): Promise<string> {
		const fingerprint = fingerprintOf(path);
		const hash = await hashFile(path);
		if (fingerprintOf(path) !== fingerprint) return this.#read(path);

		this.note(path, hash, fingerprint);
		return hash;
	}
}
