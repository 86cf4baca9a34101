// Arithmetic modulo 2^p - 1 on top of a kernel, the generated SIMD code that squares by FFT (../kernel/kernel.ts). A
// Transform owns the kernel's memory and threads. It works like a calculator:
//
//   the current residue   Squarings and products replace it. Callers read and write it as an array of
//                         words, its digits (words.ts).
//   numbered slots        store further residues, already transformed, to be used as factors.
//
// Some kernels have several current residues, one in each lane of their vectors, each with its own exponent. The
// classes of ../squaring/transform-squarer.ts extend this one.
import { checksumOfTables, DamagedStateError } from "../checksums.ts";
import { compileKernel } from "../host/flags.ts";
import {
	CONVOLVE_PARTS,
	isSquaring,
	MAX_RAISE_BITS,
	NO_SLOT,
	OPERATION,
	type Slot,
	SUM_PHASE,
} from "../kernel/kernel.ts";
import { isNative, type KernelName, type LaneKernelName } from "../kernel/variants.ts";
import type { Iterations, SlotTask } from "./commands.ts";
import { KernelInstance } from "./instance.ts";
import { fieldValues, type Layout, layOut, type LayoutOptions, PRODUCT_BYTES, sumsLength } from "./layout.ts";
import { MatrixWords } from "./matrix-words.ts";
import { constantParts, createMemory } from "./memory.ts";
import { type PolynomialTables, polynomialTables } from "./polynomials.ts";
import { readShift, type Sum, writeProduct, writeShifts, writeSums } from "./records.ts";
import { runSlotItem } from "./slot-tasks.ts";
import { StackTuner } from "./stack-tuner.ts";
import { Team } from "./team.ts";

export interface TransformSettings extends LayoutOptions {
	/** One exponent, or one for each independent lane. */
	readonly exponents: readonly number[];
	readonly kernel: KernelName | LaneKernelName;
}

/** The current residue, or the one by which it is multiplied. */
type Matrix = "main" | "multiplier";

export class Transform {
	/** The number of words of a residue. */
	readonly transformLength: number;
	readonly slots: number;
	/** The most coefficients that multiplyPolynomials() can take. */
	readonly coefficients: number;
	readonly #settings: TransformSettings;
	/** The addresses of the matrices, tables and work areas in the kernel's memory. */
	readonly #layout: Layout;
	readonly #memory: DataView;
	readonly #tables: readonly Int32Array[];
	readonly #tablesChecksum: number;
	readonly #kernel: KernelInstance;
	readonly #words: MatrixWords;
	readonly #team: Team | undefined;
	readonly #stackTuner = new StackTuner();
	readonly #tablesByLength = new Map<number, PolynomialTables>();

