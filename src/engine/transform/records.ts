// Writes and reads the records in which a kernel, the SIMD code that squares, gets the arguments that do not fit into a
// call. ../kernel/kernel.ts has their layouts. `address` is a record's place in the kernel's memory, and a slot is a
// numbered place for a residue.
import { END_OF_LIST, POLYNOMIAL, type Slot, SUBTRACTION } from "../kernel/kernel.ts";

const LITTLE_ENDIAN = true;

/**
 * Writes each residue's exponent and shift (bit rotation) to its SUBTRACTION record, which tells the kernel where a
 * Lucas-Lehmer step subtracts 2.
 */
export function writeShifts(
	memory: DataView,
	address: number,
	exponents: readonly number[],
	shifts: readonly number[],
): void {
	for (const [residue, exponent] of exponents.entries()) {
		const record = address + residue * SUBTRACTION.bytes;
		memory.setInt32(record + SUBTRACTION.exponent, exponent, LITTLE_ENDIAN);
		memory.setInt32(record + SUBTRACTION.shift, shifts[residue] ?? 0, LITTLE_ENDIAN);
	}
}

export function readShift(memory: DataView, address: number, residue: number): number {
	return memory.getInt32(address + residue * SUBTRACTION.bytes + SUBTRACTION.shift, LITTLE_ENDIAN);
}

/** The slots of one coefficient in a product of two polynomials. */
export interface Coefficient {
	readonly first: Slot;
	readonly second: Slot;
	readonly result: Slot;
	/**
	 * The index of this entry's mirror. The FFT evaluates a polynomial at one root of unity per entry, and the mirror is
	 * the entry for the complex conjugate root.
	 */
	readonly mirror: number;
}

export function writeProduct(memory: DataView, address: number, coefficients: readonly Coefficient[]): void {
	memory.setFloat64(address + POLYNOMIAL.scale, 1 / coefficients.length, LITTLE_ENDIAN);
	for (const [index, { first, second, result, mirror }] of coefficients.entries()) {
		const entry = entryAddress(address, index);
		memory.setInt32(entry + POLYNOMIAL.first, first, LITTLE_ENDIAN);
		memory.setInt32(entry + POLYNOMIAL.second, second, LITTLE_ENDIAN);
		memory.setInt32(entry + POLYNOMIAL.result, result, LITTLE_ENDIAN);
		memory.setInt32(entry + POLYNOMIAL.mirror, mirror, LITTLE_ENDIAN);
	}
}

export function readResultSlot(memory: DataView, address: number, coefficient: number): Slot {
	return memory.getInt32(entryAddress(address, coefficient) + POLYNOMIAL.result, LITTLE_ENDIAN);
}

function entryAddress(address: number, coefficient: number): number {
	return address + POLYNOMIAL.entries + coefficient * POLYNOMIAL.entryBytes;
}

/**
 * Slot `to` becomes the sum of the products a (b + c) and of the slots in `plus`, less those in `minus`. c may be
 * NO_SLOT.
 */
export interface Sum {
	readonly to: Slot;
	readonly products?: readonly (readonly [a: Slot, b: Slot, c: Slot])[];
	readonly plus?: readonly Slot[];
	readonly minus?: readonly Slot[];
}

/** Writes the list of sums for the kernel. Throws RangeError if it needs more than `capacity` entries. */
export function writeSums(memory: DataView, address: number, capacity: number, sums: readonly Sum[]): void {
	const list: number[] = [];
	for (const { to, products = [], plus = [], minus = [] } of sums) {
		list.push(to);
		for (const product of products) list.push(...product);
		list.push(END_OF_LIST, ...plus, END_OF_LIST, ...minus, END_OF_LIST);
	}
	list.push(END_OF_LIST);
	new Int32Array(memory.buffer, address, capacity).set(list);
}

export function readFirstSumSlot(memory: DataView, address: number): Slot {
	return memory.getInt32(address, LITTLE_ENDIAN);
}
