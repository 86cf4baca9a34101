// Computes the tables for the FFT with which a kernel, the SIMD code of the engine, multiplies polynomials in stage 2
// of P-1 factoring (kernels/assembly/polynomial-fft.ts).
//
// An FFT of length n evaluates a polynomial at the roots of X^n - 1. It does so in stages. Each replaces every "node",
// a remainder modulo X^m - z, by its remainders modulo the factors of X^m - z. The number of these factors is the
// stage's radix. For n = 8:
//
//     at first    1 node    X^8 - 1                          angle  0
//     radix 2     2 nodes   X^4 - 1,  X^4 + 1                angles 0 1
//     radix 4     8 nodes   X - 1, X + 1, X - i, X + i ...   angles 0 4 2 6 1 5 3 7
//
// A node is identified by its "angle": z = exp(2 pi i angle / the number of nodes).
import { binOrder, POLYNOMIAL_RADICES } from "../kernel/points.ts";
import { root } from "./roots.ts";

export interface PolynomialTables {
	/** The twiddle factors of all nodes, stage by stage, each as its cosine and sine. */
	readonly roots: Float64Array;
	/**
	 * Maps each FFT output to the output at the complex conjugate root, because the kernel processes the two as a pair.
	 * For the file header's example, it is 0 1 3 2 7 6 5 4.
	 */
	readonly mirrors: readonly number[];
}

export function polynomialTables(length: number): PolynomialTables {
	const roots: number[] = [];
	let angles = [0];
	for (const radix of radicesOf(length)) {
		const nodes = angles.length;
		for (const angle of angles) roots.push(...twiddleFactors(angle, nodes, radix));
		// binOrder() is the order in which the kernel stores the outputs of a stage.
		angles = angles.flatMap((angle) => binOrder(radix).map((output) => angle + output * nodes));
	}

	const indexOfAngle = new Map(angles.map((angle, index) => [angle, index]));
	const mirrors = angles.map((angle) => indexOfAngle.get((length - angle) % length)!);
	return { roots: Float64Array.from(roots), mirrors };
}

/** Returns the first radix r, where length = r * 4^k: 3 for 48, and 1 for 64. */
export function firstRadixOf(length: number): number {
	const isPowerOfFour = (n: number): boolean => n >= 1 && Math.log2(n) % 2 === 0;
	return POLYNOMIAL_RADICES.find((radix) => isPowerOfFour(length / radix)) ?? 1;
}

function radicesOf(length: number): number[] {
	const firstRadix = firstRadixOf(length);
	const radices = firstRadix === 1 ? [] : [firstRadix];
	for (let nodes = firstRadix; nodes < length; nodes *= 4) radices.push(4);
	return radices;
}

/** Returns the twiddle factors w, w^2 ... w^(radix - 1) of one sub-FFT, where w^radix = exp(2 pi i angle / nodes). */
function twiddleFactors(angle: number, nodes: number, radix: number): number[] {
	const powers = Array.from({ length: radix - 1 }, (_, i) => i + 1);
	return powers.flatMap((power) => root(power * angle, nodes * radix));
}
