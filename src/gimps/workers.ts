// The workers of `gimps-node work`. Each worker is a loop: it takes the next line of worktodo.txt (work-queue.ts), and
// has job.ts do the work that the line asks for. Two workers never work on the same exponent, because they would share
// its save files.
//
// Aborting a computation makes the engine save it. That happens when the workers stop, when they pause, when the server
// cancels a line, and when a job is preempted for a resumed test or for a certificate (a "Cert=" line, which verifies
// another user's proof and expires within days).
import { setTimeout as sleep } from "node:timers/promises";
import { EngineError, type FactorProgress, NoProcessError, type StepProgress } from "../engine/engine.ts";
import { CARD_EXPONENTS } from "../engine/limits.ts";
import { unfinishedTests } from "../engine/prime95-import.ts";
import { type Assignment, type CertAssignment, serverId } from "./assignment.ts";
import { type EngineRequest, type JobDependencies, nameOf, runJob } from "./job.ts";
import type { GimpsResult } from "./result.ts";
import { type WaitingLines, WorkQueue } from "./work-queue.ts";
import { keyOf, matchingIndexes, type UnusableLine } from "./worktodo.ts";
import { isOutage, retryAfterOutage } from "../platform/write-fence.ts";

const POLL_INTERVAL_MS = 1_000;
/**
 * A line of worktodo.txt counts as deleted only after this many polls, since it is briefly missing while its job ends
 * or an editor saves the file.
 */
const POLLS_UNTIL_DELETED = 3;

interface WorkersOptions extends JobDependencies {
	readonly workers: number;
	readonly exitWhenDone: boolean;
	/**
	 * Whether work is paused, in which case no computation starts. The caller stops running computations with pause().
	 */
	readonly isPaused: () => boolean;
	/** When aborted, all workers save and stop. */
	readonly signal: AbortSignal;
	/** Reports a worker's progress. Workers are numbered from 1. */
	readonly onProgress: (worker: number, progress: FactorProgress) => void;
	readonly onStep?: (worker: number, progress: StepProgress) => void;
	/** Called when a test begins to wait for disk space for its proof. */
	readonly onDiskFull?: (exponent: number) => void;
	readonly onResult: (worker: number, result: GimpsResult) => void;
	/** Called with the log message that explains why an assignment failed. */
	readonly onFailure?: (cause: string) => void;
	/** Called about once a second while a worker waits for an assignment, except during a pause. */
	readonly onIdle?: () => void;
	/** Returns the reason why a waiting certificate must not be started, or undefined if it may start. */
	readonly whyNot?: (certificate: CertAssignment) => string | undefined;
}

interface RunningJob {
	readonly assignment: Assignment;
	/** The job's number in a progress text such as "line 2 of 5". Jobs are numbered in the order in which they start. */
	readonly number: number;
	readonly preempt: AbortController;
}

export interface QueueState {
	/** The number of jobs that are finished or running. */
	readonly started: number;
	/** The running jobs, by worker. */
	readonly running: ReadonlyMap<number, Omit<RunningJob, "preempt">>;
	readonly waiting: WaitingLines;
	readonly isUnread?: boolean;
}

export class Workers {
	/** Whether to stop after the work in progress. Certificates are still done, because they expire within days. */
	isLeaving = false;
	/** Set once the workers have stopped because of `isLeaving`. */
	hasLeft = false;
	readonly #options: WorkersOptions;
	readonly lines: WorkQueue;
	readonly #jobsByWorker = new Map<number, RunningJob>();
	/** For each running job, the number of consecutive polls in which its line was missing from worktodo.txt. */
	readonly #pollsWithoutLine = new WeakMap<RunningJob, number>();
	#lastJobNumber = 0;
	/** Job numbers (as in "line 2 of 5") that interrupted jobs have released, for the next jobs to reuse. */
	readonly #freedJobNumbers: number[] = [];
	#hasLoggedOutOfWork = false;
	/** The running requests to the engine. pause() aborts them through #nextPause, and waits until they have saved. */
	readonly #computations = new Set<Promise<unknown>>();
	#nextPause = new AbortController();

	constructor(options: WorkersOptions) {
		this.#options = options;
		this.lines = new WorkQueue(options.folder, options.log, (certificate) =>
			this.#jobsOf(certificate).length > 0 ? undefined : options.whyNot?.(certificate),
		);
	}

	/** The number of running requests to the engine. */
	get computing(): number {
		return this.#computations.size;
	}

