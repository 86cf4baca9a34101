// Multiplies two polynomials whose coefficients are numbers modulo 2^p - 1, for stage 2 of P-1 factoring
// (AssemblyScript). ../reference/polynomials.ts does the same in plain TypeScript.
//
// Each coefficient is stored in a "slot" as its FFT, a matrix of complex "points". Numbers in that form are multiplied
// point by point. So the product decomposes into one small product for each point, of two polynomials with complex
// coefficients. A second FFT, over the coefficients, does that.
//
// As in any FFT of real data packed into complex numbers, the product at frequency k also needs the point at -k, its
// "mirror". The mirrors of one row fill another row, in reverse order. So a piece of both rows is copied from each slot
// into a work area, which fits the cache and has one line for each coefficient:
//
//     coefficient 0:   | piece | mirror piece |      |
//     coefficient 1:   | piece | mirror piece |      |  second FFT
//     ...                                            v
//
// The g_ variables are globals set by the calling engine code (the "host"); engine/kernel/kernel.ts lists them and
// defines the FFT's terms. g_pitch is the bytes from one row to the next. g_polynomial points to a record with an entry
// for each coefficient.
import { CONVOLVE_PARTS, NARROW_GROUP_BYTES, POLYNOMIAL } from "../../engine/kernel/kernel.ts";
import { POLYNOMIAL_CACHE_BYTES, POLYNOMIAL_PIECE_BYTES } from "../../engine/kernel/kernel.ts";
import { inverseTransformPolynomial, transformPolynomial } from "./polynomial-fft.ts";
import { mirrorOfPair, rowOfPair, rowTwiddlesOf, specialRow } from "./rows.ts";
import { gatherMirror, specialMultiply } from "./special-rows.ts";
import { COMPLEX_BYTES, ROW_TWIDDLES_BYTES } from "./target.ts";

/**
 * The offsets in g_polynomial of the slot numbers that say where coefficient 0 is stored: for the first factor, the
 * second factor and the result.
 */
const FIRST_SLOTS = POLYNOMIAL.entries + POLYNOMIAL.first;
const SECOND_SLOTS = POLYNOMIAL.entries + POLYNOMIAL.second;
const RESULT_SLOTS = POLYNOMIAL.entries + POLYNOMIAL.result;
/**
 * The offset of the first entry's `mirror` field in the g_polynomial record. That field is the index of the coefficient
 * with the opposite frequency after the FFT over the coefficients.
 */
const MIRROR_LINES = POLYNOMIAL.entries + POLYNOMIAL.mirror;
/** For each coefficient, the work area holds a piece of a row and a piece of its mirror row, for both factors. */
const PIECES_PER_COEFFICIENT = 4;

/**
 * Runs one of the CONVOLVE_PARTS parts of a polynomial multiplication, each of which covers a range of matrix rows.
 * `count`, the number of coefficients, is `firstRadix` times a power of 4. Carries are propagated later (settle.ts).
 */
export function convolve(count: i32, firstRadix: i32, part: i32): void {
	let pieceBytes: usize = g_columns * COMPLEX_BYTES;
	while (pieceBytes > POLYNOMIAL_PIECE_BYTES && PIECES_PER_COEFFICIENT * count * pieceBytes > POLYNOMIAL_CACHE_BYTES) {
		pieceBytes = pieceBytes >> 1;
	}

	const end: i32 = ((part + 1) * g_pairCount) / CONVOLVE_PARTS;
	for (let pair: i32 = (part * g_pairCount) / CONVOLVE_PARTS; pair < end; pair++) {
		convolveRowPair(pair, count, firstRadix, pieceBytes);
	}

	if (part == 0) {
		for (let special: i32 = 0; special < g_specialRows; special++) convolveSpecialRow(special, count, firstRadix);
	}
}

function convolveRowPair(pair: i32, count: i32, firstRadix: i32, pieceBytes: usize): void {
	const row = rowOfPair(pair);
	const mirrorRow = mirrorOfPair(pair);
	const rowBytes: usize = g_columns * COMPLEX_BYTES;
	const lineBytes: usize = 2 * pieceBytes;

	// The work areas of the two factors. The product replaces the first.
	const first: usize = g_polynomialArea;
	const second: usize = first + count * lineBytes;
	const weights: usize = g_scratch;
	computeWeights(weights, g_columns >> 2, g_rowRoots, lastTwiddlesOf(row));

	for (let start: usize = 0; start < rowBytes; start += pieceBytes) {
		const piece: usize = row * g_pitch + start;
		const mirrorPiece: usize = mirrorRow * g_pitch + rowBytes - start - pieceBytes;
		loadPoints(g_polynomial + FIRST_SLOTS, piece, mirrorPiece, pieceBytes, first, lineBytes, count);

		transformPolynomial(first, count, firstRadix, lineBytes, lineBytes);
		loadPoints(g_polynomial + SECOND_SLOTS, piece, mirrorPiece, pieceBytes, second, lineBytes, count);
		transformPolynomial(second, count, firstRadix, lineBytes, lineBytes);
		multiplyAreas(first, second - first, pieceBytes, count, weights + start);
		inverseTransformPolynomial(first, count, firstRadix, lineBytes, lineBytes);
		storePoints(g_polynomial + RESULT_SLOTS, piece, mirrorPiece, pieceBytes, first, lineBytes, count);
	}
}

