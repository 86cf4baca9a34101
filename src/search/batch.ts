// A batch is a signed group of records (results), and the unit in which a node appends to its
// journal, the log that it publishes. Each batch contains the hash of the previous one, so a
// journal cannot be rewritten unnoticed. This file parses batches and builds the text that is
// signed and hashed.
import { MAX_BATCHES_PER_MESSAGE } from "./limits.ts";
import { isCount, isKey, isWireRecord, type ResultRecord, resultsIn, type WireRecord } from "./record.ts";

export interface Batch {
	/** The journal's owner: an Ed25519 public key, 43 characters of base64url. */
	readonly key: string;
	/** The position of the batch in its journal: 1, 2, 3 ... */
	readonly seq: number;
	/**
	 * The SHA-256 of the previous batch's text, 43 characters of base64url; empty for the first
	 * batch.
	 */
	readonly prev: string;
	/** When the batch was written, by its owner's clock: Unix seconds. */
	readonly time: number;
	/** All records as received, even those of unknown kinds, because the signature covers them. */
	readonly records: readonly WireRecord[];
	/** The Ed25519 signature of the batch's text, 86 characters of base64url. */
	readonly sig: string;
}

export interface HashedBatch {
	readonly batch: Batch;
	readonly hash: string;
}

export const MAX_RECORDS_PER_BATCH = 500;
/** The limit for a batch's text. Two batches fit into a line of 64 KiB. */
export const MAX_BATCH_BYTES = 32 * 1_024 - 512;

/** The text that is signed and hashed. The protocol calls a batch a "page". */
export function batchText(batch: Omit<Batch, "sig">): string {
	return JSON.stringify(["gimps-node page", batch.key, batch.seq, batch.prev, batch.time, batch.records]);
}

export function byteLength(text: string): number {
	return new TextEncoder().encode(text).length;
}

/**
 * Reads a batch from a JSON value; undefined if the value is malformed. Does not check the
 * signature.
 */
function readBatch(value: unknown): Batch | undefined {
	const { key, seq, prev, time, records, sig } = fieldsOf(value);
	if (!isKey(key) || !isSignature(sig) || !isCount(seq) || seq < 1 || !isCount(time)) return undefined;
	if (seq === 1 ? prev !== "" : !isHash(prev)) return undefined;
	if (!Array.isArray(records) || records.length === 0 || records.length > MAX_RECORDS_PER_BATCH) return undefined;
	if (!records.every(isWireRecord)) return undefined;
	return { key, seq, prev: prev as string, time, records, sig };
}

export function readBatches(value: unknown): Batch[] | undefined {
	if (!Array.isArray(value) || value.length < 1 || value.length > MAX_BATCHES_PER_MESSAGE) return undefined;
	const batches = value.map(readBatch);
	return batches.every((batch) => batch !== undefined) ? batches : undefined;
}

/** The factors and residues in a batch. Records of other kinds are left out. */
export function recordsOf({ records }: Pick<Batch, "records">): ResultRecord[] {
	return records.flatMap(resultsIn);
}

/** The fields of a JSON object; none for null or a primitive value. */
export function fieldsOf(value: unknown): { readonly [name: string]: unknown } {
	return typeof value === "object" && value !== null ? { ...value } : {};
}

/** A SHA-256 hash has the same form as a key. */
export const isHash = isKey;

export function isSignature(value: unknown): value is string {
	return typeof value === "string" && /^[\w-]{86}$/.test(value);
}
