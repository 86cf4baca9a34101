// The host side of the arithmetic modulo 2^p - 1. A Transform allocates the memory, fills the
// tables, and calls a kernel, the generated SIMD code that squares by FFT (../kernel/kernel.ts), in
// one thread or several. The classes of ../squaring/transform-squarer.ts extend it.
//
// It holds a current residue, which squarings and products replace. Callers read and write it as an
// array of words (words.ts). In memory it is a matrix whose columns have gone through the FFT
// already, and whose rows have not. Slots store further residues as multipliers, with the FFT
// completed. Kernels with independent lanes hold one residue in each lane of their vectors, each
// with its own exponent.
import { compileKernel, HAS_SHARED_MEMORY } from "../host/flags.ts";
import {
	CONVOLVE_PARTS,
	END_OF_LIST,
	type Kernel,
	MAX_RAISE_BITS,
	OPERATION,
	POLYNOMIAL,
	SUBTRACTION,
	SUM_PHASE,
} from "../kernel/kernel.ts";
import { isNative, type KernelName, type LaneKernelName } from "../kernel/variants.ts";
import { createKernel } from "./instance.ts";
import {
	fieldValues,
	type Layout,
	layOut,
	type LayoutOptions,
	PRODUCT_BYTES,
	sumsLength,
	type ThreadFields,
} from "./layout.ts";
import {
	type Command,
	POLYNOMIAL_OPERATION,
	type PolynomialTables,
	polynomialTables,
	runPolynomialItem,
} from "./polynomials.ts";
import { fillTwiddleTables } from "./twiddles.ts";
import { viewTables } from "./table-views.ts";
import { fillConstants } from "./constants.ts";
import { rowPositions } from "./row-order.ts";
import { StackTuner } from "./stack-tuner.ts";
import { Team } from "./team.ts";
import { fillWeightTables } from "./weights.ts";

/**
 * Slot `to` becomes the sum of the products a (b + c) and of the slots in `plus`, less those in
 * `minus`. c may be -1 for none.
 */
export interface Sum {
	readonly to: number;
	readonly products?: readonly (readonly [a: number, b: number, c: number])[];
	readonly plus?: readonly number[];
	readonly minus?: readonly number[];
}

export interface TransformSettings extends LayoutOptions {
	/** One exponent, or one for each independent lane. */
	readonly exponents: readonly number[];
	readonly kernel: KernelName | LaneKernelName;
}

const PAGE_BYTES = 65_536;
const MAX_32_BIT_PAGES = 65_536;

export class Transform {
	readonly transformLength: number;
	readonly slots: number;
	readonly coefficients: number;
	readonly #settings: TransformSettings;
	readonly #layout: Layout;
	readonly #rowPositions: readonly number[];
	readonly #buffer: SharedArrayBuffer;
	readonly #kernel: Kernel;
	readonly #fields: ThreadFields;
	readonly #team: Team | undefined;
	readonly #stackTuner = new StackTuner();
	readonly #polynomials = new Map<number, PolynomialTables>();

