// Implements --cores: splits the cores into workers (one test each) and threads per test, a choice called a "division".
// Single-threaded tests usually give the best throughput, but fewer tests with more threads finish sooner, need less
// disk, and are less often abandoned. So long tests get as many threads as possible without losing much throughput. The
// choice is measured once and stored in cores.json.
import { cpus } from "node:os";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readIfPresent, writeAtomically } from "../platform/atomic-file.ts";
import { explainIfRefused } from "../platform/file-error.ts";
import { physicalCores } from "../platform/physical-cores.ts";
import { freeDiskBytes, memoryBytes } from "../platform/resources.ts";
import { privateMode } from "../platform/private-mode.ts";
import { ensureFolder } from "../platform/retrying-files.ts";
import { createEngine } from "./create-engine.ts";
import { EngineError, type EngineOptions } from "./engine.ts";
import { isPrime, MAX_TRANSFORM_EXPONENT } from "./limits.ts";
import { defaultPower, powerWithin } from "./proof-power.ts";
import { testsThatFit } from "./proof-space.ts";

export interface Division {
	readonly workers: number;
	readonly threads: number;
}

/**
 * A split of the cores into workers and threads, and why it was chosen. `reason` is a clause to print after the
 * division.
 */
export type CoreChoice = Division & { readonly reason: string };

/** Below this exponent a test ends within about a day on one core. */
const MIN_LONG_EXPONENT = 20_000_000;
/** Below about this exponent the transform is too short for threads (usefulThreads() in default-shape.ts). */
const MIN_THREADED_EXPONENT = 2_000_000;
const FEW_ASSIGNMENTS = "there are fewer assignments than cores";
/** Fewer tests on more threads are preferred if they reach this share of the best throughput. */
const ACCEPTED_SHARE = 0.9;
/** The thread limit per test. More threads would spend too long waiting for each other. */
const MAX_THREADS = 16;
/** Without a measurement, a test gets up to this many threads. */
const DEFAULT_THREADS = 4;
/** The memory that a compute process needs: a fixed amount plus bytes per bit of the number. P-1 is not included. */
const PROCESS_BYTES = { fixed: 100 * 2 ** 20, perBit: 4 } as const;
const SHARE_OF_MEMORY = 0.5;

/** An entry of cores.json: the split into workers and threads that a benchmark chose. */
interface Measured extends Division {
	/** The most workers that were tried. An entry without it has tried one on each core. */
	readonly maxWorkers: number;
}

interface Request extends Pick<EngineOptions, "kernel"> {
	/** "all" means all physical cores. */
	readonly cores: number | "all";
	/** A typical exponent of the work; 0 if the work cannot use threads. */
	readonly exponent: number;
	/** How many tests there are, if no others are expected. */
	readonly assignments?: number | undefined;
	/** Set if the user has passed --threads 1, the only value that --cores accepts beside it. */
	readonly wantsOneThread?: boolean;
	readonly dataDir: string;
	/** The requested proof power (0: no proof; null: the default), and the disk space that each proof may use. */
	readonly proof: { readonly power: number | null; readonly diskGib: number };
	/** Called before the benchmark, which takes about ten seconds for each candidate split of the cores. */
	readonly onMeasure: () => void;
	/** Aborts the benchmark. The split of the cores is then a guess. */
	readonly signal?: AbortSignal | undefined;
}

/** The memory to allow for a compute process that tests this exponent. */
export function processBytes(exponent: number): number {
	return PROCESS_BYTES.fixed + PROCESS_BYTES.perBit * exponent;
}

/**
 * Divides the cores into workers and threads. For long tests, the answer is stable for a given folder and similar work,
 * so that tests in progress can continue. It changes if the number of tests that fit on the machine changes enough.
 */
