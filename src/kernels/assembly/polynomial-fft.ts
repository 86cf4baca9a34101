// The FFT over the coefficients of polynomials, and its inverse, for polynomials.ts (AssemblyScript). The data has
// `count` lines that are `lineBytes` apart, one for each coefficient. Every column in the first `width` bytes of the
// lines is a polynomial of its own, and is transformed in place.
//
// Each stage splits every "node", a range of lines, into smaller ones. The first stage has the radix `firstRadix`, and
// the others radix 4. So 48 lines become 3 nodes of 16, 12 nodes of 4, and 48 of 1. g_polynomialRoots points to the
// twiddle factors of all nodes, stage by stage.
import { columnForwardStage16, columnForwardStage4, columnInverseStage16, columnInverseStage4 } from "./column-fft.ts";
import { DOUBLE_BYTES, PROCESSOR, TWIDDLES_BYTES } from "./target.ts";

/** The size of one twiddle factor. A sub-FFT of radix r has r - 1 of them, and a whole FFT of length n has n - 1. */
const ROOT_BYTES = 2 * DOUBLE_BYTES;

export function transformPolynomial(area: usize, count: i32, firstRadix: i32, lineBytes: usize, width: usize): void {
	// After each stage, the data consists of `nodes` sub-FFTs, each of length `lines`.
	let lines: i32 = count / firstRadix;
	let nodes: i32 = firstRadix;
	let twiddles: usize = g_polynomialRoots;
	forwardPolynomialStage(firstRadix, area, lines, lineBytes, width, twiddles);
	twiddles += (firstRadix - 1) * ROOT_BYTES;

	while (lines > 1) {
		if (PROCESSOR.hasRadix16 && lines == 16) {
			// One radix-16 stage replaces the last two radix-4 stages.
			const lastTwiddles = twiddles + nodes * TWIDDLES_BYTES;
			columnForwardStage16(area, nodes, lineBytes, width, twiddles, lastTwiddles);
			return;
		}

		lines = lines >> 2;
		columnForwardStage4(area, nodes, lines, lineBytes, width, twiddles);
		twiddles += nodes * TWIDDLES_BYTES;
		nodes *= 4;
	}
}

/** The inverse of transformPolynomial(), without the division by `count`. */
export function inverseTransformPolynomial(
	area: usize,
	count: i32,
	firstRadix: i32,
	lineBytes: usize,
	width: usize,
): void {
	// Each inverse stage merges sub-FFTs of length `lines` in fours, which leaves `nodes` sub-FFTs. The stages read the
	// table of twiddle factors backwards.
	let lines: i32 = 1;
	let nodes: i32 = count >> 2;
	let twiddles: usize = g_polynomialRoots + (count - 1) * ROOT_BYTES;
	if (PROCESSOR.hasRadix16 && nodes >= 4 * firstRadix) {
		const lastTwiddles: usize = twiddles - nodes * TWIDDLES_BYTES;
		twiddles = lastTwiddles - (nodes >> 2) * TWIDDLES_BYTES;
		columnInverseStage16(area, nodes >> 2, lineBytes, width, twiddles, lastTwiddles);
		lines = 16;
		nodes = nodes >> 4;
	}

	while (nodes >= firstRadix) {
		twiddles -= nodes * TWIDDLES_BYTES;
		columnInverseStage4(area, nodes, lines, lineBytes, width, twiddles);
		lines *= 4;
		nodes = nodes >> 2;
	}
	inversePolynomialStage(firstRadix, area, lines, lineBytes, width, g_polynomialRoots);
}

/** Runs the first FFT stage, which yields `radix` sub-FFTs. Radix 1 does nothing. See ../generator/polynomials.ts. */
declare function forwardPolynomialStage(
	radix: i32,
	area: usize,
	lines: i32,
	lineBytes: usize,
	width: usize,
	twiddles: usize,
): void;
declare const inversePolynomialStage: typeof forwardPolynomialStage;
