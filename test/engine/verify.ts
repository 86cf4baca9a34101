// `npm run verify -- engine`: a long check of the engine's results, to be run before a release. The regular
// tests cover a small part of it.
//   npm run verify -- engine [--all] [--workers N] [--kernel NAME] [--only WORDS]
//      --all: also the rows that take minutes each (10,000 squarings above 20 million); --kernel: that kernel alone;
//      --only: the groups that have these words in their names
// Prints one line for each group and each failure; the exit code is 1 if anything is wrong.
import "./revectorize.ts";
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { createEngine } from "../../src/engine/create-engine.ts";
import type { TestOptions } from "../../src/engine/engine.ts";
import { isPrime } from "../../src/engine/integers/primes.ts";
import { PROCESSOR_KERNELS } from "../../src/engine/limits.ts";
import { isNative, type KernelName } from "../../src/engine/kernel/variants.ts";
import { BigIntSquarer } from "../../src/engine/squaring/bigint-squarer.ts";
import { availableKernels } from "../../src/engine/squaring/kernels.ts";
import { createSquarer } from "./squaring/create-squarer.ts";
import { hex64, lucasLehmerResidue, MERSENNE_EXPONENTS, powerResidue, seeded } from "./reference.ts";
import { run } from "./sequence/run-sequence.ts";
import { FaultySquarer } from "./squaring/faulty-squarer.ts";
import { runWithMemoryFault, faultTestExponent } from "./squaring/memory-faults.ts";

interface Row {
	readonly type: "LL" | "PRP";
	readonly exponent: number;
	readonly iterations: number;
	readonly res64: string;
	readonly res64_high32: string;
	readonly res2048?: string;
}

interface Vectors {
	readonly interim: readonly Row[];
	readonly interimHigh32: readonly Row[];
	readonly wholeLucasLehmer: readonly Row[];
	readonly wholePrp: readonly Row[];
}

const LARGEST_PROVED = 756_839;
/**
 * Up to this exponent, the residues of neighbours are compared with BigInt; above it, with a second
 * run.
 */
const LARGEST_REFERENCE = 5_000;
const LARGEST_LONG_ROW = 20_000_000;
const FAULT_ROUNDS = 1_000;

const { values } = parseArgs({
	options: {
		all: { type: "boolean" },
		workers: { type: "string" },
		kernel: { type: "string", default: "auto" },
		only: { type: "string", default: "" },
	},
});
const vectors: Vectors = JSON.parse(readFileSync(new URL("./vectors/residues.json", import.meta.url), "utf8"));
const print = (line: string): void => {
	process.stdout.write(`${line}\n`);
};
const chosen = PROCESSOR_KERNELS.find((choice) => choice === values.kernel);
if (chosen === undefined) throw new RangeError(`--kernel: one of ${PROCESSOR_KERNELS.join(", ")}`);
const engine = await createEngine({
	workers: Number(values.workers ?? availableParallelism()),
	threads: 1,
	kernel: chosen,
	onLog: print,
});
let failures = 0;

const kernels = availableKernels().filter(
	(name) => chosen === "auto" || chosen === name || (chosen === "native" && isNative(name)),
);
for (const name of ["bigint", ...kernels] as const) {
	await group(`faults of a PRP test caught and repaired, ${name}`, faults(name));
}
const memoryGroup = "right in spite of a flipped bit anywhere in the memory";
// Native kernels are left out: there, a corrupted address would crash this process. In production,
// the pool replaces a crashed process.
for (const name of kernels.filter((kernel) => !isNative(kernel))) {
	await group(`${memoryGroup}, ${name}`, inOrder(memoryFaults(name)));
}
await group("residues of whole Lucas-Lehmer tests", vectors.wholeLucasLehmer.map(wholeRow));
await group("residues of whole PRP tests", vectors.wholePrp.map(wholeRow));
await group("neighbours of Mersenne exponents composite, residues right", neighbours().map(neighbour));
await group("interim residues", vectors.interim.filter(isWanted).map(interimRow));
await group("upper halves of interim residues (Prime95)", vectors.interimHigh32.map(highRow));
const proved = MERSENNE_EXPONENTS.filter((exponent) => exponent > 2 && exponent <= LARGEST_PROVED);
await group("Mersenne primes proved", proved.map(prime));
await engine.close();
process.exitCode = failures === 0 ? 0 : 1;

/**
 * Runs the checks concurrently and prints the outcome. A check returns a description of what is
 * wrong, or undefined.
 */
async function group(name: string, checks: readonly (() => Promise<string | undefined>)[]): Promise<void> {
	if (!name.includes(values.only)) return;

	const started = performance.now();
	const wrong = (await Promise.all(checks.map((check) => check()))).filter((line) => line !== undefined);
	for (const line of wrong) print(`  WRONG: ${line}`);
	failures += wrong.length;
	print(
		`${checks.length - wrong.length} of ${checks.length}: ${name} (${((performance.now() - started) / 1000).toFixed(0)} s)`,
	);
}

