// The file format for proofs of probable-prime tests: version 2 of GIMPS's format. After a text header come the test's
// final value B and `power` "middle" values (see build-proof.ts), all of them "residues" modulo the tested number. A
// file may hold several proofs for successive parts of a test: "POWER=7x2" means power 7 and multiplicity 2. A file is
// untrusted, so it is read in pieces, and only if its length matches its header.
import { createHash } from "node:crypto";
import { EngineError } from "../engine.ts";
import { bytesToBigInt, isResidue, isZero } from "../integers/residue-bytes.ts";
import { explainFileError, isSystemError } from "../../platform/file-error.ts";
import { open } from "../../platform/retrying-files.ts";
import { InvalidProofError, ProvedNumber } from "./proved-number.ts";

export const PROOF_VERSION = 2;
/** The size of the challenges in the proofs that this program writes. */
const HASH_SIZE_BITS = 64;
const MAX_HEADER_BYTES = 4_096;
const MAX_POWER = 16;
const MAX_MULTIPLICITY = 64;
const MAX_BASE = 2 ** 31;

export interface ProofHeader {
	readonly hashSize: number;
	readonly power: number;
	readonly multiplicity: number;
	readonly base: number;
	readonly number: ProvedNumber;
}

export function encodeHeader(power: number, number: string): string {
	return `PRP PROOF\nVERSION=${PROOF_VERSION}\nHASHSIZE=${HASH_SIZE_BITS}\nPOWER=${power}\nNUMBER=${number}\n`;
}

const HEADER = /^PRP PROOF\nVERSION=(\d+)\nHASHSIZE=(\d+)\nPOWER=(\d+)(?:x(\d+))?\n(?:BASE=(\d+)\n)?NUMBER=([^\n]*)\n/;

/** Reads the header from the first bytes of a file. Throws InvalidProofError. */
function decodeHeader(beginning: Buffer): { readonly header: ProofHeader; readonly bytes: number } {
	const text = beginning.toString("latin1");
	if (!text.startsWith("PRP PROOF\n")) throw new InvalidProofError("it is not a PRP proof");

	const match = HEADER.exec(text);
	if (match === null) throw new InvalidProofError("its header is incomplete or unknown");

	const [whole, version, hashSize, power, multiplicity = 1, base = 3, number = ""] = match;
	if (Number(version) !== PROOF_VERSION) throw new InvalidProofError(`it is not of version ${PROOF_VERSION}`);

	const header: ProofHeader = {
		hashSize: parseInRange(hashSize, "HASHSIZE", 32, 64),
		power: parseInRange(power, "POWER", 1, MAX_POWER),
		multiplicity: parseInRange(multiplicity, "multiplicity", 1, MAX_MULTIPLICITY),
		base: parseInRange(base, "BASE", 2, MAX_BASE),
		number: new ProvedNumber(number),
	};
	if (header.hashSize % 8 !== 0) throw new InvalidProofError("its HASHSIZE is not a whole number of bytes");
	if (header.number.n < header.multiplicity * 2 ** header.power) {
		throw new InvalidProofError("its power is too large for its exponent");
	}

	return { header, bytes: whole.length };
}

function parseInRange(text: string | number | undefined, name: string, min: number, max: number): number {
	const value = Number(text);
	if (!(value >= min && value <= max)) throw new InvalidProofError(`its ${name} is not between ${min} and ${max}`);
	return value;
}

export type ProofFile = Awaited<ReturnType<typeof openProof>>;

/**
 * Opens a proof file and checks its header and size. Rejects with InvalidProofError if it is not a proof, and with
 * EngineError if it cannot be read.
 */
export async function openProof(path: string) {
	const file = await open(path, "r").catch((error: unknown) => rethrowExplained(error, path));

	try {
		const stats = await file.stat();
		if (!stats.isFile()) throw new InvalidProofError("it is not a file");

		const read = async (length: number, position: number): Promise<Buffer> => {
			const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
			return buffer.subarray(0, bytesRead);
		};

		const { header, bytes: start } = decodeHeader(await read(MAX_HEADER_BYTES, 0));
		const { power, multiplicity, number } = header;
		const bytes = number.residueBytes;
		const expected = start + multiplicity * (power + 1) * bytes;
		if (stats.size !== expected) {
			throw new InvalidProofError(`it has ${stats.size} bytes, not the ${expected} of its header`);
		}

		/** Returns a residue of one of the proofs in the file: its final residue at index 0, then the middle residues. */
		const residue = async (proof: number, index: number): Promise<Buffer> => {
			const content = await read(bytes, start + (proof * (power + 1) + index) * bytes);
			if (content.length !== bytes) throw new InvalidProofError("it was truncated while it was being read");
			// Mersenne residues are checked as bytes, because a record-size BigInt would take several times the memory.
			const isReduced = number.isMersenne ? isResidue(content, number.n) : bytesToBigInt(content) < number.modulus;
			// Reject zero too, because it would satisfy every equation of the verification.
			if (isZero(content) || !isReduced) {
				throw new InvalidProofError("it contains a value that is not a residue of its number");
			}
			return content;
		};
		return { header, residue, [Symbol.asyncDispose]: () => file.close() };
	} catch (error) {
		await file.close();
		return rethrowExplained(error, path);
	}
}

/** Turns a file error into an EngineError, because any other error crashes the compute process. */
export function rethrowExplained(error: unknown, path: string): never {
	throw isSystemError(error) ? new EngineError(explainFileError(error, path)) : error;
}

/**
 * Generates the proof's "random" challenges. Each is a hash of the residues before it, so the prover cannot choose it
 * (the Fiat-Shamir heuristic).
 */
export class Challenge {
	#hash: Buffer;
	readonly #bytes: number;

	/** `final` is the test's final residue, B. */
	constructor(final: Uint8Array, hashSizeBits = HASH_SIZE_BITS) {
		this.#hash = createHash("sha3-256").update(final).digest();
		this.#bytes = hashSizeBits / 8;
	}

	/** Returns the challenge that belongs to the next middle residue. */
	next(middle: Uint8Array): bigint {
		this.#hash = createHash("sha3-256").update(this.#hash).update(middle).digest();
		return bytesToBigInt(this.#hash.subarray(0, this.#bytes));
	}
}
