// Interrupts a user's Python code when it exceeds its time limit, without a second thread. Pyodide polls element 0 of
// an "interrupt buffer" for a signal number. That is meant to be shared memory, which a page that is opened from disk
// cannot have, so here the clock is read whenever Pyodide looks for the buffer.
import { MAX_SLOWDOWN, type ReadUsage, startWorkClock } from "../work-clock.ts";

const SIGINT = 2;
/**
 * Without CPU time, the most time that counts against the limit between two polls. A longer gap probably means that the
 * process was suspended or starved of CPU.
 */
const MAX_COUNTED_GAP_MS = 50;
/**
 * The minimum interval between two reads of the CPU time. Each takes a system call, and Python polls many times a
 * millisecond.
 */
const WORK_CLOCK_INTERVAL_MS = 10;
/** The interrupt is repeated at this interval, because the user's code may catch the exception. */
const REPEAT_AFTER_MS = 60;

export interface TimeLimitDependencies {
	/** Unix time in milliseconds. */
	readonly now: () => number;
	/** Called often while Python runs, until its time is up. */
	readonly onBusy?: () => void;
	/** Reads this thread's CPU time, if the platform supports that. */
	readonly readUsage?: ReadUsage | undefined;
	/** The state of a memory limit. Code that exceeds it is stopped like code that runs out of time. */
	readonly memory?: { readonly isLarge: boolean; readonly isRefused: boolean; isExceeded: boolean };
}

/** Whether a time limit counts CPU time ("processor") or real time. Without `readUsage`, both count real time. */
export type Clock = "processor" | "real";

export class TimeLimit {
	/** Whether the code has been interrupted since start(). */
	isOver = false;
	readonly #dependencies: TimeLimitDependencies;
	/** Holds a signal until Pyodide clears it. */
	readonly #buffer = new Int32Array(1);
	#workClock: (() => number) | undefined;
	#clock: Clock = "processor";
	#remainingMs = Infinity;
	#readAt = 0;

	constructor(dependencies: TimeLimitDependencies) {
		this.#dependencies = dependencies;
	}

	start(timeoutMs: number, clock: Clock): void {
		const { now, readUsage } = this.#dependencies;
		this.#workClock = readUsage && startWorkClock(readUsage, now);
		this.#clock = clock;
		this.#remainingMs = timeoutMs;
		this.isOver = false;
		this.#readAt = now();
		this.#buffer[0] = 0;
	}

	/**
	 * Returns the interrupt buffer if it holds a signal. Arithmetic on large integers polls millions of times a second,
	 * so a getter for the element itself, which V8 does not optimize, would take most of its time.
	 */
	signalledBuffer(): Int32Array | undefined {
		if (this.#buffer[0] === 0 && !this.#isInterruptDue()) return undefined;
		return this.#buffer.fill(SIGINT);
	}

	#isInterruptDue(): boolean {
		this.#remainingMs -= this.#elapsedMs();
		if (!this.isOver) this.#dependencies.onBusy?.();

		// After a MemoryError, an interrupt would name some later line.
		const { memory } = this.#dependencies;
		if (!this.isOver && memory?.isExceeded === true && !memory.isRefused) this.#remainingMs = 0;
		if (this.#remainingMs > 0) return false;

		this.#remainingMs = REPEAT_AFTER_MS;
		this.isOver = true;
		return true;
	}

	#elapsedMs(): number {
		const now = this.#dependencies.now();
		const gapMs = Math.abs(now - this.#readAt);
		if (this.#workClock !== undefined && gapMs < WORK_CLOCK_INTERVAL_MS) return 0;
		this.#readAt = now;
		if (this.#workClock === undefined) return Math.min(gapMs, MAX_COUNTED_GAP_MS);

		// In real time, a long gap counts in full unless the process has hardly run, as during a suspension.
		const workMs = this.#workClock();
		return this.#clock === "processor" ? workMs : Math.min(gapMs, MAX_SLOWDOWN * workMs);
	}
}
