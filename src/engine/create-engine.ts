// Implements the Engine (engine.ts) as a pool of child processes, called compute processes. Requests wait in a queue, and processes are started on
// demand up to a fixed number. If a process dies, its jobs resume from their saves (checkpoint files) in another one. After a crash, new processes
// use slower but safer code.
import { type Engine, EngineError, type EngineOptions, type TestOptions } from "./engine.ts";
import { CostModel } from "./host/cost-model.ts";
import { defaultMemoryMib, LOWEST_PRIORITY } from "./host/machine.ts";
import { MAX_LANE_EXPONENT } from "./limits.ts";
import { removeFinishedSaves, removeSuperseded } from "./saves/remove-saves.ts";
import { hasSave, testsFolder } from "./saves/saves.ts";
import { ComputeProcess } from "./process/compute-process.ts";
import type { ComputeSettings, Report, WorkOrder, WorkResult } from "./process/messages.ts";

/** A job fails when its count of deaths (see Job) reaches this number. */
const MAX_DEATHS = 5;
/** Short tests are sent to a busy process in advance, so that it does not idle and can run several of them side by side. */
const MAX_PREFETCHED_JOBS = 20;
const SHORT_JOB_SECONDS = 2;

const ACTIVITY = { test: "testing", factor: "factoring", verify: "verifying", certify: "certifying" } as const;

export async function createEngine(options: EngineOptions): Promise<Engine> {
	const { workers, dataDir = null } = options;
	const pool = new Pool(options);
	return {
		parallel: workers,
		test: (exponent, { signal, onProgress, onOverall, ...request } = {}) =>
			pool.submit({ type: "test", exponent, ...request }, { signal, onProgress, onOverall }),
		factor: (exponent, search, jobOptions) => pool.submit({ type: "factor", exponent, search }, jobOptions),
		verifyProof: (file, jobOptions) => pool.submit({ type: "verify", file }, jobOptions),
		certify: (request, jobOptions) => pool.submit({ type: "certify", ...request }, jobOptions),
		resumableKinds: (exponent) => (["LL", "PRP"] as const).filter((kind) => hasSave(dataDir, exponent, kind)),
		async forgetFinishedTests(exponent) {
			if (dataDir !== null) await removeFinishedSaves(testsFolder(dataDir), exponent);
		},
		async removeSupersededSaves(isSuperseded) {
			const inUse = pool.requestedExponents();
			if (dataDir !== null) await removeSuperseded(testsFolder(dataDir), (exponent) => !inUse.has(exponent) && isSuperseded(exponent));
		},
		estimateSeconds: (exponent) => pool.costs.testSeconds(exponent),
		squarings: () => pool.usage.squarings,
		cpuSeconds: () => pool.usage.cpuSeconds,
		close: () => pool.close(),
	};
}

/** One request to the engine. It waits in the queue, is then sent to a compute process, and is resolved or rejected exactly once. */
interface Job extends Pick<TestOptions, "signal" | "onOverall"> {
	readonly id: number;
	readonly order: WorkOrder;
	readonly onProgress?: ((progress: never) => void) | undefined;
	readonly resolve: (result: WorkResult) => void;
	readonly reject: (reason: unknown) => void;
	/** How often a process died while it held this job. The count is reset whenever the job resumes from a later iteration than before. */
	deaths: number;
	/** The latest iteration from which the job has been resumed. */
	resumedAt?: number;
	/** Cancels the timer that kills a process which does not respond to an abort. */
	cancelKill?: (() => void) | undefined;
}

/** A compute process and the jobs that were sent to it, oldest first. */
interface Worker {
	readonly process: ComputeProcess;
	readonly jobs: Map<number, Job>;
	idleTimer?: NodeJS.Timeout;
}

class Pool {
	readonly costs = new CostModel();
	readonly usage = { squarings: 0, cpuSeconds: 0 };
	readonly #options: EngineOptions;
	readonly #workers = new Set<Worker>();
	readonly #queue: Job[] = [];
	#nextId = 1;
	#crashCount = 0;
	#closed = false;

