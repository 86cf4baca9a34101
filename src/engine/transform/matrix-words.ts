// Converts between the words of a residue and the form in which a kernel squares it: a matrix of
// complex vectors, weighted, and transformed along its columns. This file copies the words, and the
// kernel does the arithmetic, for one group of columns at a time, while it is in the cache.
//
// The words fill a row lane by lane. With 2 lanes and 2 columns, the first row is, in memory:
//
//   column 0                  column 1
//   real     imaginary        real     imaginary
//   0  4     1  5             2  6     3  7
import type { KernelInstance } from "./instance.ts";
import { firstWordOf, rowPositions } from "./row-order.ts";
import type { Shape } from "./shape.ts";

export class MatrixWords {
	readonly #kernel: KernelInstance;
	readonly #shape: Shape;
	readonly #rowPositions: readonly number[];

	constructor(kernel: KernelInstance, shape: Shape) {
		this.#kernel = kernel;
		this.#shape = shape;
		this.#rowPositions = rowPositions(shape);
	}

	/** Fills the matrix at this address with one residue, or with one for each independent lane. */
	write(matrix: number, residues: readonly Int32Array[]): void {
		this.#kernel.withFields({ main: matrix }, () => {
			for (let group = 0; group < this.#shape.groups; group++) {
				this.#copyGroup(matrix, group, residues, "toMatrix");
				this.#kernel.functions.loadGroup(group);
			}
		});
	}

	/** Fills the arrays from the main matrix. */
	read(residues: readonly Int32Array[]): void {
		const { functions, fields } = this.#kernel;
		for (let group = 0; group < this.#shape.groups; group++) {
			functions.readGroup(group);
			this.#copyGroup(fields.main, group, residues, "fromMatrix");
			// readGroup() has undone the FFT of this group in place, so it must be done again.
			functions.loadGroup(group);
		}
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
		for (const [row, position] of this.#rowPositions.entries()) {
			for (let lane = 0; lane < lanes; lane++) {
				const words = residues[independentLanes ? lane : 0];
				if (words === undefined) continue;
				let real = row * doublesPerRow + firstColumn * doublesPerColumn + lane;
				let even = firstWordOf(this.#shape, position, lane) + 2 * firstColumn;
				for (let column = 0; column < groupColumns; column++) {
					if (direction === "toMatrix") {
						doubles[real] = words[even] ?? 0;
						doubles[real + lanes] = words[even + 1] ?? 0;
					} else {
						words[even] = doubles[real] ?? 0;
						words[even + 1] = doubles[real + lanes] ?? 0;
					}
					real += doublesPerColumn;
					even += 2;
				}
			}
		}
	}
}
