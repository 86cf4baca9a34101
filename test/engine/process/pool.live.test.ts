// The engine with real compute processes: results, progress, aborts, saves, and processes that are
// killed or crash.
import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { readdir, writeFile } from "node:fs/promises";
import { constants, getPriority } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createEngine } from "../../../src/engine/create-engine.ts";
import {
	type Engine,
	EngineError,
	type EngineOptions,
	type FactorProgress,
	type KernelReport,
	type OverallProgress,
	type TestProgress,
	type TestResult,
} from "../../../src/engine/engine.ts";
import { openNativeLibrary } from "../../../src/engine/native/native-library.ts";
import { isPrime } from "../../../src/engine/integers/primes.ts";
import { PROGRESS_INTERVAL_MS } from "../../../src/engine/sequence/sequence-run.ts";
import { hex64, lucasLehmerResidue, MERSENNE_EXPONENTS, powerResidue } from "../reference.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { skipIf } from "../../helpers/skip.ts";

const BIG = 132_049;
/** Keeps a short test from ending before an abort arrives. */
const SLOW = { throttle: 30 } as const;
/**
 * A test with this many squarings runs until it is aborted, but is too short for the engine to
 * measure the shapes of its transform first.
 */
const MANY_ITERATIONS = 60_000;
/** This takes long enough to report progress, and to be killed, before it ends. */
const LONG_RUN = { exponent: 1_001_467, iterations: 10_000, res64: "9136554E4718BFA9" } as const;

const children: ChildProcess[] = [];
beforeAll(() => {
	const onSpawn = (message: unknown): void => {
		children.push((message as { process: ChildProcess }).process);
	};
	subscribe("child_process", onSpawn);
	return () => {
		unsubscribe("child_process", onSpawn);
	};
});

