// The first stage of Pollard's P-1 factoring of 2^p - 1 (see p-minus-1.ts). It computes h = 3^E
// modulo 2^p - 1, where E is 2p times the largest power of each prime up to the bound B1. For
// example, B1 = 10 gives E = 2p * 8 * 9 * 5 * 7. By Fermat's little theorem, a prime factor q then
// divides h - 1 if q - 1 divides E.
import { primesUpTo } from "../integers/primes.ts";
import { smallResidue } from "../integers/residue-bytes.ts";
import type { SequenceState } from "../saves/save-file.ts";
import type { Squarer } from "../squaring/squarer.ts";
import { CHECK_INTERVAL, PMinusOneStage } from "./p-minus-1-stage.ts";

interface StageOneOptions {
	readonly squarer: Squarer;
	/** The result of stageOneExponent(). */
	readonly exponentBits: string;
	readonly resume?: SequenceState | undefined;
}

/**
 * Square-and-multiply, from the highest bit of E downwards. The base 3 is small, so the squarer can
 * multiply by it at almost no cost.
 */
export class StageOne extends PMinusOneStage {
	readonly kind = "P-1";
	/** The bits of E after the first one, each as 0 or 1. */
	readonly #bits: Uint8Array;

	constructor({ squarer, exponentBits, resume }: StageOneOptions) {
		super({ squarer, iterations: exponentBits.length - 1, shift: 0, resume }, smallResidue(3, squarer.exponent));
		// The character codes of "0" and "1" differ in their lowest bit.
		this.#bits = Buffer.from(exponentBits.slice(1), "latin1").map((digit) => digit & 1);
	}

	advance(count: number): number {
		const end = Math.min(this.iteration + count, this.verified.iteration + CHECK_INTERVAL, this.iterations);
		const done = end - this.iteration;
		this.squarer.raise(this.#bits.subarray(this.iteration, end));
		this.iteration = end;
		return done;
	}
}

/** Returns E in binary. `exponent` is p. */
export function stageOneExponent(exponent: number, b1: number): string {
	return (2n * BigInt(exponent) * productUpTo(b1)).toString(2);
}

/**
 * Returns the product of the largest power of each prime up to the bound. It has about 1.44 bits
 * per unit of the bound.
 */
function productUpTo(bound: number): bigint {
	let factors: bigint[] = [];
	for (const prime of primesUpTo(bound)) {
		let power = prime;
		while (power * prime <= bound) power *= prime;
		factors.push(BigInt(power));
	}
	// A product tree: multiplying numbers of similar length in pairs is much faster than accumulating
	// one product.
	while (factors.length > 1) {
		factors = Array.from(
			{ length: Math.ceil(factors.length / 2) },
			(_, i) => (factors[2 * i] ?? 1n) * (factors[2 * i + 1] ?? 1n),
		);
	}
	return factors[0] ?? 1n;
}
