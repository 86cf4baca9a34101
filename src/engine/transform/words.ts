// Converts a residue modulo 2^p - 1 between little-endian bytes and the N words on which the FFT works, in linear time.
//
// Word j starts at bit ceil(p j / N), so it has floor(p / N) bits or one more. As in Bresenham's line algorithm, a
// counter decides which: `surplus` is N ceil(p j / N) - p j, and the word gets the extra bit if subtracting p mod N
// makes it negative. Words are balanced: if a word of b bits would be 2^(b - 1) or more, 2^b is subtracted from it and
// 1 carried into the next. This keeps the FFT's round-off errors small.
//
// For example, with p = 13 the four words have 4, 3, 3 and 3 bits. 2147 is 010 000 110 0011 in binary, so its digits
// are 3, 6, 0, 2 from the lowest up, and its balanced words are 3, -2, 1, 2.
//
// A graphics card waits while these loops run, so they use only integers, and no branch that is hard to predict.
import { isAllOnes } from "../integers/residue-bytes.ts";

/** Bytes after the residue that may be read together with the last word. Their content does not matter. */
const SPARE_BYTES = 8;
/** wordsToBytes() writes its output this many bits at a time. */
const UNIT_BITS = 32;

/**
 * Splits a residue into `length` balanced (signed) words. The carry out of the last word wraps around to the first. The
 * residue must be below 2^p - 1 and have at most ceil(p / 8) bytes.
 */
export function bytesToWords(residue: Uint8Array, exponent: number, length: number): Int32Array {
	const usedBytes = residue.length;
	const bytes = withSpareBytes(residue, exponent);
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
	const words = new Int32Array(length);
	const smallBits = Math.floor(exponent / length);
	const remainder = exponent % length;

	let surplus = 0;
	let bitIndex = 0;
	let carry = 0;
	for (let word = 0; word < length; word++) {
		// All remaining words are zero.
		if (bitIndex >= 8 * usedBytes && carry === 0) break;

		surplus -= remainder;
		const bits = smallBits + (surplus >>> 31);
		surplus += (surplus >> 31) & length;

		// A word of more than 25 bits may reach into a fifth byte.
		const start = bitIndex >> 3;
		const shift = bitIndex & 7;
		let field = view.getInt32(start, true) >>> shift;
		if (bits + shift > 32) field |= (bytes[start + 4] as number) << (32 - shift);

		const base = 1 << bits;
		const digit = (field & (base - 1)) + carry;
		carry = (digit + (base >> 1)) >> bits;
		words[word] = digit - (carry << bits);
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
	const lastUnit = Math.floor(exponent / UNIT_BITS);
	const units = new Uint32Array(lastUnit + 1 + SPARE_BYTES / 4);
	const length = words.length;
	const smallBits = Math.floor(exponent / length);
	const remainder = exponent % length;

	let surplus = 0;
	let bitIndex = 0;
	let carry = 0;
	for (let word = 0; word < length; word++) {
		surplus -= remainder;
		const bits = smallBits + (surplus >>> 31);
		surplus += (surplus >> 31) & length;

		// The word's upper part is added separately, so that no sum overflows.
		const mask = (1 << bits) - 1;
		const value = words[word] as number;
		const sum = (value & mask) + carry;
		carry = (value >> bits) + (sum >> bits);

		const digit = sum & mask;
		const unit = bitIndex >> 5;
		const shift = bitIndex & 31;
		units[unit]! |= digit << shift;
		units[unit + 1] = (digit >> 1) >> (31 - shift);
		bitIndex += bits;
	}

	const topLimit = 2 ** (exponent % UNIT_BITS);
	while (carry !== 0) carry = wrapCarry(units.subarray(0, lastUnit + 1), topLimit, carry);

	const bytes = new Uint8Array(units.buffer, 0, Math.ceil(exponent / 8));
	return isAllOnes(bytes, exponent) ? bytes.fill(0) : bytes;
}

/**
 * Adds the carry out of bit p - 1 to bit 0, because 2^p = 1. The last unit must stay below topLimit. Returns the new
 * carry out of it.
 */
function wrapCarry(units: Uint32Array, topLimit: number, carryIn: number): number {
	let carry = carryIn;
	const last = units.length - 1;
	for (let i = 0; i <= last && carry !== 0; i++) {
		const base = i === last ? topLimit : 2 ** UNIT_BITS;
		const sum = (units[i] as number) + carry;
		carry = Math.floor(sum / base);
		units[i] = sum - carry * base;
	}

	return carry;
}
