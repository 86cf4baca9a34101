// Divides the exponents into blocks, the units in which nodes lease work. The division is fixed and part of the
// protocol, so a message can identify a block by its first exponent. This file also has the hash function that tells
// each node which blocks to prefer.

export interface Block {
	readonly start: number;
	/** The first exponent after the block. */
	readonly end: number;
}

/**
 * The block width for each range of exponents. A block should hold enough work to be worth a message (about a second),
 * and otherwise be as small as possible, so that many nodes can work on the lowest exponents. Below 8,192 a block has
 * some 90 candidates that take a few milliseconds each; at 100,000 two that take half a second each; further up rarely
 * more than one, and often none. The widths are powers of two and change at multiples of themselves, so the blocks
 * cover all exponents without gaps.
 */
const WIDTHS = [
	{ below: 8_192, width: 1_024 },
	{ below: 16_384, width: 512 },
	{ below: 32_768, width: 256 },
	{ below: 65_536, width: 128 },
	{ below: 131_072, width: 32 },
] as const;
const LAST_WIDTH = 8;

export function blockOf(exponent: number): Block {
	const width = WIDTHS.find(({ below }) => exponent < below)?.width ?? LAST_WIDTH;
	const start = exponent - (exponent % width);
	return { start, end: start + width };
}

/** The 32-bit FNV-1a hash of a text. It need not be cryptographic, because a lease is only advisory. */
export function fnv1a(text: string): number {
	let hash = 0x811c9dc5;
	for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
	return hash >>> 0;
}

/**
 * The pseudo-random weight, in [0, 1), of a block (given by its first exponent) for a key (given by its fnv1a() hash),
 * mixed by the MurmurHash3 finalizer. This is rendezvous hashing (highest random weight: D. Thaler and C. V.
 * Ravishankar, 1998): every node computes the same weights and prefers the blocks that weigh most for its own key. If
 * two nodes lease the same block, the key with the higher weight usually keeps it.
 */
export function weight(keyHash: number, block: number): number {
	let mixed = keyHash ^ Math.imul(block, 0x9e3779b1);
	mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
	mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
	return ((mixed ^ (mixed >>> 16)) >>> 0) / 2 ** 32;
}
