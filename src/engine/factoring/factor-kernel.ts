// The fast inner part of trial factoring, which trial-factoring.ts drives. Every factor of 2^p - 1 has the form
// q = 2kp + 1, and q is a factor if 2^p = 1 modulo q. A kernel (WebAssembly or machine code) handles a run of evenly
// spaced k in two steps. A sieve first drops the candidates that are divisible by a small prime, and lists the rest in
// the kernel's memory. A "test" then computes 2^p modulo the listed candidates with SIMD. Each kernel has several
// tests, for candidates of different sizes.
//
// A test can give false positives, so each hit is verified with BigInt. Before a kernel is used, each of its tests must
// find known factors.
import { EngineError } from "../engine.ts";
import { compileKernel } from "../host/flags.ts";
import { powerOfTwo } from "../integers/primes.ts";
import { GROUP_SIZE, LIST_OFFSET } from "../kernel/factor-parameters.ts";
import { FACTOR_VARIANTS, type FactorKernelName, isNative } from "../kernel/variants.ts";
import type { KernelChoice } from "../limits.ts";
import { openNativeLibrary } from "../native/native-library.ts";
import type { CandidateTester, TestFunction } from "./candidate-tester.ts";
import { KERNEL_TESTS, type TestProperties } from "./factor-tests.ts";

/** One of a kernel's divisibility tests, together with the driver that calls it. */
export interface FactorTest extends TestProperties {
	readonly tester: CandidateTester;
}

/**
 * How many odd primes sieve a segment of the maximum length. Fast tests use fewer, because further sieving would cost
 * more than testing the candidates that it removes.
 */
const SIEVE_PRIMES = { beforeFastTest: 9_000, all: 16_384 } as const;
const MAX_FAST_SQUARING_NS = 0.015;

/** A factoring kernel's exports: its divisibility tests and its sieve (kernels/assembly/factor-sieve.ts). */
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

export function candidateFor(k: bigint, exponent: number): bigint {
	return 2n * k * BigInt(exponent) + 1n;
}

/**
 * Searches one "segment" of a residue class: k = kClass + modulus * (first + j) for 0 <= j < length. Returns the k of a
 * factor, or undefined.
 */
export type Finder = (kClass: number, first: number) => bigint | undefined;

export class FactorKernel {
	readonly name: FactorKernelName;
	readonly tests: readonly FactorTest[];
	readonly #wasm: KernelExports;
	/** The sieve's output: LIST_OFFSET + j for each remaining candidate. */
	readonly #list: Float64Array;

