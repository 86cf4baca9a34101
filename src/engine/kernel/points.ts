// The radices with which a transform can begin, and the order in which these stages leave their
// results. The kernel generator and the host's tables must agree on both. The first stage of the
// FFT is a DFT of T points. A stage of odd radix F may follow; later stages have radix 4, or work
// across the lanes.

/** The values of T that all squaring kernels support. */
export const POINT_COUNTS = [3, 4, 5, 6, 7, 8, 10, 14] as const;

/**
 * Further values of T, for the kernel that squares a single residue with AVX-512, which has 32
 * vector registers.
 */
export const WIDE_POINT_COUNTS = [9, 21] as const;

/** Values of F. A transform without an odd stage has F = 1. */
export const ODD_RADICES = [3, 5, 7] as const;

/**
 * The FFT over the coefficients of polynomials may begin with one of these; the rest is radix 4.
 */
export const POLYNOMIAL_RADICES: readonly number[] = [...ODD_RADICES, 2, 6, 10];

/** Returns the shortest length of that FFT for this many coefficients. */
export function polynomialLength(coefficients: number): number {
	const lengths = [1, ...POLYNOMIAL_RADICES].map((radix) => {
		let length = radix;
		while (length < coefficients) length *= 4;
		return length;
	});
	return Math.min(...lengths);
}

/**
 * The order of the outputs (bins) of a DFT of T points. For 4 and 8 it is bit-reversed; otherwise
 * 0, T/2 if T is even, and then pairs q, T - q.
 */
export function binOrder(points: number): number[] {
	if (points === 4) return [0, 2, 1, 3];
	if (points === 8) return [0, 4, 2, 6, 1, 5, 3, 7];
	const order = points % 2 === 0 ? [0, points / 2] : [0];
	for (let bin = 1; bin < points / 2; bin++) order.push(bin, points - bin);
	return order;
}

/**
 * After the first stage, a bin is a polynomial modulo y^n - zeta, with zeta = exp(2 pi i bin / T).
 * The odd stage splits it with the twiddles w, w^2 ..., where w can be any F-th root of zeta.
 * Returns k for the chosen w = exp(2 pi i k / (T F)). This is k = bin, except for zeta = -1, which
 * gets w = -1.
 */
export function oddRoot(bin: number, points: number, oddRadix: number): number {
	return 2 * bin === points ? (points * oddRadix) / 2 : bin;
}

/**
 * After both stages the data consists of T F chunks. Chunk i is the input modulo y^n - exp(2 pi i k
 * / (T F)), and this returns each chunk's k.
 */
export function chunkOrder(points: number, oddRadix: number): number[] {
	const children = oddRadix === 1 ? [0] : binOrder(oddRadix);
	const chunks = points * oddRadix;
	return binOrder(points).flatMap((bin) =>
		children.map((child) => (oddRoot(bin, points, oddRadix) + points * child) % chunks),
	);
}
