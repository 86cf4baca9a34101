// A squarer in which one bit of a word of the residue flips at a chosen moment, as cosmic rays or
// faulty memory can cause it.
import type { PolynomialSquarer } from "../../../src/engine/squaring/polynomial-squarer.ts";
import type { Digits, Residue } from "../../../src/engine/squaring/squarer.ts";

export interface Fault {
	/** Squarings done before the bit flips, checks included. */
	readonly after: number;
	/** The position of the word, from 0 for the first to 1 for the last. */
	readonly position: number;
	readonly bit: number;
}

export class FaultySquarer implements PolynomialSquarer {
	readonly #inner: PolynomialSquarer;
	readonly #faults: Fault[];
	#done = 0;

	/**
	 * Each fault is removed from the list when it happens, so that several squarers can share the
	 * list.
	 */
	constructor(inner: PolynomialSquarer, faults: Fault[]) {
		this.#inner = inner;
		this.#faults = faults;
	}

	get exponent(): number {
		return this.#inner.exponent;
	}
	get transformLength(): number {
		return this.#inner.transformLength;
	}
	get kernel(): string {
		return this.#inner.kernel;
	}
	load(residue: Residue): void {
		this.#inner.load(residue);
	}
	read(): bigint {
		return this.#inner.read();
	}
	readBytes(): Uint8Array {
		return this.#inner.readBytes();
	}
	save(): Digits {
		return this.#inner.save();
	}
	restore(digits: Digits): void {
		this.#inner.restore(digits);
	}
	digitsOf(residue: Residue): Digits {
		return this.#inner.digitsOf(residue);
	}
	bytesOf(digits: Digits): Uint8Array {
		return this.#inner.bytesOf(digits);
	}
	multiply(digits: Digits): void {
		this.#inner.multiply(digits);
	}
	restoreProduct(digits: Digits): void {
		this.#inner.restoreProduct(digits);
	}
	multiplyIntoProduct(): void {
		this.#inner.multiplyIntoProduct();
	}
	saveProduct(): Digits {
		return this.#inner.saveProduct();
	}
	get slots(): number {
		return this.#inner.slots;
	}
	keep(slot: number): void {
		this.#inner.keep(slot);
	}
	multiplyByKept(slot: number, subtractedSlot?: number): void {
		this.#inner.multiplyByKept(slot, subtractedSlot);
	}
	get coefficients(): number {
		return this.#inner.coefficients;
	}
	multiplyPolynomials(...args: Parameters<Squarer["multiplyPolynomials"]>): Iterable<number> {
		return this.#inner.multiplyPolynomials(...args);
	}
	multiplySlots(...args: Parameters<Squarer["multiplySlots"]>): Iterable<number> {
		return this.#inner.multiplySlots(...args);
	}
	sumProducts(...args: Parameters<Squarer["sumProducts"]>): void {
		this.#inner.sumProducts(...args);
	}
	takeRoundOff(): number {
		return this.#inner.takeRoundOff();
	}
	assertIntact(): void {
		this.#inner.assertIntact();
	}
	close(): void {
		this.#inner.close();
	}

	raise(bits: Uint8Array): void {
		this.#inner.raise(bits);
	}

	square(count: number): void {
		this.#squareWithFaults(count, (part) => this.#inner.square(part));
	}

	squareMinusTwo(count: number, shift: number): number {
		let last = shift;
		this.#squareWithFaults(count, (part) => {
			last = this.#inner.squareMinusTwo(part, last);
		});
		return last;
	}

	#squareWithFaults(count: number, square: (part: number) => void): void {
		let left = count;
		while (left > 0) {
			const next = this.#faults.findIndex(({ after }) => after >= this.#done && after < this.#done + left);
			const [fault] = next < 0 ? [] : this.#faults.splice(next, 1);
			const part = fault === undefined ? left : fault.after - this.#done;
			if (part > 0) square(part);
			this.#done += part;
			left -= part;
			if (fault !== undefined) this.#flipBit(fault);
		}
	}

	#flipBit({ position, bit }: Fault): void {
		const digits = this.#inner.save();
		const word = Math.floor(position * digits.length);
		digits[word] = (digits[word] ?? 0) ^ (1 << bit);
		this.#inner.restore(digits);
	}
}
