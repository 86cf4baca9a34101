// Derives from the final value of a probable-prime test whether the number is a probable prime. The caller has checked
// that value; this file interprets it.
//
// The number is N = k * 2^n + c, and its test ends with final = base^(N - c) modulo N. If N is prime, Fermat's little
// theorem gives final * base^c = base. For N = 2^p - 1 and base 3, that means final = 9. If factors of N are known,
// with the product f, the number under test is N' = N / f, and the equation is final * base^c = base^f modulo N'.
//
// Residues stay bytes where possible: at record size, BigInts would double the memory of a check.
import type { ProofVerdict } from "../engine.ts";
import type { Pause } from "../host/thread-task.ts";
import { primesUpTo } from "../integers/primes.ts";
import { bigIntToBytes, bytesToBigInt } from "../integers/residue-bytes.ts";
import { res64 } from "../sequence/residue-result.ts";
import type { Residue, Squarer } from "../squaring/squarer.ts";
import { loadPower, multiplyBy } from "./powers.ts";
import type { ProofHeader } from "./proof-file.ts";
import { InvalidProofError, type ProvedNumber } from "./proved-number.ts";

/** What the final value says about the number, and why the proof is invalid, if it is. */
export type Outcome = Pick<ProofVerdict, "prime" | "res64" | "residueType" | "refusal">;

/** GIMPS's codes for what a result reports: base^(N - 1), `final` itself, or base^(N - 1) with known factors. */
export const RESIDUE_TYPE = { fermat: 1, final: 3, cofactor: 5 } as const;

interface VerdictOptions {
	/** Does the arithmetic modulo the tested number. */
	readonly squarer: Squarer;
	readonly pause: Pause;
	/** Whether this process built the proof. If so, the check for the attack described at rootsExponent() is skipped. */
	readonly isOwn: boolean;
}

export async function fermatVerdict(
	{ number, base }: Pick<ProofHeader, "number" | "base">,
	final: Uint8Array,
	{ squarer, pause, isOwn }: VerdictOptions,
): Promise<Outcome> {
	const powerOf = async (value: Residue, exponent: bigint): Promise<Uint8Array> => {
		await loadPower(squarer, value, exponent, pause);
		return squarer.readBytes();
	};

	// Check final * base^c = base^f, where f is the product of the known factors. Both sides are divided by the smaller
	// power of the base, so that no exponent is negative.
	const c = BigInt(number.c);
	const smaller = c < number.factors ? c : number.factors;
	const right = await powerOf(BigInt(base), number.factors - smaller);
	await loadPower(squarer, BigInt(base), c - smaller, pause);
	multiplyBy(squarer, final);

	const left = squarer.readBytes();
	const prime = areCongruent(left, right, number, squarer);
	const claim = { prime, ...reportedResidue(number, base, final) };
	if (prime || isOwn) return { ...claim, refusal: null };

	const roots = rootsExponent(number);
	const hidesPrime = areCongruent(await powerOf(left, roots), await powerOf(right, roots), number, squarer);
	return { ...claim, refusal: hidesPrime ? "its residue is that of a prime, hidden by a root of unity" : null };
}

/**
 * Whether x = y modulo N / f, where f is the product of the known factors. That is the same as x f = y f modulo N. It
 * may overwrite the squarer's value.
 */
export function areCongruent(x: Uint8Array, y: Uint8Array, { factors }: ProvedNumber, squarer: Squarer): boolean {
	const timesFactors = (value: Uint8Array): Uint8Array => {
		if (factors === 1n) return value;
		squarer.load(value);
		multiplyBy(squarer, factors);
		return squarer.readBytes();
	};
	return Buffer.compare(timesFactors(x), timesFactors(y)) === 0;
}

/** The res64 that GIMPS reports for N = k * 2^n + c: from base^(N - 1) if c is 1 or -1, and otherwise from `final`. */
function reportedResidue(
	number: ProvedNumber,
	base: number,
	final: Uint8Array,
): Pick<Outcome, "res64" | "residueType"> {
	const { c, factors } = number;
	const residueType = factors === 1n ? RESIDUE_TYPE.fermat : RESIDUE_TYPE.cofactor;
	if (c === 1) return { res64: res64(final), residueType };
	if (c !== -1) return { res64: res64(final), residueType: RESIDUE_TYPE.final };

	// Divides by base^2 modulo N, by choosing t so that final + t * N is divisible by it. The lowest 64 bits of the
	// quotient depend only on that sum modulo base^2 * 2^64.
	const divisor = BigInt(base) ** 2n;
	const range = divisor << 64n;
	const rest = remainder(final, range);
	const t = ((divisor - (rest % divisor)) * modularInverse(number.modulo(divisor), divisor)) % divisor;
	const quotient = ((rest + t * number.modulo(range)) % range) / divisor;
	return { res64: res64(bigIntToBytes(quotient, 8)), residueType };
}

const PIECE_BYTES = 1_024;

function remainder(bytes: Uint8Array, divisor: bigint): bigint {
	let rest = 0n;
	for (let end = bytes.length; end > 0; end -= PIECE_BYTES) {
		const piece = bytes.subarray(Math.max(0, end - PIECE_BYTES), end);
		rest = ((rest << BigInt(8 * piece.length)) | bytesToBigInt(piece)) % divisor;
	}
	return rest;
}

/** The x with value * x = 1 modulo `modulus`, by the extended Euclidean algorithm. */
function modularInverse(value: bigint, modulus: bigint): bigint {
	if (value === 0n) throw new InvalidProofError("its base has a factor of its number");
	return value === 1n ? 1n : (1n + modulus * (value - modularInverse(modulus % value, value))) / value;
}

/**
 * The largest prime that rootsExponent() considers. Forging a proof with a root of unity of a larger prime order takes
 * more than this many attempts on average. smallPowerOfTwo() requires a limit below 2^26.
 */
const MAX_ROOT_PRIME = 2 ** 20;
const MAX_PRIME_POWER = 2n ** 64n;

/**
 * Returns the exponent used to detect a forged "composite" result. A cheater could make a prime look composite by
 * multiplying the final residue by a "root of unity", a number z with z^r = 1. The proof would still pass with
 * probability 1 / r. If the number under test N' is prime, the least such r divides N' - 1. The exponent is the product
 * of the highest powers of small primes that divide N' - 1, so raising a residue to it removes any z with a small r.
 */
function rootsExponent(number: ProvedNumber): bigint {
	const { k, n, c, factors } = number;

	/**
	 * Whether d divides N / f - 1, where f is the product of the known factors. That holds exactly if N = f modulo d f.
	 */
	const dividesOneLess = (d: bigint): boolean => number.modulo(d * factors) === factors;
	let product = 1n;
	for (const prime of primesUpTo(MAX_ROOT_PRIME)) {
		const factor = BigInt(prime);
		// If the prime divides N' - 1, it also divides N - f, where f = N / N'. That is quick to test, and excludes most
		// primes.
		const nMinusF = (k % prime) * smallPowerOfTwo(n, prime) + c - Number(factors % factor);
		if (nMinusF % prime !== 0) continue;
		for (let power = factor; power < MAX_PRIME_POWER && dividesOneLess(power); power *= factor) product *= factor;
	}

	return product;
}

/** 2^n modulo a prime below 2^26. */
function smallPowerOfTwo(n: number, prime: number): number {
	if (n < 50) return 2 ** n % prime;
	const root = smallPowerOfTwo(Math.floor(n / 2), prime);
	return (root * root * (n % 2 === 0 ? 1 : 2)) % prime;
}