	/** Throws EngineError if the kernel was not built or does not work on this machine. */
	constructor(name: FactorKernelName) {
		this.name = name;
		// A native kernel has no sieve, so it borrows the sieve of a WebAssembly kernel.
		this.#wasm = instantiate(isNative(name) ? "factor-fma-256" : name);
		const { memory } = this.#wasm;

		// Growing the memory invalidates existing views, so it is grown before they are created.
		const page = memory.grow(1) * PAGE_BYTES;
		this.#list = new Float64Array(memory.buffer, this.#wasm.LIST.value);

		const parameters = new Float64Array(memory.buffer, page);
		const { tests, createTester } = KERNEL_TESTS[name];
		this.tests = tests.map((test) => ({
			...test,
			tester: createTester(this.#testFunction(test.name), test.words, parameters),
		}));
		this.#wasm.makePrimes();

		if (!this.tests.every((test) => this.#passesSelfTest(test))) {
			throw new EngineError(`${name}: failed the self-test`);
		}
	}

	#testFunction(test: FactorTest["name"]): TestFunction {
		if (!isNative(this.name)) return this.#wasm[test];
		const library = openNativeLibrary(this.name);
		if ("reason" in library) throw new EngineError(`${this.name}: ${library.reason}`);

		// The machine code works in the WebAssembly kernel's memory, but needs absolute addresses.
		const base = library.ffi.addressOf(this.#wasm.memory.buffer);
		const entry = Reflect.get(library.entries, test);
		return (parameters, list, count) => {
			entry(base, base + BigInt(parameters), base + BigInt(list), count);
		};
	}

	/**
	 * Returns the fastest test for candidates below 2^bits, if any. A test that has a lower limit, `minBits`, also needs
	 * the largest candidate of a call to be less than twice the smallest.
	 */
	testFor(bits: number, spansFactorOfTwo = false): FactorTest | undefined {
		// minBits needs no check: the ranges of the tests overlap, so candidates that are too large for one test are large
		// enough for the next.
		return this.tests.find((test) => bits <= test.bits && !(spansFactorOfTwo && test.minBits !== undefined));
	}

	/**
	 * Prepares the search for one exponent and segment length. The returned function is valid until the next call of this
	 * method.
	 */
	createFinder(
		{ exponent, modulus, length }: { exponent: number; modulus: number; length: number },
		test: FactorTest,
	): Finder {
		const primes = test.squaringNs <= MAX_FAST_SQUARING_NS ? SIEVE_PRIMES.beforeFastTest : SIEVE_PRIMES.all;
		this.#wasm.setExponent(exponent, modulus, Math.ceil((primes * length) / MAX_SEGMENT_LENGTH));

		const { tester } = test;
		tester.setExponent(exponent);

		const factor = (k: bigint): bigint => candidateFor(k, exponent);
		return (kClass, first) => {
			const kAt = (j: number): bigint => BigInt(kClass) + BigInt(modulus) * BigInt(first + j);
			const count = this.#wasm.sieve(kClass, BigInt(first), length);
			const distance = factor(kAt(1)) - factor(kAt(0));
			tester.setCandidates({ first: factor(kAt(0)), distance, last: factor(kAt(length - 1)) });
			if (!tester.mayContainFactor(this.#list.byteOffset, count)) return undefined;

			for (const j of this.#narrowDown(tester, count)) {
				const k = kAt(j);
				if (k > 0n && powerOfTwo(exponent, factor(k)) === 1n) return k;
			}

			return undefined;
		};
	}

	/**
	 * Locates a possible factor: retests the sieved candidates in small groups, and yields the index j of every candidate
	 * in a group that tests positive.
	 */
	*#narrowDown(tester: CandidateTester, count: number): Generator<number> {
		for (let start = 0; start < count; start += GROUP_SIZE) {
			const group = this.#list.subarray(start, start + GROUP_SIZE);
			if (!tester.mayContainFactor(group.byteOffset, GROUP_SIZE)) continue;
			yield* group.map((entry) => entry - LIST_OFFSET);
		}
	}

	/**
	 * For self-tests: runs a divisibility test on a group of candidates with a known factor at `index`, and returns
	 * whether it reports a factor. An index outside the group gives a negative control.
	 */
	detects({ factor, exponent }: KnownFactor, { tester }: FactorTest, index: number, distance = 2n): boolean {
		for (let j = 0; j < GROUP_SIZE; j++) this.#list[j] = LIST_OFFSET + j;
		tester.setExponent(exponent);
		const first = factor - distance * BigInt(index);
		tester.setCandidates({ first, distance, last: first + distance * BigInt(GROUP_SIZE - 1) });
		return tester.mayContainFactor(this.#list.byteOffset, GROUP_SIZE);
	}

	#passesSelfTest(test: FactorTest): boolean {
		const { bits, minBits = 0 } = test;
		const inRange = KNOWN_FACTORS.filter(({ factor }) => factor > 2 ** minBits && factor < 2 ** bits);
		const inside = Array.from({ length: GROUP_SIZE }, (_, index) => index);
		const justOutside = -1;
		const isCorrect = (known: KnownFactor): boolean =>
			!this.detects(known, test, justOutside) && inside.every((index) => this.detects(known, test, index));
		return inRange.length > 0 && inRange.every(isCorrect);
	}
}

/** An odd factor of 2^exponent - 1. Neither number needs to be prime. */
interface KnownFactor {
	readonly factor: bigint;
	readonly exponent: number;
}

/** Factors of 2^n - 1 for n = 101, 71, 79, 83 and 109. They also divide 2^m - 1 for every multiple m of n. */
const KNOWN_FACTORS: readonly KnownFactor[] = [
	{ factor: 7_432_339_208_719n, exponent: 101 * 21_000_011 },
	{ factor: 48_544_121n * 212_885_833n, exponent: 71 * 30_000_001 },
	{ factor: 202_029_703n * 1_113_491_139_767n, exponent: 79 * 27_000_007 },
	{ factor: 57_912_614_113_275_649_087_721n, exponent: 83 * 25_000_009 },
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
 * Returns the fastest kernel that works here, optionally without fused multiply-add. If the user chose a squaring
 * kernel, the factoring kernel is native only if the chosen one is, and has no wider vectors. Throws EngineError if no
 * kernel works.
 */
export function loadFactorKernel({
	choice = "auto",
	fused = true,
}: { choice?: KernelChoice; fused?: boolean } = {}): FactorKernel {
	const isAllowed = (name: string): boolean => {
		if (choice.startsWith("wasm")) return !isNative(name);
		return choice !== "native-256" || !name.endsWith("512");
	};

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