	constructor(settings: TransformSettings) {
		const { exponents, shape, kernel, threads, slots = 0, coefficients = 0 } = settings;
		this.#settings = settings;
		this.transformLength = shape.length;
		this.slots = slots;
		this.coefficients = coefficients;
		this.#layout = layOut(settings);

		const memory = createMemory(kernel, shape, this.#layout, exponents);
		const code = isNative(kernel) ? kernel : compileKernel(kernel);
		const fields = fieldValues(shape, this.#layout);
		this.#kernel = new KernelInstance(code, memory, fields);
		this.#memory = this.#kernel.memory;
		this.#tables = constantParts(memory, shape, this.#layout);
		this.#tablesChecksum = checksumOfTables(this.#tables);
		this.#words = new MatrixWords(this.#kernel, shape);
		const helperFields = this.#layout.threads.slice(1).map((ownAreas) => ({ ...fields, ...ownAreas }));
		this.#team = threads === 1 ? undefined : new Team(code, memory, helperFields);
	}

	/** Returns the words of each residue. */
	readWords(matrix: Matrix = "main"): Int32Array[] {
		const residues = this.#settings.exponents.map(() => new Int32Array(this.transformLength));
		this.#words.read(this.#layout[matrix], residues);
		return residues;
	}

	loadWords(residues: readonly Int32Array[], matrix: Matrix = "main"): void {
		const haveRightLength = residues.every((words) => words.length === this.transformLength);
		if (residues.length !== this.#settings.exponents.length || !haveRightLength) {
			throw new RangeError("the words do not fit this transform");
		}
		this.#words.write(this.#layout[matrix], residues);
	}

	square(count: number): void {
		this.#iterate(count, OPERATION.square);
	}

	/**
	 * Square-and-multiply with base 3: x := x^2 for each 0 bit, and x := 3 x^2 for each 1 bit. The multiplication is
	 * merged into carry propagation, so it is almost free.
	 */
	raise(bits: Uint8Array): void {
		for (let start = 0; start < bits.length; start += MAX_RAISE_BITS) {
			const batch = bits.subarray(start, start + MAX_RAISE_BITS);
			new Int32Array(this.#memory.buffer, this.#layout.raiseBits).set(batch);
			this.#iterate(batch.length, OPERATION.raise);
		}
	}

	/**
	 * Does `count` Lucas-Lehmer steps, x := x^2 - 2, on residues that are rotated left by `shifts` bits. Returns the new
	 * shifts.
	 */
	protected squareShifted(count: number, shifts: readonly number[]): number[] {
		const { exponents } = this.#settings;
		// Each thread keeps track of the shifts on its own.
		for (const { subtractions } of this.#layout.threads) writeShifts(this.#memory, subtractions, exponents, shifts);
		this.#iterate(count, OPERATION.squareMinusTwo);
		return exponents.map((_, residue) => readShift(this.#memory, this.#kernel.fields.subtractions, residue));
	}

	multiplyByWords(multipliers: readonly Int32Array[]): void {
		this.loadWords(multipliers, "multiplier");
		this.#multiply();
	}

	/**
	 * Multiplies the `multiplier` matrix by the current residue in place, which is much faster than converting both to
	 * words and back. `spare` is a scratch buffer for a backup of the current residue, and is returned for reuse.
	 */
	protected multiplyIntoMultiplier(spare: Float64Array | undefined): Float64Array {
		const main = this.#matrixAt(this.#layout.main);
		spare ??= new Float64Array(main.length);
		spare.set(main);
		this.#multiply();
		this.#matrixAt(this.#layout.multiplier).set(main);
		main.set(spare);
		return spare;
	}

	/** Stores the current residue in a slot. */
	keep(slot: Slot): void {
		const address = this.#slotAddress(slot);
		this.#matrixAt(address).set(this.#matrixAt(this.#layout.main));
		this.#kernel.prepareMultiplier(address);
	}

	/** Multiplies by the residue in a slot, or by the difference of two. */
	multiplyByKept(slot: Slot, subtractedSlot?: Slot): void {
		if (subtractedSlot === undefined) this.#iterate(1, OPERATION.multiply, this.#slotAddress(slot));
		else this.#iterate(1, OPERATION.multiplyDifference, this.#slotAddress(slot), this.#slotAddress(subtractedSlot));
	}

	/**
	 * The cyclic product of two polynomials. The arrays list the slots of the coefficients, with NO_SLOT for an input of
	 * 0 or an unwanted result. Yields the share of the work done in each step.
	 */
	*multiplyPolynomials(first: readonly Slot[], second: readonly Slot[], result: readonly Slot[]): Generator<number> {
		const coefficients = result.length;
		const tables = this.#tablesByLength.get(coefficients) ?? polynomialTables(coefficients);
		this.#tablesByLength.set(coefficients, tables);
		this.#doublesAt(this.#layout.polynomialRoots, tables.roots.length).set(tables.roots);

		const entries = Array.from(result, (_, i) => ({
			first: first[i] ?? NO_SLOT,
			second: second[i] ?? NO_SLOT,
			result: result[i] ?? NO_SLOT,
			mirror: tables.mirrors[i] ?? 0,
		}));
		writeProduct(this.#memory, this.#layout.polynomial, entries);

		// The convolution and the carries take about the same time, so each counts as half of the progress.
		for (const share of this.#runInRounds({ kind: "convolve", coefficients }, CONVOLVE_PARTS)) yield share / 2;
		for (const share of this.#runInRounds({ kind: "carry" }, coefficients)) yield share / 2;
	}

	/** For each product, slot `to` := slot a * slot b. Yields the share of the work done in each step. */
	*multiplySlots(products: readonly (readonly [to: Slot, a: Slot, b: Slot])[]): Generator<number> {
		const { threads } = this.#settings;
		for (let start = 0; start < products.length; start += threads) {
			const batch = products.slice(start, start + threads);
			for (const [i, [result, first, second]] of batch.entries()) {
				// Describe the multiplication to the kernel as a product of two polynomials with one coefficient each.
				writeProduct(this.#memory, this.#layout.products + i * PRODUCT_BYTES, [{ first, second, result, mirror: 0 }]);
			}
			this.#runItems({ kind: "multiply" }, 0, batch.length);
			yield batch.length / products.length;
		}
	}

	/** Computes the sums in order. Carries are propagated only in the first sum; the others remain partial results. */
	sumProducts(sums: readonly Sum[]): void {
		writeSums(this.#memory, this.#layout.sums, sumsLength(this.coefficients), sums);
		for (const phase of Object.values(SUM_PHASE)) this.#runItems({ kind: "sum", phase }, 0, this.#layout.segments);
	}

	/**
	 * Returns the largest round-off error (the distance of a result from an integer) that the kernel has measured since
	 * the last call, but at most 0.5.
	 */
	takeRoundOff(): number {
		let largest = 0;
		for (const { roundOff } of this.#layout.threads) {
			const errors = this.#doublesAt(roundOff, this.#settings.shape.lanes);
			largest = Math.max(largest, ...errors);
			errors.fill(0);
		}
		return Math.min(largest, 0.5);
	}

	/**
	 * Throws DamagedStateError if a table has changed. The round-off check can miss such damage: a weight that is wrong
	 * by a power of two still gives whole numbers.
	 */
	assertIntact(): void {
		const isIntact = checksumOfTables(this.#tables) === this.#tablesChecksum && this.#kernel.hasIntactFields();
		if (!isIntact) throw new DamagedStateError("a table of the transform has changed in memory");
	}

	close(): void {
		this.#team?.close();
	}

	/**
	 * Runs an OPERATION in all threads. Nothing can interrupt it, so `count` should be small. `multiplier` and
	 * `subtrahend` are addresses.
	 */
	#iterate(count: number, operation: number, multiplier = 0, subtrahend = 0): void {
		if (count === 0) return;
		const command: Iterations = { kind: "iterate", operation, count, multiplier, subtrahend };
		if (this.#team === undefined && isSquaring(operation)) {
			this.#stackTuner.run(count, () => this.#kernel.iterate(command));
		} else {
			this.#team?.begin(command);
			this.#kernel.iterate(command);
		}
	}

	/**
	 * Runs a task in rounds of one work item per thread. After each round, yields the fraction of the task that the round
	 * completed.
	 */
	*#runInRounds(task: SlotTask, items: number): Generator<number> {
		const { threads } = this.#settings;
		for (let first = 0; first < items; first += threads) {
			const end = Math.min(items, first + threads);
			this.#runItems(task, first, end);
			yield (end - first) / items;
		}
	}

	/** Runs the work items from `first` up to `end` (exclusive). */
	#runItems(task: SlotTask, first: number, end: number): void {
		const runItem = (item: number): void => runSlotItem(this.#kernel, task, item);
		if (this.#team !== undefined) return this.#team.share(task, first, end, runItem);
		for (let item = first; item < end; item++) runItem(item);
	}

	#multiply(): void {
		const { multiplier } = this.#layout;
		this.#kernel.prepareMultiplier(multiplier);
		this.#iterate(1, OPERATION.multiply, multiplier);
	}

	#matrixAt(address: number): Float64Array {
		return this.#doublesAt(address, this.#layout.slotBytes / Float64Array.BYTES_PER_ELEMENT);
	}

	#slotAddress(slot: Slot): number {
		if (!(slot >= 0 && slot < this.slots)) throw new RangeError(`no slot ${slot}`);
		return this.#kernel.slotAddress(slot);
	}

	#doublesAt(address: number, count: number): Float64Array {
		return new Float64Array(this.#memory.buffer, address, count);
	}
}
