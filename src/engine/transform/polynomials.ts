// The host's part in multiplying polynomials whose coefficients are residues modulo 2^p - 1, which
// stage 2 of P-1 factoring needs (docs/ARITHMETIC.md, section 10). Each coefficient is stored in a
// slot of the kernel's memory, and the kernel multiplies the polynomials with an FFT over the
// coefficients. This file computes the tables for that FFT, and runs the work items into which
// transform.ts divides a product for its threads. The kernel takes its arguments from global
// variables ("fields"), most of them addresses. The field `polynomial` points to a descriptor of
// the product, which has one entry for each coefficient, with the slots of both factors and of the
// result. POLYNOMIAL gives the offsets in it.
import { type Kernel, POLYNOMIAL } from "../kernel/kernel.ts";
import { binOrder, POLYNOMIAL_RADICES } from "../kernel/points.ts";
import { PRODUCT_BYTES, type ThreadFields } from "./layout.ts";
import { root } from "./roots.ts";

/**
 * The kinds of work items. `convolve` does one of CONVOLVE_PARTS shares of the FFT work, and
 * `carry` then completes one coefficient of the result. `multiplySlots` does both for a plain
 * product of two residues. `sums` does a part of a SUM_PHASE. The numbers are negative, to differ
 * from the kernel's OPERATION.
 */
export const POLYNOMIAL_OPERATION = { convolve: -1, carry: -2, multiplySlots: -3, sums: -4 } as const;

/**
 * A command for all threads. `count` is the number of iterations, the number of coefficients of a
 * polynomial, or the SUM_PHASE. The two addresses serve multiplications (transform.ts).
 */
export type Command = readonly [operation: number, count: number, multiplier: number, subtrahend: number];

/**
 * Runs one work item with this thread's kernel. `fields` are this thread's initial values; all but
 * `multiplier` are restored after a change.
 */
export function runPolynomialItem(
	kernel: Kernel,
	fields: ThreadFields,
	buffer: SharedArrayBuffer,
	command: Command,
	item: number,
): void {
	const [operation, count] = command;
	if (operation === POLYNOMIAL_OPERATION.sums) {
		kernel.setField("main", fields.slots + new Int32Array(buffer, fields.sums, 1)[0]! * fields.slotBytes);
		kernel.functions.sumPhase(count, item);
		return kernel.setField("main", fields.main);
	}
	const resultSlot = (descriptor: number, entry: number): number =>
		new Int32Array(buffer, descriptor + POLYNOMIAL.entries + entry * POLYNOMIAL.entryBytes + POLYNOMIAL.result, 1)[0] ??
		-1;
	if (operation === POLYNOMIAL_OPERATION.convolve) return kernel.functions.convolve(count, firstRadixOf(count), item);
	if (operation === POLYNOMIAL_OPERATION.carry)
		return finishProduct(kernel, fields, resultSlot(fields.polynomial, item), false);
	// A product of two slots has its own descriptor, as a product of polynomials with one
	// coefficient.
	const descriptor = fields.products + item * PRODUCT_BYTES;
	kernel.setField("polynomial", descriptor);
	finishProduct(kernel, fields, resultSlot(descriptor, 0), true);
	kernel.setField("polynomial", fields.polynomial);
}

/**
 * The slot (-1 for none) holds the FFT of a product, or gets it now if `isProduct`. settle()
 * transforms it back and carries, and prepareMultiplier() transforms it for the next product.
 */
function finishProduct(kernel: Kernel, fields: ThreadFields, slot: number, isProduct: boolean): void {
	if (slot < 0) return;
	const address = fields.slots + slot * fields.slotBytes;
	// settle() works on the residue at `main`. Threads normally share its carry propagation, one
	// segment each; here this thread does it all, in its own buffer.
	kernel.setField("carries", fields.ownCarries);
	kernel.setField("segments", 1);
	kernel.setField("main", address);
	kernel.functions.settle(Number(isProduct));
	for (const field of ["carries", "segments", "main"] as const) kernel.setField(field, fields[field]);
	kernel.setField("multiplier", address);
	kernel.functions.prepareMultiplier();
}

/** A length is a power of 4 times this. */
function firstRadixOf(length: number): number {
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
