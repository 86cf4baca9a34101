// npm run bench:mprime -- PATH: runs the mprime (Prime95 for Linux) at PATH and this program in
// turns on the same work, and prints the ratios of their times. mprime runs offline, in a temporary
// folder. Long work is not finished: the rates are compared over a window of time.
//
//   --only tf,prp,cores,p-1   the kinds of work; default: all
//   --exponents P,P           the exponents for tf, prp and cores
//   --bits 75,77              the depths for tf
//   --seconds 5 --rounds 5    the window, and the runs of each program, of which the fastest counts
//   --avx2                    restricts both programs to AVX2 and FMA
//   --processor-time          for a busy machine; it leaves out cores, which needs wall time
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { attempt } from "../../src/common/attempt.ts";
import { createEngine } from "../../src/engine/create-engine.ts";
import type { FactorProgress, FactorSearch } from "../../src/engine/engine.ts";
import { isPrime } from "../../src/engine/limits.ts";

const { values: options, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		only: { type: "string", default: "tf,prp,cores,p-1" },
		exponents: { type: "string" },
		bits: { type: "string" },
		seconds: { type: "string", default: "5" },
		rounds: { type: "string", default: "5" },
		avx2: { type: "boolean", default: false },
		"processor-time": { type: "boolean", default: false },
	},
});

/** One worker for each exponent. Without `search`, the work is a PRP test. */
interface Work {
	readonly name: string;
	readonly exponents: readonly number[];
	readonly threads?: number;
	readonly memoryMib?: number;
	readonly search?: FactorSearch;
}

const SQUARING_EXPONENTS = [
	216_103, 2_976_229, 24_036_587, 140_000_041, 150_000_001, 160_000_003, 170_000_009, 175_000_003,
];

function listWork(kind: string): Work[] {
	const exponents = options.exponents?.split(",").map((text) => primeFrom(Number(text)));
	const cores = availableParallelism();
	const trial = (exponent: number, bits: number): Work => {
		return {
			name: `trial factoring, M${exponent} to 2^${bits}`,
			exponents: [exponent],
			search: { method: "TF", from: bits - 1, bits },
		};
	};
	const pMinusOne = (memoryMib: number, b2: number): Work => {
		return {
			name: `P-1, M1000003, B2 ${b2}, ${memoryMib} MiB`,
			exponents: [1_000_003],
			memoryMib,
			search: { method: "P-1", b1: 50_000, b2 },
		};
	};
	switch (kind) {
		case "tf": {
			const depths = options.bits?.split(",").map(Number) ?? [70, 75, 77, 81];
			const shallow =
				exponents === undefined && options.bits === undefined ? [trial(3_321_937, 57), trial(1_000_000_007, 66)] : [];
			return [
				...shallow,
				...(exponents ?? [160_000_103]).flatMap((exponent) => depths.map((bits) => trial(exponent, bits))),
			];
		}
		case "prp":
			return (exponents ?? SQUARING_EXPONENTS).map((exponent) => ({
				name: `PRP, M${exponent}`,
				exponents: [exponent],
			}));
		case "cores":
			return (options["processor-time"] ? [] : (exponents ?? [160_000_003])).flatMap((exponent) => {
				const neighbours = [exponent];
				while (neighbours.length < cores) neighbours.push(primeFrom(Math.max(...neighbours) + 1));
				return [
					{ name: `PRP, M${exponent}, ${cores} workers`, exponents: neighbours },
					{ name: `PRP, M${exponent}, ${cores} threads`, exponents: [exponent], threads: cores },
				];
			});
		case "p-1":
			// As many residues fit into these sizes as into 4, 16 and 64 GB at record size.
			return [pMinusOne(24, 1_000_000), pMinusOne(100, 3_000_000), pMinusOne(400, 12_000_000)];
		default:
			throw new Error(`--only: ${kind} is not one of tf, prp, cores and p-1`);
	}
}

function primeFrom(start: number): number {
	return isPrime(start) ? start : primeFrom(start + 1);
}

/** Collects the progress of one run, and stops it when the window has passed. */
class Stopwatch {
	readonly #stop = new AbortController();
	readonly signal = this.#stop.signal;
	readonly #work: Work;
	/** For each exponent: the completed share of its work, or of stage 1 of P-1, over time. */
	readonly #samples = new Map<number, { done: number; at: number }[]>();