	/** A warning for each job that continues although its line was deleted. */
	get warnings(): string[] {
		return [...this.#jobsByWorker.values()]
			.filter((job) => (this.#pollsWithoutLine.get(job) ?? 0) >= POLLS_UNTIL_DELETED)
			.map(deletedLineWarning);
	}

	/** Reads worktodo.txt, and returns all assignments that cannot be done. Also works outside run(). */
	async readUnusable(): Promise<UnusableLine[]> {
		await this.#readLines(this.#options.signal);
		return this.lines.unusable;
	}

	/** Saves and stops the running job for an assignment that has been removed from worktodo.txt. */
	abandon(line: Assignment): void {
		for (const { preempt } of this.#jobsOf(line)) preempt.abort();
	}

	/**
	 * The running jobs for a line. A job without an assignment id matches too, since its line may have received one
	 * later.
	 */
	#jobsOf(line: Assignment): RunningJob[] {
		return [...this.#jobsByWorker.values()].filter(
			({ assignment }) =>
				matchingIndexes(keyOf(line), [assignment]).length > 0 &&
				(serverId(assignment) ?? serverId(line))?.toUpperCase() === serverId(line)?.toUpperCase(),
		);
	}

	/** The assignments that are still done after `isLeaving` is set. */
	get toFinish(): Assignment[] {
		const lines = this.#runningLines();
		for (;;) {
			const next = this.lines.next(lines, { isOnlyBegun: true });
			if (next === undefined) return lines;
			lines.push(next);
		}
	}

	get queue(): QueueState {
		const waiting = this.lines.waiting(this.#runningLines());
		const started = this.#lastJobNumber - this.#freedJobNumbers.length;
		return { started, running: this.#jobsByWorker, waiting, isUnread: this.lines.isUnread };
	}

	/**
	 * Pauses the workers, and resolves when all have saved. They keep their assignments, and resume them after the pause.
	 */
	async pause(): Promise<void> {
		this.#nextPause.abort();
		this.#nextPause = new AbortController();
		await Promise.allSettled(this.#computations);
	}

	/**
	 * Runs the workers. With exitWhenDone, it resolves when no runnable line is left: with false if work was skipped,
	 * otherwise true. Rejects with the signal's reason or a worker's error.
	 */
	async run(): Promise<boolean> {
		const { workers, signal, engine, folder } = this.#options;
		const saved = (await engine.savedTests()).map(({ exponent }) => exponent);
		const ofPrime95 = await retryAfterOutage(folder.path, signal, () => unfinishedTests(folder.path));
		for (const exponent of [...saved, ...ofPrime95]) this.lines.begun.add(exponent);

		// If one worker fails, the others stop too.
		const failure = new AbortController();
		const stop = AbortSignal.any([signal, failure.signal]);
		const loops = Array.from({ length: workers }, (_, i) =>
			this.#runWorker(i + 1, stop).catch((error) => failure.abort(error)),
		);
		const finished = new AbortController();
		const watching = this.#watchFolder(AbortSignal.any([stop, finished.signal]));

		await Promise.all(loops);
		finished.abort();
		await watching;
		await folder.tidy();
		stop.throwIfAborted();
		return !this.lines.hasSkippedWork;
	}

	/**
	 * Reads the folder even while all workers are busy, which may last weeks, so that new lines in worktodo.add are
	 * merged before that file is overwritten.
	 */
	async #watchFolder(signal: AbortSignal): Promise<void> {
		const { folder, isPaused } = this.#options;
		while (await sleep(POLL_INTERVAL_MS, true, { signal }).catch(() => false)) {
			if (folder.isLocked) continue;
			// Ignore read errors so that running tests continue. A worker reports them when it needs a new assignment.
			await this.#readLines(signal).catch(() => {});
			if (!isPaused()) this.#jobToPreempt()?.preempt.abort();
			this.#reportDeletedLines();
		}
	}

	#reportDeletedLines(): void {
		for (const job of this.#jobsByWorker.values()) {
			const isMissing = !job.preempt.signal.aborted && !this.lines.lists(job.assignment.exponent);
			const polls = isMissing ? (this.#pollsWithoutLine.get(job) ?? 0) + 1 : 0;
			this.#pollsWithoutLine.set(job, polls);
			if (polls === POLLS_UNTIL_DELETED) this.#options.log(deletedLineWarning(job));
		}
	}

	/**
	 * Returns the job to interrupt if all workers are busy and more urgent work is waiting. Certificates may preempt one
	 * worker at a time. A test that the user has put back in worktodo.txt preempts the most recently started job.
	 */
	#jobToPreempt(): RunningJob | undefined {
		const { workers, folder, engine } = this.#options;
		const { displaced } = this.lines;
		const next = this.#jobsByWorker.size === workers ? this.#nextLine() : undefined;
		const jobs = [...this.#jobsByWorker.values()].filter(({ assignment }) => assignment.type !== "Cert");
		// With cards, the latest job is the one that waits for its turn.
		if (next?.type === "Cert") return jobs.length === workers ? jobs.at(engine.pipeline ? -1 : 0) : undefined;
		if (next?.type !== "test" || !displaced.has(next.exponent) || folder.unconfirmed.includes(next)) return undefined;

		return jobs.findLast(
			({ assignment }) => !displaced.has(assignment.exponent) && !folder.unconfirmed.includes(assignment),
		);
	}

	async #runWorker(worker: number, stop: AbortSignal): Promise<void> {
		const { log, exitWhenDone, isPaused, onIdle } = this.#options;

		for (;;) {
			stop.throwIfAborted();
			await this.#readLines(stop);

			const assignment = isPaused() || this.hasLeft ? undefined : this.#nextLine();
			if (assignment !== undefined) {
				this.#hasLoggedOutOfWork = false;
				await this.#doLine(worker, assignment, stop);
				continue;
			}

			if (this.isLeaving && this.#jobsByWorker.size === 0 && this.#nextLine() === undefined) this.hasLeft = true;
			if (this.hasLeft) return;

			if (this.lines.isEmpty && this.#jobsByWorker.size === 0 && !this.#hasLoggedOutOfWork) {
				const failed = this.lines.hasFailures ? ", apart from the assignments that failed" : "";
				log(`out of work${failed}${exitWhenDone ? "" : ": waiting for lines in worktodo.txt or worktodo.add"}`);
				this.#hasLoggedOutOfWork = true;
			}

			if (exitWhenDone && this.lines.isEmpty) return;
			if (!isPaused() && !this.isLeaving) onIdle?.();
			await waitForNextPoll(stop);
		}
	}

	async #doLine(worker: number, assignment: Assignment, stop: AbortSignal): Promise<void> {
		const attemptId = this.lines.attemptId(assignment);
		const number = this.#freedJobNumbers.pop() ?? ++this.#lastJobNumber;
		const preempt = new AbortController();
		this.#jobsByWorker.set(worker, { assignment, number, preempt });

		try {
			await runJob({
				...this.#options,
				assignment,
				compute: (request) => this.#compute(worker, request, AbortSignal.any([stop, preempt.signal])),
				onResult: (result) => this.#options.onResult(worker, result),
			});
			// Saves of P-1 would otherwise make a leaving worker go on to the test of the same exponent.
			if (assignment.type === "test" || this.isLeaving) this.lines.markTested(assignment.exponent);
			this.lines.promised = this.lines.promised.filter((key) => matchingIndexes(key, [assignment]).length === 0);
		} catch (error) {
			// Preemption or a disk outage is not a failure: the job resumes later if its line is still in worktodo.txt.
			if (error === preempt.signal.reason || isOutage(error, this.#options.folder.path)) {
				this.lines.begun.add(assignment.exponent);
				this.#freedJobNumbers.push(number);
				return;
			}
			if (!(error instanceof EngineError) || error instanceof NoProcessError) throw error;

			this.lines.markFailed(attemptId, assignment.exponent, error.message);
			const cause = `${nameOf(assignment)}: failed and was set aside: ${error.message}`;
			this.#options.log(cause);
			this.#options.onFailure?.(cause);
		} finally {
			this.#jobsByWorker.delete(worker);
		}
	}

	/** Sends a request to the engine, and repeats it after each pause. The engine then resumes from its save file. */
	async #compute<T>(worker: number, request: EngineRequest<T>, stop: AbortSignal): Promise<T> {
		const onProgress = (progress: FactorProgress): void => this.#options.onProgress(worker, progress);
		const onStep = (progress: StepProgress): void => this.#options.onStep?.(worker, progress);
		const onDiskFull = (): void => this.#options.onDiskFull?.(this.#jobsByWorker.get(worker)!.assignment.exponent);
		for (;;) {
			while (this.#options.isPaused()) await waitForNextPoll(stop);
			const pause = this.#nextPause.signal;
			const computation = request({ signal: AbortSignal.any([stop, pause]), onProgress, onStep, onDiskFull });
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

	#readLines(signal: AbortSignal): Promise<void> {
		const { folder } = this.#options;
		return retryAfterOutage(folder.path, signal, async () => this.lines.update(await folder.read()));
	}

	#nextLine(): Assignment | undefined {
		const running = this.#runningLines();
		const next = this.lines.next(running, { isOnlyBegun: this.isLeaving });
		const { pipeline } = this.#options.engine;
		if (pipeline === undefined || next === undefined || this.isLeaving) return next;
		if (next.type === "Cert" || this.lines.displaced.has(next.exponent)) return next;

		// Lines for the processor must not occupy all workers while a card has no test.
		const tests = running.flatMap(({ type, exponent }) => (type === "test" ? exponent : []));
		const isNeeded = (exponent: number): boolean => pipeline.needsTest(exponent, tests);
		// The smallest exponent suits every card, so this spares a scan of the list.
		if (!isNeeded(CARD_EXPONENTS.min) || (next.type === "test" && isNeeded(next.exponent))) return next;
		return this.lines.firstTest(running, isNeeded) ?? next;
	}

	#runningLines(): Assignment[] {
		return Array.from(this.#jobsByWorker.values(), ({ assignment }) => assignment);
	}
}

function deletedLineWarning({ assignment }: RunningJob): string {
	return `M${assignment.exponent} is no longer in worktodo.txt, but is still running: to cancel it, restart gimps-node work`;
}

function waitForNextPoll(signal: AbortSignal): Promise<void> {
	return sleep(POLL_INTERVAL_MS, undefined, { signal }).catch(() => signal.throwIfAborted());
}
