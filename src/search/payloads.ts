// The messages of the shared search: which journals (signed logs of results) a node has and wants, their batches, leases, and pieces of proof files. Each reader
// copies the known fields of a JSON value, and returns undefined if the value is malformed. batch.ts reads batches.
import { LARGEST_EXPONENT } from "./exponents.ts";
import {
	MAX_HEADS_PER_MESSAGE,
	MAX_BLOCKS_PER_LEASE,
	MAX_LEASES_PER_MESSAGE,
	MAX_LEASE_SECONDS,
	MAX_BATCHES_PER_WANT,
	PROOF_PIECE_BYTES,
	MAX_WANTS_PER_MESSAGE,
} from "./limits.ts";
import { fieldsOf, isHash, isSignature, type Batch } from "./batch.ts";
import { isCount, isKey, type WireRecord } from "./record.ts";

export type SharedPayload =
	/** Announces which blocks nodes are working on, and until when. */
	{ readonly msg_type: "LEASE"; readonly data: readonly SignedLease[] } | JournalsPayload;

export type JournalsPayload =
	/** Names the last batch that the sender has of some journals. */
	| { readonly msg_type: "HAVE"; readonly data: Have }
	| { readonly msg_type: "WANT"; readonly data: readonly Want[] }
	/** Answers a WANT with batches, or with the two batches that prove a fork. They are signed by the owners of the journals, not by the sender. */
	| { readonly msg_type: "RESULT"; readonly data: readonly Batch[] }
	/** Requests or contains a piece of a proof file. */
	| { readonly msg_type: "PIECE"; readonly data: ProofPiece };

/**
 * The version of these messages. In version 1 a LEASE contains one lease, a WANT one request and a RESULT one batch, and a HAVE names no version. Version
 * 2 has lists. A node reads both, and sends each peer the version that the peer uses.
 */
export const SHARED_VERSION = 2;

// HAVE and WANT

/** The last batch of a journal that the sender has. The first characters of the batch's hash show whether two nodes have different versions of the batch. */
export type Head = readonly [key: string, seq: number, hash: string];

export interface Have {
	readonly heads: readonly Head[];
	/** Keys for which the sender has the proof of a fork. */
	readonly forks: readonly string[];
	/** A checksum of the last batches of all keys that the sender trusts. Nodes with the same checksum have the same batches of these. */
	readonly sum?: number | undefined;
	/** How many valid leases the sender knows. If it knows enough, it need not be sent any. */
	readonly leases?: number | undefined;
	/** The version that the sender uses. */
	readonly version?: number | undefined;
}

/** Requests this many batches of a journal, beginning with number `from`; if `from` is 0, the two batches that prove a fork. */
export type Want = readonly [key: string, from: number, batches: number];

export function headOf(key: string, seq: number, hash: string): Head {
	return [key, seq, hash.slice(0, 6)];
}

/** Reads a HAVE. If its version is unknown here, only the version is read, which still shows that the sender takes part. */
export function readHave(value: unknown): Have | undefined {
	const { heads, forks, sum, leases, version } = fieldsOf(value);
	if (version !== undefined && !isCount(version)) return undefined;
	if (version !== undefined && version > SHARED_VERSION) return { heads: [], forks: [], version };
	if (!Array.isArray(heads) || heads.length > MAX_HEADS_PER_MESSAGE || !heads.every(isHead)) return undefined;
	if (!Array.isArray(forks) || forks.length > MAX_HEADS_PER_MESSAGE || !forks.every(isKey)) return undefined;
	if ((sum !== undefined && !isCount(sum)) || (leases !== undefined && !isCount(leases))) return undefined;
	return { heads, forks, sum, leases, version };
}

/**
 * The version that a peer uses, according to its first HAVE. Those of version 1 name neither a version nor a number of leases, and the first ones of version 2
 * only the latter.
 */
export function versionOf({ version, leases }: Have): number {
	return version ?? (leases === undefined ? 1 : 2);
}

export function readWants(value: unknown): Want[] | undefined {
	const { key, from, pages } = fieldsOf(value);
	const wants = Array.isArray(value) ? value : [[key, from, pages]];
	return wants.length > 0 && wants.length <= MAX_WANTS_PER_MESSAGE && wants.every(isWant) ? wants : undefined;
}

function isWant(value: unknown): value is Want {
	if (!Array.isArray(value) || value.length !== 3) return false;
	const [key, from, batches] = value as readonly unknown[];
	return isKey(key) && isCount(from) && isCount(batches) && batches >= 1 && batches <= MAX_BATCHES_PER_WANT;
}

