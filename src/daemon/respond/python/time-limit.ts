// Interrupts Python when its time is up, without a second thread. Pyodide polls element 0 of an
// "interrupt buffer" for a signal number. That is meant to be shared memory, which a page that is
// opened from disk cannot have, so here the element is a getter that reads the clock.

const SIGINT = 2;
/**
 * A longer gap between two reads counts as this much: the process was probably suspended, or
 * starved by others.
 */
const MAX_COUNTED_GAP_MS = 50;
/** The signal is repeated, since the user's code may catch the exception. */
const REPEAT_AFTER_MS = 60;

interface Dependencies {
	readonly now: () => number;
	readonly onBusy?: () => void;
}

export class TimeLimit {
	readonly interruptBuffer = Object.defineProperty({}, 0, { get: () => this.#poll(), set: () => {} }) as Int32Array;
	readonly #dependencies: Dependencies;
	#remainingMs = Infinity;
	#isOver = false;
	#readAt = 0;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	start(timeoutMs: number): void {
		this.#remainingMs = timeoutMs;
		this.#isOver = false;
		this.#readAt = this.#dependencies.now();
	}

	/** Returns the number of a signal, or 0 for none. */
	#poll(): number {
		const now = this.#dependencies.now();
		this.#remainingMs -= Math.min(Math.max(0, now - this.#readAt), MAX_COUNTED_GAP_MS);
		this.#readAt = now;
		if (!this.#isOver) this.#dependencies.onBusy?.();
		if (this.#remainingMs > 0) return 0;
		this.#remainingMs = REPEAT_AFTER_MS;
		this.#isOver = true;
		return SIGINT;
	}
}
