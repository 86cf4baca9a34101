// The workers of `gimps-node work`. Each worker is a loop: it takes a free line of worktodo.txt,
// and has job.ts do the work that the line asks for. Two workers never work on the same exponent,
// because they would share its save files. A line that cannot be done is reported once, and stays
// in the file.
//
// Aborting a computation makes the engine save it. That happens when the workers stop, when they
// pause, and when a job is preempted for a certificate (a line "Cert=", which verifies another
// user's proof and expires within days).
import { setTimeout as sleep } from "node:timers/promises";
import { excerpt } from "../common/printable-name.ts";
import { EngineError, type FactorProgress, NoProcessError, type StepProgress } from "../engine/engine.ts";
import { type Assignment, Unsupported } from "./assignment.ts";
import { findStartValue, ignoredListsWarning } from "./folder-checks.ts";
import { type EngineRequest, type JobDependencies, nameOf, runJob } from "./job.ts";
import type { GimpsResult } from "./result.ts";
import { keyOf, matchingIndexes, type Worktodo } from "./worktodo.ts";

const POLL_INTERVAL_MS = 1_000;

interface WorkersOptions extends JobDependencies {
	readonly workers: number;
	readonly exitWhenDone: boolean;
	/**
	 * While this returns true, no computation starts. The caller stops the running ones with pause().
	 */
	readonly isPaused: () => boolean;
	/** When aborted, all workers save and stop. */
	readonly signal: AbortSignal;
	/** Workers are numbered from 1. */
	readonly onProgress: (worker: number, progress: FactorProgress) => void;
	readonly onStep?: (worker: number, progress: StepProgress) => void;
	readonly onResult: (worker: number, result: GimpsResult) => void;
	/** Called about once a second while a worker waits for a line, except during a pause. */
	readonly onIdle?: () => void;
}

interface RunningJob {
	readonly assignment: Assignment;
	/**
	 * The 2 in the progress text "line 2 of 5". Jobs are numbered in the order in which they start.
	 */
	readonly number: number;
	readonly preempt: AbortController;
}

export interface QueueState {
	/** The number of jobs that are finished or running. */
	readonly started: number;
	/** The running jobs, by worker. */
	readonly running: ReadonlyMap<number, Omit<RunningJob, "preempt">>;
	readonly waiting: readonly Assignment[];
}

export class Workers {
	readonly #options: WorkersOptions;
	/**
	 * The lines that can be done, including the running ones, as of the last read of worktodo.txt.
	 */
	#doable: readonly Assignment[] = [];
	/** Whether that read also found work that should be done but cannot be. */
	#hasSkippedWork = false;
	readonly #jobsByWorker = new Map<number, RunningJob>();
	/** The #attemptId() of each line that the engine failed to do. */
	readonly #failedAttempts = new Set<string>();
	#lastJobNumber = 0;
	/** The `number` of each preempted job, which the next jobs reuse. */
	readonly #freedJobNumbers: number[] = [];
	readonly #loggedMessages = new Set<string>();
	#hasLoggedOutOfWork = false;
	/**
	 * The running requests to the engine. pause() aborts them through #nextPause, and waits until
	 * they have saved.
	 */
	readonly #computations = new Set<Promise<unknown>>();
	#nextPause = new AbortController();

	constructor(options: WorkersOptions) {
		this.#options = options;
	}

