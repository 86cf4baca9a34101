// A pool of compute processes. Each request becomes a "job", and a "worker" is one process with the jobs assigned to
// it. Jobs wait in a queue, and processes are started on demand up to a fixed number. If a process dies, or hangs and is
// killed, its jobs resume from their saves (checkpoint files) in another one.
import { LOWEST_PRIORITY, NORMAL_PRIORITY } from "../../platform/priority.ts";
import { EngineError, type EngineOptions, UnreliableError } from "../engine.ts";
import { CostModel } from "../host/cost-model.ts";
import { defaultMemoryMib, maxMemoryMib } from "../host/machine.ts";
import { MAX_LANE_EXPONENT } from "../limits.ts";
import { checkResult } from "../process/check-result.ts";
import { ComputeProcess, type ProcessEnd } from "../process/compute-process.ts";
import { failureOf } from "../process/failures.ts";
import type { ComputeSettings, Report, WorkOrder, WorkResult } from "../process/messages.ts";
import { Advice } from "./advice.ts";
import { describeActivity, describeSubject, type Job, MAX_DEATHS, type Worker } from "./job.ts";
import { Recovery } from "./recovery.ts";

/**
 * How long a hang is still reported after its process has ended. That is long enough for a monitor to see it, and less
 * than the five minutes after which docs/alert-rules.yml concludes that there is no progress.
 */
const HANG_SHOWN_MS = 180_000;
/**
 * The default daily write budget for a test's saves. Near p = 160 million it allows one save every half hour, which is
 * Prime95's default.
 */
const SAVE_BYTES_PER_DAY = 3e9;
/**
 * Up to this many short tests are sent to a busy process in advance, so that it does not idle and can run several of
 * them side by side.
 */
const MAX_PREFETCHED_JOBS = 20;
const SHORT_JOB_SECONDS = 2;

export class Pool {
	readonly costs: CostModel;
	readonly usage = { squarings: 0, cpuSeconds: 0 };
	readonly #options: EngineOptions;
	readonly #advice: Advice;
	readonly #recovery: Recovery;
	readonly #workers = new Set<Worker>();
	readonly #queue: Job[] = [];
	#nextId = 1;
	/** The recent hangs. A process that is stuck in the kernel does not die, and so stays here. */
	readonly #hangs = new Map<Worker, string>();

	constructor(options: EngineOptions) {
		this.#options = options;
		this.#advice = new Advice(options);
		this.#recovery = new Recovery(options, () => this.#dispatch());
		this.costs = new CostModel({ slowdown: 100 / (options.throttle ?? 100) });
	}