function isHead(value: unknown): value is Head {
	if (!Array.isArray(value) || value.length !== 3) return false;
	const [key, seq, hash] = value as readonly unknown[];
	return isKey(key) && isCount(seq) && seq >= 1 && typeof hash === "string" && /^[\w-]{6}$/.test(hash);
}

// Leases

/**
 * Announces that the owner of a key is working on these blocks, so that others choose different ones. A lease is only advice. It expires by itself, and
 * one with a higher number replaces all earlier leases of its key, so none has to be withdrawn.
 */
export interface SignedLease {
	/** The owner's Ed25519 public key, 43 characters of base64url. */
	readonly key: string;
	/** Higher than the numbers of all earlier leases of this key. */
	readonly number: number;
	/** The first exponent of each block, ascending. */
	readonly cells: readonly number[];
	/** The duration of the lease, counted from when it is received. */
	readonly seconds: number;
	/** The Ed25519 signature of the lease's text, 86 characters of base64url. */
	readonly sig: string;
}

/** The text that is signed, in UTF-8. */
export function leaseText({ key, number, cells, seconds }: Omit<SignedLease, "sig">): string {
	return JSON.stringify(["gimps-node lease", key, number, cells, seconds]);
}

/** Reads the leases of a LEASE, which may be of any keys. A node of version 1 sends a single lease instead of a list. */
export function readLeases(value: unknown): SignedLease[] | undefined {
	if (!Array.isArray(value)) return readLeases([value]);
	if (value.length < 1 || value.length > MAX_LEASES_PER_MESSAGE) return undefined;
	const leases = value.flatMap((lease) => readSignedLease(lease) ?? []);
	return leases.length === value.length ? leases : undefined;
}

function readSignedLease(value: unknown): SignedLease | undefined {
	const { key, number, cells, seconds, sig } = fieldsOf(value);
	if (!isKey(key) || !isCount(number) || !isSignature(sig)) return undefined;
	if (!isCount(seconds) || seconds > MAX_LEASE_SECONDS) return undefined;
	if (!Array.isArray(cells) || cells.length > MAX_BLOCKS_PER_LEASE || !cells.every(isCount)) return undefined;
	// Limits the length of the numbers, so that a node can forward the lease together with many others on one line.
	if ((cells.at(-1) ?? 0) > LARGEST_EXPONENT) return undefined;
	if (cells.some((block, index) => index > 0 && block <= cells[index - 1]!)) return undefined;
	return { key, number, cells, seconds, sig };
}

// Proofs of PRP tests

/** A proof file, as a batch describes it. */
export interface Proof {
	/** Checking the proof takes 2^-power of the time of the test. */
	readonly power: number;
	readonly bytes: number;
	/** The SHA-256 of the file, 43 characters of base64url. */
	readonly hash: string;
}

export interface NamedProof extends Proof {
	readonly exponent: number;
}

/** A piece of a proof file. Without bytes it is the request for one. */
export interface ProofPiece {
	readonly hash: string;
	readonly at: number;
	/** The piece in base64url without padding; empty if the sender does not have the file. */
	readonly bytes?: string;
}

/** Higher powers would make the file larger without making the check noticeably faster. */
const LARGEST_POWER = 12;
/** The greatest length of the text lines at the beginning of a proof file. */
const HEADER_BYTES = 128;

/** The record that describes a proof. In the journal it follows the record of the residue. */
export function proofRecord({ exponent, power, bytes, hash }: NamedProof): WireRecord {
	return [exponent, "P", power, bytes, hash];
}

/** The proofs that a batch describes, without those of an impossible size or power. */
export function proofsOf({ records }: Batch): NamedProof[] {
	return records.flatMap(([exponent, kind, power, bytes, hash]) => {
		if (kind !== "P" || !isCount(power) || power < 1 || power > LARGEST_POWER || !isCount(bytes) || !isHash(hash)) return [];
		const residues = (power + 1) * Math.ceil(exponent / 8);
		return bytes > residues && bytes <= residues + HEADER_BYTES ? [{ exponent, power, bytes, hash }] : [];
	});
}

export function readProofPiece(value: unknown): ProofPiece | undefined {
	const { hash, at, bytes } = fieldsOf(value);
	if (!isHash(hash) || !isCount(at) || at % PROOF_PIECE_BYTES !== 0 || at > (LARGEST_POWER + 2) * LARGEST_EXPONENT) return undefined;
	if (bytes === undefined) return { hash, at };
	if (typeof bytes !== "string" || bytes.length > charactersOf(PROOF_PIECE_BYTES) || !/^[\w-]*$/.test(bytes)) return undefined;
	return { hash, at, bytes };
}

/** The number of base64url characters for this many bytes. */
export function charactersOf(bytes: number): number {
	return Math.ceil((4 * bytes) / 3);
}
