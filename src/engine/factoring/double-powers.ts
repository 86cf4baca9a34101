// Trial factoring with floating-point numbers. A candidate q divides 2^p - 1 if 2^p = 1 modulo q. The WebAssembly kernel in
// kernel/assembly/double-powers.ts computes that power for many q at once, by square-and-multiply with Barrett reduction. This file is its driver: it
// writes the parameters into the kernel's memory, calls it and reads the result. docs/ARITHMETIC.md, section 11, has the mathematics.
import { compileKernel } from "../host/flags.ts";
import type { CandidateTester } from "./factor-kernel.ts";

/** The kernel has three functions, for candidates of different sizes. Each gets the first candidate as two doubles, with this many bits in the lower. */
const WORD_BITS = { testOneDouble: 33, testTwoDoubles: 33, testLongDoubles: 43 } as const;
/** Adding this number to a much smaller double and subtracting it again rounds to an integer. With 2^n times the number, it rounds to a multiple of 2^n. */
const ROUNDING = 1.5 * 2 ** 52;
/** Barrett reduction uses a scale 2^K, where K is this much larger than the number of bits of the largest candidate. */
const SCALE_EXTRA_BITS = 47;
/** The squarings start from a power of 2 that has at most this many bits more than the smallest candidate. */
const START_EXTRA_BITS = 48;
/** There is at most one squaring for each bit of p. */
const MAX_SQUARINGS = 31;
const LANES = 4;
/** Where each group of parameters starts, in doubles, as the kernel expects them. Index 0 has the number of squarings, as an integer. */
const INDEX = { candidates: 1, start: 4, scale: 5, result: 8, constants: 12, multipliers: 18 } as const;

/** `address` is a page for the parameters. Several testers can share it, if each calls setCandidates() before it is used. */
export function createDoubleTester(name: keyof typeof WORD_BITS, memory: WebAssembly.Memory, address: number): CandidateTester {
	const { exports } = new WebAssembly.Instance(compileKernel("double-powers"), { env: { memory } });
	const test = exports[name] as (parameters: number, list: number, count: number) => void;
	const squaringCount = new Uint32Array(memory.buffer, address, 1);
	const parameters = new Float64Array(memory.buffer, address, INDEX.multipliers + MAX_SQUARINGS);
	const word = 2 ** WORD_BITS[name];
	let p = 1;
	return {
		setExponent(exponent) {
			p = exponent;
		},
		setCandidates({ first, distance, last }) {
			const low = BigInt.asIntN(WORD_BITS[name], first);
			parameters.set([Number(low), Number(first - low), Number(distance)], INDEX.candidates);
			const scale = 2 ** (bitLength(last) + SCALE_EXTRA_BITS);
			parameters.set([scale, 1 / scale, 1], INDEX.scale);
			// The kernel also reads its constants from memory. 2^52 is the offset that the sieve has added to each entry of the list.
			parameters.set([2, ROUNDING, ROUNDING * word, ROUNDING * word ** 2, ROUNDING * scale, 2 ** 52], INDEX.constants);

			// The leading bits of p give the start value. Each remaining bit is one squaring, followed by a multiplication by 1 or 2.
			const maxStart = bitLength(first) - 1 + START_EXTRA_BITS;
			let squarings = 0;
			while (p >>> squarings > maxStart) squarings++;
			squaringCount[0] = squarings;
			parameters[INDEX.start] = 2 ** (p >>> squarings);
			for (let i = 0; i < squarings; i++) parameters[INDEX.multipliers + i] = 1 + ((p >>> (squarings - 1 - i)) & 1);
		},
		mayContainFactor(list, count) {
			// Each lane of the result becomes the maximum of -(x - 1)^2 over its candidates, where x = 2^p mod q. So 0 means a factor.
			const result = parameters.subarray(INDEX.result, INDEX.result + LANES).fill(Number.NEGATIVE_INFINITY);
			test(address, list, count);
			return result.includes(0);
		},
	};
}

function bitLength(value: bigint): number {
	return value.toString(2).length;
}
