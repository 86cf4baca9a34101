// The column pass, the second half of a squaring modulo 2^p - 1, in plain TypeScript: a reference for readers and
// tests. ../assembly/column-pass.ts is the fast version. It completes the inverse FFT, carries from word to word, and
// begins the FFT of the next squaring. A whole squaring is
//
//   matrix = columnPass(rowPass(matrix), p)
//
// The number is cut into words of nearly equal size. Each is multiplied by a weight that makes up for the difference
// (Crandall and Fagin, 1994). docs/design/arithmetic.md works through an example.
import type { Complex } from "./complex.ts";
import { cut, fft, inverseFft, transpose } from "./fft.ts";

export function columnPass(matrix: readonly Complex[][], exponent: number): Complex[][] {
	const words = toWords(matrix, exponent).map(Math.round);
	return toMatrix(carry(words, exponent), exponent, matrix.length);
}

/** Weights the words, writes them in pairs into a matrix, row by row, and transforms its columns. */
export function toMatrix(words: readonly number[], exponent: number, rows: number): Complex[][] {
	const weighted = words.map((word, j) => word * weightOf(j, exponent, words.length));
	const pairCount = words.length / 2;
	const points = cut(weighted, pairCount).map(([re = 0, im = 0]) => ({ re, im }));
	const columns = transpose(cut(points, rows));
	return transpose(columns.map((column) => fft(column, 0)));
}

/** The inverse of toMatrix(). The results differ from integers by the round-off error. */
export function toWords(matrix: readonly Complex[][], exponent: number): number[] {
	const columns = transpose(matrix).map((column) => inverseFft(column, 0));
	const points = transpose(columns).flat();
	const weighted = points.flatMap(({ re, im }) => [re, im]);
	return weighted.map((value, j) => value / weightOf(j, exponent, weighted.length));
}

/**
 * Returns the same number with small words: between -2^b / 2 and 2^b / 2 for a word of b bits. The carry out of the
 * last word goes into the first, because 2^p = 1, and ends in the second, which may stay a little larger. The kernels
 * run many such chains at once, one in each lane of each row.
 */
export function carry(words: readonly number[], exponent: number): number[] {
	const count = words.length;
	const result = [...words];
	for (const j of [...words.keys(), 0]) {
		const base = 2 ** (firstBitOf(j + 1, exponent, count) - firstBitOf(j, exponent, count));
		const outgoing = Math.round(result[j]! / base);
		result[j]! -= outgoing * base;
		result[(j + 1) % count]! += outgoing;
	}

	return result;
}

export function firstBitOf(word: number, exponent: number, count: number): number {
	return Math.ceil((exponent * word) / count);
}

/** Returns a word's weight: 2 to the power of the amount by which firstBitOf() rounded its position up. */
export function weightOf(word: number, exponent: number, count: number): number {
	return 2 ** ((firstBitOf(word, exponent, count) * count - exponent * word) / count);
}
