// The product of two polynomials whose coefficients are numbers modulo 2^p - 1, in plain TypeScript: a reference for
// readers and tests. ../assembly/polynomials.ts is the fast version, which stage 2 of P-1 factoring uses. With n
// coefficients the product is cyclic, that is, modulo X^n - 1:
//
//   (a + b X)(c + d X) = (a c + b d) + (a d + b c) X   for n = 2
//
// Instead of n^2 products of large numbers, it takes an FFT in two dimensions: within each number, as for a squaring,
// and then over the coefficients. After that, the factors are multiplied point by point. The kernels store numbers
// after the first FFT, so their convolve() does only the second.
import { carry, toMatrix, toWords } from "./column-pass.ts";
import { add, type Complex, I, multiply, rootAt } from "./complex.ts";
import { fft, inverseFft, transpose } from "./fft.ts";

/** A number, cut into words of a few bits. */
type Words = readonly number[];
/** A polynomial whose coefficients are large numbers in FFT form, indexed as [coefficient][FFT point]. */
type Table = readonly Complex[][];

export function multiplyPolynomials(first: readonly Words[], second: readonly Words[], exponent: number): Words[] {
	const toPoints = (words: Words): Complex[] => fft(toMatrix(words, exponent, 1).flat(), 0);
	const product = convolve(first.map(toPoints), second.map(toPoints));
	return product.map((points) => settle(points, exponent));
}

function convolve(first: Table, second: Table): Table {
	const a = transformColumns(first, fft);
	const b = transformColumns(second, fft);
	const product = a.map((points, line) => points.map((_, column) => productAt(a, b, line, column)));
	return transformColumns(product, inverseFft);
}

/** Transforms a product back from its FFT, rounds the words, and propagates the carries. */
function settle(points: readonly Complex[], exponent: number): Words {
	const largeWords = toWords([inverseFft(points, 0)], exponent).map(Math.round);
	return carry(largeWords, exponent);
}

function transformColumns(table: Table, transform: typeof fft): Table {
	return transpose(transpose(table).map((column) => transform(column, 0)));
}

/**
 * Multiplies one point of two tables. To halve the length of the FFT, a point is E + i O, where E comes from the even
 * words and O from the odd ones. It stands for E + x O, where x moves a number up by one word, and x^2 is a root of
 * unity.
 */
function productAt(first: Table, second: Table, line: number, column: number): Complex {
	const a = evenAndOdd(first, line, column);
	const b = evenAndOdd(second, line, column);
	const xSquared = rootAt(column / first[line]!.length);
	const even = add(multiply(a.even, b.even), multiply(xSquared, multiply(a.odd, b.odd)));
	const odd = add(multiply(a.even, b.odd), multiply(a.odd, b.even));
	return add(even, multiply(I, odd));
}

/** The element at -index, modulo the length. */
function opposite<T>(list: readonly T[], index: number): T {
	return list[(list.length - index) % list.length]!;
}

/**
 * Separates an FFT point E + i O into E and O, the transforms of the even and the odd words. The words are real, so the
 * point at [-line][-column] is the conjugate of E - i O.
 */
function evenAndOdd(table: Table, line: number, column: number): { even: Complex; odd: Complex } {
	const point = table[line]![column]!;
	const mirror = opposite(opposite(table, line), column);
	return {
		even: { re: (point.re + mirror.re) / 2, im: (point.im - mirror.im) / 2 },
		odd: { re: (point.im + mirror.im) / 2, im: (mirror.re - point.re) / 2 },
	};
}
