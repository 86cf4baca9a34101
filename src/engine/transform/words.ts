// Converts a residue modulo 2^p - 1 between little-endian bytes and the N words on which the FFT works, in linear time.
//
// Word j starts at bit ceil(p j / N), so it has floor(p / N) bits or one more. As in Bresenham's line algorithm, a
// counter decides which: `surplus` is N ceil(p j / N) - p j, and the word gets the extra bit if subtracting p mod N
// makes it negative. Words are balanced: if a word of b bits would be 2^(b - 1) or more, 2^b is subtracted from it and
// 1 carried into the next. This keeps the FFT's round-off errors small.
//
// For example, with p = 13 the four words have 4, 3, 3 and 3 bits. 2147 is 010 000 110 0011 in binary, so its digits
// are 3, 6, 0, 2 from the lowest up, and its balanced words are 3, -2, 1, 2.
import { isAllOnes } from "../integers/residue-bytes.ts";

/** Bytes after the residue that may be read together with the last word. Their content does not matter. */
const SPARE_BYTES = 8;
/** wordsToBytes() writes its output this many bits at a time. */
const UNIT_BITS = 16;
const UNIT_BASE = 2 ** UNIT_BITS;
/** A table of 2^i, because the operator ** would take longer than the rest of the conversion. */
const POWERS = Float64Array.from({ length: 64 }, (_, i) => 2 ** i);

/**
 * Splits a residue into `length` balanced (signed) words. The carry out of the last word wraps around to the first. The
 * residue must be below 2^p - 1 and have at most ceil(p / 8) bytes.
 */
export function bytesToWords(residue: Uint8Array, exponent: number, length: number): Int32Array {
	const usedBytes = residue.length;
	const bytes = withSpareBytes(residue, exponent);
	const view = new DataView(bytes.buffer, bytes.byteOffset);
	const words = new Int32Array(length);
	const smallBits = Math.floor(exponent / length);
	const remainder = exponent % length;

	let surplus = 0;
	let bitIndex = 0;
	let carry = 0;
	for (let word = 0; word < length; word++) {
		// All remaining words are zero.
		if (carry === 0 && bitIndex >= 8 * usedBytes) break;

		surplus -= remainder;
		let bits = smallBits;
		if (surplus < 0) {
			surplus += length;
			bits++;
		}

		const start = bitIndex >> 3;
		const low = view.getUint32(start, true);
		const shift = bitIndex & 7;
		const base = POWERS[bits] as number;

		// A word of more than 25 bits may reach into a fifth byte.
		let digit: number;
		if (bits + shift <= 32) digit = ((low >>> shift) & (base - 1)) >>> 0;
		else digit = Math.floor((low + (bytes[start + 4] as number) * 2 ** 32) / (POWERS[shift] as number)) % base;
		digit += carry;
		carry = digit >= base / 2 ? 1 : 0;
		words[word] = digit - carry * base;
		bitIndex += bits;
	}

	words[0] = (words[0] ?? 0) + carry;
	return words;
}

/**
 * Returns the residue followed by SPARE_BYTES: a view if it has its full length and its buffer has room after it,
 * otherwise a copy.
 */
function withSpareBytes(residue: Uint8Array, exponent: number): Uint8Array {
	const length = Math.ceil(exponent / 8) + SPARE_BYTES;
	if (residue.length === length - SPARE_BYTES && residue.byteOffset + length <= residue.buffer.byteLength) {
		return new Uint8Array(residue.buffer, residue.byteOffset, length);
	}
	const bytes = new Uint8Array(length);
	bytes.set(residue);
	return bytes;
}

/**
 * Returns the residue as ceil(p / 8) bytes, with 0 instead of 2^p - 1. The words need not be balanced: any 32-bit
 * integers will do.
 */
export function wordsToBytes(words: Int32Array, exponent: number): Uint8Array<ArrayBuffer> {
	const units = new Uint16Array(Math.ceil(exponent / UNIT_BITS) + SPARE_BYTES / 2);
	const length = words.length;
	const smallBits = Math.floor(exponent / length);
	const remainder = exponent % length;
	let surplus = 0;

	// An accumulator for bits that were read from `words` but not yet written to `units`. It spans `pendingBits` bit
	// positions, but because of carries its value may be negative or exceed 2^pendingBits.
	let pending = 0;
	let pendingBits = 0;
	let unitCount = 0;
	for (let word = 0; word < length; word++) {
		pending += (words[word] as number) * (POWERS[pendingBits] as number);
		surplus -= remainder;
		pendingBits += smallBits;

		if (surplus < 0) {
			surplus += length;
			pendingBits++;
		}

		while (pendingBits >= UNIT_BITS) {
			const rest = Math.floor(pending / UNIT_BASE);
			units[unitCount] = pending - rest * UNIT_BASE;
			unitCount++;
			pending = rest;
			pendingBits -= UNIT_BITS;
		}
	}

	const topLimit = POWERS[pendingBits] as number;
	let carry = Math.floor(pending / topLimit);
	units[unitCount] = pending - carry * topLimit;
	while (carry !== 0) carry = wrapCarry(units.subarray(0, unitCount + 1), topLimit, carry);

	const bytes = new Uint8Array(units.buffer, 0, Math.ceil(exponent / 8));
	return isAllOnes(bytes, exponent) ? bytes.fill(0) : bytes;
}

/**
 * Adds the carry out of bit p - 1 to bit 0, because 2^p = 1. The last unit must stay below topLimit. Returns the new
 * carry out of it.
 */
function wrapCarry(units: Uint16Array, topLimit: number, carryIn: number): number {
	let carry = carryIn;
	const last = units.length - 1;
	for (let i = 0; i <= last && carry !== 0; i++) {
		const base = i === last ? topLimit : UNIT_BASE;
		const sum = (units[i] as number) + carry;
		carry = Math.floor(sum / base);
		units[i] = sum - carry * base;
	}

	return carry;
}
