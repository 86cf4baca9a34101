// The arithmetic of the stand-in program. For its small exponents, BigInt finishes before an engine has started.
import { hash } from "node:crypto";
import { littleEndian, modularPower } from "../../../engine/proof/reference-proof.ts";

/** Returns the proof file of a PRP test, and its residue 3^(2^p - 2). */
export function provedTest(exponent: number, power: number): { proof: Buffer; residue: bigint } {
	const bits = BigInt(exponent);
	const modulus = (1n << bits) - 1n;
	const squared = (value: bigint, count: number): bigint => {
		for (let i = 0; i < count; i++) {
			value *= value;
			while (value > modulus) value = (value & modulus) + (value >> bits);
		}
		return value;
	};
	const parts: Buffer[] = [Buffer.from(`PRP PROOF\nVERSION=2\nHASHSIZE=64\nPOWER=${power}\nNUMBER=M${exponent}\n`)];
	let digest: Buffer = Buffer.alloc(0);
	const append = (residue: bigint): bigint => {
		const bytes = littleEndian(residue, Math.ceil(exponent / 8));
		parts.push(bytes);
		digest = hash("sha3-256", Buffer.concat([digest, bytes]), "buffer");
		return residue;
	};

	const half = squared(3n, Math.ceil(exponent / 2));
	let final = append(squared(half, Math.floor(exponent / 2)));
	for (let level = 1, start = 3n; level <= power; level++) {
		const middle = append(level === 1 ? half : squared(start, Math.ceil(exponent / 2 ** level)));
		start = (modularPower(start, digest.readBigUInt64LE(), modulus) * middle) % modulus;
	}
	// The final value is 3^(2^p), which is 9 times the residue.
	while (final % 9n !== 0n) final += modulus;
	return { proof: Buffer.concat(parts), residue: final / 9n };
}
