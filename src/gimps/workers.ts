// The workers of `gimps-node work`. Each worker is a loop: it takes the first free line of worktodo.txt, has the engine do the work that the line asks for
// (see assignment.ts), and records the results in the folder. Two workers never work on the same exponent, because they would share its save files.
// A line that cannot be done is reported once, and stays in the file.
import { setTimeout as sleep } from "node:timers/promises";
import { EngineError } from "../engine/engine.ts";
import type { Engine, FactorProgress, FactorResult, FactorSearch, ProofOptions, TestResult, WorkOptions } from "../engine/engine.ts";
import { type Assignment, type Bounds, serverId, type TestAssignment, Unsupported } from "./assignment.ts";
import { findStartValue, ignoredListsWarning } from "./folder-checks.ts";
import { gimpsCertificate, gimpsFactorResult, gimpsResult, type GimpsResult, type GimpsResultOptions } from "./result.ts";
import type { RecordOptions, WorkFolder } from "./work-folder.ts";
import { keyOf, matchingIndexes, type Worktodo } from "./worktodo.ts";

const POLL_INTERVAL_MS = 1_000;
/** If a line asks for P-1 although no bounds would pay off, the server still expects a result. This bound B1 gives one quickly. */
const MIN_B1 = 100;

interface WorkersOptions {
	readonly workers: number;
	readonly exitWhenDone: boolean;
	readonly credit: Pick<GimpsResultOptions, "user" | "computer">;
	readonly engine: Pick<Engine, "test" | "factor" | "certify" | "begun">;
	/** Chooses the proof that the PRP test of this exponent makes, if any. */
	readonly proofFor: (exponent: number) => Promise<ProofOptions | undefined>;
	readonly folder: WorkFolder;
	/** While this returns true, no computation starts. The caller stops the running ones with pause(). */
	readonly isPaused: () => boolean;
	/** When aborted, all workers save and stop. */
	readonly signal: AbortSignal;
	readonly log: (line: string) => void;
	readonly onProgress: (worker: number, progress: FactorProgress) => void;
	/** Called about once a second while a worker waits for a line. */
	readonly onIdle?: () => void;
	/** Called once for each result: after it is recorded, or earlier if the disk is full or recording fails. */
	readonly onResult: (worker: number, result: GimpsResult) => void;
}

/** A line that a worker has taken. */
interface Job {
	/** Workers are numbered from 1. */
	readonly worker: number;
	readonly assignment: Assignment;
	/** The 2 in the progress text "line 2 of 5". Jobs are numbered in the order in which they start. */
	readonly number: number;
	/** Aborted to make the worker save this job and do a certificate first. */
	readonly preempt: AbortController;
}

export interface QueueState {
	/** The number of jobs that are finished or running. */
	readonly started: number;
	/** The running jobs, by worker. */
	readonly running: ReadonlyMap<number, Pick<Job, "assignment" | "number">>;
	readonly waiting: readonly Assignment[];
}

export class Workers {
	readonly #options: WorkersOptions;
	/** The lines that can be done, including the running ones, as of the last read of worktodo.txt. */
	#doable: readonly Assignment[] = [];
	/** Whether that read also found work that should be done but cannot be. */
	#hasSkippedWork = false;
	readonly #jobsByWorker = new Map<number, Job>();
	/** The #attemptId() of each line that the engine failed to do. */
	readonly #failedAttempts = new Set<string>();
	#lastJobNumber = 0;
	/** The numbers of preempted jobs, which the next jobs reuse. */
	readonly #freedJobNumbers: number[] = [];
	readonly #loggedMessages = new Set<string>();
	#hasLoggedOutOfWork = false;
	/** The running requests to the engine. pause() aborts them through #nextPause, and waits until they have saved. */
	readonly #computations = new Set<Promise<unknown>>();
	#nextPause = new AbortController();
	/** Aborted by the caller's signal, or when a worker fails. */
	#stop: AbortSignal;

	constructor(options: WorkersOptions) {
		this.#options = options;
		this.#stop = options.signal;
	}

