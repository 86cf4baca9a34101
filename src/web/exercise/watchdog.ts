// A watchdog timer for the workers that run a user's function. Each heartbeat restarts it, so it fires only if the function is stuck.

/** If the timer fires this much too late, the browser had suspended the page and its workers, so their silence means nothing. */
const MAX_LATENESS_MS = 2_000;

export class Watchdog {
	readonly #onTimeout: () => void;
	#timer: ReturnType<typeof setTimeout> | undefined;

	constructor(onTimeout: () => void) {
		this.#onTimeout = onTimeout;
	}

	/** The timeout starts again if the page was suspended in the meantime. */
	restart(timeoutMs: number): void {
		this.stop();
		const due = Date.now() + timeoutMs;
		this.#timer = setTimeout(() => {
			if (Date.now() - due > MAX_LATENESS_MS) this.restart(timeoutMs);
			else this.#onTimeout();
		}, timeoutMs);
	}

	stop(): void {
		clearTimeout(this.#timer);
	}
}
