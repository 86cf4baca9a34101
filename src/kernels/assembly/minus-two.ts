// Finds the place in the FFT's matrix where a Lucas-Lehmer step, s := s^2 - 2 modulo 2^p - 1, must subtract its 2
// (AssemblyScript). The g_ variables are globals set by the calling engine code (the "host"); engine/kernel/kernel.ts
// lists them and defines the FFT's terms.
//
// That place moves, because s is stored rotated left by `shift` bits, and each squaring doubles the shift. For example,
// with p = 13 a shift of 9 becomes 18 mod 13 = 5, so the 2 is bit 6. If the number is cut into 4 words, which begin at
// the bits 0, 4, 7 and 10, that is bit 2 of word 1.
//
// An even and an odd word form a complex "point", and the matrix holds SIMD vectors of points. These run along a row in
// lane 0, then in lane 1, and so on, and then along the next row. With 4 columns and 2 lanes, word 27 is the odd word
// of point 13 = 8 + 4 + 1: second row, lane 1, column 1. The columns are divided into equal "groups", and the rows into
// equal "bands".
import { OPERATION, SUBTRACTION } from "../../engine/kernel/kernel.ts";
import { I32_BYTES, INDEPENDENT_LANES, LANES } from "./target.ts";

/** How many residues the matrix holds. With INDEPENDENT_LANES, each lane runs a separate test. */
const RESIDUES = INDEPENDENT_LANES ? LANES : 1;
/** log2 of the number of lanes that each residue occupies. */
declare const LANE_BITS: i32;

/**
 * Prepares the "- 2" of a Lucas-Lehmer step: doubles each residue's shift, and records in its SUBTRACTION record where
 * the bit with the value 2 now is.
 */
export function locateTwo(operation: i32): void {
	for (let residue: i32 = 0; residue < RESIDUES; residue++) {
		const record: usize = g_subtractions + residue * SUBTRACTION.bytes;
		// Default to a group index beyond the last, so that operations other than a Lucas-Lehmer step subtract nothing.
		store<i32>(record, g_groups, SUBTRACTION.group);
		if (operation != OPERATION.squareMinusTwo) continue;

		const p: i64 = load<i32>(record, SUBTRACTION.exponent);
		const words: i64 = g_words;
		// shift = 2 * shift mod p, without a branch, which the processor would often mispredict. `excess >> 63` has all
		// bits set if the excess is negative, and then p is added back.
		const excess = i64(load<i32>(record, SUBTRACTION.shift)) * 2 - p;
		const shift = excess + ((excess >> 63) & p);
		store<i32>(record, i32(shift), SUBTRACTION.shift);
		const bitOfTwo = shift + 1 == p ? 0 : shift + 1;
		// Word j begins at bit ceil(j p / words).
		const word = (bitOfTwo * words) / p;

		// The index of the complex point that holds the word. Its lowest 2 * g_rowStages bits give the column, the next
		// LANE_BITS bits the lane, and the remaining bits the row.
		const point = i32(word >> 1);
		const column = point & (g_columns - 1);
		// The table g_carryOrder says where the point's row is stored, as rowInBand * g_bands + band.
		const rowAndBand = load<i32>(g_carryOrder + (point >> (2 * g_rowStages + LANE_BITS)) * I32_BYTES);
		const rowInBand: i32 = rowAndBand / g_bands;
		store<i32>(record, g_groups == 1 ? 0 : column / g_groupColumns, SUBTRACTION.group);
		store<i32>(record, rowAndBand - rowInBand * g_bands, SUBTRACTION.band);
		store<i32>(record, rowInBand, SUBTRACTION.row);
		store<i32>(record, column, SUBTRACTION.column);
		store<i32>(record, INDEPENDENT_LANES ? residue : (point >> (2 * g_rowStages)) & (LANES - 1), SUBTRACTION.lane);
		store<i32>(record, i32(word & 1), SUBTRACTION.odd);
		store<i32>(record, i32((bitOfTwo * words - word * p) / words), SUBTRACTION.bit);
	}
}

/** Subtracts the 2 of a Lucas-Lehmer step if it falls into this group of columns (../generator/minus-two.ts). */
export declare function subtractTwo(group: i32, start: usize, pitch: usize, bandBytes: usize): void;
