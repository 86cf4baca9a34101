// Implements Squarer (squarer.ts), the engine's arithmetic modulo 2^p - 1, with BigInt. It is exact
// and slow, and simple enough to be checked by reading. It is used for small exponents, for moduli
// other than 2^p - 1, as the reference for the fast code, and as a last resort.
import { bigIntToBytes, bytesToBigInt } from "../integers/residue-bytes.ts";
import type { Digits, Product, Residue, Squarer, Sum } from "./squarer.ts";

export class BigIntSquarer implements Squarer {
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

	keep(slot: number): void {
		this.#slots[slot] = this.#residue;
	}

	multiplyByKept(slot: number, subtractedSlot?: number): void {
		const multiplier = this.#slot(slot) - (subtractedSlot === undefined ? 0n : this.#slot(subtractedSlot));
		this.#residue = this.#reduce(this.#residue * (multiplier < 0n ? multiplier + this.#modulus : multiplier));
	}

	multiplyPolynomials(
		first: readonly number[],
		second: readonly number[],
		result: readonly number[],
	): Iterable<number> {
		const coefficient = (power: number): bigint =>
			first.reduce((sum, a, i) => {
				const b = second[(power - i + result.length) % result.length] ?? -1;
				return a < 0 || b < 0 ? sum : sum + this.#slot(a) * this.#slot(b);
			}, 0n);
		// The result may overwrite slots of `first` and `second`, so all coefficients are computed
		// before any is stored.
		const sums = result.map((slot, power) => (slot < 0 ? 0n : coefficient(power)));
		for (const [power, slot] of result.entries()) if (slot >= 0) this.#slots[slot] = this.#reduce(sums[power] ?? 0n);
		return [1];
	}

	multiplySlots(products: readonly Product[]): Iterable<number> {
		for (const [to, a, b] of products) this.#slots[to] = this.#reduce(this.#slot(a) * this.#slot(b));
		return [1];
	}

	sumProducts(sums: readonly Sum[]): void {
		for (const { to, products = [], plus = [], minus = [] } of sums) {
			let sum = 0n;
			for (const [a, b, c] of products) sum += this.#slot(a) * (this.#slot(b) + (c < 0 ? 0n : this.#slot(c)));
			for (const slot of plus) sum += this.#slot(slot);
			for (const slot of minus) sum += this.#modulus - this.#slot(slot);
			this.#slots[to] = this.#reduce(sum);
		}
	}

	takeRoundOff(): number {
		return 0;
	}

	close(): void {}

	/**
	 * Reduces a non-negative value. Modulo 2^p - 1 that needs no division: 2^p = 1, so the bits from
	 * p upwards are added to the lower ones.
	 */
	#reduce(value: bigint): bigint {
		if (!this.#isMersenne) return value % this.#modulus;
		let reduced = value;
		while (reduced > this.#modulus) reduced = (reduced & this.#modulus) + (reduced >> BigInt(this.exponent));
		return reduced === this.#modulus ? 0n : reduced;
	}

	#slot(slot: number): bigint {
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
