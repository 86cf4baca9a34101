// Schedules an action that is requested often but should run rarely, such as sending announcements. The action is due a
// short delay after the first request, so that later requests share it, and never sooner than a minimum interval after
// its last run. The owner watches `dueAt` and runs the action.

export interface Timing {
	readonly delayMs: number;
	readonly minIntervalMs: number;
}

/** The minimum interval after hurry(). A peer accepts five HAVE messages per second (protocol/limits.ts). */
const HURRIED_INTERVAL_MS = 200;

export class Throttle {
	readonly #timing: Timing;
	#lastRunAt = Number.NEGATIVE_INFINITY;
	/** When the action is due; infinity while it is not requested. */
	dueAt = Number.POSITIVE_INFINITY;

	constructor(timing: Timing) {
		this.#timing = timing;
	}

	request(now: number): void {
		this.dueAt = Math.min(
			this.dueAt,
			Math.max(now + this.#timing.delayMs, this.#lastRunAt + this.#timing.minIntervalMs),
		);
	}

	/** Brings a requested action forward: skips the delay, and shortens the minimum interval to HURRIED_INTERVAL_MS. */
	hurry(now: number): void {
		if (this.dueAt === Number.POSITIVE_INFINITY) return;
		this.dueAt = Math.min(this.dueAt, Math.max(now, this.#lastRunAt + HURRIED_INTERVAL_MS));
	}

	onRun(now: number): void {
		this.dueAt = Number.POSITIVE_INFINITY;
		this.#lastRunAt = now;
	}
}
