// Computes the tables with which a kernel multiplies polynomials whose coefficients are residues
// modulo 2^p - 1, for stage 2 of P-1 factoring (docs/ARITHMETIC.md, section 10). It does so with an
// FFT over the coefficients.
import { binOrder, POLYNOMIAL_RADICES } from "../kernel/points.ts";
import { root } from "./roots.ts";

/** A length is a power of 4 times this. */
export function firstRadixOf(length: number): number {
	return POLYNOMIAL_RADICES.find((radix) => Number.isInteger(Math.log2(length / radix) / 2) && length >= radix) ?? 1;
}

export interface PolynomialTables {
	/** The twiddles w, w^2 ... of each sub-FFT (node), stage by stage, as cosine and sine. */
	readonly roots: Float64Array;
	/**
	 * For each output of the FFT, the index of the output with the conjugate root. The kernel
	 * multiplies such outputs in pairs.
	 */
	readonly mirrors: readonly number[];
}

export function polynomialTables(length: number): PolynomialTables {
	const roots: number[] = [];
	// The nodes of the current stage. Each is a polynomial in y modulo y^(length / nodes) - exp(2 pi
	// i angle / nodes), and a stage splits it into `radix` new ones.
	let angles = [0];
	const firstRadix = firstRadixOf(length);
	while (angles.length < length) {
		const nodes = angles.length;
		const radix = nodes < firstRadix ? firstRadix : 4;
		for (const angle of angles)
			for (let power = 1; power < radix; power++) roots.push(...root(power * angle, nodes * radix));
		angles = angles.flatMap((angle) => binOrder(radix).map((bin) => angle + bin * nodes));
	}
	const indexOfAngle = new Map(angles.map((angle, index) => [angle, index]));
	return {
		roots: Float64Array.from(roots),
		mirrors: angles.map((angle) => indexOfAngle.get((length - angle) % length) ?? 0),
	};
}
