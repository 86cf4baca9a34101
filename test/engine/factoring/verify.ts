// `npm run verify -- factors`: checks that each kernel for trial factoring finds exactly the factors
// that another program listed near 2^1,200,000. Each must also recognize 20,000 odd numbers of up
// to 85 bits as factors of some 2^p - 1, but not of 2^(p-1) - 1. Finally, both stages of P-1 must
// find the known factors of 200 numbers near 2^1,200,000 with the smallest sufficient bounds.
// Prints each miss and a summary; the exit code is 1 if anything was missed. It takes about five
// minutes on two cores. Usage: npm run verify -- factors [COUNT], where COUNT replaces the 200.
import { availableParallelism } from "node:os";
import { seeded } from "../reference.ts";
import { FactorKernel, type FactorTest } from "../../../src/engine/factoring/factor-kernel.ts";
import { findFactor } from "../../../src/engine/factoring/trial-factoring.ts";
import { isPrime } from "../../../src/engine/integers/primes.ts";
import { FACTOR_VARIANTS, isNative } from "../../../src/engine/kernel/variants.ts";
import { openNativeLibrary } from "../../../src/engine/native/native-library.ts";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { candidateFor, knownFactors, oddDivisor, stageTwoFactors } from "./known-factors.ts";

const COUNT = Number(process.argv[2] ?? 200);
const DIVISORS = 20_000;
let wrong = 0;
for (const { name } of FACTOR_VARIANTS) {
	const library = isNative(name) ? openNativeLibrary(name) : {};
	if ("reason" in library) print(`${name} left out: ${String(library.reason)}`);
	else wrong += await countMistakes(new FactorKernel(name));
}
const engine = await createEngine({ workers: availableParallelism(), threads: 1, onLog: print });
const rows = stageTwoFactors({ fromK: 20_000, b1: 3_000, b2: 150_000 }).slice(0, COUNT);
const started = performance.now();
const missed = await Promise.all(
	rows.map(async (row) => {
		const { exponent, b1, b2 } = row;
		const { factor } = await engine.factor(exponent, { method: "P-1", b1, b2 });
		if (factor !== null && BigInt(factor) % candidateFor(row) === 0n) return 0;
		print(`MISSED: ${candidateFor(row)} of M${exponent} with B1 = ${b1}, B2 = ${b2}: ${factor ?? "nothing"}`);
		return 1;
	}),
);
await engine.close();
const count = missed.reduce<number>((sum, each) => sum + each, 0);
print(
	`${rows.length - count} of ${rows.length} factors found (${((performance.now() - started) / 1000).toFixed(0)} s)`,
);
process.exitCode = wrong === 0 && count === 0 && rows.length > 0 ? 0 : 1;

/** Checks a kernel's trial factoring. Prints each mistake, and returns their number. */
async function countMistakes(kernel: FactorKernel): Promise<number> {
	let mistakes = 0;
	const expect = (isRight: boolean, line: string): void => {
		if (isRight) return;
		mistakes++;
		print(`WRONG: ${kernel.name}, ${line}`);
	};

	const { fromExponent, toExponent, largestK, factors } = knownFactors();
	const known = new Set(factors.map(({ exponent }) => exponent));
	for (let exponent = fromExponent; exponent <= toExponent; exponent++) {
		if (!isPrime(exponent)) continue;
		const range = { exponent, fromK: 1, toK: largestK + 1 };
		const factor = await findFactor({ ...range, kernel, onTried: () => {}, pause: () => Promise.resolve() });
		expect((factor !== undefined) === known.has(exponent), `M${exponent}: ${factor ?? "nothing"}`);
	}

	const random = seeded(1);
	for (let i = 0; i < DIVISORS; i++) {
		const test = kernel.tests[i % kernel.tests.length] as FactorTest;
		// Below 30 bits, a neighbour in the tested group of candidates may be a divisor too.
		const minBits = test.minBits === undefined ? 30 : test.minBits + 1;
		const row = oddDivisor(minBits + Math.floor(random() * (test.bits + 1 - minBits)), random);
		const index = Math.floor(random() * 64);
		expect(kernel.detects(row, test, index), `${test.name}: ${row.factor} divides 2^${row.exponent} - 1`);
		expect(
			!kernel.detects({ ...row, exponent: row.exponent - 1 }, test, index),
			`${test.name}: ${row.factor}, 2^${row.exponent - 1} - 1`,
		);
	}

	print(`${kernel.name}: ${mistakes} mistakes in trial factoring`);
	return mistakes;
}

function print(line: string): void {
	process.stdout.write(`${line}\n`);
}
