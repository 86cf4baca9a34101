// Reads the header and the hash of a proof file without verifying the proof.
import { createHash } from "node:crypto";
import { stat } from "node:fs/promises";
import { open } from "../platform/retrying-files.ts";

/**
 * The header of a proof file (docs/design/engine.md). Files with several proofs have an x in POWER, and do not match.
 */
const HEADER = /^PRP PROOF\n(?:[A-Z]+=\d+\n)*?POWER=(\d+)\n(?:[A-Z]+=\d+\n)*?NUMBER=M([1-9]\d*)\n/;
const MAX_HEADER_BYTES = 256;

/** Parses a proof file's header. All three numbers are 0 if the header is invalid. */
export async function readHeader(path: string): Promise<Readonly<Record<"exponent" | "power" | "length", number>>> {
	const start = await readBytes(path, 0, MAX_HEADER_BYTES);
	const [header = "", power = 0, exponent = 0] = HEADER.exec(start.toString("latin1")) ?? [];
	return { exponent: Number(exponent), power: Number(power), length: header.length };
}

/**
 * A cheap check of header and size before the verification, which could take days if a peer sent us the proof of a much
 * larger exponent.
 */
export async function looksLikeProofOf(exponent: number, path: string): Promise<boolean> {
	const header = await readHeader(path);
	const { size } = await stat(path);
	// After the header come power + 1 residues of `exponent` bits each.
	return header.exponent === exponent && size === header.length + (header.power + 1) * Math.ceil(exponent / 8);
}

export async function readBytes(path: string, offset: number, maxLength: number): Promise<Buffer> {
	await using file = await open(path, "r");
	const { buffer, bytesRead } = await file.read(Buffer.alloc(maxLength), 0, maxLength, offset);
	return buffer.subarray(0, bytesRead);
}

/** Reads the file in steps of a few milliseconds, into one buffer, which spares the garbage collector. */
export async function hashFile(path: string): Promise<string> {
	await using file = await open(path, "r");
	const buffer = Buffer.allocUnsafe(Math.min((await file.stat()).size + 1, 2 ** 20));
	const hash = createHash("sha256");
	for (;;) {
		const { bytesRead } = await file.read(buffer);
		if (bytesRead === 0) return hash.digest("base64url");
		hash.update(buffer.subarray(0, bytesRead));
	}
}
