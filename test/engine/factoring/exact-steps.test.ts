// A search meets few factors, so it would hardly reveal a rare error. These tests check every candidate instead.
import { describe, expect, it } from "vitest";
import { createDoubleTester } from "../../../src/engine/factoring/double-powers.ts";
import { MAX_SEGMENT_LENGTH } from "../../../src/engine/factoring/factor-kernel.ts";
import { KERNEL_TESTS } from "../../../src/engine/factoring/factor-tests.ts";
import { compileKernel } from "../../../src/engine/host/flags.ts";
import { isPrime, powerOfTwo } from "../../../src/engine/integers/primes.ts";
import { DOUBLE_PARAMETERS, GROUP_SIZE, LIST_OFFSET } from "../../../src/engine/kernel/factor-parameters.ts";
import { STATE_FIELDS } from "../../../src/kernels/generator/barrett-steps.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { seeded } from "../reference.ts";

interface Exports extends Record<string, unknown> {
	memory: WebAssembly.Memory & { grow(pages: number): number };
	LIST: WebAssembly.Global;
	makePrimes(): void;
	setExponent(p: number, modulus: number, primes: number): void;
	sieve(kClass: number, first: bigint, length: number): number;
}

const LANES = 4;
const kernel = new WebAssembly.Instance(compileKernel("factor-fma-256"), {}).exports as Exports;
const parametersAt = kernel.memory.grow(1) * 65_536;
const parameters = new Float64Array(kernel.memory.buffer, parametersAt);
const list = new Float64Array(kernel.memory.buffer, kernel.LIST.value);
kernel.makePrimes();

describe("the sieve", () => {
	const oddPrimes = Array.from({ length: 90_300 }, (_, i) => 2 * i + 3).filter((n) => isPrime(n));

	it.each([
		{ p: 160_000_103, modulus: 4620, primes: 16_384, length: MAX_SEGMENT_LENGTH },
		{ p: 2_147_483_647, modulus: 4620, primes: 1001, length: 20_001 },
		{ p: 1_000_003, modulus: 420, primes: 41, length: 16_385 },
		{ p: 101, modulus: 60, primes: 512, length: 77 },
		{ p: 1009, modulus: 60, primes: 2, length: 3 },
	])("keeps exactly the candidates of M$p that none of $primes primes divides", ({ p, modulus, primes, length }) => {
		const used = oddPrimes.slice(0, primes).filter((r) => r <= 2 * p && modulus % r !== 0);
		kernel.setExponent(p, modulus, primes);

		// The last segment comes again with the next exponent, for which its cached roots are wrong.
		for (const [kClass, first] of [
			[modulus - 1, 2n ** 45n + 7n],
			[0, 0n],
			[1, 2n ** 45n + 7n],
		] as const) {
			const start = 2n * BigInt(p) * (BigInt(kClass) + BigInt(modulus) * first) + 1n;
			const isKept = new Uint8Array(length).fill(1);
			for (const r of used.filter((each) => each !== p)) {
				// The first multiple is at j = -start / distance modulo r.
				let j = r - Number(start % BigInt(r));
				for (let power = (2 * p * modulus) % r, e = r - 2; e > 0; e >>= 1, power = power ** 2 % r) {
					if (e % 2 === 1) j = (j * power) % r;
				}
				for (; j < length; j += r) isKept[j] = 0;
			}

			const count = kernel.sieve(kClass, first, length);
			const listed = list.subarray(0, count).map((entry) => entry - LIST_OFFSET);
			expect(listed.join()).toBe([...isKept.keys()].filter((j) => isKept[j] === 1).join());
		}
	});
});

it.each(KERNEL_TESTS["factor-fma-256"].tests.filter(({ words }) => words === 2))(
	"$name leaves every candidate's power exact and within the bounds of the proof",
	({ name, bits, minBits = 0 }) => {
		const tester = createDoubleTester(kernel[name] as never, 2, parameters);
		const random = seeded(bits);
		list.set(Array.from({ length: GROUP_SIZE }, (_, j) => LIST_OFFSET + j));

		for (let round = 0; round < (isFullSweep ? 6000 : 60); round++) {
			// Mostly up to the largest allowed candidate, where a result would first be too long for a double.
			const top = round % 3 === 0 ? minBits + 1 + random() * (bits - minBits - 1) : bits - 1e-9;
			const last = (BigInt(Math.floor(2 ** top)) - 2n * BigInt(Math.floor(random() * 2 ** 40))) | 1n;
			const distance = 2n * BigInt(Math.floor(Number(last) / (round % 2 === 0 ? 253 : 20_011)));
			const first = last - distance * BigInt(GROUP_SIZE - 1);
			const p = 2 ** 30 + Math.floor(random() * 2 ** 30);
			tester.setExponent(p);
			tester.setCandidates({ first, distance, last });
			tester.mayContainFactor(list.byteOffset, GROUP_SIZE);

			const unit = 2 ** Math.max(0, last.toString(2).length - 51);
			const wrong = Array.from({ length: GROUP_SIZE }, (_, j) => j).filter((j) => {
				const state = DOUBLE_PARAMETERS.state / 8 + (j - (j % LANES)) * STATE_FIELDS.length + (j % LANES);
				const [x1, x0] = (["x1", "x0"] as const).map((x) => parameters[state + STATE_FIELDS.indexOf(x) * LANES]!);
				const q = first + distance * BigInt(j);
				const isInBounds = Math.abs(x1!) < 0.51 * Number(q) && x1! % unit === 0 && Math.abs(x0!) < 0.501 * unit;
				return !isInBounds || (BigInt(x1!) + BigInt(x0!) - powerOfTwo(p, q)) % q !== 0n;
			});
			expect(wrong, `2^${p} modulo ${first} + ${distance} j`).toEqual([]);
		}
	},
);
