// The limits of what the engine accepts. The commands check their options against them. The engine works on numbers
// 2^p - 1; for an odd prime p, their factors all have the form 2kp + 1. It squares modulo 2^p - 1 with a fast Fourier
// transform, for which it cuts a number into "words".
import { powerOfTwo } from "./integers/primes.ts";

/** Re-exported so that commands can check that a test's exponent is prime. */
export { isPrime } from "./integers/primes.ts";

/**
 * The processor's kernels (implementations of squaring) that a user can choose. auto: picks a fast one that passes the
 * self-test. native: machine code.
 */
export const PROCESSOR_KERNELS = [
	"auto",
	"native",
	"native-512",
	"native-256",
	"wasm-fma-256",
	"wasm-fma-128",
	"wasm-128",
] as const;
/** A graphics card has a kernel for each number format (gpu/formats). */
export const CARD_KERNELS = { doubles: "opencl-doubles", "fixed-point": "opencl-fixed" } as const;
export const KERNEL_CHOICES = [...PROCESSOR_KERNELS, ...Object.values(CARD_KERNELS)] as const;

export type KernelChoice = (typeof KERNEL_CHOICES)[number];

export function isCardKernel(kernel: string): boolean {
	return Object.values<string>(CARD_KERNELS).includes(kernel);
}

/** A card's kernel leaves the processor's open. */
export function processorKernel(choice: KernelChoice): KernelChoice {
	return isCardKernel(choice) ? "auto" : choice;
}

/** Smaller exponents use BigInt, which is just as fast: a transform's words would be too short to hold a carry. */
export const MIN_TRANSFORM_EXPONENT = 600;
/**
 * The largest testable exponent. The range includes the numbers of 100 million digits, whose exponents begin at
 * 332,192,807. The product of two residues must stay below V8's limit of 2^30 bits for a BigInt.
 */
export const MAX_TRANSFORM_EXPONENT = 400_000_000;

/** The exponents for which a graphics card has a transform (gpu/shapes.ts). A card with low limits has fewer. */
export const CARD_EXPONENTS = { min: 552_960, max: MAX_TRANSFORM_EXPONENT } as const;

/**
 * Exponents up to this one can be tested side by side, one in each SIMD lane. It is about the largest with a transform
 * of 16K words. In machine code, eight lanes typically gain 10 to 25 % up to 8K words and almost nothing from 14K words
 * on; in WebAssembly, four lanes gain 10 % up to 32K words.
 */
export const MAX_LANE_EXPONENT = 339_000;
/** Up to this exponent, a test needs less than a second of CPU time on a typical machine. */
export const MAX_BRIEF_EXPONENT = 100_000;

/** The largest exponent for trial factoring. 2p then fits into 32 bits. */
export const MAX_FACTORED_EXPONENT = 2 ** 31 - 1;
/**
 * The maximum size of a factor. The kernels hold it in two doubles, and need some of their bits for intermediate
 * results.
 */
export const MAX_FACTOR_BITS = 85;
/** The size limit for the k of a candidate factor 2kp + 1. It is held in a double, which is exact up to 2^53. */
export const MAX_K_BITS = 53;

/**
 * Whether trial factoring up to 2^bits would need a k above 2^MAX_K_BITS. The search never goes beyond the square root
 * of 2^p - 1.
 */
export function needsLargerK(exponent: number, bits: number): boolean {
	return Math.min(bits, exponent / 2) - Math.log2(2 * exponent) > MAX_K_BITS;
}

/**
 * The maximum for the bound B1 of Pollard's P-1 method. The product of the largest power of each prime up to it has 144
 * million bits.
 */
export const MAX_B1 = 10 ** 8;
/** The maximum for B2, the bound of P-1's stage 2. Positions in that range are doubles, exact up to 2^53. */
export const MAX_B2 = 10 ** 15;
/**
 * The cap on P-1's bound B2 when it comes from a rule of thumb or a recommendation, neither of which considers the
 * available memory. Changing the cap would orphan stage 2 saves, whose file names include B2.
 */
export const MAX_SUGGESTED_B2 = 10 ** 9;
/**
 * The minimum B1 if there is a second stage, because that stage skips the primes that divide its step size, which go up
 * to 11.
 */
export const MIN_B1_WITH_B2 = 11;

/** The length of the hex MD5 that GIMPS's server puts before the start value of a certification. */
export const MD5_DIGITS = 32;

/**
 * Returns what is wrong with these bounds of P-1, or undefined if they are valid. A B2 up to B1 means that there is no
 * second stage.
 */
export function problemWithBounds({ b1, b2 }: { readonly b1: number; readonly b2: number }): string | undefined {
	if (!Number.isInteger(b1) || b1 < 2 || b1 > MAX_B1) return `B1 must be a whole number from 2 to ${MAX_B1}`;
	if (b2 <= b1) return undefined;
	if (!Number.isInteger(b2) || b2 > MAX_B2) return `B2 must be a whole number up to ${MAX_B2}`;
	return b1 < MIN_B1_WITH_B2 ? `B1 must be at least ${MIN_B1_WITH_B2} when B2 is set` : undefined;
}

/**
 * The maximum length of a number's name, such as M29/233, in a proof header. It bounds the cost of handling known
 * factors.
 */
export const MAX_NUMBER_NAME_LENGTH = 2_047;

/** GIMPS's name for 2^exponent - 1 or its cofactor, as in M127 and M29/233/1103. */
export function numberName(exponent: number, knownFactors: readonly string[] = []): string {
	return [`M${exponent}`, ...knownFactors].join("/");
}

/** Returns why these factors leave no cofactor of 2^exponent - 1 to test, or undefined if they do. */
export function problemWithFactors(exponent: number, knownFactors: readonly string[]): string | undefined {
	if (numberName(exponent, knownFactors).length > MAX_NUMBER_NAME_LENGTH) {
		return `its factors are longer than the ${MAX_NUMBER_NAME_LENGTH} characters allowed in a proof header`;
	}

	const divides = (divisor: bigint): boolean => powerOfTwo(exponent, divisor) === 1n;
	let product = 1n;
	for (const factor of knownFactors) {
		if (!/^[1-9]\d*$/.test(factor) || !divides(BigInt(factor))) return `"${factor}" is not a factor of M${exponent}`;
		product *= BigInt(factor);
		if (!divides(product)) return `the factor ${factor} repeats an earlier one`;
	}

	return product.toString(2).length === exponent ? `M${exponent} has no other factors` : undefined;
}

/** The number of squarings after which a test has its verdict. */
export function fullTestIterations(exponent: number, kind: "LL" | "PRP"): number {
	if (kind === "LL") return exponent - 2;
	if (kind === "PRP") return exponent;
	// Every test and verdict passes through here, so throwing keeps an unknown kind from being reported as composite.
	throw new TypeError(`unknown kind of test: ${String(kind satisfies never)}`);
}
