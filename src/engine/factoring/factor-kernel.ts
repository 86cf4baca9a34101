// The fast inner part of trial factoring, which trial-factoring.ts drives. Every factor of 2^p - 1
// has the form q = 2kp + 1, and q is a factor if 2^p = 1 modulo q. A kernel (WebAssembly or machine
// code) handles a run of evenly spaced k in two steps. A sieve first drops the candidates that are
// divisible by a small prime, and lists the rest in the kernel's memory. A "test" then computes 2^p
// modulo the listed candidates with SIMD. Each kernel has several tests, for candidates of
// different sizes.
//
// A test can give false positives, so each hit is verified with BigInt. Before a kernel is used,
// each of its tests must find known factors.
import { EngineError } from "../engine.ts";
import { compileKernel } from "../host/flags.ts";
import { powerOfTwo } from "../integers/primes.ts";
import {
	FACTOR_GROUP_SIZE as GROUP_SIZE,
	FACTOR_VARIANTS,
	FACTOR_WORD_BITS,
	type FactorKernelName,
	isNative,
} from "../kernel/variants.ts";
import { type KernelChoice, MAX_FACTOR_BITS } from "../limits.ts";
import { openNativeLibrary } from "../native/native-library.ts";
import type { CandidateTester, TestFunction } from "./candidate-tester.ts";
import { createDoubleTester } from "./double-powers.ts";
import { createDekkerTester, createIntegerTester } from "./montgomery-powers.ts";

/** A function of a kernel that tests whether 2^p = 1 modulo q, with its limits and its speed. */
export interface FactorTest {
	readonly tester: CandidateTester;
	readonly name: "testOneWord" | "testTwoWords" | "testOneDouble" | "testTwoDoubles" | "testLongDoubles";
	/** It accepts only q < 2^bits. */
	readonly bits: number;
	/**
	 * If this is set, it accepts only q > 2^minBits, and the largest q of a call must be less than
	 * twice the smallest.
	 */
	readonly minBits?: number;
	/**
	 * Nanoseconds on a typical machine for one modular squaring, averaged over all k, including those
	 * that the sieve drops.
	 */
	readonly squaringNs: number;
}

/** The tests with fused multiply-add. squaringNs is the time of testTwoDoubles. */
function testsWithDoubles(squaringNs: number): readonly Omit<FactorTest, "tester">[] {
	return [
		{ name: "testOneDouble", bits: 49, squaringNs: 0.28 * squaringNs },
		{ name: "testTwoDoubles", bits: 75, minBits: 48, squaringNs },
		{ name: "testLongDoubles", bits: MAX_FACTOR_BITS, minBits: 74, squaringNs: 1.12 * squaringNs },
	];
}

/**
 * The tests of each kernel, the fastest first. Section 11 of docs/ARITHMETIC.md derives the limits
 * of those named after doubles.
 */
const TESTS: Readonly<Record<FactorKernelName, readonly Omit<FactorTest, "tester">[]>> = {
	"native-factor-512": [
		// x < q is doubled, and must still fit into a word.
		{ name: "testOneWord", bits: FACTOR_WORD_BITS.native - 1, squaringNs: 0.007 },
		{ name: "testTwoWords", bits: MAX_FACTOR_BITS, squaringNs: 0.015 },
	],
	"native-factor-fma-512": testsWithDoubles(0.018),
	"native-factor-fma-256": testsWithDoubles(0.03),
	"factor-fma-256": testsWithDoubles(0.036),
	"factor-128": [
		// With the word size W, a squaring turns |x| into at most 2 (x^2 / W + q / 2). That stays below
		// 2q if q < W / 8.
		{ name: "testOneWord", bits: FACTOR_WORD_BITS.singleDouble - 3, squaringNs: 0.12 },
		{ name: "testTwoWords", bits: MAX_FACTOR_BITS, squaringNs: 0.6 },
	],
};
/**
 * The sieve uses up to this many odd primes for a segment of the maximum length. Before a fast
 * test, more would take longer than the tests that they save. Before a slower one it uses all that
 * it has.
 */
const SIEVE_PRIMES = { beforeFastTest: 9_000, all: 16_384 } as const;
const MAX_FAST_SQUARING_NS = 0.015;

