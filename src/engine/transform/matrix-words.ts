// Converts between the digits ("words") of a number modulo 2^p - 1 (a "residue") and the form in which the SIMD code
// (the "kernel") squares it: a matrix of complex vectors, weighted, and with the FFT of its columns already done. This
// file only copies the words. The kernel's loadGroup() weights and transforms a group of neighbouring columns while it
// is in the cache, and readGroup() undoes that.
//
// Two successive words form a complex number. They fill lane 0 of a row's vectors, then lane 1, and so on. With 2 lanes
// and 2 columns, the words 0 to 7 lie in memory like this:
//
//   column 0                  column 1
//   real     imaginary        real     imaginary
//   0  4     1  5             2  6     3  7
//
// With `independentLanes`, each lane holds a separate residue instead.
import type { KernelInstance } from "./instance.ts";
import { firstWordOf, rowPositions } from "./row-order.ts";
import type { Shape } from "./shape.ts";

export class MatrixWords {
	readonly #kernel: KernelInstance;
	readonly #shape: Shape;
	/**
	 * Each matrix row holds one contiguous part of the residue, not necessarily in order. This maps a row to the index of
	 * its part.
	 */
	readonly #partOfRow: readonly number[];

	constructor(kernel: KernelInstance, shape: Shape) {
		this.#kernel = kernel;
		this.#shape = shape;
		this.#partOfRow = rowPositions(shape);
	}

	/** Fills the matrix at this address with one residue, or with one for each independent lane. */
	write(matrix: number, residues: readonly Int32Array[]): void {
		// The kernel works on the matrix at the address `main`, so point that field at `matrix` temporarily.
		this.#kernel.withFields({ main: matrix }, () => {
			for (let group = 0; group < this.#shape.groups; group++) {
				this.#copyGroup(matrix, group, residues, "toMatrix");
				this.#kernel.functions.loadGroup(group);
			}
		});
	}

	/** Fills the arrays from the matrix at this address. */
	read(matrix: number, residues: readonly Int32Array[]): void {
		const { functions } = this.#kernel;
		this.#kernel.withFields({ main: matrix }, () => {
			for (let group = 0; group < this.#shape.groups; group++) {
				functions.readGroup(group);
				this.#copyGroup(matrix, group, residues, "fromMatrix");
				// readGroup() has undone the FFT of this group in place, so it must be done again.
				functions.loadGroup(group);
			}
		});
	}

	#copyGroup(
		matrix: number,
		group: number,
		residues: readonly Int32Array[],
		direction: "toMatrix" | "fromMatrix",
	): void {
		const { lanes, groupColumns, independentLanes } = this.#shape;
		const doubles = new Float64Array(this.#kernel.memory.buffer, matrix);
		const doublesPerRow = this.#kernel.fields.pitch / doubles.BYTES_PER_ELEMENT;
		const doublesPerColumn = 2 * lanes;

		const firstColumn = group * groupColumns;
		for (const [row, part] of this.#partOfRow.entries()) {
			for (let lane = 0; lane < lanes; lane++) {
				const words = residues[independentLanes ? lane : 0];
				if (words === undefined) continue;

				let realIndex = row * doublesPerRow + firstColumn * doublesPerColumn + lane;
				let wordIndex = firstWordOf(this.#shape, part, lane) + 2 * firstColumn;
				for (let column = 0; column < groupColumns; column++) {
					if (direction === "toMatrix") {
						doubles[realIndex] = words[wordIndex] ?? 0;
						doubles[realIndex + lanes] = words[wordIndex + 1] ?? 0;
					} else {
						words[wordIndex] = doubles[realIndex] ?? 0;
						words[wordIndex + 1] = doubles[realIndex + lanes] ?? 0;
					}
					realIndex += doublesPerColumn;
					wordIndex += 2;
				}
			}
		}
	}
}
