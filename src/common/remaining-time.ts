// Smooths the remaining time that is shown to users. Each estimate predicts an end time, and the result is based on an
// exponential moving average of these end times.

const MAX_AVERAGING_SECONDS = 60;

export class RemainingTime {
	#smoothedEnd = 0;
	#updatedAt: number | null = null;

	/** Takes the latest estimate of the remaining time, and returns the smoothed one. All times are in seconds. */
	update(now: number, estimate: number): number {
		// Average over a shorter period as the work nears its end. Otherwise the display would reach 0 s while there is
		// still work to do.
		const averageSeconds = Math.min(MAX_AVERAGING_SECONDS, 1 + estimate / 2);
		const weight = this.#updatedAt === null ? 1 : 1 - Math.exp((this.#updatedAt - now) / averageSeconds);
		this.#smoothedEnd += weight * (now + estimate - this.#smoothedEnd);
		this.#updatedAt = now;
		return Math.max(0, this.#smoothedEnd - now);
	}
}

/** Estimates up to this many seconds are shown immediately, because a wrong one is soon corrected. */
const SHORT_SECONDS = 300;
const SETTLING_SECONDS = 15;
const MIN_ESTIMATES = 3;
const MAX_RATIO = 2;

/**
 * Decides whether an estimate of the remaining time is worth showing. On a busy machine, the first ones can be hundreds
 * of times too long, so a long estimate counts as settled only after the estimates of the last 15 s have agreed within
 * a factor of two.
 */
export class EstimateCheck {
	isSettled = false;
	#series = { startedAt: 0, end: Number.NaN, count: 0 };

	/**
	 * Records an estimate of the remaining time, and returns whether it agrees with the earlier ones. All times are in
	 * seconds.
	 */
	update(now: number, estimate: number): boolean {
		const ratio = Math.max(estimate, SHORT_SECONDS) / Math.max(this.#series.end - now, SHORT_SECONDS);
		const agrees = ratio <= MAX_RATIO && ratio >= 1 / MAX_RATIO;
		if (!agrees) this.#series = { startedAt: now, end: now + estimate, count: 0 };

		const hasLasted = ++this.#series.count >= MIN_ESTIMATES && now - this.#series.startedAt >= SETTLING_SECONDS;
		this.isSettled = hasLasted || estimate <= SHORT_SECONDS;
		return agrees;
	}
}