	get queue(): QueueState {
		// If the file has two equal lines, only the first is running.
		const taken = [...this.#jobsByWorker.values()].map(
			({ assignment }) => matchingIndexes(keyOf(assignment), this.#doable)[0],
		);
		const waiting = this.#doable.filter((_, index) => !taken.includes(index));
		return { started: this.#lastJobNumber - this.#freedJobNumbers.length, running: this.#jobsByWorker, waiting };
	}

	/**
	 * Resolves when all workers have saved. They keep their lines, and resume them after the pause.
	 */
	async pause(): Promise<void> {
		this.#nextPause.abort();
		this.#nextPause = new AbortController();
		await Promise.allSettled(this.#computations);
	}

	/**
	 * With exitWhenDone, resolves when no doable line is left: with false if work was skipped.
	 * Rejects with the signal's reason or a worker's error.
	 */
	async run(): Promise<boolean> {
		const { workers, signal } = this.#options;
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
		stop.throwIfAborted();
		return !this.#hasSkippedWork;
	}

	/**
	 * Reads the folder even while all workers are busy, which may last weeks, so that new lines in
	 * worktodo.add are merged before that file is overwritten.
	 */
	async #watchFolder(signal: AbortSignal): Promise<void> {
		const { folder, isPaused, workers } = this.#options;
		while (await sleep(POLL_INTERVAL_MS, true, { signal }).catch(() => false)) {
			if (folder.isLocked) continue;
			// If the files cannot be read, tests continue, and the next worker that needs a line reports
			// the error.
			const worktodo = await folder.read().catch(() => undefined);
			if (worktodo !== undefined) this.#updateDoable(worktodo);
			// A waiting certificate preempts a job only if all workers are busy with other kinds of work.
			const otherJobs = [...this.#jobsByWorker.values()].filter(({ assignment }) => assignment.type !== "Cert");
			if (!isPaused() && otherJobs.length === workers && this.#nextLine()?.type === "Cert")
				otherJobs[0]?.preempt.abort();
		}
	}

	async #runWorker(worker: number, stop: AbortSignal): Promise<void> {
		const { folder, log, exitWhenDone, isPaused, onIdle } = this.#options;
		for (;;) {
			stop.throwIfAborted();
			this.#updateDoable(await folder.read());
			const assignment = isPaused() ? undefined : this.#nextLine();
			if (assignment !== undefined) {
				this.#hasLoggedOutOfWork = false;
				await this.#doLine(worker, assignment, stop);
				continue;
			}
			if (this.#doable.length === 0 && this.#jobsByWorker.size === 0 && !this.#hasLoggedOutOfWork) {
				const failed = this.#failedAttempts.size === 0 ? "" : ", apart from the lines that could not be done";
				log(`out of work${failed}${exitWhenDone ? "" : ": waiting for lines in worktodo.txt or worktodo.add"}`);
				this.#hasLoggedOutOfWork = true;
			}
			if (exitWhenDone && this.#doable.length === 0) return;
			if (!isPaused()) onIdle?.();
			await waitForNextPoll(stop);
		}
	}

	async #doLine(worker: number, assignment: Assignment, stop: AbortSignal): Promise<void> {
		const attemptId = this.#attemptId(assignment);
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
		} catch (error) {
			// A preempted line is still in the file, and is taken again later.
			if (error === preempt.signal.reason) return void this.#freedJobNumbers.push(number);
			if (!(error instanceof EngineError) || error instanceof NoProcessError) throw error;
			this.#failedAttempts.add(attemptId);
			this.#options.log(`${nameOf(assignment)}: cannot be done, the line is left alone: ${error.message}`);
		} finally {
			this.#jobsByWorker.delete(worker);
		}
	}

	/**
	 * Sends a request to the engine, and repeats it after each pause. The engine then resumes from
	 * its save file.
	 */
	async #compute<T>(worker: number, request: EngineRequest<T>, stop: AbortSignal): Promise<T> {
		const onProgress = (progress: FactorProgress): void => this.#options.onProgress(worker, progress);
		const onStep = (progress: StepProgress): void => this.#options.onStep?.(worker, progress);
		for (;;) {
			while (this.#options.isPaused()) await waitForNextPoll(stop);
			const pause = this.#nextPause.signal;
			const computation = request({ signal: AbortSignal.any([stop, pause]), onProgress, onStep });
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

	/**
	 * Among the lines whose exponent no worker has, returns the first certificate, or else the first
	 * line.
	 */
	#nextLine(): Assignment | undefined {
		const busy = new Set(this.#jobsByWorker.values().map(({ assignment }) => assignment.exponent));
		const free = this.#doable.filter(({ exponent }) => !busy.has(exponent));
		return free.find(({ type }) => type === "Cert") ?? free[0];
	}

	/**
	 * Finds the lines that can be done, and reports each of the others once. A certificate must wait
	 * until the file with its start value is downloaded.
	 */
	#updateDoable(worktodo: Worktodo): void {
		const { folder } = this.#options;
		const doable = worktodo.assignments.filter((assignment) => {
			const problem = assignment.type === "Cert" ? findStartValue(folder.path, assignment).problem : undefined;
			if (problem !== undefined) this.#logOnce(`${nameOf(assignment)}: ${problem}`);
			return (
				problem === undefined &&
				(this.#failedAttempts.size === 0 || !this.#failedAttempts.has(this.#attemptId(assignment)))
			);
		});
		const warning = ignoredListsWarning(folder.path);
		if (warning !== undefined) this.#logOnce(warning);
		for (const { line, refusal } of worktodo.refused) {
			const hasAssignmentId = /\b[\da-f]{32}\b/i.test(line);
			const remedy = hasAssignmentId ? '; "gimps-node work --give-back EXPONENT" returns it to GIMPS' : "";
			this.#logOnce(`worktodo.txt: left alone: ${excerpt(line)} (${excerpt(refusal.message)}${remedy})`);
		}
		const hasMistakes = worktodo.refused.some(({ refusal }) => !(refusal instanceof Unsupported));
		this.#hasSkippedWork = doable.length < worktodo.assignments.length || hasMistakes || warning !== undefined;
		// Primes that still need their second run come first. Otherwise another line for the same
		// exponent would resume from their save files.
		this.#doable = [...folder.unconfirmed, ...doable];
	}

	/**
	 * Identifies a line together with its input file, so that a failed certificate is tried again
	 * when its start value is downloaded again.
	 */
	#attemptId(assignment: Assignment): string {
		return `${keyOf(assignment)} ${assignment.type === "Cert" ? findStartValue(this.#options.folder.path, assignment).fingerprint : ""}`;
	}

	#logOnce(line: string): void {
		if (!this.#loggedMessages.has(line)) this.#options.log(line);
		this.#loggedMessages.add(line);
	}
}

function waitForNextPoll(signal: AbortSignal): Promise<void> {
	return sleep(POLL_INTERVAL_MS, undefined, { signal }).catch(() => signal.throwIfAborted());
}
