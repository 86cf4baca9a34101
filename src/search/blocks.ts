// Divides the exponents into blocks: blocks of neighbouring exponents, the units in which nodes take work. All nodes use the same blocks, so the first
// exponent of a block identifies it in messages. Nodes with other block widths could not share work with these.

export interface Block {
	readonly start: number;
	/** Exclusive. */
	readonly end: number;
}

/**
 * A block should be worth a message (about a second of work), and otherwise as small as possible, so that many nodes can work on the lowest exponents. The
 * time of a test grows somewhat faster than the square of the exponent. A block has some 90 candidates of a few milliseconds each below 8,192, two of half
 * a second each at 100,000, and further up one or two at most; many blocks have none.
 * The widths are powers of two that change at multiples of themselves, so the blocks cover all exponents without gaps.
 */
const WIDTHS = [
	{ below: 8_192, width: 1_024 },
	{ below: 16_384, width: 512 },
	{ below: 32_768, width: 256 },
	{ below: 65_536, width: 128 },
	{ below: 131_072, width: 32 },
] as const;
const LAST_WIDTH = 8;

/** The width of the block that contains the exponent. It is the same for all exponents from one multiple of 8,192 to the next. */
function blockWidth(exponent: number): number {
	return WIDTHS.find(({ below }) => exponent < below)?.width ?? LAST_WIDTH;
}

export function blockOf(exponent: number): Block {
	const width = blockWidth(exponent);
	const start = exponent - (exponent % width);
	return { start, end: start + width };
}

// Rendezvous hashing (highest random weight: D. Thaler and C. V. Ravishankar, 1998). Every node computes the same pseudo-random weight for each key and
// block. A node prefers the blocks with high weights for its own key. If two nodes have taken the same block, the key with the higher weight keeps it. The
// hash is not cryptographic, because a lease is only advice.

/** A 32-bit hash of a text (FNV-1a). */
export function keyHash(key: string): number {
	let hash = 0x811c9dc5;
	for (let index = 0; index < key.length; index++) hash = Math.imul(hash ^ key.charCodeAt(index), 0x01000193);
	return hash >>> 0;
}

/** The weight of a block for a key with this hash, from 0 up to, but not including, 1. It mixes the bits with the finalizer of MurmurHash3. */
export function weight(hash: number, block: number): number {
	let mixed = hash ^ Math.imul(block, 0x9e3779b1);
	mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
	mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
	return ((mixed ^ (mixed >>> 16)) >>> 0) / 2 ** 32;
}