	constructor(settings: TransformSettings) {
		const { exponents, shape, kernel, threads, slots = 0, coefficients = 0 } = settings;
		this.#settings = settings;
		this.transformLength = shape.length;
		this.slots = slots;
		this.coefficients = coefficients;
		this.#layout = layOut(settings);
		this.#rowPositions = rowPositions(shape);
		const memory = allocateMemory(Math.ceil(this.#layout.bytes / PAGE_BYTES), kernel);
		this.#buffer = memory.buffer as SharedArrayBuffer;
		const views = viewTables(this.#buffer, shape, this.#layout.tables);
		fillConstants(views.constants, shape);
		fillTwiddleTables(views, shape);
		fillWeightTables(views, shape, exponents);
		const code = isNative(kernel) ? kernel : compileKernel(kernel);
		this.#fields = fieldValues(shape, this.#layout);
		this.#kernel = createKernel(code, memory, this.#fields);
		const helperFields = this.#layout.threads.slice(1).map((areas) => ({ ...this.#fields, ...areas }));
		this.#team = threads === 1 ? undefined : new Team(code, memory, helperFields);
	}

	/** Returns the words of each residue, in the given arrays or in new ones. */
	readWords(
		residues: Int32Array[] = this.#settings.exponents.map(() => new Int32Array(this.#settings.shape.length)),
	): Int32Array[] {
		const { shape } = this.#settings;
		for (let group = 0; group < shape.groups; group++) {
			this.#kernel.functions.readGroup(group);
			this.#copyGroup(this.#layout.main, group, residues, "out");
			// readGroup() has undone the FFT of this group of columns in place, so it must be done again.
			this.#kernel.functions.loadGroup(group);
		}
		return residues;
	}

	loadWords(residues: readonly Int32Array[], matrix: "main" | "multiplier" = "main"): void {
		const { shape, exponents } = this.#settings;
		if (residues.length !== exponents.length || residues.some((words) => words.length !== shape.length)) {
			throw new RangeError("the words do not fit this transform");
		}
		// loadGroup() works on the matrix that the field "main" points to.
		this.#kernel.setField("main", this.#layout[matrix]);
		for (let group = 0; group < shape.groups; group++) {
			this.#copyGroup(this.#layout[matrix], group, residues, "in");
			this.#kernel.functions.loadGroup(group);
		}
		this.#kernel.setField("main", this.#layout.main);
	}

	square(count: number): void {
		this.#iterate(count, OPERATION.square);
	}

	/**
	 * For powers of 3: for each bit, squares the residue, and multiplies it by 3 if the bit is 1. The
	 * carry does this multiplication at almost no cost.
	 */
	raise(bits: Uint8Array): void {
		for (let start = 0; start < bits.length; start += MAX_RAISE_BITS) {
			const batch = bits.subarray(start, start + MAX_RAISE_BITS);
			new Int32Array(this.#buffer, this.#layout.raiseBits).set(batch);
			this.#iterate(batch.length, OPERATION.raise);
		}
	}

	/**
	 * Does `count` Lucas-Lehmer steps, x := x^2 - 2, on residues that are rotated left by `shifts`
	 * bits. Returns the new shifts.
	 */
	protected squareShifted(count: number, shifts: readonly number[]): number[] {
		const { exponents } = this.#settings;
		const recordOf = (address: number, i: number) =>
			new Int32Array(this.#buffer, address + i * SUBTRACTION.bytes, SUBTRACTION.bytes / 4);
		for (const { subtractions } of this.#layout.threads) {
			for (const [i, exponent] of exponents.entries()) {
				const record = recordOf(subtractions, i);
				record[SUBTRACTION.exponent / 4] = exponent;
				record[SUBTRACTION.shift / 4] = shifts[i] ?? 0;
			}
		}
		this.#iterate(count, OPERATION.squareMinusTwo);
		return exponents.map((_, i) => recordOf(this.#fields.subtractions, i)[SUBTRACTION.shift / 4] ?? 0);
	}

	multiplyByWords(multipliers: readonly Int32Array[]): void {
		this.loadWords(multipliers, "multiplier");
		this.#prepareMultiplier(this.#layout.multiplier);
		this.#iterate(1, OPERATION.multiply, this.#layout.multiplier);
	}

	/** Stores the current residue in a slot. */
	keep(slot: number): void {
		const { main, slotBytes } = this.#layout;
		new Float64Array(this.#buffer, this.#slotAddress(slot)).set(new Float64Array(this.#buffer, main, slotBytes / 8));
		this.#prepareMultiplier(this.#slotAddress(slot));
	}

	/** Multiplies by the residue in a slot, or by the difference of two. */
	multiplyByKept(slot: number, subtractedSlot?: number): void {
		if (subtractedSlot === undefined) this.#iterate(1, OPERATION.multiply, this.#slotAddress(slot));
		else this.#iterate(1, OPERATION.multiplyDifference, this.#slotAddress(slot), this.#slotAddress(subtractedSlot));
	}

	/**
	 * The cyclic product of two polynomials. The arrays list the slots of the coefficients, or -1 for
	 * none. Yields the share of the work done in each step.
	 */
	*multiplyPolynomials(
		first: readonly number[],
		second: readonly number[],
		result: readonly number[],
	): Generator<number> {
		const { polynomial, polynomialRoots } = this.#layout;
		const count = result.length;
		const tables = this.#polynomials.get(count) ?? polynomialTables(count);
		this.#polynomials.set(count, tables);
		// Describes the task for the kernel, as POLYNOMIAL specifies: 1 and the inverse FFT's scale,
		// then three slots and a mirror index for each coefficient.
		new Float64Array(this.#buffer, polynomial, 2).set([1, 1 / count]);
		new Float64Array(this.#buffer, polynomialRoots, tables.roots.length).set(tables.roots);
		const entries = new Int32Array(this.#buffer, polynomial + POLYNOMIAL.entries, 4 * count);
		for (let i = 0; i < count; i++)
			entries.set([first[i] ?? -1, second[i] ?? -1, result[i] ?? -1, tables.mirrors[i] ?? 0], 4 * i);
		// Both steps take about the same time.
		for (const share of this.#runItems(POLYNOMIAL_OPERATION.convolve, count, CONVOLVE_PARTS)) yield share / 2;
		for (const share of this.#runItems(POLYNOMIAL_OPERATION.carry, count, count)) yield share / 2;
	}

	/**
	 * For each product, slot `to` := slot a * slot b. Each is a product of polynomials with one
	 * coefficient. Yields the share of each step.
	 */
	*multiplySlots(products: readonly (readonly [to: number, a: number, b: number])[]): Generator<number> {
		const { threads } = this.#settings;
		for (let start = 0; start < products.length; start += threads) {
			const batch = products.slice(start, start + threads);
			for (const [i, [to, a, b]] of batch.entries()) {
				const record = this.#layout.products + i * PRODUCT_BYTES;
				new Float64Array(this.#buffer, record, 2).fill(1);
				new Int32Array(this.#buffer, record + POLYNOMIAL.entries, 4).set([a, b, to, 0]);
			}
			for (const _ of this.#runItems(POLYNOMIAL_OPERATION.multiplySlots, 1, batch.length))
				yield batch.length / products.length;
		}
	}

	/** Computes the sums in their order, but carries only the first. */
	sumProducts(sums: readonly Sum[]): void {
		const list: number[] = [];
		for (const { to, products = [], plus = [], minus = [] } of sums) {
			list.push(to);
			for (const product of products) list.push(...product);
			list.push(END_OF_LIST, ...plus, END_OF_LIST, ...minus, END_OF_LIST);
		}
		list.push(END_OF_LIST);
		new Int32Array(this.#buffer, this.#layout.sums, sumsLength(this.coefficients)).set(list);
		const { segments } = this.#layout;
		for (const phase of Object.values(SUM_PHASE)) this.#share([POLYNOMIAL_OPERATION.sums, phase, 0, 0], 0, segments);
	}

	/**
	 * Runs work items in rounds, with one item for each thread. After each round it yields that
	 * round's share of all items.
	 */
	*#runItems(operation: number, coefficients: number, items: number): Generator<number> {
		const { threads } = this.#settings;
		for (let first = 0; first < items; first += threads) {
			const end = Math.min(items, first + threads);
			this.#share([operation, coefficients, 0, 0], first, end);
			yield (end - first) / items;
		}
	}

	/** Runs the work items from `first` to before `end`. Without a team, there must be only one. */
	#share(command: Command, first: number, end: number): void {
		const runItem = (item: number): void => runPolynomialItem(this.#kernel, this.#fields, this.#buffer, command, item);
		if (this.#team === undefined) runItem(first);
		else this.#team.share(command, first, end, runItem);
	}

	/**
	 * Returns the largest round-off error (the distance of a result from an integer) that the kernel
	 * has measured since the last call, but at most 0.5.
	 */
	takeRoundOff(): number {
		let largest = 0;
		for (const { roundOff } of this.#layout.threads) {
			const lanes = new Float64Array(this.#buffer, roundOff, this.#settings.shape.lanes);
			largest = Math.max(largest, ...lanes);
			lanes.fill(0);
		}
		return Math.min(largest, 0.5);
	}

	close(): void {
		this.#team?.close();
	}

	/**
	 * Completes the transform of the residue at this address, so that others can be multiplied by it.
	 */
	#prepareMultiplier(address: number): void {
		this.#kernel.setField("multiplier", address);
		this.#kernel.functions.prepareMultiplier();
	}

	#slotAddress(slot: number): number {
		if (!(slot >= 0 && slot < this.slots)) throw new RangeError(`no slot ${slot}`);
		return this.#layout.slots + slot * this.#layout.slotBytes;
	}

	/**
	 * Runs the operation in all threads. Nothing can interrupt it, so `count` should be small.
	 * `multiplier` and `subtrahend` are addresses.
	 */
	#iterate(count: number, operation: number, multiplier = 0, subtrahend = 0): void {
		if (count === 0) return;
		const { functions } = this.#kernel;
		const isSquaring = operation < OPERATION.multiply;
		if (!isSquaring) {
			this.#kernel.setField("multiplier", multiplier);
			this.#kernel.setField("subtrahend", subtrahend);
		}
		if (this.#team !== undefined) {
			this.#team.begin([operation, count, multiplier, subtrahend]);
			functions.iterateTogether(count, operation);
		} else if (isSquaring) this.#stackTuner.run(count, () => functions.iterate(count, operation));
		else functions.iterate(count, operation);
	}

	/**
	 * Copies the words of a group of columns into or out of the kernel's matrix. Pairs of words fill
	 * a residue's lanes one after another, and the rows in the order of rowPositions().
	 */
	#copyGroup(address: number, group: number, residues: readonly Int32Array[], direction: "in" | "out"): void {
		const { shape } = this.#settings;
		const { lanes, groupColumns, columns, lanesPerResidue } = shape;
		const stride = this.#layout.pitch / 8;
		const start = address / 8 + group * groupColumns * 2 * lanes;
		const doubles = new Float64Array(this.#buffer);
		for (const [row, position] of this.#rowPositions.entries()) {
			for (let lane = 0; lane < lanes; lane++) {
				const words = residues[shape.independentLanes ? lane : 0];
				if (words === undefined) continue;
				let index = start + row * stride + lane;
				let word = 2 * ((position * lanesPerResidue + (lane % lanesPerResidue)) * columns + group * groupColumns);
				for (let column = 0; column < groupColumns; column++) {
					if (direction === "in") {
						doubles[index] = words[word] ?? 0;
						doubles[index + lanes] = words[word + 1] ?? 0;
					} else {
						words[word] = doubles[index] ?? 0;
						words[word + 1] = doubles[index + lanes] ?? 0;
					}
					index += 2 * lanes;
					word += 2;
				}
			}
		}
	}
}

/**
 * Allocates the memory. Only machine code, with addresses of 64 bits, can use more than 4 GiB.
 * Throws RangeError if there is not enough.
 */
function allocateMemory(pages: number, kernel: TransformSettings["kernel"]): WebAssembly.Memory {
	if (pages <= MAX_32_BIT_PAGES)
		return new WebAssembly.Memory({ initial: pages, maximum: pages, shared: HAS_SHARED_MEMORY });
	if (!isNative(kernel)) throw new RangeError(`${kernel} has no addresses for more than 4 GiB of memory`);
	return new WebAssembly.Memory({
		initial: BigInt(pages),
		maximum: BigInt(pages),
		shared: HAS_SHARED_MEMORY,
		address: "i64",
	});
}
