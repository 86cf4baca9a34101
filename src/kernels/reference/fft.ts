// The FFT of the kernels in plain TypeScript, as a reference for readers and tests.
//
// Its input, a "node", is the n coefficients of a polynomial modulo y^n - rootAt(angle). Its outputs are the
// polynomial's values at the n roots of that modulus. With the angle 0, this is the usual DFT. Each stage factors the
// modulus, and replaces the node by its remainders. For example:
//
//   a + b y + c y^2 + d y^3  modulo y^4 - 1    ->    (a + c) + (b + d) y   modulo y^2 - 1
//                                                    (a - c) + (b - d) y   modulo y^2 + 1
//
// The kernels choose other radices, work in place, and leave the division by n to the carry.
import { add, type Complex, multiply, rootAt, scale } from "./complex.ts";

/** Evaluates a polynomial with n coefficients at n roots of unity: output k is its value at rootAt((angle + k) / n). */
export function fft(node: readonly Complex[], angle: number): Complex[] {
	if (node.length === 1) return [...node];
	const radix = smallestFactor(node.length);
	const outputs = split(node, angle, radix).map((child, j) => fft(child, (angle + j) / radix));
	// Interleave the results: sub-FFT j has computed the outputs j, j + radix, j + 2 radix ...
	return transpose(outputs).flat();
}

export function inverseFft(values: readonly Complex[], angle: number): Complex[] {
	if (values.length === 1) return [...values];
	const radix = smallestFactor(values.length);
	const outputs = transpose(cut(values, values.length / radix));
	const children = outputs.map((each, j) => inverseFft(each, (angle + j) / radix));
	return join(children, angle);
}

/**
 * One FFT stage, which splits a polynomial of n coefficients into `radix` children. Child j is the remainder modulo
 * y^(n / radix) - w, where w = rootAt((angle + j) / radix). If the node is cut into `radix` parts, that is
 * parts[0] + w parts[1] + w^2 parts[2] + ...
 */
function split(node: readonly Complex[], angle: number, radix: number): Complex[][] {
	const parts = cut(node, radix);
	return parts.map((_, j) => combine(parts, (k) => rootAt((k * (angle + j)) / radix)));
}

/** The inverse of split(). */
function join(children: readonly Complex[][], angle: number): Complex[] {
	const radix = children.length;
	return children.flatMap((_, k) => combine(children, (j) => scale(rootAt((-k * (angle + j)) / radix), 1 / radix)));
}

/** The sum of factorOf(i) * lists[i], element by element. */
function combine(lists: readonly Complex[][], factorOf: (index: number) => Complex): Complex[] {
	const factors = lists.map((_, i) => factorOf(i));
	return transpose(lists).map((elements) => elements.map((z, i) => multiply(factors[i]!, z)).reduce(add));
}

/** Cuts a list into `count` parts of equal length. */
export function cut<T>(list: readonly T[], count: number): T[][] {
	const length = list.length / count;
	return Array.from({ length: count }, (_, i) => list.slice(i * length, (i + 1) * length));
}

export function transpose<T>(matrix: readonly (readonly T[])[]): T[][] {
	return matrix[0]!.map((_, column) => matrix.map((row) => row[column]!));
}

function smallestFactor(n: number): number {
	let factor = 2;
	while (n % factor !== 0) factor++;
	return factor;
}
