// Decides what a pool does after a compute process has died or failed to start. After a crash, new processes use slower
// but safer code. While the machine cannot run processes, they are started with exponential backoff.
import { backoffDelay } from "../../common/backoff.ts";
import { cardName } from "../card-choice.ts";
import { type Card, EngineError, type EngineOptions, GpuError, NoProcessError } from "../engine.ts";
import type { ProcessEnd } from "../process/compute-process.ts";
import { describeActivity, describeSubject, type Job, MAX_DEATHS, type Worker } from "./job.ts";

/** The bounds of the exponential backoff between failed process starts. */
const PAUSE_SECONDS = { min: 1, max: 60 } as const;
/** Without `keepsTrying`, the waiting jobs fail once this many starts in a row have failed. */
const MAX_FAILED_STARTS = 5;
/**
 * A signal that stops the whole program can reach a compute process first. The end of a process that was asked to stop
 * is therefore logged only if its job is still wanted this much later.
 */
const SHUTDOWN_WAIT_MS = 5_000;

export class Recovery {
	crashCount = 0;
	/** The fraction of its memory allowance that P-1 factoring uses. It is halved when the system runs out of memory. */
	slotShare = 1;
	/** Consecutive failed process starts. Simultaneous failures count once. */
	#failedStarts = 0;
	/** The backoff timer. No compute process is started while it runs. */
	pause: NodeJS.Timeout | undefined;
	/** The card that the processes use, once one has reported it. */
	card: Card | undefined;
	isClosed = false;
	readonly #options: EngineOptions;
	readonly #onPauseEnded: () => void;

	constructor(options: EngineOptions, onPauseEnded: () => void) {
		this.#options = options;
		this.#onPauseEnded = onPauseEnded;
	}

	close(): void {
		this.isClosed = true;
		clearTimeout(this.pause);
	}

	onStarted(): void {
		// During the backoff, this process was forked earlier, so it doesn't show that starts work again.
		if (this.#failedStarts === 0 || this.pause !== undefined) return;

		this.#failedStarts = 0;
		this.#options.onLog?.("compute processes are starting normally again");
	}

	/**
	 * Backs off after a process failed to start. The machine is at fault, so no job's death count increases. Returns an
	 * error if it is time to give up.
	 */
	onFailedStart(reason: string): NoProcessError | undefined {
		if (this.pause !== undefined) return undefined;

		const problem = `cannot start a compute process (${reason})`;
		if (this.#failedStarts === 0) this.#options.onLog?.(`${problem}: retrying with increasing delays`);
		this.#pauseStarts(this.#failedStarts++);
		if (this.#options.keepsTrying === true || this.#failedStarts < MAX_FAILED_STARTS) return undefined;

		return new NoProcessError(
			`${problem}: check that there is enough free memory and that Node and gimps-node are still installed`,
		);
	}

	/** Logs the death of a process, and changes the settings that may have caused it. */
	onDeath({ jobs, settings }: Worker, { cause, reason }: ProcessEnd): void {
		const [running] = jobs.values();
		// Slower code would cure neither a card's driver nor a hang, which may come from SIGSTOP or a slow disk.
		const blamesKernels = cause === "crashed" && settings.gpu === undefined;
		if (blamesKernels) this.crashCount++;

		// Assume that a SIGKILL during P-1's memory-hungry second stage came from the system's out-of-memory killer.
		const isOutOfMemory = cause === "killed" && running?.isInStageTwo === true;
		if (isOutOfMemory) this.slotShare = Math.min(this.slotShare, settings.slotShare / 2);

		let remedy = blamesKernels ? ": using slower but safer code until the next start" : "";
		if (isOutOfMemory) {
			remedy = ", probably for lack of memory: P-1 continues with half as much; set a lower limit with --memory";
		}
		const log = (): void =>
			this.#options.onLog?.(`a compute process died (${reason})${describeActivity(running)}${remedy}`, "process-died");
		if (cause !== "stopped") return log();

		setTimeout(() => {
			if (!this.isClosed && running !== undefined && running.signal?.aborted !== true) log();
		}, SHUTDOWN_WAIT_MS).unref();
	}

	/** Counts a process death against the job. Returns false if the job was rejected because of too many deaths. */
	survives(job: Job, { cause, reason }: ProcessEnd): boolean {
		job.isInStageTwo = false;
		if (++job.deaths < MAX_DEATHS) return true;
		if (cause !== "crashed" && cause !== "hung" && this.#options.keepsTrying === true) {
			this.#pauseStarts(job.deaths - MAX_DEATHS);
			return true;
		}

		job.reject(this.#failure(`${describeSubject(job.order)}: its compute process died ${job.deaths} times, ${reason}`));
		return false;
	}

	#failure(deaths: string): EngineError {
		if (this.#options.gpu === undefined) return new EngineError(deaths);

		const card = this.card === undefined ? "the graphics card" : cardName(this.card);
		return new GpuError(`${deaths}: update or reload the driver of ${card}, or omit --gpu`);
	}

	#pauseStarts(earlierFailures: number): void {
		const seconds = backoffDelay(earlierFailures, PAUSE_SECONDS);
		this.pause ??= setTimeout(() => {
			this.pause = undefined;
			this.#onPauseEnded();
		}, 1_000 * seconds);
	}
}
