// Helpers for shifted residues. A sequence holds its residue modulo 2^p - 1 rotated left by some bits, its "shift"
// (sequence.ts). Each squaring doubles the shift, modulo p.
import { assertIntact, computeTwice, type Point, withChecksum } from "../checksums.ts";
import { powerOfTwo } from "../integers/primes.ts";
import { rotateBytes } from "../integers/residue-bytes.ts";

/** A point whose residue has had its shift undone. `shift` is the shift that it had before. */
export type Unshifted = Point;

type Position = Pick<Point, "iteration" | "shift">;

/** Returns a random non-zero shift. Zero is reserved: in published results, it marks a residue taken from a proof. */
export function randomShift(exponent: number): number {
	return 1 + Math.floor(Math.random() * (exponent - 1));
}

export function shiftAfter(shift: number, squarings: number, exponent: number): number {
	const modulus = BigInt(exponent);
	return Number((BigInt(shift) * powerOfTwo(squarings, modulus)) % modulus);
}

/**
 * Whether the squarings between two points lead from the earlier shift to the later one. Unless the shift is 0, this
 * also checks the two iterations.
 */
export function shiftsAgree(earlier: Position, later: Position, exponent: number): boolean {
	const squarings = later.iteration - earlier.iteration;
	const isPossible = squarings >= 0 && Number.isSafeInteger(earlier.shift) && earlier.shift < exponent && exponent > 0;
	return isPossible && shiftAfter(earlier.shift, squarings, exponent) === later.shift;
}

export function shifted({ iteration, shift, residue }: Unshifted, exponent: number): Point {
	return withChecksum({ iteration, shift, residue: rotateBytes(residue, shift, exponent) });
}

/** Undoes the point's shift. Throws DamagedStateError rather than return a wrong residue. */
export function unshifted(point: Point, exponent: number): Unshifted {
	const result = computeTwice(() => withChecksum({ ...point, residue: unshiftedBytes(point, exponent) }));
	assertIntact(point, "a residue");
	return result;
}

export function unshiftedBytes({ residue, shift }: Point, exponent: number): Uint8Array {
	return rotateBytes(residue, (exponent - shift) % exponent, exponent);
}
