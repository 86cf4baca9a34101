// Backoff for failing tests. The core replaces a failed test immediately, so an engine that always fails would cause a
// busy loop. From the second consecutive failure on, the report to the core is therefore delayed by as long as the
// failures have lasted.

const PAUSE_MS = { min: 1_000, max: 300_000 };

export class FailurePause {
	/** When the current streak of failures began; null if the latest test had a result. */
	#failingSince: number | null = null;

	onResult(): void {
		this.#failingSince = null;
	}

	/** Records a failed test, and returns how many milliseconds to wait before reporting it to the core. */
	onFailure(now: number): number {
		if (this.#failingSince !== null) return Math.min(PAUSE_MS.max, Math.max(PAUSE_MS.min, now - this.#failingSince));
		this.#failingSince = now;
		return 0;
	}
}
