// The greatest common divisor (gcd), the modular inverse and the Jacobi symbol of numbers with millions of bits. P-1
// factoring needs the first two. The third is a sign that the Lucas-Lehmer test uses as an error check; it can be
// tracked along the steps of a gcd computation.
//
// Euclid's algorithm subtracts a multiple of the smaller number from the larger one until one is zero, which takes
// quadratic time. But the multiples depend almost only on the leading bits. So the half-gcd algorithm runs recursively
// on the upper halves of the numbers, records the steps in a 2x2 matrix, and applies that to the whole numbers with a
// few fast multiplications. In decimal: 87 and 38 lead to 87 - 2 * 38 = 11, and the same step is right for 8765 and
// 3821.
//
// N. Möller, On Schönhage's algorithm and subquadratic integer gcd computation (2008), gives the rule for stopping
// before a step could be wrong for the whole numbers. R. P. Brent and P. Zimmermann, An O(M(n) log n) algorithm for the
// Jacobi symbol (2010), describe a related, binary method for the symbol.
import { collectGarbage } from "../host/flags.ts";
import { A, B, JacobiSign } from "./jacobi-sign.ts";
import { bytesToBigInt } from "./residue-bytes.ts";

/** The URL of this module, for runInThread(). */
export const HALF_GCD_MODULE: string = import.meta.url;

/** Euclid's algorithm uses doubles instead of BigInts for numbers of at most this many bits. */
const DOUBLE_BITS = 50;
/**
 * For numbers of at most this many bits, the upper DOUBLE_BITS bits are reduced repeatedly. Longer numbers are split
 * into halves.
 */
const SHORT_BITS = 1000;
/** The Jacobi symbol reduces long numbers by this many leading bits at a time, which limits the memory. */
const JACOBI_STEP_BITS = 2 ** 25;
/** V8 needs several times a product's size to compute it, so longer numbers are multiplied in pieces. */
const PIECE_BITS = 2 ** 25;

/** The Jacobi symbol (value | modulus): -1, 0 or 1. The modulus is odd and positive, and the value is not negative. */
export function jacobi(value: bigint, modulus: bigint, stepBits = JACOBI_STEP_BITS): number {
	return jacobiInPlace([value % modulus, modulus], stepBits);
}

/** The Jacobi symbol (residue - 2 | 2^exponent - 1). */
export function lucasLehmerSymbol(residue: Uint8Array, exponent: number): number {
	const numbers = (): Pair => {
		const modulus = (1n << BigInt(exponent)) - 1n;
		const value = bytesToBigInt(residue) - 2n;
		return [value < 0n ? value + modulus : value, modulus];
	};
	return jacobiInPlace(numbers(), JACOBI_STEP_BITS);
}

type Pair = [a: bigint, b: bigint];

/** Computes the Jacobi symbol. It overwrites the pair, so that each step's large inputs can be garbage-collected. */
function jacobiInPlace(pair: Pair, stepBits: number): number {
	const symbol = new JacobiSign(...pair);
	const step = (): void => {
		[pair[0], pair[1]] = euclidStep([...pair, 0n, 0n], stepBits, symbol);
	};
	while (!pair.includes(0n)) step();
	return pair[0] + pair[1] === 1n ? symbol.sign : 0;
}

/** The greatest common divisor of two numbers, which must not be negative. */
export function gcd(a: bigint, b: bigint): bigint {
	const [lastA, lastB] = euclidStep([a, b, 0n, 0n], Number.POSITIVE_INFINITY);
	return lastA + lastB;
}

/** Returns 1 / value, from 0 to modulus - 1. The two numbers must be positive and coprime. */
export function inverse(value: bigint, modulus: bigint): bigint {
	return inverseFrom(euclidStep([value, modulus, 1n, 0n], Number.POSITIVE_INFINITY), modulus);
}

/** Extracts the modular inverse from the final state of Euclid's algorithm. */
export function inverseFrom([a, , u, v]: EuclidState, modulus: bigint): bigint {
	return (a === 0n ? modulus - v : u) % modulus;
}

