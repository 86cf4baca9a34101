// The radices with which the FFT can begin, and the order in which these stages leave their results.
// The generated code and the tables of twiddle factors must agree on both.
//
// The first stage is a DFT of T points. One or two stages of odd radix may follow, whose product is
// F. Together they are a DFT of T F points, where each point is a whole range of rows, a "chunk". As
// in most FFTs that work in place, the chunks are not in their natural order. For T = 4 and F = 3:
//
//   chunk in memory              0  1  2   3  4   5    6  7   8   9  10  11
//   input, chunkPositions()      0  4  8   3  7   11   6  10  2   9  1   5
//   output, chunkOrder()         0  4  8   6  10  2    9  1   5   3  7   11

/** The values of T that all squaring kernels support. */
export const POINT_COUNTS = [3, 4, 5, 6, 7, 8, 10, 14] as const;

/**
 * Further values of T, for the kernel that squares a single residue with AVX-512, which has 32
 * vector registers.
 */
export const WIDE_POINT_COUNTS = [9, 21] as const;

/**
 * The values of F that can be coprime to T, each with the radices of its stages. These are coprime
 * to each other, too, so they need no twiddles (chunkPositions()).
 */
export const COPRIME_STAGES: ReadonlyMap<number, readonly number[]> = new Map([
	[3, [3]],
	[5, [5]],
	[7, [7]],
	[9, [9]],
	[25, [25]],
	[35, [5, 7]],
	[63, [7, 9]],
	[75, [3, 25]],
]);

/** The largest F of the kernels that square several residues at once. */
export const MAX_ODD_RADIX_OF_LANES = 7;

/** The values of F that may divide T. They are then a single stage with twiddles. */
export const TWIDDLED_RADICES: readonly number[] = [3, 5];

export function hasOddTwiddles(points: number, oddRadix: number): boolean {
	return oddRadix > 1 && points % oddRadix === 0;
}

/**
 * The FFT over the coefficients of polynomials may begin with one of these; the rest is radix 4.
 */
export const POLYNOMIAL_RADICES: readonly number[] = [3, 5, 7, 2, 6, 10];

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
 * If F divides T, the odd stage splits it with the twiddles w, w^2 ..., where w can be any F-th
 * root of zeta. Returns k for the chosen w = exp(2 pi i k / (T F)). This is k = bin, except for
 * zeta = -1, which gets w = -1.
 */
export function oddRoot(bin: number, points: number, oddRadix: number): number {
	return 2 * bin === points ? (points * oddRadix) / 2 : bin;
}

/**
 * After these stages the data consists of T F chunks. Chunk i is the input modulo y^n - exp(2 pi i
 * k / (T F)), and this returns each chunk's k.
 */
export function chunkOrder(points: number, oddRadix: number): number[] {
	const chunks = points * oddRadix;
	if (hasOddTwiddles(points, oddRadix)) {
		return binOrder(points).flatMap((bin) =>
			binOrder(oddRadix).map((child) => (oddRoot(bin, points, oddRadix) + points * child) % chunks),
		);
	}
	// Each stage selects the k that have its bin as their remainder.
	let groups = [Array.from({ length: chunks }, (_, k) => k)];
	for (const radix of coprimeRadices(points, oddRadix)) {
		groups = groups.flatMap((group) => binOrder(radix).map((bin) => group.filter((k) => k % radix === bin)));
	}
	return groups.flat();
}

/**
 * Returns which of the T F successive parts of the number each chunk holds before the transform.
 * For coprime radices this is the order of the prime-factor algorithm (I. J. Good 1958), with which
 * the stages need no twiddles. Any order costs the same, because each row has its own carries.
 */
export function chunkPositions(points: number, oddRadix: number): number[] {
	const chunks = points * oddRadix;
	if (hasOddTwiddles(points, oddRadix)) return Array.from({ length: chunks }, (_, i) => i);
	let positions = [0];
	for (const radix of coprimeRadices(points, oddRadix)) {
		positions = positions.flatMap((first) =>
			Array.from({ length: radix }, (_, i) => (first + (i * chunks) / radix) % chunks),
		);
	}
	return positions;
}

function coprimeRadices(points: number, oddRadix: number): number[] {
	return [points, ...(COPRIME_STAGES.get(oddRadix) ?? [])];
}