describe("the pool", () => {
	const open: Engine[] = [];
	const log: string[] = [];
	let dataDir = "";
	/**
	 * The priority is normal, because at the lowest one the other test files would starve these
	 * processes. They report after each step, so that no test waits for a timer.
	 */
	const startEngine = async (options: Partial<EngineOptions> = {}): Promise<Engine> => {
		const pool = await createEngine({
			workers: 2,
			threads: 1,
			nice: 0,
			progressIntervalMs: 0,
			onLog: (line) => log.push(line),
			...options,
		});
		open.push(pool);
		return pool;
	};

	beforeEach(() => {
		dataDir = temporaryFolder();
		log.length = 0;
	});
	afterEach(async () => {
		for (const each of open.splice(0)) await each.close();
	});

	describe("asked for results", () => {
		let pool: Engine;
		beforeAll(async () => {
			pool = await createEngine({ workers: 2, threads: 1, nice: 0 });
		});
		afterAll(() => pool.close());

		it("tests every prime exponent up to 1,300 by LL, with the right residues", async () => {
			const exponents = Array.from({ length: 1300 }, (_, n) => n).filter((n) => n >= 3 && isPrime(n));
			const results = await Promise.all(exponents.map((exponent) => pool.test(exponent, { factorFirst: false })));
			expect(results.filter((result) => result.prime).map(({ exponent }) => exponent)).toEqual(
				MERSENNE_EXPONENTS.filter((n) => n >= 3 && n <= 1300),
			);
			for (const result of results) {
				expect(residueOf(result)).toBe(hex64(lucasLehmerResidue(result.exponent, result.exponent - 2)));
			}
		});

		it("gives the same verdicts by PRP and after factoring, and proper factors", async () => {
			const exponents = Array.from({ length: 700 }, (_, n) => n).filter((n) => n >= 3 && isPrime(n));
			for (const options of [{ kind: "PRP" }, {}] as const) {
				const results = await Promise.all(exponents.map((exponent) => pool.test(exponent, options)));
				for (const result of results) {
					expect(result.prime, `M${result.exponent}`).toBe(MERSENNE_EXPONENTS.includes(result.exponent));
					if (!("factor" in result)) continue;

					const factor = BigInt(result.factor);
					const number = (1n << BigInt(result.exponent)) - 1n;
					expect(factor).toBeGreaterThan(1n);
					expect(factor).toBeLessThan(number);
					expect(number % factor).toBe(0n);
				}
			}
		});

		it("proves the Mersenne primes up to 2^21701 - 1", async () => {
			for (const exponent of [4253, 4423, 9689, 9941, 11213, 19937, 21701]) {
				expect(await pool.test(exponent), `M${exponent}`).toMatchObject({ prime: true, errors: 0 });
			}
		});

		it("gives interim residues", async () => {
			expect(residueOf(await pool.test(22679, { iterations: 100 }))).toBe("27F79B322B31FDA9");
			expect(residueOf(await pool.test(22679, { iterations: 1000, kind: "PRP" }))).toBe("9434BF04E9DD6590");
			expect(residueOf(await pool.test(1283, { iterations: 1283, kind: "PRP" }))).not.toBe(
				hex64(powerResidue(1283, 1283)),
			);
		});
	});

	it("counts processor time during factoring too", async () => {
		const pool = await startEngine({ workers: 1 });
		const stop = new AbortController();
		const seen: number[] = [];
		const onOverall = (): void => {
			if (seen.push(pool.cpuSeconds()) === 3) stop.abort();
		};

		await expect(pool.test(3_000_017, { kind: "LL", signal: stop.signal, onOverall })).rejects.toHaveProperty(
			"name",
			"AbortError",
		);
		expect(seen[0]).toBeGreaterThan(0);
		expect(seen[2]).toBeGreaterThan(seen[0]!);
	});

	it("saves when aborted, resumes from there, and ignores a damaged save", async () => {
		const pool = await startEngine({ dataDir });
		const reason = new Error("enough");
		const first = new AbortController();
		let reached = 0;
		const stopped = pool.test(BIG, {
			factorFirst: false,
			signal: first.signal,
			onProgress: ({ iteration }) => {
				reached = iteration;
				if (iteration > 3000) first.abort(reason);
			},
		});
		await expect(stopped).rejects.toBe(reason);

		/** Starts the test again, and aborts it at its first report. */
		const firstReport = async (): Promise<TestProgress | undefined> => {
			const abort = new AbortController();
			const reports: TestProgress[] = [];
			const onProgress = (progress: TestProgress): void => {
				reports.push(progress);
				abort.abort(reason);
			};
			await expect(pool.test(BIG, { factorFirst: false, signal: abort.signal, onProgress })).rejects.toBe(reason);
			return reports[0];
		};
		expect((await firstReport())?.resumedAt).toBeGreaterThanOrEqual(reached);

		const tests = join(dataDir, "tests");
		for (const name of await readdir(tests)) await writeFile(join(tests, name), "gone");
		expect((await firstReport())?.resumedAt).toBe(0);
		expect(log.join()).toContain("refused");
		expect(residueOf(await pool.test(BIG, { factorFirst: false, iterations: 50 }))).toBe(
			hex64(lucasLehmerResidue(BIG, 50)),
		);
		expect(await pool.test(1279)).toMatchObject({ prime: true });
	});

	it("tests small exponents side by side while another process has a long test", async () => {
		const pool = await startEngine();
		const reason = new Error("enough");
		const stop = new AbortController();
		const started = new Set<number>();
		const onProgress = ({ exponent }: TestProgress): void => {
			if (started.add(exponent).size === 2) stop.abort(reason);
		};

		const long = pool.test(1_000_003, { iterations: MANY_ITERATIONS, signal: stop.signal });
		const short = [85_009, 85_021, 85_027, 85_037, 85_049, 85_061, 85_081, 85_087].map((exponent) =>
			pool.test(exponent, { factorFirst: false, signal: stop.signal, onProgress }),
		);
		// If they were tested one after another, the first would have a result before the second
		// reports any progress.
		await Promise.all([long, ...short].map((test) => expect(test).rejects.toBe(reason)));
	});

	it("tests small exponents side by side, rejects each at once when aborted, and resumes from their saves", async () => {
		const pool = await startEngine({ dataDir, workers: 1, ...SLOW });
		const exponents = Array.from({ length: 1000 }, (_, i) => 40_001 + i)
			.filter((n) => isPrime(n))
			.slice(0, 8);
		const reason = new Error("enough");
		const aborts = exponents.map(() => new AbortController());
		const ended: number[] = [];
		const onProgress = ({ iteration }: { readonly iteration: number }): void => {
			if (iteration < 1000) return;
			aborts[0]?.abort(reason);
			if (ended.length > 0) {
				for (const abort of aborts) abort.abort(reason);
			}
		};

		const tests = exponents.map(async (exponent, i) => {
			const signal = aborts[i]!.signal;
			await expect(pool.test(exponent, { factorFirst: false, signal, onProgress })).rejects.toBe(reason);
			ended.push(exponent);
		});
		await Promise.all(tests);
		expect(ended[0]).toBe(exponents[0]);
		// There is one save for each lane, and a kernel has up to eight.
		expect((await readdir(join(dataDir, "tests"))).filter((name) => name.endsWith("-ll.save")).length).toBeGreaterThan(
			1,
		);

		const resumed: number[] = [];
		const [, second = 0] = exponents;
		const unthrottled = await startEngine({ dataDir, workers: 1 });
		const result = await unthrottled.test(second, {
			factorFirst: false,
			onProgress: ({ resumedAt }) => resumed.push(resumedAt),
		});
		expect(residueOf(result)).toBe(residueOf(await unthrottled.test(second, { factorFirst: false })));
		expect(resumed[0]).toBeGreaterThan(0);
	});

	it("reports the progress and the common end time of tests that run side by side", async () => {
		const pool = await startEngine({ workers: 1 });
		const stop = new AbortController();
		const exponents = [60_013, 60_017, 60_029, 60_037, 60_041, 60_077, 60_083, 60_089];
		const overall: OverallProgress[] = [];
		let secondsAlone = 0;
		const onProgress = ({ iteration, iterations, msPerIteration }: TestProgress): void => {
			secondsAlone = ((iterations - iteration) * msPerIteration) / 1_000;
			// Waits until even the longest test has passed a tenth.
			if (iteration > Math.max(...exponents) / 10) stop.abort();
		};

		const options = {
			factorFirst: false,
			signal: stop.signal,
			onProgress,
			onOverall: (progress: OverallProgress) => {
				overall.push(progress);
			},
		};
		await Promise.allSettled(exponents.map((exponent) => pool.test(exponent, options)));
		expect(stop.signal.aborted).toBe(true);
		expect(overall.at(-1)?.stage).toBe("LL");
		expect(overall.at(-1)?.done).toBeGreaterThan(0.1);
		expect(overall.at(-1)?.secondsToGo).toBeGreaterThan(3 * secondsAlone);
	});

	it("completes the tests of a compute process that was killed", async () => {
		const pool = await startEngine({ dataDir, workers: 1, saveEverySeconds: 0.2, saveBytesPerDay: 1e15 });
		let killed = false;
		const result = pool.test(374_587, {
			iterations: 10_000,
			onProgress: () => {
				if (killed) return;
				killed = true;
				for (const pid of computeProcesses()) process.kill(pid, "SIGKILL");
			},
		});

		// The tests queued behind it must not be lost either.
		const others = [1279, 1283].map((exponent) => pool.test(exponent));
		expect(residueOf(await result)).toBe("DB4CA1FAD1C3E276");
		expect((await Promise.all(others)).map(({ prime }) => prime)).toEqual([true, false]);
		expect(killed).toBe(true);
		expect(log.join()).toContain("died");
	});

	it.for([
		["is starting", "close"],
		["is testing", "close"],
		["is testing", "abort"],
		["is testing", "continue"],
	] as const)(
		"logs the end of a stopped process only if its job goes on: it %s, and the parent will %s",
		async ([state, next]) => {
			vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"], shouldAdvanceTime: true });
			onTestFinished(() => {
				vi.useRealTimers();
			});

			const pool = await startEngine({ dataDir, workers: 1, ...SLOW });
			const stop = new AbortController();
			const { promise: progress, resolve: onProgress } = Promise.withResolvers<TestProgress>();

			const started = children.length;
			const options = { iterations: MANY_ITERATIONS, signal: stop.signal, onProgress };
			pool.test(LONG_RUN.exponent, options).catch(() => {});
			while (children.length === started) await setImmediate();
			if (state === "is testing") await progress;
			children.at(-1).kill("SIGTERM");

			await once(children.at(-1), "exit");
			await setImmediate();
			if (next === "close") await pool.close();
			if (next === "abort") stop.abort();
			vi.advanceTimersByTime(60_000);
			expect(log).toEqual(next === "continue" ? ["a compute process died (exit code 0) while testing M1001467"] : []);
		},
	);

	it("continues a test whose process dies repeatedly, as long as each one makes progress", async () => {
		const pool = await startEngine({ dataDir, workers: 1, saveEverySeconds: 0, saveBytesPerDay: 1e15 });
		const killed = new Set<number>();
		const reported = new Set<number>();

		// Each process is known by the iteration from which it resumed. It saves after its first report, so
		// it has made progress by its second one.
		const onProgress = ({ resumedAt }: TestProgress): void => {
			if (killed.size === 7 || killed.has(resumedAt)) return;
			if (!reported.has(resumedAt)) {
				reported.add(resumedAt);
				return;
			}
			killed.add(resumedAt);
			for (const pid of computeProcesses()) process.kill(pid, "SIGKILL");
		};

		const { exponent, iterations, res64 } = LONG_RUN;
		expect(residueOf(await pool.test(exponent, { iterations, onProgress }))).toBe(res64);
		expect(log.filter((line) => line.includes("died"))).toHaveLength(7);
	});

	it("repeats the second stage of P-1 with less memory after its process was killed there", async () => {
		let starts = 0;
		const pool = await startEngine({ dataDir, workers: 1, onReady: () => starts++ });
		const stop = new AbortController();
		const costs = new Map<number, number>();
		const onProgress = (progress: FactorProgress): void => {
			if (progress.kind !== "P-1 stage 2" || costs.has(starts)) return;
			if (costs.set(starts, progress.iterations).size === 1) process.kill(computeProcesses()[0]!, "SIGKILL");
			else stop.abort();
		};

		const search = pool.factor(20_011, { method: "P-1", b1: 100, b2: 1e9 }, { signal: stop.signal, onProgress });
		await expect(search).rejects.toHaveProperty("name", "AbortError");
		expect(log).toEqual([expect.stringMatching(/died \(SIGKILL\).*--memory/)]);

		// With fewer numbers in memory, the same stage costs more squarings.
		const [before, after] = costs.values();
		expect(after).toBeGreaterThan(before!);
	});

	it("does not count factoring that was done elsewhere as progress", async () => {
		const pool = await startEngine({ dataDir, workers: 1 });
		const stop = new AbortController();
		const reports: OverallProgress[] = [];
		const onOverall = (progress: OverallProgress): void => {
			if (reports.push(progress)) stop.abort();
		};

		const triedElsewhere = { bits: 80, b1: 5e6, b2: 0 };
		await expect(pool.test(3_000_017, { triedElsewhere, signal: stop.signal, onOverall })).rejects.toHaveProperty(
			"name",
			"AbortError",
		);
		expect(reports[0]).toMatchObject({ stage: "LL", done: 0 });
	});

	const library = openNativeLibrary("native-256");

	it(
		"continues without machine code after a crash",
		skipIf("reason" in library, "reason" in library ? library.reason : undefined),
		async () => {
			const ready: KernelReport[] = [];
			const onReady = (report: KernelReport): void => {
				if (ready.push(report) === 1) {
					for (const pid of computeProcesses()) process.kill(pid, "SIGSEGV");
				}
			};

			const pool = await startEngine({ workers: 1, kernel: "native", onReady });
			expect(residueOf(await pool.test(1_001_467, { iterations: 1_000 }))).toBe("BD99FD21F4136BFC");
			expect(log).toEqual([
				"a compute process died (SIGSEGV) while testing M1001467: using slower but safer code until the next start",
			]);
			expect(ready.map(({ kernels }) => kernels[0]?.split("-")[0])).toEqual(["native", "wasm"]);
			expect(ready[1]?.refused).toEqual(["native-512: a process has crashed", "native-256: a process has crashed"]);
		},
	);

	it("rejects a queued request at once when it is aborted, and all requests after close()", async () => {
		const pool = await startEngine({ workers: 1 });
		const abort = new AbortController();
		const running = pool.test(BIG, { factorFirst: false });
		const waiting = pool.test(86_243, { factorFirst: false, signal: abort.signal });
		abort.abort(new Error("not wanted"));
		await expect(waiting).rejects.toThrow("not wanted");

		const closed = expect(running).rejects.toThrow("closed");
		await pool.close();
		await pool.close();
		await closed;
		await expect(pool.test(5)).rejects.toThrow("closed");
		expect(computeProcesses()).toEqual([]);
	});

	it("looks for factors by trial factoring and by P-1", async () => {
		const pool = await startEngine({ workers: 1 });
		expect(await pool.factor(60_000_359, { method: "TF", bits: 30 })).toMatchObject({
			method: "TF",
			factor: "120000719",
		});
		expect(await pool.factor(13, { method: "TF", bits: 20 })).toMatchObject({ factor: null });
		expect(await pool.factor(67, { method: "P-1", b1: 2677 })).toMatchObject({
			method: "P-1",
			factor: "193707721",
			b1: 2677,
		});
		expect(await pool.factor(67, { method: "P-1", b1: 2676 })).toMatchObject({ factor: null });
		expect(await pool.factor(60_000_359, { method: "TF", from: 38, bits: 41 })).toMatchObject({
			factor: null,
			from: 38,
			bits: 41,
		});
		// Nothing is done beyond the worthwhile depth. A search up to that depth ends at a whole number
		// of bits.
		expect(await pool.factor(1_000_003, { method: "TF", from: 70 })).toMatchObject({
			factor: null,
			from: 70,
			bits: 70,
		});
		expect(await pool.factor(1_000_000_007, { method: "TF", from: 85 })).toMatchObject({
			factor: null,
			from: 85,
			bits: 85,
		});

		const worthwhile = await pool.factor(200_003, { method: "TF", from: 40 });
		expect(worthwhile).toMatchObject({
			bits: expect.toSatisfy((bits: number) => bits >= 40 && Number.isInteger(bits)),
		});

		const notWorthwhile = { method: "P-1", b1: "auto", factoredBits: 75, testsSaved: 1 } as const;
		expect(await pool.factor(1_000_003, notWorthwhile)).toMatchObject({ method: "P-1", b1: 0, factor: null });
		await expect(pool.factor(1009, { method: "TF", bits: 80 })).rejects.toThrow(EngineError);
	});

	it("saves the progress of trial factoring when aborted, and resumes from there", async () => {
		const pool = await startEngine({ dataDir, workers: 1 });
		/** Aborts the search after this many reports. Returns the completed share in the first one. */
		const firstReportedShare = async (reports: number): Promise<number> => {
			const abort = new AbortController();
			const shares: number[] = [];
			const onProgress = (progress: FactorProgress): void => {
				if (progress.kind === "TF") shares.push(progress.done);
				if (shares.length === reports) abort.abort(new Error("enough"));
			};
			await expect(
				pool.factor(1_000_003, { method: "TF", bits: 62 }, { signal: abort.signal, onProgress }),
			).rejects.toThrow("enough");
			return shares[0] ?? 0;
		};

		const first = await firstReportedShare(2);
		expect(first).toBeGreaterThan(0);
		expect(await readdir(join(dataDir, "tests"))).toEqual(["M1000003-factoring.json"]);
		expect(await firstReportedShare(1)).toBeGreaterThan(first);
	});

	// On a busy machine, work at this priority would crawl, so the test does not wait for any.
	it("works at the lowest priority", async () => {
		const { promise: ready, resolve: onReady } = Promise.withResolvers<KernelReport>();
		const pool = await createEngine({ workers: 1, threads: 1, onReady });
		open.push(pool);
		pool.test(3, { factorFirst: false }).catch(() => {});
		await ready;
		expect(computeProcesses().map((pid) => getPriority(pid))).toEqual([constants.priority.PRIORITY_LOW]);
	});

	it("stops an idle process, and starts a new one for the next request", async () => {
		const pool = await startEngine({ workers: 1, idleSeconds: 0 });
		expect(await pool.test(127)).toMatchObject({ prime: true });
		await expect.poll(computeProcesses).toEqual([]);
		expect(await pool.test(107)).toMatchObject({ prime: true });
		expect(log).toEqual([]);
	});

	it("stays within its share of a core, and includes the pauses in the reported time", async () => {
		const pool = await startEngine({ workers: 1, throttle: 20, progressIntervalMs: PROGRESS_INTERVAL_MS });
		const { promise: seen, resolve: see } = Promise.withResolvers<number>();
		const stop = new AbortController();

		// The start of a process is not throttled, so the measurement begins at its second report.
		const spent: { readonly cpu: number; readonly at: number; readonly iteration: number }[] = [];
		const onProgress = ({ iteration, msPerIteration }: TestProgress): void => {
			spent.push({ cpu: pool.cpuSeconds(), at: performance.now() / 1_000, iteration });
			if (spent.length === 5) see(msPerIteration);
		};

		const test = pool.test(LONG_RUN.exponent, { iterations: MANY_ITERATIONS, signal: stop.signal, onProgress });
		const ms = await seen;
		const [first, last] = [spent[1]!, spent[4]!];
		// If this process stalls, reports arrive closer together than they were sent.
		const seconds = Math.max(last.at - first.at, (3 * PROGRESS_INTERVAL_MS) / 1_000);
		const share = (last.cpu - first.cpu) / seconds;

		stop.abort(new Error("seen"));
		await expect(test).rejects.toThrow("seen");
		expect(share).toBeLessThan(0.6);

		// With the pauses, an iteration takes about five times its processor time, or more on a busy
		// machine.
		const cpuMsPerIteration = (1_000 * (last.cpu - first.cpu)) / (last.iteration - first.iteration);
		expect(ms).toBeGreaterThan(2 * cpuMsPerIteration);
	});

	it("counts the pauses once in the time to go, and expects them before its first test", async () => {
		const pool = await startEngine({ workers: 1, throttle: 10, progressIntervalMs: PROGRESS_INTERVAL_MS });
		const unthrottled = await startEngine({ workers: 1 });
		expect(pool.estimateSeconds(BIG)).toBeCloseTo(10 * unthrottled.estimateSeconds(BIG));

		const stop = new AbortController();
		const reports: { readonly at: number; readonly done: number; readonly secondsToGo: number }[] = [];
		const onOverall = ({ done, secondsToGo }: OverallProgress): void => {
			reports.push({ at: performance.now() / 1_000, done, secondsToGo });
			if (reports.length >= 5 && done - reports[0]!.done > 0.05) stop.abort(new Error("seen"));
		};
		await expect(pool.test(BIG, { factorFirst: false, signal: stop.signal, onOverall })).rejects.toThrow("seen");

		// Both figures come from the same interval, so the machine's speed and load cancel out.
		const [first, last] = [reports[0], reports.at(-1)];
		const byPace = ((last.at - first.at) * (1 - last.done)) / (last.done - first.done);
		expect(last.secondsToGo / byPace).toBeGreaterThan(1 / 4);
		expect(last.secondsToGo / byPace).toBeLessThan(4);
	});

	it("continues a test that is cancelled and requested again at once from where it was", async () => {
		const pool = await startEngine({ dataDir });
		const run = (exponent: number) => {
			const abort = new AbortController();
			const { promise, resolve } = Promise.withResolvers<TestProgress>();
			pool
				.test(exponent, { kind: "PRP", iterations: MANY_ITERATIONS, signal: abort.signal, onProgress: resolve })
				.catch(() => {});
			return { abort, progress: promise };
		};

		let tests = [374_587, 374_593].map(run);
		for (let round = 0; round < 12; round++) {
			const before = await Promise.all(tests.map(({ progress }) => progress));
			for (const { abort } of tests) abort.abort();
			tests = [374_587, 374_593].map(run);
			for (const [i, { progress }] of tests.entries()) {
				expect((await progress).resumedAt, `round ${round}`).toBeGreaterThanOrEqual(before[i]!.iteration);
			}
		}
	});

	it("never runs anything with no workers", async () => {
		const pool = await startEngine({ workers: 0 });
		const abort = new AbortController();
		const never = pool.test(5, { signal: abort.signal });
		expect(pool.parallel).toBe(0);

		abort.abort(new Error("gave up"));
		await expect(never).rejects.toThrow("gave up");
		expect(computeProcesses()).toEqual([]);
	});
});

function residueOf(result: TestResult): string {
	if ("factor" in result) throw new Error(`M${result.exponent} was factored`);
	return result.res64;
}

/** The ids of the compute processes that these tests have started, and that have not ended. */
function computeProcesses(): number[] {
	return children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null).map(({ pid }) => pid!);
}