	get queue(): QueueState {
		// If the file has two equal lines, only the first is running.
		const taken = [...this.#jobsByWorker.values()].map(({ assignment }) => matchingIndexes(keyOf(assignment), this.#doable)[0]);
		const waiting = this.#doable.filter((_, index) => !taken.includes(index));
		return { started: this.#lastJobNumber - this.#freedJobNumbers.length, running: this.#jobsByWorker, waiting };
	}

	/** Resolves when all workers have saved. They keep their lines, and resume them after the pause. */
	async pause(): Promise<void> {
		this.#nextPause.abort();
		this.#nextPause = new AbortController();
		await Promise.allSettled(this.#computations);
	}

	/** With exitWhenDone, resolves when no line is left: with false if work had to be skipped. Rejects with the signal's reason or a worker's error. */
	async run(): Promise<boolean> {
		const failure = new AbortController();
		this.#stop = AbortSignal.any([this.#options.signal, failure.signal]);
		const workers = Array.from({ length: this.#options.workers }, (_, i) => this.#runWorker(i + 1).catch((error) => failure.abort(error)));
		const finished = new AbortController();
		const watching = this.#watchFolder(AbortSignal.any([this.#stop, finished.signal]));
		await Promise.all(workers);
		finished.abort();
		await watching;
		this.#stop.throwIfAborted();
		return !this.#hasSkippedWork;
	}

	/** Reads the folder even while all workers are busy, which may last weeks. Otherwise a second worktodo.add would overwrite the first. */
	async #watchFolder(signal: AbortSignal): Promise<void> {
		const { folder, isPaused, workers } = this.#options;
		while (await sleep(POLL_INTERVAL_MS, true, { signal }).catch(() => false)) {
			if (folder.isLocked) continue;
			// If the files cannot be read, tests continue, and the next worker that needs a line reports the error.
			const worktodo = await folder.read().catch(() => undefined);
			if (worktodo !== undefined) this.#updateDoable(worktodo);
			// Certificates expire within days, so a job is preempted for one if all workers are busy with other kinds of work.
			const others = [...this.#jobsByWorker.values()].filter(({ assignment }) => assignment.type !== "Cert");
			if (!isPaused() && others.length === workers && this.#nextLine()?.type === "Cert") others[0]?.preempt.abort();
		}
	}

	async #runWorker(worker: number): Promise<void> {
		for (let job = await this.#takeJob(worker); job !== undefined; job = await this.#takeJob(worker)) {
			const attemptId = this.#attemptId(job.assignment);
			try {
				await this.#runJob(job);
			} catch (error) {
				if (error instanceof EngineError) {
					this.#failedAttempts.add(attemptId);
					this.#options.log(`${nameOf(job.assignment)}: cannot be done, the line is left alone: ${error.message}`);
				} else if (error === job.preempt.signal.reason) this.#freedJobNumbers.push(job.number);
				else throw error;
			} finally {
				this.#jobsByWorker.delete(worker);
			}
		}
	}

	/** Waits for a free line, and takes it. Returns undefined if the worker should exit. */
	async #takeJob(worker: number): Promise<Job | undefined> {
		const { folder, log, exitWhenDone, isPaused, onIdle } = this.#options;
		for (;;) {
			this.#stop.throwIfAborted();
			this.#updateDoable(await folder.read());
			const assignment = isPaused() ? undefined : this.#nextLine();
			if (assignment === undefined) {
				if (this.#doable.length === 0 && this.#jobsByWorker.size === 0 && !this.#hasLoggedOutOfWork) {
					log(`out of work${exitWhenDone ? "" : ": waiting for lines in worktodo.txt or worktodo.add"}`);
					this.#hasLoggedOutOfWork = true;
				}
				if (exitWhenDone && this.#doable.length === 0) return undefined;
				if (!isPaused()) onIdle?.();
				await waitForNextPoll(this.#stop);
				continue;
			}
			this.#hasLoggedOutOfWork = false;
			const job = { worker, assignment, number: this.#freedJobNumbers.pop() ?? ++this.#lastJobNumber, preempt: new AbortController() };
			this.#jobsByWorker.set(worker, job);
			if (folder.unconfirmed.includes(assignment) || !folder.isRecorded(assignment)) return job;
			log(`${nameOf(assignment)}: its result is already in results.json.txt, so its line is removed`);
			await folder.record(assignment, null).finally(() => this.#jobsByWorker.delete(worker));
		}
	}

	/** Returns the first line whose exponent no worker has. Certificates take precedence. */
	#nextLine(): Assignment | undefined {
		const busy = new Set(this.#jobsByWorker.values().map(({ assignment }) => assignment.exponent));
		const free = this.#doable.filter(({ exponent }) => !busy.has(exponent));
		return free.find(({ type }) => type === "Cert") ?? free[0];
	}

	/** Finds the lines that can be done, and reports each of the others once. */
	#updateDoable(worktodo: Worktodo): void {
		const { folder } = this.#options;
		const doable = worktodo.assignments.filter((assignment) => {
			const problem = assignment.type === "Cert" ? findStartValue(folder.path, assignment).problem : undefined;
			if (problem !== undefined) this.#logOnce(`${nameOf(assignment)}: ${problem}`);
			return problem === undefined && (this.#failedAttempts.size === 0 || !this.#failedAttempts.has(this.#attemptId(assignment)));
		});
		const warning = ignoredListsWarning(folder.path);
		if (warning !== undefined) this.#logOnce(warning);
		for (const { line, refusal } of worktodo.refused) {
			const hasId = /\b[\da-f]{32}\b/i.test(line);
			const remedy = hasId ? '; "gimps-node work --give-back EXPONENT" returns it to GIMPS' : "";
			this.#logOnce(`worktodo.txt: left alone: ${line} (${refusal.message}${remedy})`);
		}
		const hasMistakes = worktodo.refused.some(({ refusal }) => !(refusal instanceof Unsupported));
		this.#hasSkippedWork = doable.length < worktodo.assignments.length || hasMistakes || warning !== undefined;
		// Unconfirmed primes come first. Otherwise another line for the same exponent would resume from their saves.
		this.#doable = [...folder.unconfirmed, ...doable];
	}

	/** Identifies a line together with its input file, so that a failed certificate is tried again when its start value is downloaded again. */
	#attemptId(assignment: Assignment): string {
		return `${keyOf(assignment)} ${assignment.type === "Cert" ? findStartValue(this.#options.folder.path, assignment).fingerprint : ""}`;
	}

	#logOnce(line: string): void {
		if (!this.#loggedMessages.has(line)) this.#options.log(line);
		this.#loggedMessages.add(line);
	}

	/** Does the work of one line and records its results, even if the line is deleted from the file meanwhile. */
	async #runJob(job: Job): Promise<void> {
		const { engine, folder, log, credit } = this.#options;
		const { assignment } = job;
		const { exponent } = assignment;
		switch (assignment.type) {
			case "test":
				return folder.unconfirmed.includes(assignment) ? this.#confirmPrime(job, assignment) : this.#factorAndTest(job, assignment);
			case "Cert": {
				const request = { exponent, squarings: assignment.squarings, file: findStartValue(folder.path, assignment).file };
				const certificate = await this.#compute(job, (options) => engine.certify(request, options));
				return this.#record(job, gimpsCertificate(certificate, credit));
			}
			case "TF": {
				const { from, to } = assignment;
				const result = await this.#factor(job, { method: "TF", from, ...(to === undefined ? {} : { bits: to }) });
				if (result.method !== "TF" || result.bits > from) return this.#record(job, gimpsFactorResult(result, credit));
				// Like Prime95, this writes no result for work that was not needed.
				log(`M${exponent}: trial factoring above 2^${from} would cost more than it saves, so its line is removed without a result`);
				return this.#record(job, null);
			}
			case "P-1": {
				const { bound } = assignment;
				let result = await this.#factor(job, "b1" in bound ? withBounds(bound) : withBestBounds(bound.tfBits, bound.testsSaved));
				if (wasSkipped(result)) result = await this.#factor(job, { method: "P-1", b1: MIN_B1 });
				return this.#record(job, gimpsFactorResult(result, credit));
			}
		}
	}

	async #factorAndTest(job: Job, assignment: TestAssignment): Promise<void> {
		const { engine, folder, log, credit } = this.#options;
		const { exponent, kind } = assignment;
		const hasSave = (): boolean => engine.begun(exponent).includes(kind);
		if (!hasSave()) await folder.importPrime95Test(exponent, kind);
		// If the test has a save, its factoring is already done.
		if (!hasSave() && (await this.#findFactor(job, assignment))) return;
		const result = await this.#test(job, assignment, { confirm: false });
		const isUnconfirmed = "isUnconfirmed" in result;
		// The second run takes as long as the first, so the result does not wait for it.
		if (isUnconfirmed) log(`M${exponent} is prime according to its first run: the result is written, and a second run confirms it`);
		await this.#record(job, gimpsResult(result, credit), { isUnconfirmed });
	}

	/** Does the trial factoring and then the P-1 that a test's line asks for. Returns whether a factor was found, which completes the line. */
	async #findFactor(job: Job, { tfBits, testsSaved, bounds }: TestAssignment): Promise<boolean> {
		/** Without a factor, the line is updated with what was done, so that a later process does not repeat it. */
		const record = (result: FactorResult, done: RecordOptions["factoringDone"]): Promise<void> =>
			this.#record(job, gimpsFactorResult(result, this.#options.credit), { factoringDone: result.factor === null ? done : undefined });
		if (tfBits !== undefined) {
			const trial = await this.#factor(job, { method: "TF", from: tfBits });
			const isDeeper = trial.method === "TF" && trial.bits > tfBits;
			if (isDeeper) tfBits = trial.bits;
			if (isDeeper || trial.factor !== null) await record(trial, { tfBits, testsSaved });
			if (trial.factor !== null) return true;
		}
		if (testsSaved === 0) return false;
		const result = await this.#factor(job, bounds === undefined ? withBestBounds(tfBits ?? 0, testsSaved) : withBounds(bounds));
		if (wasSkipped(result)) return false;
		await record(result, { tfBits, testsSaved: 0 });
		return result.factor !== null;
	}

	async #confirmPrime(job: Job, assignment: TestAssignment): Promise<void> {
		const result = await this.#test(job, assignment, { confirm: true });
		const outcome = result.prime
			? "prime, confirmed by a second run"
			: "not prime: its first run was wrong, and the correct result follows";
		this.#options.log(`M${assignment.exponent} is ${outcome}`);
		if (!result.prime) await this.#record(job, gimpsResult(result, this.#options.credit));
		await this.#options.folder.markConfirmed(assignment);
	}

	#test(job: Job, { exponent, kind }: TestAssignment, { confirm }: { readonly confirm: boolean }): Promise<TestResult> {
		return this.#compute(job, async (options) => {
			const proof = kind === "PRP" && !confirm ? await this.#options.proofFor(exponent) : undefined;
			return this.#options.engine.test(exponent, { kind, factorFirst: false, confirm, ...options, ...(proof && { proof }) });
		});
	}

	#factor(job: Job, search: FactorSearch): Promise<FactorResult> {
		return this.#compute(job, (options) => this.#options.engine.factor(job.assignment.exponent, search, options));
	}

	/** Sends a request to the engine, and repeats it after each pause. The engine then resumes from its save. */
	async #compute<T>({ worker, preempt }: Job, request: (options: WorkOptions<FactorProgress>) => Promise<T>): Promise<T> {
		const stop = AbortSignal.any([this.#stop, preempt.signal]);
		const onProgress = (progress: FactorProgress): void => this.#options.onProgress(worker, progress);
		for (;;) {
			while (this.#options.isPaused()) await waitForNextPoll(stop);
			const pause = this.#nextPause.signal;
			const computation = request({ signal: AbortSignal.any([stop, pause]), onProgress });
			this.#computations.add(computation);
			try {
				return await computation;
			} catch (error) {
				if (error !== pause.reason) throw error;
			} finally {
				this.#computations.delete(computation);
			}
		}
	}

	/** Records a result in the folder, and calls onResult exactly once for it. With null, only removes the line. */
	async #record({ worker, assignment }: Job, result: GimpsResult | null, options: RecordOptions = {}): Promise<void> {
		const withId: GimpsResult | null = result && { ...result, aid: serverId(assignment) };
		let isReported = false;
		const reportOnce = (written = withId): void => {
			if (!isReported && written !== null) this.#options.onResult(worker, written);
			isReported = true;
		};
		await this.#options.folder
			.record(assignment, withId, { ...options, onWait: reportOnce })
			.then(reportOnce)
			.finally(reportOnce);
	}
}

function nameOf({ keyword, exponent }: Assignment): string {
	return `${keyword} of M${exponent}`;
}

function waitForNextPoll(signal: AbortSignal): Promise<void> {
	return sleep(POLL_INTERVAL_MS, undefined, { signal }).catch(() => signal.throwIfAborted());
}

function withBestBounds(factoredBits: number, testsSaved: number): FactorSearch {
	return { method: "P-1", b1: "auto", factoredBits, testsSaved };
}

function withBounds({ b1, b2 }: Bounds): FactorSearch {
	return { method: "P-1", b1, b2: b2 === 0 ? "auto" : b2 };
}

/** The engine skips P-1, and reports a B1 of 0, if no bounds would pay off. */
function wasSkipped(result: FactorResult): boolean {
	return result.method === "P-1" && result.b1 === 0;
}
