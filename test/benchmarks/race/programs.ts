// How mprime, or a clone of this repository, is started on a piece of work. Both then print their
// progress in mprime's format.
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { physicalCores } from "../../../src/platform/physical-cores.ts";
import type { Work } from "./work.ts";

export interface Settings {
	readonly avx2: boolean;
	/** Whether a clone measures its lengths and shapes first, and whether mprime is at its best. */
	readonly tunes: boolean;
}

/** The bits of a benchmark's implementation that mean a negacyclic transform, or a 32-bit program. */
const NOT_FOR_MERSENNE_TESTS = 0x800_0008;

/** Whether this is an mprime that has never run its own benchmark. */
export function lacksBenchmarks(path: string): boolean {
	return statSync(path, { throwIfNoEntry: false })?.isFile() === true && !existsSync(benchmarksOf(path));
}

function benchmarksOf(mprime: string): string {
	return join(dirname(mprime), "gwnum.txt");
}

/**
 * The lengths for which the mprime that runs in this folder has no benchmark with a worker on each core. mprime deletes
 * the rows of another CPU or version from its copy of gwnum.txt when it starts.
 */
export function untunedLengths(folder: string, lengths: Iterable<string>): string[] {
	const file = join(folder, "gwnum.txt");
	const rows = existsSync(file) ? readFileSync(file, "utf8").matchAll(/^BenchData=(\w+),(\d+),(\d+),1,(\w+),/gm) : [];
	const tuned = [...rows]
		.filter(([, , cores, workers]) => Number(cores) === physicalCores() && workers === cores)
		.filter(([, , , , implementation]) => (Number.parseInt(implementation!, 16) & NOT_FOR_MERSENNE_TESTS) === 0)
		.map(([, length]) => wordsOf(length!));
	return [...lengths].filter((length) => !tuned.includes(wordsOf(length)));
}

function wordsOf(length: string): number {
	return Number.parseInt(length, 10) * (length.endsWith("M") ? 2 ** 20 : length.endsWith("K") ? 2 ** 10 : 1);
}

/** Prepares the empty folder, and returns the command line. */
export function commandFor(path: string, work: Work, folder: string, settings: Settings): string[] {
	if (existsSync(join(path, "dist/kernels"))) {
		return [
			process.execPath,
			join(import.meta.dirname, "run-clone.ts"),
			path,
			folder,
			JSON.stringify({ ...work, ...settings }),
		];
	}

	if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) {
		throw new Error(`${path} is neither the program mprime nor a clone in which npm run build has run`);
	}

	writeFileSync(join(folder, "prime.txt"), mprimeSettings(work, settings));
	const sections = work.exponents.map((exponent, i) => `[Worker #${i + 1}]\n${assignment(exponent, work)}\n`);
	writeFileSync(join(folder, "worktodo.txt"), sections.join(""));

	const command = [path, "-d", `-W${folder}`];
	if (!settings.tunes) return command;
	copyBenchmarks(benchmarksOf(path), folder);

	// mprime's own large pages must be reserved by root. This gives it transparent ones, as we have.
	return ["env", "GLIBC_TUNABLES=glibc.malloc.hugetlb=1", ...command];
}

/** mprime chooses its transforms by this file. The two settings select its results with all cores busy. */
function copyBenchmarks(file: string, folder: string): void {
	const cores = physicalCores();
	writeFileSync(join(folder, "gwnum.txt"), `BenchCores=${cores}\nBenchWorkers=${cores}\n${readFileSync(file, "utf8")}`);
}

function assignment(exponent: number, { search }: Work): string {
	if (search === undefined) return `PRP=1,2,${exponent},-1,99,0`;
	if (search.method === "TF") return `Factor=${exponent},${search.from},${search.bits}`;
	return `Pminus1=1,2,${exponent},-1,${search.b1},${"b2" in search ? search.b2 : 0}`;
}

function mprimeSettings({ exponents, threads = 1, memoryMib = 1_000, search }: Work, { avx2 }: Settings): string {
	const settings = {
		UsePrimenet: 0,
		StressTester: 0,
		V24OptionsConverted: 1,
		NumWorkers: exponents.length,
		CoresPerWorker: threads,
		HyperthreadTF: 0,
		Nice: 0,
		EnableSetPriority: 0,
		// A single thread stays on the core that the race has chosen.
		EnableSetAffinity: exponents.length * threads > 1 ? 1 : 0,
		AutoBench: 0,
		ProofPower: 0,
		Memory: memoryMib,
		Pminus1BestB2: 0,
		// A few lines a second.
		OutputIterations: search?.method === "TF" ? 30 : Math.ceil(6e8 / exponents[0]!),
		PercentPrecision: 6,
		...(avx2 ? { CpuSupportsAVX512F: 0 } : {}),
	};
	return Object.entries(settings)
		.map(([name, value]) => `${name}=${value}\n`)
		.join("");
}
