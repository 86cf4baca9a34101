// The first stage of Pollard's P-1 factoring of 2^p - 1 (see p-minus-1.ts). It computes h = 3^E modulo 2^p - 1, where E
// is 2p times the largest power of each prime up to the bound B1. For example, B1 = 10 gives E = 2p * 8 * 9 * 5 * 7. By
// Fermat's little theorem, a prime factor q then divides h - 1 if q - 1 divides E.
//
// The Gerbicz error check (sequence/gerbicz.ts) covers it, in a form for any exponent. A
// block squares L times and multiplies by 3^c, where c is the number formed by its L bits of E. So the right side of
// the equation gets the further factor 3^S, where S is the sum of the c of all blocks.
import { checksumOf, DamagedStateError } from "../checksums.ts";
import { primesUpTo } from "../integers/primes.ts";
import type { SequenceState } from "../saves/save.ts";
import { GerbiczSequence } from "../sequence/gerbicz.ts";
import type { Digits, Squarer } from "../squaring/squarer.ts";

interface StageOneOptions {
	readonly squarer: Squarer;
	/** The exponent E of 3^E in binary, as returned by stageOneExponent(). */
	readonly exponentBits: string;
	readonly resume?: SequenceState | undefined;
}

/**
 * Computes 3^E for stage 1 of P-1, by square-and-multiply from the highest bit of E down. The base 3 is small, so the
 * squarer can multiply by it at almost no cost.
 */
export class StageOne extends GerbiczSequence {
	readonly kind = "P-1";
	/** The bits of the exponent E after its leading 1, one per array element. */
	readonly #bits: Uint8Array;
	readonly #checksumOfBits: number;

	constructor({ squarer, exponentBits, resume }: StageOneOptions) {
		super({ squarer, iterations: exponentBits.length - 1, shift: 0, resume }, 3);
		this.#checksumOfBits = checksumOf("", toBits(exponentBits.slice(1)));
		this.#bits = toBits(exponentBits.slice(1));
	}

	override check(pause: () => Promise<void>): Promise<boolean> {
		// The Gerbicz check cannot detect a flipped bit of E, because both sides of its equation would use it.
		if (checksumOf("", this.#bits) !== this.#checksumOfBits) {
			throw new DamagedStateError("the exponent of P-1 has changed in memory");
		}
		return super.check(pause);
	}

	protected override square(count: number): void {
		this.squarer.raise(this.#bitsFrom(this.iteration, count));
	}

	/**
	 * Starts the Gerbicz check with product * 3^(S >> L), where L is the block length and S is #sumOfBlocks(). The low L
	 * bits of S are applied during the check's L squarings.
	 */
	protected override beginCheck(product: Digits): void {
		this.squarer.load(1n);
		this.squarer.raise(this.#sumOfBlocks().subarray(0, -this.blockLength));
		this.squarer.multiply(product);
	}

	protected override squaringsOfCheck(): (done: number, count: number) => void {
		const bits = this.#sumOfBlocks().subarray(-this.blockLength);
		return (done, count) => this.squarer.raise(bits.subarray(done, done + count));
	}

	/**
	 * Cuts the bits of E since the last check into blocks, and returns their sum S in binary, padded to at least one
	 * block.
	 */
	#sumOfBlocks(): Uint8Array {
		let sum = 0n;
		for (let start = this.verified.iteration; start < this.iteration; start += this.blockLength) {
			this.assertCountersAgree();
			sum += BigInt(`0b0${this.#bitsFrom(start, this.blockLength).join("")}`);
		}
		return toBits(sum.toString(2).padStart(this.blockLength, "0"));
	}

	/** Returns `count` bits of E, padded with zeros after its end. */
	#bitsFrom(start: number, count: number): Uint8Array {
		const bits = new Uint8Array(count);
		bits.set(this.#bits.subarray(start, start + count));
		return bits;
	}
}

function toBits(binary: string): Uint8Array {
	// The character codes of "0" and "1" differ in their lowest bit.
	return Buffer.from(binary, "latin1").map((digit) => digit & 1);
}

/** Returns, in binary, the power E to which stage 1 raises 3. `exponent` is the p of 2^p - 1. */
export function stageOneExponent(exponent: number, b1: number): string {
	return (2n * BigInt(exponent) * productUpTo(b1)).toString(2);
}

/**
 * Returns the product of the largest power of each prime up to the bound. It has about 1.44 bits per unit of the bound.
 */
function productUpTo(bound: number): bigint {
	let factors: bigint[] = [];
	for (const prime of primesUpTo(bound)) {
		let power = prime;
		while (power * prime <= bound) power *= prime;
		factors.push(BigInt(power));
	}

	// A product tree: multiplying numbers of similar length in pairs is much faster than accumulating one product.
	while (factors.length > 1) {
		factors = Array.from(
			{ length: Math.ceil(factors.length / 2) },
			(_, i) => (factors[2 * i] ?? 1n) * (factors[2 * i + 1] ?? 1n),
		);
	}

	return factors[0] ?? 1n;
}