	/** The exponents of the unfinished jobs, except for verifications of proofs. */
	requestedExponents(): Set<number> {
		const jobs = [...this.#queue, ...[...this.#workers].flatMap((worker) => [...worker.jobs.values()])];
		return new Set(jobs.flatMap(({ order }) => (order.type === "verify" ? [] : order.exponent)));
	}

	notes(): string[] {
		const busy = [...this.#workers].filter(({ jobs }) => jobs.size > 0);
		if (busy.length === 0 || !busy.every(({ isStarved }) => isStarved)) return [];
		const remedy = busy[0]!.settings.nice > 0 ? " With --nice 0, it takes an equal share." : "";
		return [`The search is slow because other programs are using the CPU.${remedy}`];
	}

	hangs(): string[] {
		return [...new Set(this.#hangs.values())];
	}

	async close(): Promise<void> {
		this.#recovery.close();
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
	submit<Result extends WorkResult>(
		order: WorkOrder,
		options: Pick<Job, "signal" | "onProgress" | "onStep" | "onOverall" | "onDiskFull"> = {},
	): Promise<Result> {
		const { signal } = options;
		if (this.#recovery.isClosed) return Promise.reject(new EngineError("the engine is closed"));
		if (signal?.aborted) return Promise.reject(signal.reason);

		const { promise, resolve, reject } = Promise.withResolvers<Result>();
		const job: Job = {
			...options,
			id: this.#nextId++,
			order,
			resolve: (result) => resolve(result as Result),
			reject,
			deaths: 0,
		};
		const abort = (): void => this.#abort(job);
		signal?.addEventListener("abort", abort, { once: true });
		this.#queue.push(job);
		this.#dispatch();

		return promise.finally(() => {
			signal?.removeEventListener("abort", abort);
			job.stopHurrying?.();
		});
	}

	/** Sends queued jobs to the processes, oldest first, until no process can take the next one. */
	#dispatch(): void {
		this.#recovery.pause?.ref();
		while (this.#queue.length > 0) {
			const job = this.#queue[0]!;
			const worker = this.#workerFor(job);
			if (worker === undefined) return;

			this.#queue.shift();
			clearTimeout(worker.idleTimer);
			worker.process.setIdle(false);
			worker.jobs.set(job.id, job);
			worker.process.send({ id: job.id, ...job.order });
		}

		// The queue is empty, so the backoff timer must not keep this process alive.
		this.#recovery.pause?.unref();
	}

	/**
	 * Picks a process for the job: an idle one, or else a new one. Failing that, a short job goes to the least loaded
	 * process that has only short jobs and room for more.
	 */
	#workerFor(job: Job): Worker | undefined {
		const workers = [...this.#workers].toSorted((a, b) => a.jobs.size - b.jobs.size);
		// Wait while an aborted job for the same exponent is still writing the save that this job will resume from.
		const isSaving = ({ order, signal }: Job): boolean =>
			signal?.aborted === true && describeSubject(order) === describeSubject(job.order);
		if (workers.some(({ jobs }) => jobs.values().some(isSaving))) return undefined;
		if (workers[0]?.jobs.size === 0) return workers[0];
		if (this.#workers.size < this.#options.workers && this.#recovery.pause === undefined) return this.#startWorker();
		if (!this.#isShort(job)) return undefined;

		return workers.find(
			({ jobs }) => jobs.size <= MAX_PREFETCHED_JOBS && [...jobs.values()].every((other) => this.#isShort(other)),
		);
	}

	#isShort({ order, deaths }: Job): boolean {
		if (order.type !== "test" || deaths > 0) return false;
		return order.exponent <= MAX_LANE_EXPONENT || this.costs.testSeconds(order.exponent) < SHORT_JOB_SECONDS;
	}

	#startWorker(): Worker {
		const settings = {
			...settingsWithDefaults(this.#options),
			crashCount: this.#recovery.crashCount,
			slotShare: this.#recovery.slotShare,
		};
		const process = new ComputeProcess(settings, {
			onReport: (report) => this.#onReport(worker, report),
			onHang: () => {
				const [running] = worker.jobs.values();
				const hang = `compute process has stopped responding${describeActivity(running)}`;
				this.#hangs.set(worker, `A ${hang}, and was killed.`);
				this.#options.onLog?.(`the ${hang}: killing it`);
			},
			onEnd: (end) => {
				if (end.cause === "hung") setTimeout(() => this.#hangs.delete(worker), HANG_SHOWN_MS).unref();
				// A process that was stopped for being idle is no longer in the set, and needs no handling.
				if (this.#workers.delete(worker)) this.#onEnd(worker, end);
			},
		});
		const worker: Worker = { process, settings, jobs: new Map() };
		this.#workers.add(worker);
		return worker;
	}

	#onReport(worker: Worker, report: Report): void {
		switch (report.type) {
			case "started":
				return this.#recovery.onStarted();
			case "heartbeat":
				return;
			case "ready":
				this.#advice.whySlow ??= report.whySlow;
				this.#recovery.card = report.card;
				return this.#options.onReady?.(report);
			case "log":
				return this.#options.onLog?.(report.line, report.kind);
			case "spent":
				this.usage.squarings += report.squarings;
				this.usage.cpuSeconds += report.cpuSeconds;
				return;
			case "starvation":
				worker.isStarved = report.isStarved;
				return this.#advice.onStarvation(this.notes()[0]);
			case "progress": {
				const { id, progress } = report;
				this.costs.recordProgress(progress);
				this.#advice.onProgress(progress);

				const job = worker.jobs.get(id);
				if (job === undefined) return;

				job.isInStageTwo = progress.kind === "P-1 stage 2";
				if (progress.kind !== "TF" && progress.resumedAt > (job.resumedAt ?? 0)) {
					job.resumedAt = progress.resumedAt;
					job.deaths = 0;
				}

				return job.onProgress?.(progress as never);
			}
			case "stage-two": {
				const job = worker.jobs.get(report.id);
				if (job !== undefined) job.isInStageTwo = true;
				return;
			}
			case "disk-full":
				return worker.jobs.get(report.id)?.onDiskFull?.();
			case "step":
				return worker.jobs.get(report.id)?.onStep?.(report.progress);
			case "overall":
				return worker.jobs.get(report.id)?.onOverall?.(report.progress);
			case "result":
				return this.#finishJob(worker, report.id, (job) => this.#onResult(job, report.result));
			case "aborted":
				// Reject the job only if its caller aborted it. A process that is stopped from outside also reports its jobs as
				// aborted, and #onEnd() will requeue those.
				if (worker.jobs.get(report.id)?.signal?.aborted) {
					this.#finishJob(worker, report.id, (job) => job.reject(job.signal?.reason));
				}
				return;
			case "failed":
				if (report.code === "gpu") return this.#onCardFailure(worker, failureOf(report.reason, report.code));
				return this.#finishJob(worker, report.id, (job) => job.reject(failureOf(report.reason, report.code)));
		}
	}

	/**
	 * Resolves the job, or retries it if the result is damaged. Retrying a long test is cheap, because it resumes from
	 * its final save.
	 */
	#onResult(job: Job, reported: WorkResult): void {
		const result = checkResult(job.order, reported);
		if (result !== undefined) {
			this.costs.recordResult(result);
			return job.resolve(result);
		}

		const problem = `${describeSubject(job.order)}: its result has changed in memory`;
		if (job.signal?.aborted) return job.reject(job.signal.reason);
		if (this.#recovery.isClosed || ++job.deaths >= MAX_DEATHS) {
			return job.reject(new UnreliableError(`${problem}, and is withheld`));
		}

		this.#options.onLog?.(`${problem}, and will be recomputed`);
		this.#queue.unshift(job);
	}

	/** Ends the process, because a driver that has failed may work again only in a new one. */
	#onCardFailure(worker: Worker, error: EngineError): void {
		this.#workers.delete(worker);
		worker.process.kill();
		for (const job of worker.jobs.values()) job.reject(error);
		worker.jobs.clear();
		this.#dispatch();
	}

	#finishJob(worker: Worker, id: number, settle: (job: Job) => void): void {
		const job = worker.jobs.get(id);
		if (job === undefined) return;

		worker.jobs.delete(id);
		settle(job);
		this.#dispatch();
		if (worker.jobs.size > 0) return;

		worker.process.setIdle(true);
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
			// Dispatch later, so that other jobs with the same signal leave the queue first.
			return queueMicrotask(() => this.#dispatch());
		}

		const process = [...this.#workers].find(({ jobs }) => jobs.has(job.id))?.process;
		process?.send({ type: "abort", id: job.id });
		job.stopHurrying = process?.hurry();
	}

	/**
	 * Puts the jobs of a process that has ended back at the head of the queue, unless they were aborted or have failed
	 * too often.
	 */
	#onEnd(worker: Worker, end: ProcessEnd): void {
		if (this.#recovery.isClosed) return;

		clearTimeout(worker.idleTimer);
		const jobs = [...worker.jobs.values()];
		for (const job of jobs) {
			if (job.signal?.aborted) job.reject(job.signal.reason);
		}

		const open = jobs.filter((job) => job.signal?.aborted !== true);
		if (end.cause === "not-started") {
			this.#queue.unshift(...open);
			const error = this.#recovery.onFailedStart(end.reason);
			if (error !== undefined && this.#workers.size === 0) for (const job of this.#queue.splice(0)) job.reject(error);
		} else {
			this.#recovery.onDeath(worker, end);
			this.#queue.unshift(...open.filter((job) => this.#recovery.survives(job, end)));
		}
		this.#dispatch();
	}
}

function settingsWithDefaults(options: EngineOptions): Omit<ComputeSettings, "crashCount" | "slotShare"> {
	const { workers, threads, dataDir = null, saveEverySeconds = 300, memoryMib = defaultMemoryMib() } = options;
	const shareOf = (mib: number): number => (mib * 2 ** 20) / (options.memoryShares ?? workers);
	return {
		threads,
		workers,
		dataDir,
		saveIntervalMs: saveEverySeconds * 1000,
		progressIntervalMs: options.progressIntervalMs,
		timerScale: options.timerScale,
		engines: options.engines,
		saveBytesPerDay: options.saveBytesPerDay ?? SAVE_BYTES_PER_DAY,
		memoryBytes: shareOf(memoryMib),
		maxMemoryBytes: shareOf(maxMemoryMib()),
		// A card's process needs little of the processor, but the card idles while that process waits for a core.
		nice: options.nice ?? (options.gpu === undefined ? LOWEST_PRIORITY : NORMAL_PRIORITY),
		gpu: options.gpu,
		throttle: options.throttle ?? 100,
		kernel: options.kernel ?? "auto",
	};
}
