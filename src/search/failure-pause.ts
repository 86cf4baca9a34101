// The core replaces a failed test at once, so an engine that always fails would keep a node busy.
// Therefore, from the second failure in a row, the core is told only after a pause that is as long
// as the failures have lasted.

const PAUSE_MS = { min: 1_000, max: 300_000 };

export class FailurePause {
	/**
	 * When the first of the latest failures in a row happened; null if the latest test had a result.
	 */
	#failingSince: number | null = null;

	onResult(): void {
		this.#failingSince = null;
	}

	/** Returns how many milliseconds to wait before telling the core. */
	onFailure(now: number): number {
		if (this.#failingSince !== null) return Math.min(PAUSE_MS.max, Math.max(PAUSE_MS.min, now - this.#failingSince));
		this.#failingSince = now;
		return 0;
	}
}
