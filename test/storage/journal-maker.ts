// Creates journals for tests, and reads them back. Their batches are chained and signed like real
// ones, and their residues are derived from the exponents.
import { createHash, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { type HashedBatch, type Batch, batchText } from "../../src/search/batch.ts";
import type { Want } from "../../src/search/payloads.ts";
import type { JournalRecord } from "../../src/search/record.ts";
import type { StoredLease } from "../../src/search/shared/events.ts";
import type { NodeDatabase } from "../../src/storage/node-database.ts";

export class JournalMaker {
	readonly key: string;
	readonly #privateKey: KeyObject;
	#seq = 0;
	#hash = "";

	constructor() {
		const { publicKey, privateKey } = generateKeyPairSync("ed25519");
		this.key = publicKey.export({ format: "jwk" }).x ?? "";
		this.#privateKey = privateKey;
	}

	/** The private key, as a node stores it. */
	get pem(): string {
		return this.#privateKey.export({ format: "pem", type: "pkcs8" });
	}

	sign(text: string): string {
		return sign(null, Buffer.from(text), this.#privateKey).toString("base64url");
	}

	/** Returns the next batch. */
	batch(records: readonly JournalRecord[], time: number = 1_800_000_001 + this.#seq): HashedBatch {
		const unsigned = { key: this.key, seq: ++this.#seq, prev: this.#hash, time, records };
		const text = batchText(unsigned);
		this.#hash = createHash("sha256").update(text).digest("base64url");
		return {
			batch: { ...unsigned, sig: this.sign(text) },
			hash: this.#hash,
		};
	}

	/**
	 * Returns the next `count` batches, each with `recordsEach` residues, for ascending exponents.
	 */
	batches(count: number, recordsEach = 3): HashedBatch[] {
		return Array.from({ length: count }, () => {
			const first = 1_000 * (this.#seq + 1);
			return this.batch(Array.from({ length: recordsEach }, (_, at) => residue(first + at)));
		});
	}
}

/** Returns up to `count` batches of a journal, starting with number `from`. */
export async function batchesOf(database: NodeDatabase, key: string, from = 1, count = 1_000): Promise<Batch[]> {
	const found: Batch[] = [];
	for (let wants: readonly Want[] = [[key, from, count]]; wants.length > 0;) {
		const { batches, remaining } = await database.batches(wants);
		found.push(...batches);
		wants = remaining;
	}
	return found;
}

/** Returns a lease that differs from others by its number. */
export function leaseOf(number: number): StoredLease {
	return { number, cells: [], until: 0 };
}

export function residue(exponent: number): JournalRecord {
	const res64 = BigInt.asUintN(64, BigInt(exponent) * 0x9e3779b97f4a7c15n)
		.toString(16)
		.toUpperCase()
		.padStart(16, "0");
	return [exponent, exponent % 2 === 0 ? "R" : "L", res64, exponent - 1];
}
