// Builds saves of unfinished tests of M1279 in Prime95's format, with the simplest possible code.
import { littleEndian } from "../proof/reference-proof.ts";
import { powerResidue } from "../reference.ts";

export const P = 1_279;
const MODULUS = (1n << BigInt(P)) - 1n;
/**
 * The Gerbicz check starts at iteration 100, multiplies every tenth residue into its product, and
 * is due at iteration 200.
 */
export const [START, BLOCK, END] = [100, 10, 200];
const FIRST_SHIFT = 1_000;
export const shiftAt = (iteration: number): number =>
	Number((BigInt(FIRST_SHIFT) * 2n ** BigInt(iteration)) % BigInt(P));
/** The shifted residue after this many squarings. */
export const x = (iteration: number): bigint =>
	(powerResidue(P, iteration, 3n) << BigInt(shiftAt(iteration))) % MODULUS;
/** The Gerbicz product of this many residues. */
export const productUpTo = (factors: number): bigint =>
	Array.from({ length: factors }, (_, i) => x(START + i * BLOCK)).reduce((all, one) => (all * one) % MODULUS, 1n);

export const residueOf = (value: bigint): Uint8Array => new Uint8Array(littleEndian(value, 160));

interface Parts {
	readonly magic: number;
	readonly version: number;
	readonly fields: readonly number[];
	readonly values: readonly bigint[];
}

/** Encodes a save in Prime95's layout, with its checksum. */
export function prime95File({ magic, version, fields, values }: Parts): Buffer {
	const word = (value: number): Buffer => {
		const bytes = Buffer.alloc(4);
		bytes.writeUInt32LE(value);
		return bytes;
	};

	const header = Buffer.alloc(52);
	header.writeUInt32LE(magic, 0);
	header.writeUInt32LE(version, 4);
	header.writeDoubleLE(1, 8);
	header.writeUInt32LE(2, 16);
	header.writeUInt32LE(P, 20);
	header.writeInt32LE(-1, 24);

	const numbers = values.map((value) => {
		const length = Math.ceil(value.toString(2).length / 32);
		return { length, bytes: Buffer.from(littleEndian(value, 4 * length)) };
	});
	const all = Buffer.concat([...fields.map(word), ...numbers.flatMap(({ length, bytes }) => [word(length), bytes])]);
	let sum = numbers.reduce((lengths, { length }) => lengths + length, 0);
	for (let at = 0; at < all.length; at += 4) sum = (sum + all.readUInt32LE(at)) >>> 0;
	header.writeUInt32LE(sum, 48);
	return Buffer.concat([header, all]);
}

/**
 * The save of a PRP test at iteration `reached`. In some states, Prime95's own `counter` is lower
 * than that.
 */
export function prpSave(
	state: number,
	counter: number,
	reached: number,
	values: readonly bigint[],
	nextCheckAt = END,
	{ parts = 1, version = 2 } = {},
): Buffer {
	const start = [
		0,
		counter,
		3,
		shiftAt(reached),
		1,
		1,
		1,
		state,
		shiftAt(START),
		BLOCK,
		START,
		counter + 1,
		nextCheckAt,
	];
	const proof = [6, 64, 0, 0, ...Array.from({ length: 132 }, () => 0), parts, 1, version];
	return prime95File({ magic: 0x87f2a91b, version: 7, fields: [...start, ...proof], values });
}