/**
 * The state of the extended Euclidean algorithm: a = u * value and b = -v * value, modulo the modulus. It starts with
 * u = 1 and v = 0 (both 0 if no inverse is needed), and ends when a or b is zero.
 */
export type EuclidState = readonly [a: bigint, b: bigint, u: bigint, v: bigint];

/**
 * Advances Euclid's algorithm as far as `leadingBits` leading bits allow, or to the end if the numbers are no longer
 * than that.
 */
export function euclidStep([a, b, u, v]: EuclidState, leadingBits: number, symbol?: JacobiSign): EuclidState {
	const droppedBits = bitLength(a > b ? a : b) - leadingBits;
	for (;;) {
		const half = droppedBits > 0 ? reduceByUpperBits(a, b, droppedBits, true, symbol) : halfGcd(a, b, symbol);
		({ a, b } = half ?? { a, b });

		// The half-gcd can reduce the numbers no further, so follow it with one ordinary step of Euclid's algorithm.
		const step = a === 0n || b === 0n ? undefined : reduceByOneStep(a, b, 0n, symbol);
		({ a, b } = step ?? { a, b });

		for (const [m00, m01, m10, m11] of [half?.matrix ?? IDENTITY, step?.matrix ?? IDENTITY]) {
			[u, v] = [m11 * u + m01 * v, m00 * v + m10 * u];
		}
		if (droppedBits > 0 || a === 0n || b === 0n) return [a, b, u, v];
	}
}

/**
 * Records steps of Euclid's algorithm: (a, b) before them = matrix * (a, b) after them. Its entries are not negative,
 * and its determinant is 1.
 */
type Matrix = readonly [m00: bigint, m01: bigint, m10: bigint, m11: bigint];
const IDENTITY: Matrix = [1n, 0n, 0n, 1n];

/** A matrix of Euclidean steps, and the two numbers that result from them. */
interface Reduced {
	readonly matrix: Matrix;
	readonly a: bigint;
	readonly b: bigint;
}

/**
 * Runs Euclid's algorithm on two numbers of at most n bits until they have about half as many: both stay at least 2^s,
 * with s = floor(n / 2) + 1. The entries of the matrix are then at most
 * 2^(n - s), so the same steps are valid for any longer numbers that begin with a and b.
 */
function halfGcd(a: bigint, b: bigint, symbol: JacobiSign | undefined): Reduced {
	const n = bitLength(a > b ? a : b);
	const s = Math.floor(n / 2) + 1;
	if (bitLength(a < b ? a : b) <= s) return { matrix: IDENTITY, a, b };
	if (n <= DOUBLE_BITS) return halfGcdInDoubles(Number(a), Number(b), 2 ** s, symbol);

	const min = 1n << BigInt(s);
	const maxUpperBits = n <= SHORT_BITS ? DOUBLE_BITS : Math.ceil(n / 2);
	let matrix = IDENTITY;
	for (;;) {
		const largerBits = bitLength(a > b ? a : b);
		// Choose how many low bits to drop for the recursive call. At most `maxUpperBits` bits may remain, and few enough
		// that the resulting steps cannot take a or b below 2^s.
		const droppedBits = Math.max(0, 2 * s - largerBits, largerBits - maxUpperBits);
		const next = reduceByUpperBits(a, b, droppedBits, n > SHORT_BITS, symbol) ?? reduceByOneStep(a, b, min, symbol);
		if (next === undefined) return { matrix, a, b };

		({ a, b } = next);
		matrix = matrix === IDENTITY ? next.matrix : multiplyMatrices(matrix, next.matrix);
	}
}

/**
 * Computes Euclidean steps from the upper bits of a and b, and applies them to the whole numbers. Returns undefined if
 * the upper bits allow no step.
 */
function reduceByUpperBits(
	a: bigint,
	b: bigint,
	droppedBits: number,
	areLong: boolean,
	symbol: JacobiSign | undefined,
): Reduced | undefined {
	const shift = BigInt(droppedBits);
	const upper = halfGcd(a >> shift, b >> shift, symbol);
	const { matrix } = upper;
	if (matrix === IDENTITY) return undefined;
	if (!areLong) return applySteps(matrix, a, b);
	if (droppedBits > PIECE_BITS) return applyInPieces(upper, a, b, droppedBits);

	// The recursive call has already applied the matrix to the upper bits, so apply it only to the lower bits and add the
	// two parts.
	const lower = applySteps(matrix, BigInt.asUintN(droppedBits, a), BigInt.asUintN(droppedBits, b));
	return { matrix, a: (upper.a << shift) + lower.a, b: (upper.b << shift) + lower.b };
}

