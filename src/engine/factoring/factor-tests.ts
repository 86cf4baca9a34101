// The table of what each kernel (a module of SIMD code) for trial factoring can do. A kernel has several "tests":
// functions that check whether candidates q divide 2^p - 1. Those for small q are faster. docs/design/arithmetic.md,
// "Trial factoring", names their methods.
import { MONTGOMERY_WORD_BITS } from "../kernel/factor-parameters.ts";
import type { FactorKernelName } from "../kernel/variants.ts";
import { MAX_FACTOR_BITS } from "../limits.ts";
import type { CreateTester } from "./candidate-tester.ts";
import { createDoubleTester } from "./double-powers.ts";
import { createDekkerTester, createIntegerTester } from "./montgomery-powers.ts";

export interface TestProperties {
	/** The name under which the kernel exports the function. */
	readonly name:
		| "testOneWord"
		| "testTwoWords"
		| "testOneDouble"
		| "testTwoDoubles"
		| "testMediumDoubles"
		| "testLongDoubles";
	/** How many integers or doubles hold one candidate factor. */
	readonly words: 1 | 2;
	/** The test accepts only q < 2^bits. */
	readonly bits: number;
	/** If set, the test accepts only q > 2^minBits, and the largest q of a call must be less than twice the smallest. */
	readonly minBits?: number;
	/**
	 * Nanoseconds on a typical machine for one modular squaring, averaged over all candidates, including those that the
	 * sieve drops before the test.
	 */
	readonly squaringNs: number;
}

interface KernelTests {
	readonly createTester: CreateTester;
	/** Ordered from fastest to slowest. */
	readonly tests: readonly TestProperties[];
}

export const KERNEL_TESTS: Readonly<Record<FactorKernelName, KernelTests>> = {
	"native-factor-512": {
		createTester: createIntegerTester,
		tests: [
			// The limit is one bit below the word size, because a remainder must still fit into a word after it is doubled.
			{ name: "testOneWord", words: 1, bits: MONTGOMERY_WORD_BITS.integers - 1, squaringNs: 0.007 },
			{ name: "testTwoWords", words: 2, bits: MAX_FACTOR_BITS, squaringNs: 0.015 },
		],
	},
	"native-factor-fma-512": withFusedMultiplyAdd(0.018),
	"native-factor-fma-256": withFusedMultiplyAdd(0.03),
	"factor-fma-256": withFusedMultiplyAdd(0.036),
	"factor-128": {
		createTester: createDekkerTester,
		tests: [
			// The limit is three bits below the word size. With the word size W, a squaring turns |x| into at most
			// 2 (x^2 / W + q / 2). That stays below 2q if q < W / 8.
			{ name: "testOneWord", words: 1, bits: MONTGOMERY_WORD_BITS.oneDouble - 3, squaringNs: 0.12 },
			{ name: "testTwoWords", words: 2, bits: MAX_FACTOR_BITS, squaringNs: 0.6 },
		],
	},
};

/** Lists the tests of an FMA kernel. `squaringNs` is the time of testTwoDoubles; the others are relative to it. */
function withFusedMultiplyAdd(squaringNs: number): KernelTests {
	return {
		createTester: createDoubleTester,
		tests: [
			{ name: "testOneDouble", words: 1, bits: 49, squaringNs: 0.28 * squaringNs },
			{ name: "testTwoDoubles", words: 2, bits: 76, minBits: 48, squaringNs },
			{ name: "testMediumDoubles", words: 2, bits: 77, minBits: 75, squaringNs: 1.04 * squaringNs },
			{ name: "testLongDoubles", words: 2, bits: MAX_FACTOR_BITS, minBits: 76, squaringNs: 1.2 * squaringNs },
		],
	};
}
