// A reference prover and verifier for PRP proofs, written directly from the protocol without any
// code of src/. The engine's are compared with them.
import { createHash } from "node:crypto";
import { reducerFor } from "../reducer.ts";

export interface ReferenceProof {
	readonly header: string;
	/** The final residue B, then the middle residues. */
	readonly residues: readonly bigint[];
	/** The size of each residue in the file. */
	readonly bytes: number;
}

/**
 * What a proof is about: `squarings` squarings of `base` (default 3) modulo `modulus`. `number` and
 * `power` go into the header.
 */
export interface Statement {
	readonly number: string;
	readonly modulus: bigint;
	readonly squarings: number;
	readonly power: number;
	readonly base?: bigint;
}

export function modularPower(base: bigint, exponent: bigint, modulus: bigint): bigint {
	const reduce = reducerFor(modulus);
	let [power, square] = [1n, base];
	for (let left = exponent; left > 0n; left >>= 1n) {
		if (left & 1n) power = reduce(power * square);
		square = reduce(square * square);
	}
	return power;
}

/**
 * Computes each middle residue directly by squaring: u(i) = x(i)^(2^(span / 2)), x(i+1) = x(i)^h
 * u(i). For a forgery, `tamper` changes the final residue, and `first` replaces the first middle
 * one.
 */
export function referenceProof(
	{ number, modulus, squarings, power, base = 3n }: Statement,
	tamper = (final: bigint) => final,
	{ bytes = Math.ceil(squarings / 8), first }: { readonly bytes?: number; readonly first?: bigint | undefined } = {},
): ReferenceProof {
	const residues = [tamper(squared(base, squarings, modulus))];
	let hash = sha3(littleEndian(residues[0]!, bytes));
	let start = base;
	let span = squarings;
	for (let i = 0; i < power; i++) {
		span = Math.ceil(span / 2);
		const middle = (i === 0 ? first : undefined) ?? squared(start, span, modulus);
		residues.push(middle);
		hash = sha3(Buffer.concat([hash, littleEndian(middle, bytes)]));
		start = (modularPower(start, hash.readBigUInt64LE(), modulus) * middle) % modulus;
	}

	return { header: `PRP PROOF\nVERSION=2\nHASHSIZE=64\nPOWER=${power}\nNUMBER=${number}\n`, residues, bytes };
}

export function encodeProof({ header, residues, bytes }: ReferenceProof): Buffer {
	return Buffer.concat([Buffer.from(header), ...residues.map((residue) => littleEndian(residue, bytes))]);
}

/**
 * Whether a file proves 3^(2^squarings) modulo that number, without checking for roots of unity.
 */
export function referenceAccepts(file: Uint8Array, { number, modulus, squarings, power }: Statement): boolean {
	const header = `PRP PROOF\nVERSION=2\nHASHSIZE=64\nPOWER=${power}\nNUMBER=${number}\n`;
	const bytes = Math.ceil(squarings / 8);
	const content = Buffer.from(file);
	if (!content.toString("latin1").startsWith(header) || content.length !== header.length + (power + 1) * bytes) {
		return false;
	}

	const piece = (i: number) => content.subarray(header.length + i * bytes, header.length + (i + 1) * bytes);
	let [a, b] = [3n, toNumber(piece(0))];
	let hash = sha3(piece(0));
	let span = squarings;
	for (let i = 1; i <= power; i++) {
		const middle = toNumber(piece(i));
		hash = sha3(Buffer.concat([hash, piece(i)]));

		const h = hash.readBigUInt64LE();
		if (span % 2 === 1) b = (b * b) % modulus;
		b = (modularPower(middle, h, modulus) * b) % modulus;
		a = (modularPower(a, h, modulus) * middle) % modulus;
		span = Math.ceil(span / 2);
	}

	return squared(a, span, modulus) === b;
}

function squared(value: bigint, count: number, modulus: bigint): bigint {
	const reduce = reducerFor(modulus);
	for (let i = 0; i < count; i++) value = reduce(value * value);
	return value;
}

function sha3(bytes: Uint8Array): Buffer {
	return createHash("sha3-256").update(bytes).digest();
}

/**
 * The SHA-3 hash of a certificate's end value, as GIMPS's programs print it: the last byte first.
 */
export function certificateHash(end: Uint8Array): string {
	return Buffer.from(sha3(end).toReversed()).toString("hex").toUpperCase();
}

export function littleEndian(value: bigint, bytes: number): Buffer {
	return Buffer.from(Buffer.from(value.toString(16).padStart(2 * bytes, "0"), "hex").toReversed());
}

function toNumber(bytes: Uint8Array): bigint {
	return BigInt(`0x${Buffer.from(bytes.toReversed()).toString("hex")}`);
}
