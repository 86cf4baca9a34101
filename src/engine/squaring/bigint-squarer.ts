// Implements Squarer (squarer.ts), the engine's arithmetic modulo 2^p - 1, with BigInt. It is exact and slow, and
// simple enough to be checked by reading. It is used for small exponents, for moduli other than 2^p - 1, as the
// reference for the fast code, and as a last resort.
import { DamagedStateError } from "../checksums.ts";
import { bigIntToBytes, bytesToBigInt } from "../integers/residue-bytes.ts";
import { NO_SLOT, type Product, type Slot, type PolynomialSquarer, type Sum } from "./polynomial-squarer.ts";
import type { Digits, Residue } from "./squarer.ts";

/**
 * The return value of operations that yield their progress. BigInt does the whole work in one step, so the only value
 * is 1.
 */
const ALL_IN_ONE_STEP = [1] as const;

export class BigIntSquarer implements PolynomialSquarer {
	/** Number of bits of the modulus. */
	readonly exponent: number;
	readonly slots: number;
	readonly coefficients = Number.POSITIVE_INFINITY;
	readonly transformLength = 0;
	readonly kernel = "bigint";
	readonly #modulus: bigint;
	readonly #isMersenne: boolean;
	readonly #slots: bigint[] = [];
	#residue = 0n;
	#product = 0n;

	/** `modulus` defaults to 2^exponent - 1. squareMinusTwo() works only with that default. */
	constructor(exponent: number, slots = 0, modulus?: bigint) {
		this.exponent = exponent;
		this.slots = slots;
		this.#modulus = modulus ?? (1n << BigInt(exponent)) - 1n;
		this.#isMersenne = modulus === undefined;
	}

	load(residue: Residue): void {
		this.#residue = toBigInt(residue);
	}

	read(): bigint {
		return this.#residue;
	}

	readBytes(): Uint8Array {
		return bigIntToBytes(this.#residue, Math.ceil(this.exponent / 8));
	}

	save(): Digits {
		return this.digitsOf(this.#residue);
	}

	restore(digits: Digits): void {
		this.#residue = this.#reduce(digitsToBigInt(digits));
	}

	digitsOf(residue: Residue): Digits {
		return new Int32Array(bigIntToBytes(toBigInt(residue), 4 * Math.ceil(this.exponent / 32)).buffer);
	}

	bytesOf(digits: Digits): Uint8Array {
		return bigIntToBytes(this.#reduce(digitsToBigInt(digits)), Math.ceil(this.exponent / 8));
	}

	square(count: number): void {
		for (let i = 0; i < count; i++) this.#residue = this.#reduce(this.#residue * this.#residue);
	}

	raise(bits: Uint8Array): void {
		for (const bit of bits) {
			this.square(1);
			if (bit === 1) this.#residue = this.#reduce(3n * this.#residue);
		}
	}

	squareMinusTwo(count: number, shift: number): number {
		for (let i = 0; i < count; i++) {
			shift = (shift * 2) % this.exponent;
			const two = this.#reduce(2n << BigInt(shift));
			this.#residue = this.#reduce(this.#residue * this.#residue + this.#modulus - two);
		}
		return shift;
	}

	multiply(digits: Digits): void {
		this.#residue = this.#reduce(this.#residue * digitsToBigInt(digits));
	}

	restoreProduct(digits: Digits): void {
		this.#product = digitsToBigInt(digits);
	}

	multiplyIntoProduct(): void {
		this.#product = this.#reduce(this.#residue * this.#product);
	}

	saveProduct(): Digits {
		return this.digitsOf(this.#product);
	}

	keep(slot: number): void {
		this.#slots[slot] = this.#residue;
	}

	multiplyByKept(slot: Slot, subtractedSlot: Slot = NO_SLOT): void {
		const multiplier = this.#slot(slot) - this.#slotOrZero(subtractedSlot);
		this.#residue = this.#reduce(this.#residue * (multiplier < 0n ? multiplier + this.#modulus : multiplier));
	}

	multiplyPolynomials(first: readonly Slot[], second: readonly Slot[], result: readonly Slot[]): Iterable<number> {
		const { length } = result;

		// The factors are read first, because the result may overwrite their slots.
		const a = first.map((slot) => this.#slotOrZero(slot));
		const b = second.map((slot) => this.#slotOrZero(slot));
		for (const [power, slot] of result.entries()) {
			if (slot === NO_SLOT) continue;
			let sum = 0n;
			for (const [i, coefficient] of a.entries()) sum += coefficient * (b[(power - i + length) % length] ?? 0n);
			this.#slots[slot] = this.#reduce(sum);
		}

		return ALL_IN_ONE_STEP;
	}

	multiplySlots(products: readonly Product[]): Iterable<number> {
		for (const [to, a, b] of products) this.#slots[to] = this.#reduce(this.#slot(a) * this.#slot(b));
		return ALL_IN_ONE_STEP;
	}

	sumProducts(sums: readonly Sum[]): void {
		for (const { to, products = [], plus = [], minus = [] } of sums) {
			let sum = 0n;
			for (const [a, b, c] of products) sum += this.#slot(a) * (this.#slot(b) + this.#slotOrZero(c));
			for (const slot of plus) sum += this.#slot(slot);
			for (const slot of minus) sum += this.#modulus - this.#slot(slot);
			this.#slots[to] = this.#reduce(sum);
		}
	}

	/** Returns 0, since BigInt is exact. A corrupted modulus gives 0.5, so that callers treat it as an error. */
	takeRoundOff(): number {
		return this.#isDamaged ? 0.5 : 0;
	}

	assertIntact(): void {
		if (this.#isDamaged) throw new DamagedStateError("the modulus has changed in memory");
	}

	close(): void {}

	get #isDamaged(): boolean {
		return this.#isMersenne && this.#modulus + 1n !== 1n << BigInt(this.exponent);
	}

	/**
	 * Reduces a non-negative value. Modulo 2^p - 1 that needs no division: 2^p = 1, so the bits from p upwards are added
	 * to the lower ones.
	 */
	#reduce(value: bigint): bigint {
		if (!this.#isMersenne) return value % this.#modulus;
		let reduced = value;
		while (reduced > this.#modulus) reduced = (reduced & this.#modulus) + (reduced >> BigInt(this.exponent));
		return reduced === this.#modulus ? 0n : reduced;
	}

	#slotOrZero(slot: Slot): bigint {
		return slot === NO_SLOT ? 0n : this.#slot(slot);
	}

	#slot(slot: Slot): bigint {
		const value = this.#slots[slot];
		if (value === undefined) throw new RangeError(`nothing in slot ${slot}`);
		return value;
	}
}

function toBigInt(residue: Residue): bigint {
	return typeof residue === "bigint" ? residue : bytesToBigInt(residue);
}

function digitsToBigInt(digits: Digits): bigint {
	return bytesToBigInt(new Uint8Array(digits.buffer, digits.byteOffset, digits.byteLength));
}
