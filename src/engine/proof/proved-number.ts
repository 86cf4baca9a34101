// Parses and validates the NUMBER line of a proof file: the number N = k * 2^n + c whose probable-prime test the file
// proves. Examples are M127 (2^127 - 1), F14 (2^(2^14) + 1) and 27*2^1002+1. Known factors may follow, as in
// (M947)/295130657; the test is then about N divided by them.
import { powerOfTwo } from "../integers/primes.ts";
import { MAX_NUMBER_NAME_LENGTH, MAX_TRANSFORM_EXPONENT } from "../limits.ts";

/** Why a file is not a proof that can be verified. The message is for the user. */
export class InvalidProofError extends Error {
	override readonly name = "InvalidProofError";
}

/** The size limit for numbers not of the form 2^n - 1. They are squared with BigInt, which is slow for long numbers. */
const MAX_BIGINT_BITS = 100_000;
const MAX_COEFFICIENT = 2 ** 31;
/** Matches k*2^n+c followed by any known factors, each after a slash. */
const FORMULA = /^\(?(?:(\d+)\*)?2\^(\d+)([+-]\d+)\)?((?:\/\d+)*)$/;

export class ProvedNumber {
	readonly text: string;
	readonly k: number;
	readonly n: number;
	readonly c: number;
	/** The product of the known factors. */
	readonly factors: bigint;

	/** Throws InvalidProofError if the text is not such a number, or if the number is too large. */
	constructor(text: string) {
		const excerpt = text.slice(0, 40);
		const formula = text.replace(/^\(?M(\d+)/, "2^$1-1").replace(/^\(?F(\d+)/, (_, m) => `2^${2 ** Number(m)}+1`);
		const match = text.length > MAX_NUMBER_NAME_LENGTH ? null : FORMULA.exec(formula);
		if (match === null) throw new InvalidProofError(`its number ${excerpt} has an unknown form`);

		const [, k = 1, n, c, factors = ""] = match;
		this.text = text;
		this.k = Number(k);
		this.n = Number(n);
		this.c = Number(c);

		const knownFactors = factors.split("/").slice(1);
		this.factors = knownFactors.reduce((product, factor) => product * BigInt(factor), 1n);

		if (this.n < 2 || this.n > MAX_TRANSFORM_EXPONENT) {
			throw new InvalidProofError(`its exponent ${this.n} is not between 2 and ${MAX_TRANSFORM_EXPONENT}`);
		}

		const largest = Math.max(this.k, Math.abs(this.c));
		if (this.k === 0 || this.c === 0 || largest > MAX_COEFFICIENT || this.n <= Math.log2(Math.abs(this.c))) {
			throw new InvalidProofError(`its number ${excerpt} has coefficients out of bounds`);
		}

		if (!this.isMersenne && this.n > MAX_BIGINT_BITS) {
			throw new InvalidProofError(
				`numbers other than 2^p - 1 are checked up to ${MAX_BIGINT_BITS} bits, and ${excerpt} has more`,
			);
		}

		if (this.factors < 1n || this.modulo(this.factors) !== 0n || this.factors.toString(2).length >= this.n) {
			throw new InvalidProofError("its known factors do not divide its number, or are too large");
		}
	}

	get isMersenne(): boolean {
		return this.k === 1 && this.c === -1;
	}

	get residueBytes(): number {
		return Math.ceil((this.n + Math.ceil(Math.log2(this.k))) / 8);
	}

	/** The number k * 2^n + c, without dividing out its known factors. */
	get modulus(): bigint {
		return (BigInt(this.k) << BigInt(this.n)) + BigInt(this.c);
	}

	/** Returns k * 2^n + c modulo a small divisor. */
	modulo(divisor: bigint): bigint {
		const remainder = (BigInt(this.k) * powerOfTwo(this.n, divisor) + BigInt(this.c)) % divisor;
		return remainder < 0n ? remainder + divisor : remainder;
	}
}
