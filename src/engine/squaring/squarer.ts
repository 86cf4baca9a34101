// The interface for the engine's arithmetic modulo 2^p - 1. A squarer holds one current value x, the "residue", which
// its methods change in place. It may also have a "slot" that stores another residue to multiply by. BigIntSquarer is
// the simple implementation. TransformSquarer and ../gpu/gpu-squarer.ts are fast ones, based on a floating-point
// Fourier transform. All must agree in every bit.
import type { Slot } from "../kernel/kernel.ts";

/** A residue in the internal format of a squarer. Another squarer may use another format. */
export type Digits = Int32Array;

/**
 * A number with 0 <= residue < 2^p - 1. The form with ceil(p / 8) little-endian bytes takes less time and memory than
 * the BigInt.
 */
export type Residue = bigint | Uint8Array;

/**
 * If a result of the transform is farther than this from the nearest integer, it may have been rounded to the wrong
 * one.
 */
export const ROUND_OFF_LIMIT = 0.4;
/**
 * The round-off limit under the Gerbicz check, which catches incorrect rounding anyway, so this is only an early
 * warning.
 */
export const CHECKED_ROUND_OFF_LIMIT = 0.49;

/** The largest exponents of a transform, without and with the Gerbicz check. */
export interface ExponentLimits {
	readonly unchecked: number;
	readonly checked: number;
}

export interface Squarer {
	readonly exponent: number;
	/** The number of words into which the transform splits a residue, or 0 for BigInt. */
	readonly transformLength: number;
	/** The name of the code that squares, such as "bigint" or "wasm-fma-256". */
	readonly kernel: string;
	/** Only a squarer on a graphics card has these, which depend on its number format. */
	readonly cardLimits?: ExponentLimits;
	load(residue: Residue): void;
	read(): bigint;
	readBytes(): Uint8Array;
	/** Returns a copy of the current value. With an FFT squarer, this is much faster than read(). */
	save(): Digits;
	restore(digits: Digits): void;
	/** Converts a residue to the internal format, without changing the current value. This is fast for small numbers. */
	digitsOf(residue: Residue): Digits;
	bytesOf(digits: Digits): Uint8Array;
	square(count: number): void;
	/**
	 * Updates the current value x once for each bit: x := x^2, or x := 3 x^2 if the bit is 1. From x = 1, this computes
	 * 3^n, where n is the number with these bits.
	 */
	raise(bits: Uint8Array): void;
	/**
	 * Does `count` Lucas-Lehmer steps s := s^2 - 2, where x = s * 2^shift. Each step doubles the shift modulo p. Returns
	 * the new shift.
	 */
	squareMinusTwo(count: number, shift: number): number;
	/** Multiplies the current value by `digits`. */
	multiply(digits: Digits): void;
	/**
	 * Sets the running product, a second value that the squarer holds for the Gerbicz check. multiply() may overwrite it.
	 */
	restoreProduct(digits: Digits): void;
	/** Multiplies the running product by the current value, which stays unchanged. */
	multiplyIntoProduct(): void;
	/** Returns a copy of the running product. */
	saveProduct(): Digits;
	/** The number of slots. Only a PolynomialSquarer may have more than one. */
	readonly slots: number;
	/** Copies the current value to a slot. */
	keep(slot: Slot): void;
	/** Multiplies the current value by a slot. This takes little more time than a squaring. */
	multiplyByKept(slot: Slot): void;
	/**
	 * Returns and resets the largest rounding error that was measured: the distance of a result from an integer, 0 to
	 * 0.5. It is 0 for BigInt, unless the squarer is damaged.
	 */
	takeRoundOff(): number;
	/** Throws DamagedStateError if data that should be constant for this exponent has changed. */
	assertIntact(): void;
	/** Ends the helper threads, or frees the card's memory. It may be called more than once. */
	close(): void;
}