/** Applies the steps in `upper` to the lower bits of a and b, one piece at a time to limit memory use. */
function applyInPieces(upper: Reduced, a: bigint, b: bigint, lowerBits: number): Reduced {
	const reduced = { ...upper };
	const append = (start: number, bits: number): void => {
		const pieceOf = (value: bigint): bigint => BigInt.asUintN(bits, value >> BigInt(start));
		const piece = applySteps(upper.matrix, pieceOf(a), pieceOf(b));
		collectGarbage();
		reduced.a = (reduced.a << BigInt(bits)) + piece.a;
		reduced.b = (reduced.b << BigInt(bits)) + piece.b;
	};
	for (let end = lowerBits; end > 0; end -= PIECE_BITS) {
		const start = Math.max(0, end - PIECE_BITS);
		append(start, end - start);
		collectGarbage();
	}
	return reduced;
}

/**
 * One step: subtracts the smaller number from the larger as often as possible while leaving at least `min`. Returns
 * undefined if it cannot at all.
 */
function reduceByOneStep(a: bigint, b: bigint, min: bigint, symbol: JacobiSign | undefined): Reduced | undefined {
	if (a < min || b < min) return undefined;
	const quotient = a >= b ? (a - min) / b : (b - min) / a;
	if (quotient === 0n) return undefined;
	symbol?.subtract(a >= b ? A : B, Number(quotient & 7n));
	return applySteps(a >= b ? [1n, quotient, 0n, 1n] : [1n, 0n, quotient, 1n], a, b);
}

/** halfGcd() for small numbers, in doubles, which are exact below 2^53. */
function halfGcdInDoubles(a: number, b: number, min: number, symbol: JacobiSign | undefined): Reduced {
	let [m00, m01, m10, m11] = [1, 0, 0, 1];
	for (;;) {
		if (a >= b) {
			const quotient = Math.floor((a - min) / b);
			if (quotient === 0) break;

			a -= quotient * b;
			m01 += quotient * m00;
			m11 += quotient * m10;
			symbol?.subtract(A, quotient & 7);
		} else {
			const quotient = Math.floor((b - min) / a);
			if (quotient === 0) break;

			b -= quotient * a;
			m00 += quotient * m01;
			m10 += quotient * m11;
			symbol?.subtract(B, quotient & 7);
		}
	}

	const matrix = m01 === 0 && m10 === 0 ? IDENTITY : ([BigInt(m00), BigInt(m01), BigInt(m10), BigInt(m11)] as const);
	return { matrix, a: BigInt(a), b: BigInt(b) };
}

/** Returns (a, b) after the steps, by multiplying with the inverse of their matrix. */
function applySteps(matrix: Matrix, a: bigint, b: bigint): Reduced {
	const [m00, m01, m10, m11] = matrix;
	return { matrix, a: m11 * a - m01 * b, b: m00 * b - m10 * a };
}

function multiplyMatrices([a00, a01, a10, a11]: Matrix, [b00, b01, b10, b11]: Matrix): Matrix {
	return [a00 * b00 + a01 * b10, a00 * b01 + a01 * b11, a10 * b00 + a11 * b10, a10 * b01 + a11 * b11];
}

/** Returns the bit length, which may be one too large for a number below 2^1024 that is close to a power of 2. */
function bitLength(value: bigint): number {
	const short = Number(value);
	if (short < Number.POSITIVE_INFINITY) return short === 0 ? 0 : Math.floor(Math.log2(short)) + 1;
	const digits = value.toString(16);
	const bitsOfFirstDigit = 32 - Math.clz32(Number.parseInt(digits[0] ?? "0", 16));
	return bitsOfFirstDigit + 4 * (digits.length - 1);
}