export async function divideCores(request: Request, freeBytesOf = freeDiskBytes): Promise<CoreChoice> {
	const { exponent, dataDir, proof, assignments = Infinity, wantsOneThread = false } = request;
	const cores = request.cores === "all" ? physicalCores() : request.cores;
	const byMemory = Math.floor((SHARE_OF_MEMORY * memoryBytes()) / processBytes(exponent));
	const whyOneThread = wantsOneThread ? "--threads is 1" : "extra threads would not speed up this work";
	if (exponent < MIN_LONG_EXPONENT || cores === 1) {
		if (exponent >= MIN_THREADED_EXPONENT && assignments < cores && assignments <= byMemory) {
			return { ...possibleDivisions(cores, assignments).at(-1), reason: FEW_ASSIGNMENTS };
		}
		const whyNoThreads = cores === 1 ? "only one core is available" : whyOneThread;
		const reason = byMemory < cores ? "limited by available memory" : whyNoThreads;
		return { workers: Math.max(1, Math.min(cores, byMemory)), threads: 1, reason };
	}
	ensureFolder(dataDir, privateMode(dataDir));
	const power = powerWithin(exponent, proof.power ?? defaultPower(exponent), proof.diskGib * 2 ** 30);
	const byDisk = await testsThatFit(dataDir, exponent, power, freeBytesOf);
	const divisions = possibleDivisions(cores, Math.min(byMemory, byDisk, assignments), wantsOneThread ? 1 : MAX_THREADS);
	const mostTests = divisions[divisions.length - 1]!;
	if (divisions.length === 1) {
		if (mostTests.workers === cores) return { ...mostTests, reason: whyOneThread };
		if (assignments <= Math.min(byMemory, byDisk)) return { ...mostTests, reason: FEW_ASSIGNMENTS };
		const remedy = byDisk < byMemory && power > 0 ? "; a lower --proof-disk makes room for more" : "";
		const resource = byDisk < byMemory ? "disk" : "memory";
		return { ...mostTests, reason: `the ${resource} limits the number of concurrent tests${remedy}` };
	}

	const path = join(dataDir, "cores.json");
	const key = `${cpus()[0]?.model.trim() ?? process.arch}, ${cores} cores, exponents near 2^${Math.round(Math.log2(exponent))}`;
	const text = (await readIfPresent(path))?.toString() ?? "";
	const stored: Record<string, Partial<Measured> | null> = { ...attempt(() => JSON.parse(text), {}) };
	const { workers, threads, maxWorkers = cores } = stored[key] ?? {};
	const before = divisions.find((division) => division.workers === workers && division.threads === threads);
	if (before !== undefined && mostTests.workers <= maxWorkers) {
		return { ...before, reason: `as chosen before; delete ${path} to measure again` };
	}

	request.onMeasure();
	const rates = await measureAll(divisions, request);
	if (rates === undefined) {
		const usual = divisions.find((division) => division.threads <= DEFAULT_THREADS) ?? mostTests;
		return {
			...usual,
			reason: "a guess, because the machine is too busy for a measurement; the next start tries again",
		};
	}
	const { division, share } = preferFewerTests(divisions, rates);
	const measured: Measured = { ...division, maxWorkers: mostTests.workers };
	// If the file cannot be written, the next start measures again.
	await explainIfRefused(writeAtomically(path, [`${JSON.stringify({ ...stored, [key]: measured }, null, "\t")}\n`]));
	return { ...division, reason: `measured at ${Math.round(100 * share)} % of the best throughput` };
}

/**
 * The ways to use the cores with at most maxWorkers tests, the fewest workers first. Each leaves at most an eighth of
 * the cores idle, if that is possible.
 */
export function possibleDivisions(cores: number, maxWorkers: number, maxThreads = MAX_THREADS): Division[] {
	const all: Division[] = [];
	for (let workers = 1; workers <= Math.max(1, Math.min(cores, maxWorkers)); workers++) {
		const threads = Math.min(maxThreads, Math.floor(cores / workers));
		// Among choices with equally many threads, only the one with the most workers is kept.
		if (all.at(-1)?.threads === threads) all.pop();
		all.push({ workers, threads });
	}
	const most = Math.max(...all.map(({ workers, threads }) => workers * threads));
	return all.filter(({ workers, threads }) => 8 * workers * threads >= 7 * most);
}

/** Returns the first division that is almost as fast as the fastest, and its rate relative to the fastest. */
export function preferFewerTests(
	divisions: readonly Division[],
	rates: readonly number[],
): { division: Division; share: number } {
	const shares = rates.map((rate) => rate / Math.max(...rates));
	const index = shares.findIndex((share) => share >= ACCEPTED_SHARE);
	return { division: divisions[index]!, share: shares[index]! };
}