interface KernelExports extends Record<FactorTest["name"], TestFunction> {
	readonly memory: WebAssembly.Memory & { grow(pages: number): number };
	readonly LIST: WebAssembly.Global;
	makePrimes(): void;
	setExponent(p: number, modulus: number, primes: number): void;
	sieve(kClass: number, first: bigint, length: number): number;
}

const PAGE_BYTES = 65_536;
/** The maximum number of candidates that the sieve processes at once. */
export const MAX_SEGMENT_LENGTH = 262_144;
/** See Candidates. */
const LIST_OFFSET = 2 ** 52;

export function candidateFor(k: bigint, exponent: number): bigint {
	return 2n * k * BigInt(exponent) + 1n;
}

/**
 * Searches one "segment": the values k = kClass + modulus * (first + j) for 0 <= j < length.
 * Returns the k of a factor, or undefined.
 */
export type Finder = (kClass: number, first: number) => bigint | undefined;

export class FactorKernel {
	readonly name: FactorKernelName;
	readonly tests: readonly FactorTest[];
	readonly #wasm: KernelExports;
	readonly #doubles: Float64Array;

	/** Throws EngineError if the kernel was not built or does not work on this machine. */
	constructor(name: FactorKernelName) {
		this.name = name;
		// The machine code contains only the tests. Its candidates come from the sieve of a WebAssembly
		// kernel.
		this.#wasm = instantiate(isNative(name) ? "factor-fma-256" : name);
		const { memory } = this.#wasm;
		// Growing the memory invalidates existing views, so it is grown before they are created.
		const page = memory.grow(1) * PAGE_BYTES;
		this.#doubles = new Float64Array(memory.buffer);
		const parameters = new Float64Array(memory.buffer, page);
		const createMontgomeryTester = isNative(name) ? createIntegerTester : createDekkerTester;
		this.tests = TESTS[name].map((test) => {
			const create = test.name.includes("Double") ? createDoubleTester : createMontgomeryTester;
			return { ...test, tester: create(this.#testFunction(test.name), test.name.startsWith("testOne"), parameters) };
		});
		this.#wasm.makePrimes();
		if (!this.tests.every((test) => this.#passesSelfTest(test)))
			throw new EngineError(`${name}: its results in the self-test were wrong`);
	}

	#testFunction(test: FactorTest["name"]): TestFunction {
		if (!isNative(this.name)) return this.#wasm[test];
		const library = openNativeLibrary(this.name);
		if ("reason" in library) throw new EngineError(`${this.name}: ${library.reason}`);
		// The machine code works in the WebAssembly kernel's memory, but needs absolute addresses.
		const base = library.addressOf(this.#wasm.memory.buffer);
		const entry = Reflect.get(library.entries, test);
		return (parameters, list, count) => void entry(base, base + BigInt(parameters), base + BigInt(list), count);
	}

	/**
	 * Returns the fastest test for candidates below 2^bits, if any. Some tests are ruled out if the
	 * largest candidate may be twice the smallest.
	 */
	testFor(bits: number, spansFactorOfTwo = false): FactorTest | undefined {
		// minBits needs no check: the ranges of the tests overlap, so candidates that are too large for
		// one test are large enough for the next.
		return this.tests.find((test) => bits <= test.bits && !(spansFactorOfTwo && test.minBits !== undefined));
	}

	/**
	 * Prepares the search for one exponent and segment length. The returned function is valid until
	 * the next call of this method.
	 */
	createFinder(
		{ exponent, modulus, length }: { exponent: number; modulus: number; length: number },
		test: FactorTest,
	): Finder {
		const primes = test.squaringNs <= MAX_FAST_SQUARING_NS ? SIEVE_PRIMES.beforeFastTest : SIEVE_PRIMES.all;
		this.#wasm.setExponent(exponent, modulus, Math.ceil((primes * length) / MAX_SEGMENT_LENGTH));
		const { tester } = test;
		tester.setExponent(exponent);
		const list = this.#wasm.LIST.value;
		const factor = (k: bigint): bigint => candidateFor(k, exponent);
		return (kClass, first) => {
			const kAt = (j: number): bigint => BigInt(kClass) + BigInt(modulus) * BigInt(first + j);
			const count = this.#wasm.sieve(kClass, BigInt(first), length);
			const distance = factor(kAt(1)) - factor(kAt(0));
			tester.setCandidates({ first: factor(kAt(0)), distance, last: factor(kAt(length - 1)) });
			if (!tester.mayContainFactor(list, count)) return undefined;
			// A hit is rare. Narrow it down to a group, and check that group's candidates with BigInt.
			for (let from = 0; from < count; from += GROUP_SIZE) {
				const group = list + from * Float64Array.BYTES_PER_ELEMENT;
				if (!tester.mayContainFactor(group, GROUP_SIZE)) continue;
				const start = group / Float64Array.BYTES_PER_ELEMENT;
				const ks = Array.from(this.#doubles.subarray(start, start + GROUP_SIZE), (listed) => kAt(listed - LIST_OFFSET));
				const k = ks.find((candidateK) => candidateK > 0n && powerOfTwo(exponent, factor(candidateK)) === 1n);
				if (k !== undefined) return k;
			}
			return undefined;
		};
	}

	/**
	 * For self-tests: whether the test reports a hit in a group that has the known factor at this
	 * index. With index -1, the group does not contain it.
	 */
	detects({ factor, exponent }: KnownFactor, { tester }: FactorTest, index: number, distance = 2n): boolean {
		const list = this.#wasm.LIST.value;
		for (let j = 0; j < GROUP_SIZE; j++) this.#doubles[list / Float64Array.BYTES_PER_ELEMENT + j] = LIST_OFFSET + j;
		tester.setExponent(exponent);
		const first = factor - distance * BigInt(index);
		tester.setCandidates({ first, distance, last: first + distance * BigInt(GROUP_SIZE - 1) });
		return tester.mayContainFactor(list, GROUP_SIZE);
	}

	#passesSelfTest(test: FactorTest): boolean {
		const { bits, minBits = 0 } = test;
		const inRange = KNOWN_FACTORS.filter(({ factor }) => factor > 2 ** minBits && factor < 2 ** bits);
		const indices = Array.from({ length: GROUP_SIZE + 1 }, (_, i) => i - 1);
		const isCorrect = (known: KnownFactor) => indices.every((index) => this.detects(known, test, index) === index >= 0);
		return inRange.length > 0 && inRange.every(isCorrect);
	}
}

/** An odd factor of 2^exponent - 1. Neither number needs to be prime. */
interface KnownFactor {
	readonly factor: bigint;
	readonly exponent: number;
}

/**
 * Factors of 2^n - 1 for n = 101, 71, 79 and 109. They also divide 2^m - 1 for every multiple m of
 * n.
 */
const KNOWN_FACTORS: readonly KnownFactor[] = [
	{ factor: 7_432_339_208_719n, exponent: 101 * 21_000_011 },
	{ factor: 48_544_121n * 212_885_833n, exponent: 71 * 30_000_001 },
	{ factor: 202_029_703n * 1_113_491_139_767n, exponent: 79 * 27_000_007 },
	{ factor: 870_035_986_098_720_987_332_873n, exponent: 109 * 19_000_013 },
];

function instantiate(name: FactorKernelName): KernelExports {
	try {
		return new WebAssembly.Instance(compileKernel(name), {}).exports as unknown as KernelExports;
	} catch (error) {
		throw new EngineError(`the factoring kernel is missing (${String(error)}): run npm run build`);
	}
}

/**
 * Returns the fastest kernel that works here, optionally without fused multiply-add. If the user
 * chose a squaring kernel, it uses machine code only if that does, and with vectors no wider.
 * Throws EngineError if there is none.
 */
export function loadFactorKernel({
	choice = "auto",
	fused = true,
}: { choice?: KernelChoice; fused?: boolean } = {}): FactorKernel {
	const isAllowed = (name: string): boolean =>
		!isNative(name) || !(choice.startsWith("wasm") || (choice === "native-256" && name.endsWith("512")));
	const names = FACTOR_VARIANTS.filter(({ name, fusedMultiplyAdd }) => isAllowed(name) && (fused || !fusedMultiplyAdd));
	const reasons: string[] = [];
	for (const { name } of names) {
		try {
			return new FactorKernel(name);
		} catch (error) {
			if (!(error instanceof EngineError)) throw error;
			reasons.push(error.message);
		}
	}
	throw new EngineError(reasons.join("; "));
}