	constructor(options: EngineOptions) {
		this.#options = options;
	}

	/** The exponents of the unfinished jobs, except for verifications of proofs. */
	requestedExponents(): Set<number> {
		const jobs = [...this.#queue, ...[...this.#workers].flatMap((worker) => [...worker.jobs.values()])];
		return new Set(jobs.flatMap(({ order }) => (order.type === "verify" ? [] : order.exponent)));
	}

	async close(): Promise<void> {
		this.#closed = true;
		const error = new EngineError("the engine was closed");
		for (const job of this.#queue.splice(0)) job.reject(error);
		await Promise.all(
			[...this.#workers].map(async ({ process, jobs, idleTimer }) => {
				clearTimeout(idleTimer);
				// A process without work has nothing to save, so it is killed at once.
				if (jobs.size === 0) process.kill();
				await process.close();
				for (const job of jobs.values()) job.reject(error);
				jobs.clear();
			}),
		);
	}

	/** Adds a job to the queue. The caller must pick the result and progress types that match the order. */
	submit<Result extends WorkResult>(order: WorkOrder, options: Pick<Job, "signal" | "onProgress" | "onOverall"> = {}): Promise<Result> {
		const { signal } = options;
		if (this.#closed) return Promise.reject(new EngineError("the engine is closed"));
		if (signal?.aborted) return Promise.reject(signal.reason);
		const { promise, resolve, reject } = Promise.withResolvers<Result>();
		const job: Job = { ...options, id: this.#nextId++, order, resolve: (result) => resolve(result as Result), reject, deaths: 0 };
		const abort = (): void => this.#abort(job);
		signal?.addEventListener("abort", abort, { once: true });
		this.#queue.push(job);
		this.#dispatch();
		return promise.finally(() => {
			signal?.removeEventListener("abort", abort);
			job.cancelKill?.();
		});
	}

	/** Sends queued jobs to the processes, oldest first, until no process can take the next one. */
	#dispatch(): void {
		while (this.#queue.length > 0) {
			const job = this.#queue[0]!;
			const worker = this.#workerFor(job);
			if (worker === undefined) return;
			this.#queue.shift();
			clearTimeout(worker.idleTimer);
			worker.jobs.set(job.id, job);
			worker.process.send({ id: job.id, ...job.order });
		}
	}

	/** Prefers an idle process, then a new one. Failing that, a short job goes to the least loaded process that has only short jobs and room for more. */
	#workerFor(job: Job): Worker | undefined {
		const workers = [...this.#workers].toSorted((a, b) => a.jobs.size - b.jobs.size);
		if (workers[0]?.jobs.size === 0) return workers[0];
		if (this.#workers.size < this.#options.workers) return this.#startWorker();
		if (!this.#isShort(job)) return undefined;
		return workers.find(({ jobs }) => jobs.size <= MAX_PREFETCHED_JOBS && [...jobs.values()].every((other) => this.#isShort(other)));
	}

	#isShort({ order, deaths }: Job): boolean {
		if (order.type !== "test" || deaths > 0) return false;
		return order.exponent <= MAX_LANE_EXPONENT || this.costs.testSeconds(order.exponent) < SHORT_JOB_SECONDS;
	}

	#startWorker(): Worker {
		const process = new ComputeProcess(settingsWithDefaults(this.#options, this.#crashCount), {
			onReport: (report) => this.#onReport(worker, report),
			// A process that was stopped for being idle is no longer in the set, and needs no handling.
			onEnd: (exitReason, isCrash) => (this.#workers.delete(worker) ? this.#onEnd(worker, exitReason, isCrash) : undefined),
		});
		const worker: Worker = { process, jobs: new Map() };
		this.#workers.add(worker);
		return worker;
	}

	#onReport(worker: Worker, report: Report): void {
		switch (report.type) {
			case "ready":
				return this.#options.onReady?.(report);
			case "log":
				return this.#options.onLog?.(report.line);
			case "spent":
				this.usage.squarings += report.squarings;
				this.usage.cpuSeconds += report.cpuSeconds;
				return;
			case "progress": {
				const { id, progress } = report;
				this.costs.recordProgress(progress);
				const job = worker.jobs.get(id);
				if (job !== undefined && progress.kind !== "TF" && progress.resumedAt > (job.resumedAt ?? 0)) {
					job.resumedAt = progress.resumedAt;
					job.deaths = 0;
				}
				return job?.onProgress?.(progress as never);
			}
			case "overall":
				return worker.jobs.get(report.id)?.onOverall?.(report.progress);
			case "result":
				this.costs.recordResult(report.result);
				return this.#finishJob(worker, report.id, (job) => job.resolve(report.result));
			case "aborted":
				// A process that was stopped from outside also reports its jobs as aborted. Those jobs stay here, and #onEnd() queues them again.
				if (worker.jobs.get(report.id)?.signal?.aborted) this.#finishJob(worker, report.id, (job) => job.reject(job.signal?.reason));
				return;
			case "failed":
				return this.#finishJob(worker, report.id, (job) => job.reject(new EngineError(report.reason)));
		}
	}

	#finishJob(worker: Worker, id: number, settle: (job: Job) => void): void {
		const job = worker.jobs.get(id);
		if (job === undefined) return;
		worker.jobs.delete(id);
		settle(job);
		this.#dispatch();
		if (worker.jobs.size > 0) return;
		const { idleSeconds = 15 } = this.#options;
		worker.idleTimer = setTimeout(() => {
			if (this.#workers.delete(worker)) void worker.process.close();
		}, idleSeconds * 1_000).unref();
	}

	#abort(job: Job): void {
		const index = this.#queue.indexOf(job);
		if (index >= 0) {
			this.#queue.splice(index, 1);
			job.reject(job.signal?.reason);
			return;
		}
		const process = [...this.#workers].find(({ jobs }) => jobs.has(job.id))?.process;
		process?.send({ type: "abort", id: job.id });
		job.cancelKill = process?.killIfHung();
	}

	/** Rejects the jobs of a dead process, or puts them back at the head of the queue. Any of them may have killed it, so they no longer count as short. */
	#onEnd(worker: Worker, exitReason: string, isCrash: boolean): void {
		if (this.#closed) return;
		const jobs = [...worker.jobs.values()];
		if (isCrash) this.#crashCount++;
		const [running] = jobs;
		const activity = running === undefined ? "" : ` while ${ACTIVITY[running.order.type]} ${describeSubject(running.order)}`;
		this.#options.onLog?.(`a compute process died (${exitReason})${activity}`);
		const retried: Job[] = [];
		for (const job of jobs) {
			job.deaths++;
			if (job.signal?.aborted) job.reject(job.signal.reason);
			else if (job.deaths < MAX_DEATHS) retried.push(job);
			else job.reject(new EngineError(`${describeSubject(job.order)}: its compute process died ${job.deaths} times, ${exitReason}`));
		}
		this.#queue.unshift(...retried);
		this.#dispatch();
	}
}

function describeSubject(order: WorkOrder): string {
	return order.type === "verify" ? order.file : `M${order.exponent}`;
}

function settingsWithDefaults(options: EngineOptions, crashCount: number): ComputeSettings {
	const { workers, threads, dataDir = null, saveEverySeconds = 300, memoryMib = defaultMemoryMib() } = options;
	return {
		threads,
		workers,
		dataDir,
		saveIntervalMs: saveEverySeconds * 1000,
		memoryBytes: (memoryMib * 2 ** 20) / workers,
		nice: options.nice ?? LOWEST_PRIORITY,
		throttle: options.throttle ?? 100,
		kernel: options.kernel ?? "auto",
		crashCount,
	};
}