const WINDOW_SECONDS = 3;
/** On an idle machine, each single-threaded test gets more than this share of a core. */
const MIN_CPU_SHARE = 0.85;
/** The length of a benchmark test: long enough to last WINDOW_SECONDS, but too short to trigger FFT tuning. */
const MAX_SQUARINGS = 50_000;

/**
 * Returns the squarings per second of each division, or undefined if other programs disturb the measurement or it
 * fails.
 */
async function measureAll(divisions: readonly Division[], request: Request): Promise<number[] | undefined> {
	const rates: number[] = [];
	for (const division of divisions.toReversed()) {
		const { rate, cpuShare } = await measure(division, request);
		// A low CPU share means that other programs are competing for the cores. Our own threads also lower it by waiting
		// for each other, so check it only in the run with the fewest threads per test, and relax the limit if that run is
		// multithreaded.
		const hasFewestThreads = rates.length === 0;
		const minCpuShare = division.threads === 1 ? MIN_CPU_SHARE : MIN_CPU_SHARE ** 2;
		const isMachineBusy = hasFewestThreads && cpuShare < minCpuShare;
		if (rate === 0 || isMachineBusy) return undefined;
		rates.unshift(rate);
	}

	return rates;
}

interface Speed {
	/** The squarings per second of all workers together, or 0 if the measurement failed. */
	readonly rate: number;
	/** The share of a core that the average thread got. */
	readonly cpuShare: number;
}

/** A worker's progress: its squaring count at the time `at`, in seconds. */
interface Report {
	readonly iteration: number;
	readonly at: number;
}

/** The workers' progress and CPU time at one moment. The benchmark computes a speed from two snapshots. */
interface Snapshot {
	readonly at: number;
	/** The latest report of each worker. */
	readonly reports: ReadonlyMap<number, Report>;
	readonly cpuSeconds: number;
}

/**
 * Starts a test in each worker, and times them for at least WINDOW_SECONDS. The timing begins once all have reported
 * progress, so that their start-up does not count. The tests are then aborted.
 */
async function measure(
	{ workers, threads }: Division,
	{ exponent, kernel = "auto", signal: interruption }: Request,
): Promise<Speed> {
	let prime = Math.min(exponent, MAX_TRANSFORM_EXPONENT);
	while (!isPrime(prime)) prime--;
	const engine = await createEngine({ workers, threads, kernel, nice: 0 });
	const stop = new AbortController();
	const signal = interruption === undefined ? stop.signal : AbortSignal.any([stop.signal, interruption]);

	const latest = new Map<number, Report>();
	const snapshot = (at: number): Snapshot => ({ at, reports: new Map(latest), cpuSeconds: engine.cpuSeconds() });
	let start: Snapshot | undefined;
	let result: Speed = { rate: 0, cpuShare: 0 };
	const record = (worker: number, iteration: number): void => {
		const at = performance.now() / 1_000;
		latest.set(worker, { iteration, at });
		if (latest.size < workers || signal.aborted) return;

		start ??= snapshot(at);
		const windowEnd = start.at + WINDOW_SECONDS;
		if ([...latest.values()].some((report) => report.at < windowEnd)) return;

		result = speedBetween(start, snapshot(at), threads);
		stop.abort();
	};

	const options = { kind: "PRP", factorFirst: false, iterations: MAX_SQUARINGS, signal } as const;
	const run = (worker: number) =>
		engine.test(prime, { ...options, onProgress: ({ iteration }) => record(worker, iteration) });
	try {
		await Promise.all(Array.from({ length: workers }, (_, worker) => run(worker)));
	} catch (error) {
		// If the machine cannot run the tests now, it is treated as busy. The real work reports the cause.
		if (!signal.aborted && !(error instanceof EngineError)) throw error;
	} finally {
		stop.abort();
		await engine.close();
	}
	return result;
}

/** Computes the total speed. Workers report at different moments, so each is timed between its own two reports. */
function speedBetween(start: Snapshot, end: Snapshot, threadsPerWorker: number): Speed {
	let rate = 0;
	let threadSeconds = 0;
	for (const [worker, last] of end.reports) {
		const first = start.reports.get(worker)!;
		const seconds = last.at - first.at;
		rate += (last.iteration - first.iteration) / seconds;
		threadSeconds += threadsPerWorker * seconds;
	}

	return { rate, cpuShare: (end.cpuSeconds - start.cpuSeconds) / threadSeconds };
}