/**
 * Like convolveRowPair(), but for an unpaired ("special") row. The whole row is copied to the work area, which may then
 * exceed the cache, so the FFTs process it in narrow strips.
 */
export function convolveSpecialRow(special: i32, count: i32, firstRadix: i32): void {
	const rowBytes: usize = g_columns * COMPLEX_BYTES;
	const halfBytes: usize = rowBytes >> 1;
	const strip: usize = min(rowBytes, NARROW_GROUP_BYTES);

	const lineBytes: usize = g_pitch;
	const left: usize = specialRow(special) * g_pitch;
	const right: usize = left + halfBytes;
	const first: usize = g_polynomialArea;
	const second: usize = first + count * lineBytes;
	loadPoints(g_polynomial + FIRST_SLOTS, left, right, halfBytes, first, lineBytes, count);

	for (let at: usize = 0; at < rowBytes; at += strip) {
		transformPolynomial(first + at, count, firstRadix, lineBytes, strip);
	}

	loadPoints(g_polynomial + SECOND_SLOTS, left, right, halfBytes, second, lineBytes, count);
	for (let at: usize = 0; at < rowBytes; at += strip) {
		transformPolynomial(second + at, count, firstRadix, lineBytes, strip);
	}

	multiplySpecialAreas(special, first, second, count);
	for (let at: usize = 0; at < rowBytes; at += strip) {
		inverseTransformPolynomial(first + at, count, firstRadix, lineBytes, strip);
	}
	storePoints(g_polynomial + RESULT_SLOTS, left, right, halfBytes, first, lineBytes, count);
}

/**
 * Multiplies the two transformed polynomials point by point, for an unpaired ("special") row. The lines for opposite
 * frequencies, a and b, need each other's values, so these are copied to four spare rows before being overwritten.
 */
function multiplySpecialAreas(special: i32, first: usize, second: usize, count: i32): void {
	const rowBytes: usize = g_columns * COMPLEX_BYTES;
	const lineBytes: usize = g_pitch;
	const weights: usize = g_specialWeights + special * rowBytes;

	const firstMirrorsOfA: usize = second + count * lineBytes;
	const secondMirrorsOfA = firstMirrorsOfA + rowBytes;
	const firstMirrorsOfB = secondMirrorsOfA + rowBytes;
	const secondMirrorsOfB = firstMirrorsOfB + rowBytes;
	for (let a: i32 = 0; a < count; a++) {
		const b = load<i32>(g_polynomial + a * POLYNOMIAL.entryBytes, MIRROR_LINES);
		if (b < a) continue;

		gatherMirror(first + b * lineBytes, special, firstMirrorsOfA);
		gatherMirror(second + b * lineBytes, special, secondMirrorsOfA);
		gatherMirror(first + a * lineBytes, special, firstMirrorsOfB);
		gatherMirror(second + a * lineBytes, special, secondMirrorsOfB);
		specialMultiply(first + a * lineBytes, firstMirrorsOfA, second + a * lineBytes, secondMirrorsOfA, weights);
		if (b == a) continue;
		specialMultiply(first + b * lineBytes, firstMirrorsOfB, second + b * lineBytes, secondMirrorsOfB, weights);
	}
}

export function slotAddress(slot: usize): usize {
	return g_slots + slot * g_slotBytes;
}

/** The address of the twiddle factors of the last stage in a row's FFT. */
export function lastTwiddlesOf(row: i32): usize {
	return rowTwiddlesOf(row) + (g_rowStages - 1) * ROW_TWIDDLES_BYTES;
}

// The vector code, from ../generator/polynomials.ts.

/**
 * Copies two ranges of `pieceBytes` bytes, at the offsets `piece` and `mirrorPiece`, from each of `count` stored
 * coefficients into the work area. `slots` points to the list that says where the coefficients are stored.
 */
declare function loadPoints(
	slots: usize,
	piece: usize,
	mirrorPiece: usize,
	pieceBytes: usize,
	area: usize,
	lineBytes: usize,
	count: i32,
): void;
/**
 * The reverse of loadPoints(): copies the pieces back to their slots, and divides by `count`, which completes the
 * inverse FFT.
 */
declare const storePoints: typeof loadPoints;
/**
 * Fills `weights` with the constants for a row's pointwise products: (1 + r) / 4 for each point, where r is its root of
 * unity. `nodes` is the row's length in units of four vectors.
 */
declare function computeWeights(weights: usize, nodes: i32, nodeRoots: usize, twiddles: usize): void;
/** Multiplies the work area at `area`, point by point, by the one at `area + toSecond`. */
declare function multiplyAreas(area: usize, toSecond: usize, pieceBytes: usize, count: i32, weights: usize): void;