/** Makes the checks run one after another, although group() starts them all at once. */
function inOrder<T>(checks: readonly (() => Promise<T>)[]): (() => Promise<T>)[] {
	let before: Promise<unknown> = Promise.resolve();
	return checks.map((check) => () => {
		const result = before.then(check);
		before = result;
		return result;
	});
}

/** One flipped bit at a random position and time in each of 1,000 whole tests. */
function faults(name: KernelName | "bigint"): (() => Promise<string | undefined>)[] {
	const random = seeded(7);
	const exponent = name === "bigint" ? 1279 : faultTestExponent(name);
	const right = powerResidue(exponent, exponent);
	return Array.from({ length: FAULT_ROUNDS }, (_, round) => async () => {
		const fault = { after: Math.floor(random() * exponent), position: random(), bit: Math.floor(random() * 22) };
		const inner = name === "bigint" ? new BigIntSquarer(exponent) : createSquarer(exponent, { kernel: name });
		const squarer = new FaultySquarer(inner, [fault]);
		const { residue, history } = await run({ kind: "PRP", exponent, iterations: exponent, shift: round, squarer });
		if (history.errors === 0) return `not detected: ${JSON.stringify(fault)}`;

		return residue === right ? undefined : `not repaired: ${JSON.stringify(fault)}`;
	});
}

function memoryFaults(kernel: KernelName): (() => Promise<string | undefined>)[] {
	const random = seeded(8);
	const exponent = faultTestExponent(kernel);
	const right = powerResidue(exponent, exponent);
	return Array.from({ length: FAULT_ROUNDS }, (_, shift) => {
		const fault = { kernel, position: random(), bit: Math.floor(random() * 8), when: random(), shift };
		return async () =>
			(await runWithMemoryFault(fault)).residue === right ? undefined : `not repaired: ${JSON.stringify(fault)}`;
	});
}

function wholeRow({ type, exponent, res64, res2048 }: Row): () => Promise<string | undefined> {
	return async () => {
		const result = await engine.test(exponent, { kind: type, factorFirst: false });
		if ("factor" in result || result.res64 !== res64) {
			return `M${exponent} ${type}: ${JSON.stringify(result)}, not ${res64}`;
		}
		return res2048 === undefined || result.res2048 === res2048 ? undefined : `M${exponent}: res2048 ${result.res2048}`;
	};
}

function isWanted({ exponent, iterations }: Row): boolean {
	return values.all === true || iterations <= 1000 || exponent <= LARGEST_LONG_ROW;
}

function interimRow({ type, exponent, iterations, res64 }: Row): () => Promise<string | undefined> {
	return async () => {
		const got = await finalResidue(exponent, { kind: type, iterations });
		return got === res64 ? undefined : `M${exponent} ${type} after ${iterations}: ${got}, not ${res64}`;
	};
}

function highRow({ exponent, iterations, res64_high32: expected }: Row): () => Promise<string | undefined> {
	return async () => {
		const got = await finalResidue(exponent, { iterations });
		return got.startsWith(expected) ? undefined : `M${exponent} after ${iterations}: ${got}, not ${expected}...`;
	};
}

function prime(exponent: number): () => Promise<string | undefined> {
	return async () => {
		const result = await engine.test(exponent);
		return result.prime ? undefined : `M${exponent}: ${JSON.stringify(result)}`;
	};
}

/**
 * The prime exponents next to each Mersenne exponent that are not Mersenne exponents themselves.
 */
function neighbours(): number[] {
	const next = (from: number, step: number): number => {
		let n = from + step;
		while (!isPrime(n)) n += step;
		return n;
	};
	const all = MERSENNE_EXPONENTS.filter((n) => n > 7 && n <= LARGEST_PROVED).flatMap((n) => [next(n, -1), next(n, 1)]);
	return [...new Set(all)].filter((n) => !MERSENNE_EXPONENTS.includes(n));
}

function neighbour(exponent: number): () => Promise<string | undefined> {
	return async () => {
		const got = await finalResidue(exponent, {});
		const expected =
			exponent <= LARGEST_REFERENCE
				? hex64(lucasLehmerResidue(exponent, exponent - 2))
				: await finalResidue(exponent, {});
		return got === expected && got !== hex64(0n) ? undefined : `M${exponent}: ${got}, not ${expected}`;
	};
}

async function finalResidue(exponent: number, options: TestOptions): Promise<string> {
	const result = await engine.test(exponent, { ...options, factorFirst: false });
	return "factor" in result ? `factor ${result.factor}` : result.res64;
}