	constructor(work: Work) {
		this.#work = work;
	}

	record(exponent: number, done: number): void {
		// Both programs use slower methods for the first few dozen squarings of a test.
		if (this.#work.search === undefined && done * exponent < 40) return;
		this.#samples.set(exponent, [...(this.#samples.get(exponent) ?? []), { done, at: clock() }]);
		const isOver = (each: number): boolean => this.#span(each).seconds >= Number(options.seconds);
		if (this.#work.search?.method !== "P-1" && this.#work.exponents.every(isOver)) this.#stop.abort();
	}

	/**
	 * Returns the seconds that all workers together need for one piece of work; for P-1, the seconds
	 * of each stage.
	 */
	finish(): number[] {
		const spans = this.#work.exponents.map((exponent) => this.#span(exponent));
		const seconds = 1 / spans.reduce((rate, span) => rate + span.done / span.seconds, 0);
		if (!Number.isFinite(seconds)) throw new Error(`${this.#work.name}: a program reported too little progress`);
		const { last } = spans[0]!;
		return this.#work.search?.method === "P-1" ? [seconds, clock() - (last.at + (1 - last.done) * seconds)] : [seconds];
	}

	#span(exponent: number) {
		const [first = { done: 0, at: 0 }, ...others] = this.#samples.get(exponent) ?? [];
		const last = others.at(-1) ?? first;
		return { done: last.done - first.done, seconds: last.at - first.at, last };
	}
}

const TICKS_PER_SECOND = 100;

/**
 * Seconds of wall time, or of the processor time of this process's children, including those that
 * have ended.
 */
function clock(): number {
	if (!options["processor-time"]) return performance.now() / 1_000;
	let ticks = 0;
	for (const pid of readdirSync("/proc").filter(Number)) {
		// See proc_pid_stat(5). The fields are counted from the end of the command's name.
		const text = attempt(() => readFileSync(`/proc/${pid}/stat`, "utf8"), "");
		const fields = text.slice(text.lastIndexOf(")")).split(" ").map(Number);
		if (fields[2] === process.pid) ticks += fields[12]! + fields[13]!;
		if (Number(pid) === process.pid) ticks += fields[14]! + fields[15]!;
	}
	return ticks / TICKS_PER_SECOND;
}

/** `dataDir` keeps the measured shapes for the next round. */
async function runOurs(work: Work, dataDir: string): Promise<number[]> {
	const { exponents, threads = 1, memoryMib = 1_000, search } = work;
	const engine = await createEngine({
		workers: exponents.length,
		threads,
		memoryMib,
		dataDir,
		nice: 0,
		kernel: options.avx2 ? "native-256" : "auto",
	});
	const watch = new Stopwatch(work);
	const onProgress = (progress: FactorProgress): void => {
		if (progress.kind === "TF") watch.record(progress.exponent, progress.done);
		else if (progress.kind === "PRP") watch.record(progress.exponent, progress.iteration / progress.exponent);
		else if (progress.kind === "P-1") watch.record(progress.exponent, progress.iteration / progress.iterations);
	};
	const common = { signal: watch.signal, onProgress };
	// The engine measures its shapes before a long test, but not before one this short. On a busy
	// machine it would choose at random.
	const length = (exponent: number) =>
		options["processor-time"] && exponent > 20_000_000 ? { iterations: 50_000 } : {};
	const run = (exponent: number) =>
		search === undefined
			? engine.test(exponent, { kind: "PRP", factorFirst: false, ...length(exponent), ...common })
			: engine.factor(exponent, search, common);
	try {
		await Promise.all(exponents.map(run));
	} catch (error) {
		if (!watch.signal.aborted) throw error;
	} finally {
		await engine.close();
		// The next round must not resume this work.
		for (const name of readdirSync(dataDir)) {
			if (name !== "plans.json") rmSync(join(dataDir, name), { recursive: true });
		}
	}
	return watch.finish();
}

async function runMprime(path: string, work: Work): Promise<number[]> {
	const folder = mkdtempSync(join(tmpdir(), "gimps-race-"));
	try {
		writeFileSync(join(folder, "prime.txt"), mprimeSettings(work));
		writeFileSync(
			join(folder, "worktodo.txt"),
			work.exponents.map((p, i) => `[Worker #${i + 1}]\n${assignment(p, work)}\n`).join(""),
		);
		const watch = new Stopwatch(work);
		const child = spawn(path, ["-d", `-W${folder}`], { stdio: ["ignore", "pipe", "inherit"] });
		watch.signal.addEventListener("abort", () => child.kill("SIGKILL"));
		createInterface({ input: child.stdout }).on("line", (line) => {
			const [, worker = "1"] = /^\[Worker #(\d+)/.exec(line) ?? [];
			const [, percent] = /([\d.]+)%(?: complete|\])/.exec(line) ?? [];
			if (percent !== undefined && !line.includes("stage 2")) {
				watch.record(work.exponents[Number(worker) - 1]!, Number(percent) / 100);
			}
			if (/stage 2 GCD complete|No work to do/i.test(line)) child.kill("SIGKILL");
		});
		await once(child, "close");
		return watch.finish();
	} finally {
		rmSync(folder, { recursive: true });
	}
}

function assignment(exponent: number, { search }: Work): string {
	if (search === undefined) return `PRP=1,2,${exponent},-1,99,0`;
	if (search.method === "TF") return `Factor=${exponent},${search.from},${search.bits}`;
	return `Pminus1=1,2,${exponent},-1,${search.b1},${"b2" in search ? search.b2 : 0}`;
}

function mprimeSettings({ exponents, threads = 1, memoryMib = 1_000, search }: Work): string {
	const settings = {
		UsePrimenet: 0,
		StressTester: 0,
		V24OptionsConverted: 1,
		NumWorkers: exponents.length,
		CoresPerWorker: threads,
		HyperthreadTF: 0,
		Nice: 0,
		EnableSetPriority: 0,
		// On a busy machine, a worker that is tied to a core would have to wait for it.
		EnableSetAffinity: options["processor-time"] ? 0 : 1,
		AutoBench: 0,
		ProofPower: 0,
		Memory: memoryMib,
		Pminus1BestB2: 0,
		// About one line a second.
		OutputIterations: search?.method === "TF" ? 100 : Math.ceil(2e9 / exponents[0]!),
		PercentPrecision: 6,
		...(options.avx2 ? { CpuSupportsAVX512F: 0 } : {}),
	};
	return Object.entries(settings)
		.map(([name, value]) => `${name}=${value}\n`)
		.join("");
}

async function race(path: string, dataDir: string): Promise<void> {
	if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) {
		throw new Error(`${path} is not a file: give the path of the program mprime`);
	}
	const print = (line: string): boolean => process.stdout.write(`${line}\n`);
	print(
		`${cpus()[0]?.model.trim()}, ${availableParallelism()} cores, Node ${process.versions.node}${options.avx2 ? ", AVX2 only" : ""}`,
	);
	print(`Seconds of ${options["processor-time"] ? "processor" : "wall"} time for the whole work.\n`);
	print("| work | ours | mprime | ours : mprime |\n|---|---|---|---|");
	for (const work of options.only.split(",").flatMap(listWork)) {
		const rounds: (readonly [ours: number[], theirs: number[]])[] = [];
		while (rounds.length < Number(options.rounds)) {
			rounds.push([await runOurs(work, dataDir), await runMprime(path, work)]);
		}
		const stages = work.search?.method === "P-1" ? [", stage 1", ", stage 2"] : [""];
		for (const [i, stage] of stages.entries()) {
			const best = (program: 0 | 1): number => Math.min(...rounds.map((round) => round[program][i]!));
			const [ours, theirs] = [best(0), best(1)].map((seconds) => Number(seconds.toPrecision(3)).toLocaleString("en"));
			print(`| ${work.name}${stage} | ${ours} | ${theirs} | ${(best(0) / best(1)).toFixed(2)} |`);
		}
	}
}

const ourFolder = mkdtempSync(join(tmpdir(), "gimps-race-"));
try {
	if (positionals.length !== 1) {
		throw new Error("give the path of mprime, as in: npm run bench:mprime -- ~/mprime/mprime");
	}
	// npm runs scripts in the package's folder, and names the user's in INIT_CWD.
	await race(resolve(process.env["INIT_CWD"] ?? ".", positionals[0]!), ourFolder);
} catch (error) {
	process.stderr.write(`bench:mprime: ${error instanceof Error ? error.message : String(error)}\n`);
	process.exitCode = 1;
} finally {
	rmSync(ourFolder, { recursive: true });
}
