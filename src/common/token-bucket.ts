// A rate limit (token bucket): allows short bursts, and a fixed average rate in the long run. Pure: the time is an
// argument, in milliseconds.

export interface Rate {
	/** The size of the bucket: how many events are allowed at once after a pause. */
	readonly burst: number;
	readonly perSecond: number;
}

export class TokenBucket {
	readonly #rate: Rate;
	#tokens: number;
	#refilledAt: number;

	constructor(now: number, rate: Rate) {
		this.#rate = rate;
		this.#tokens = rate.burst;
		this.#refilledAt = now;
	}

	/** Takes a token. Returns false if the limit is reached. */
	take(now: number): boolean {
		if (!this.hasToken(now)) return false;
		this.#tokens--;
		return true;
	}

	hasToken(now: number): boolean {
		this.#tokens = Math.min(this.#rate.burst, this.#tokens + ((now - this.#refilledAt) / 1_000) * this.#rate.perSecond);
		this.#refilledAt = now;
		return this.#tokens >= 1;
	}
}
