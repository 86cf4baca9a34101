// The row pass, the first half of a squaring, in plain TypeScript: a reference for readers and tests.
// ../assembly/row-pass.ts is the fast version.
//
// The number is a polynomial whose complex coefficients, two words each, fill a matrix row by row. The columns have
// gone through the FFT already (column-pass.ts). This pass completes the FFT along the rows, squares each point, and
// transforms the rows back.
import { add, type Complex, I, multiply, rootAt, scale } from "./complex.ts";
import { fft, inverseFft, transpose } from "./fft.ts";

export function rowPass(matrix: readonly Complex[][]): Complex[][] {
	const rows = matrix.length;
	// Row r is a polynomial modulo y^columns - rootAt(r / rows), where rootAt(a) = exp(2 pi i a). fft() evaluates it at
	// the roots of that modulus, so no separate twiddle factors are needed.
	const transformed = matrix.map((row, r) => fft(row, r / rows));

	// Read column by column, point k is the polynomial's value at rootAt(k / count). Its mirror point has the conjugate
	// root. All mirror points of row r are in row -r modulo `rows`, which is why the kernels can work on one pair of rows
	// at a time.
	const points = transpose(transformed).flat();
	const count = points.length;
	const squareAt = (k: number): Complex => squarePoint(points[k]!, points[(count - k) % count]!, rootAt(k / count));
	const squares = transformed.map((row, r) => row.map((_, column) => squareAt(column * rows + r)));

	return squares.map((row, r) => inverseFft(row, r / rows));
}

/**
 * Squares one point of the FFT. The polynomial is E(y) + i O(y), where E has the even words and O the odd ones. It
 * stands for E(x^2) + x O(x^2), whose square has the even part E^2 + y O^2 and the odd part 2 E O.
 */
function squarePoint(point: Complex, mirror: Complex, y: Complex): Complex {
	// E and O have real coefficients, so the conjugate of the mirror point is E - i O.
	const even = { re: (point.re + mirror.re) / 2, im: (point.im - mirror.im) / 2 };
	const odd = { re: (point.im + mirror.im) / 2, im: (mirror.re - point.re) / 2 };
	const newEven = add(multiply(even, even), multiply(y, multiply(odd, odd)));
	const newOdd = scale(multiply(even, odd), 2);
	return add(newEven, multiply(I, newOdd));
}
