// The radices with which the FFT can begin, and the order in which these stages leave their results. The generated code
// and the tables of twiddle factors must agree on both.
//
// The first stage has the radix T: it is a DFT of T points. One or two stages of odd radix may follow, whose product is
// F, or else F = 1. These stages treat the data as T F equal blocks, the "chunks", and are together a DFT of length T F
// over the chunks. Radix-4 stages then work within each chunk. There are two cases:
//
//   F is coprime to T   the prime-factor algorithm: no twiddle factors, but the input is permuted
//   F divides T         Cooley-Tukey: twiddle factors between the two stages
//
// In both, the outputs ("bins") are permuted. For T = 4 and F = 3, chunk 3 begins with part 3 of the number, and ends
// with bin 6:
//
//   chunk in memory              0  1  2   3  4   5    6  7   8   9  10  11
//   input, chunkPositions()      0  4  8   3  7   11   6  10  2   9  1   5
//   output, chunkOrder()         0  4  8   6  10  2    9  1   5   3  7   11
import { isWide } from "./kernel.ts";

/** The first-stage radices (T) that all kernels for a single residue support. */
export const POINT_COUNTS = [3, 4, 5, 6, 7, 8, 10, 14] as const;

/**
 * Further first-stage radices, for the kernel that squares a single residue with AVX-512, which has 32 vector
 * registers.
 */
export const WIDE_POINT_COUNTS = [9, 21] as const;

/** The first-stage radices of the kernels that square several residues at once. The largest need 32 registers. */
export function lanePointCounts(lanes: number): number[] {
	return [4, 5, 6, 7, 8, 9, 10, ...(isWide(lanes) ? [12, 14, 18] : [])];
}

/**
 * Maps each odd radix F of the prime-factor algorithm to the radices of the one or two FFT stages that implement it.
 * These radices are coprime to each other and to the first stage's, so no twiddle factors are needed (see
 * chunkPositions()).
 */
export const COPRIME_STAGES: ReadonlyMap<number, readonly number[]> = new Map([
	[3, [3]],
	[5, [5]],
	[7, [7]],
	[9, [9]],
	[15, [15]],
	[21, [3, 7]],
	[25, [25]],
	[33, [3, 11]],
	[35, [5, 7]],
	[45, [5, 9]],
	[63, [7, 9]],
	[65, [5, 13]],
	[75, [3, 25]],
	[105, [7, 15]],
]);

/** The largest odd radix (F) of the kernels that square several residues at once. */
export const MAX_ODD_RADIX_OF_LANES = 7;

/** The odd radices (F) that may divide the first-stage radix. They are then a single stage with twiddles. */
export const TWIDDLED_RADICES: readonly number[] = [3, 5];

/** Whether the odd stage needs twiddle factors (Cooley-Tukey), because `oddRadix` (F) divides `firstRadix` (T). */
export function hasOddTwiddles(firstRadix: number, oddRadix: number): boolean {
	return oddRadix > 1 && firstRadix % oddRadix === 0;
}

/**
 * The order in which one FFT stage leaves its outputs (bins). For the radices 4 and 8 it is bit-reversed. Otherwise
 * each bin q is next to its conjugate, radix - q: for 6, the order is 0, 3, 1, 5, 2, 4.
 */
export function binOrder(radix: number): number[] {
	if (radix === 4) return [0, 2, 1, 3];
	if (radix === 8) return [0, 4, 2, 6, 1, 5, 3, 7];
	const order = radix % 2 === 0 ? [0, radix / 2] : [0];
	for (let bin = 1; bin < radix / 2; bin++) order.push(bin, radix - bin);
	return order;
}

/**
 * In the Cooley-Tukey case, the odd stage splits a bin of the first stage with the twiddles w, w^2 ... Returns the k of
 * w = exp(2 pi i k / (T F)). Any k that equals `bin` modulo T would do, and would only reorder the outputs. It is `bin`
 * itself, except that bin T / 2 gets w = -1: k = 9 for T = 6, F = 3.
 */
export function oddRoot(bin: number, firstRadix: number, oddRadix: number): number {
	return 2 * bin === firstRadix ? (firstRadix * oddRadix) / 2 : bin;
}

/** Returns which bin of the DFT of length T F each chunk holds after the first stage and the odd stages. */
export function chunkOrder(firstRadix: number, oddRadix: number): number[] {
	const chunks = firstRadix * oddRadix;
	if (hasOddTwiddles(firstRadix, oddRadix)) {
		return binOrder(firstRadix).flatMap((bin) =>
			binOrder(oddRadix).map((child) => (oddRoot(bin, firstRadix, oddRadix) + firstRadix * child) % chunks),
		);
	}
	// Each stage sorts the final bins k by k mod radix. With the radices 4 and 3, the first stage makes the groups 0 4 8,
	// 2 6 10, 1 5 9 and 3 7 11, and the second sorts each group by k mod 3.
	let groups = [Array.from({ length: chunks }, (_, k) => k)];
	for (const radix of coprimeRadices(firstRadix, oddRadix)) {
		groups = groups.flatMap((group) => binOrder(radix).map((bin) => group.filter((k) => k % radix === bin)));
	}
	return groups.flat();
}

/**
 * Returns which of the T F successive parts of the number each chunk holds before the transform. For coprime radices
 * this is the order of the prime-factor algorithm (I. J. Good 1958), with which the stages need no twiddles. Any order
 * costs the same, because each row has its own carries.
 */
export function chunkPositions(firstRadix: number, oddRadix: number): number[] {
	const chunks = firstRadix * oddRadix;
	if (hasOddTwiddles(firstRadix, oddRadix)) return Array.from({ length: chunks }, (_, i) => i);
	// With the radices 4 and 3, the first stage gives 0 3 6 9, and the second adds 0, 4 and 8 to each, modulo 12.
	let positions = [0];
	for (const radix of coprimeRadices(firstRadix, oddRadix)) {
		positions = positions.flatMap((first) =>
			Array.from({ length: radix }, (_, i) => (first + (i * chunks) / radix) % chunks),
		);
	}
	return positions;
}

function coprimeRadices(firstRadix: number, oddRadix: number): number[] {
	return [firstRadix, ...(COPRIME_STAGES.get(oddRadix) ?? [])];
}

/**
 * The first-stage radices of the FFT over polynomial coefficients in P-1; later stages have radix 4. The first radix
 * that fits is used, so 8 precedes 2, which needs one more pass.
 */
export const POLYNOMIAL_RADICES: readonly number[] = [3, 5, 7, 9, 8, 2, 6, 10];

/** Returns the shortest supported FFT length for a polynomial: for example, 20 = 5 * 4 for 17 coefficients. */
export function polynomialLength(coefficients: number): number {
	const lengths = [1, ...POLYNOMIAL_RADICES].map((radix) => {
		let length = radix;
		while (length < coefficients) length *= 4;
		return length;
	});
	return Math.min(...lengths);
}
