// Smooths the remaining time that is shown to users. Each estimate predicts an end time, and the
// result is based on an exponential moving average of those.

const MAX_AVERAGING_SECONDS = 60;

export class RemainingTime {
	#smoothedEnd = 0;
	#updatedAt: number | null = null;

	/**
	 * Takes the latest estimate of the remaining time, and returns the smoothed one. All times are in
	 * seconds.
	 */
	update(now: number, estimate: number): number {
		// Near the end the average covers less time. Otherwise it would show 0 s while there is still
		// work to do.
		const averageSeconds = Math.min(MAX_AVERAGING_SECONDS, 1 + estimate / 2);
		const weight = this.#updatedAt === null ? 1 : 1 - Math.exp((this.#updatedAt - now) / averageSeconds);
		this.#smoothedEnd += weight * (now + estimate - this.#smoothedEnd);
		this.#updatedAt = now;
		return Math.max(0, this.#smoothedEnd - now);
	}
}
