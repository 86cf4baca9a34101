import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { isPrime } from "../../../src/engine/integers/primes.ts";
import { FactorKernel } from "../../../src/engine/factoring/factor-kernel.ts";
import { findFactor, worthwhileK } from "../../../src/engine/factoring/trial-factoring.ts";
import { FACTOR_VARIANTS, isNative } from "../../../src/engine/kernel/variants.ts";
import { seeded } from "../reference.ts";
import { oddDivisor, ORDER } from "./known-factors.ts";
import { openNativeLibrary } from "../../../src/engine/native/native-library.ts";

const kernels = FACTOR_VARIANTS.flatMap(({ name }) => {
	const library = isNative(name) ? openNativeLibrary(name) : {};
	if (!("reason" in library)) return new FactorKernel(name);
	it(name, ({ skip }) => skip(String(library.reason)));
	return [];
});
const [kernel] = kernels as [FactorKernel];
const rows: readonly { exponent: number; factor: string }[] = JSON.parse(
	readFileSync(new URL("../vectors/residues.json", import.meta.url), "utf8"),
).factors;

function find(exponent: number, fromK: number, toK: number, usedKernel = kernel): Promise<bigint | undefined> {
	return findFactor({ exponent, fromK, toK, kernel: usedKernel, onTried: () => {}, pause: () => Promise.resolve() });
}

describe.each(kernels)("the factoring kernel $name", (each) => {
	const testsFor = (factor: string) => {
		const bits = BigInt(factor).toString(2).length;
		return each.tests.filter((one) => bits <= one.bits && bits > (one.minBits ?? 0));
	};

	it.each(rows.filter(({ factor }) => testsFor(factor).length > 0))(
		"finds the published factor $factor of M$exponent with each test whose range includes it",
		({ exponent, factor }) => {
			const k = (BigInt(factor) - 1n) / BigInt(2 * exponent);
			for (const test of testsFor(factor)) {
				const first = Math.max(0, Number(k / 4620n) - 1000);
				const length = Math.min(2000, Math.floor(2 ** test.bits / (2 * exponent * 4620)) - first);
				expect(each.createFinder({ exponent, modulus: 4620, length }, test)(Number(k % 4620n), first), test.name).toBe(
					k,
				);
			}
		},
	);

	it("reports odd numbers of all sizes exactly if 2^p = 1 modulo them", { tags: "long" }, () => {
		const random = seeded(7);
		for (const test of each.tests) {
			const { bits: largest, minBits } = test;

			// Below 30 bits, a neighbour in the tested group of candidates may be a divisor too.
			const smallest = minBits === undefined ? 30 : minBits + 1;
			const sizes = Array.from({ length: largest - smallest + 1 }, (_, i) => smallest + i);

			// Many at the edges, where an intermediate result would first be too long for a double.
			const atEdges = Array.from({ length: 150 }, () => [smallest, largest]).flat();
			for (const bits of [...sizes, ...atEdges]) {
				const row = oddDivisor(bits, random);
				const index = Math.floor(random() * 64);
				expect(each.detects(row, test, index), `${row.factor} divides 2^${row.exponent} - 1, ${test.name}`).toBe(true);
				expect(each.detects({ ...row, exponent: row.exponent - 1 }, test, index), `${row.factor}, ${test.name}`).toBe(
					false,
				);
			}
		}
	});

	const doubleTests = each.tests.filter(({ name }) => name.includes("Double"));
	it.each(doubleTests)(
		"$name finds divisors at both ends of the widest range of one call, with the largest and the smallest start values",
		(test) => {
			const random = seeded(11);
			const smallest = (test.minBits ?? 40) + 2;
			for (let round = 0; round < 400; round++) {
				const bits = round % 2 === 0 ? test.bits : smallest + Math.floor(random() * (test.bits + 1 - smallest));
				const { factor } = oddDivisor(bits, random);

				// The divisor is the last of 64 candidates and almost twice the first, or it is the first
				// and the last is almost twice as large.
				const index = bits === test.bits || round % 4 === 1 ? 63 : 0;
				const distance = 2n * BigInt(Math.floor(Number(factor) / (index === 0 ? 127 : 253)));
				// The leading bits of the exponent give the start value: mostly the largest that is
				// allowed, or one more.
				const firstBits = (factor - BigInt(index) * distance).toString(2).length;
				const leading = firstBits + (test.name === "testOneDouble" ? 48 : 88) - Math.floor(random() ** 4 * 40);
				const exponent = ORDER * Math.ceil((leading * 2 ** 23) / ORDER);
				expect(each.detects({ factor, exponent }, test, index, distance), `${factor}, ${exponent}, ${test.name}`).toBe(
					true,
				);
			}
		},
	);

	// In a long range, the first segments of large exponents reach beyond the test for one word.
	it.each([
		[160_001_659, [165_558_196_613_753n]],
		// Two of its factors can be in the same segment.
		[2_147_483_647, [295_257_526_626_031n, 87_054_709_261_955_177n]],
		[2_000_000_087, [14_765_332_642_291_943n]],
	])(
		"finds a known factor of M%i in a search from k = 1 to a great depth",
		{ tags: "long" },
		async (exponent, factors) => {
			expect(factors).toContain(await find(exponent, 1, 2 ** 50, each));
		},
	);

	it("finds a factor exactly if division finds one", { tags: "long" }, async () => {
		for (let exponent = 11; exponent < 700; exponent += 2) {
			if (!isPrime(exponent)) continue;

			const maxK = 3000;
			const toK = Math.min(maxK, Math.floor(2 ** Math.min(50, exponent / 2) / (2 * exponent)) + 1);
			const found = await find(exponent, 1, toK, each);
			expect(found === undefined, `M${exponent}`).toBe(smallestK(exponent, toK) === undefined);
			if (found !== undefined) expect(((1n << BigInt(exponent)) - 1n) % found).toBe(0n);
		}
	});
});

describe("a search for factors", () => {
	it("starts at a given k, and finds nothing below it", async () => {
		// The factors of M29: 233 (k = 4), 1103 (k = 19) and 2089 (k = 36). The range is rounded
		// outwards to multiples of 60 here.
		expect([233n, 1103n, 2089n]).toContain(await find(29, 1, 100));
		expect(await find(83, 1, 2)).toBe(167n);
		expect(await find(83, 120, 240)).toBeUndefined();
	});
});

it("trial factoring goes deeper for longer tests and larger exponents, and ends at the square root", () => {
	expect(worthwhileK(kernel, 13, 1e9) * 26).toBeLessThanOrEqual(2 ** 6.5);
	expect(worthwhileK(kernel, 30_011, 15)).toBeGreaterThan(50 * worthwhileK(kernel, 30_011, 0.15));
	expect(Math.log2(worthwhileK(kernel, 100_000_007, 3e6) * 2e8)).toBeGreaterThan(68);
});

function smallestK(exponent: number, toK: number): number | undefined {
	for (let k = 1; k < toK; k++) {
		const q = BigInt(2 * k * exponent + 1);
		let power = 1n;
		for (const bit of exponent.toString(2)) power = (power * power * (bit === "1" ? 2n : 1n)) % q;
		if (power === 1n) return k;
	}
	return undefined;
}
