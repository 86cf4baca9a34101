// The clock of a real node: a monotonic time, and the one timer with which peer/driver.ts wakes the core. Simulations
// use a virtual clock instead.
import type { Clock } from "./driver.ts";

/**
 * The longest timer delay: a day, since setTimeout() cannot wait longer than 2^31 - 1 ms. Waking the core early does no
 * harm: it just sets the timer again.
 */
const MAX_TIMER_MS = 86_400_000;

/**
 * The Unix time at which performance.now() was 0. On a busy machine, performance.timeOrigin can be tens of milliseconds
 * late, so that messages would seem to arrive before they were sent. A pause between reading the two clocks only
 * lowers a sample, so the largest is the most accurate.
 */
const TIME_ORIGIN_MS = Math.max(...Array.from({ length: 5 }, () => Date.now() - performance.now()));

/**
 * Converts a time of SystemClock.now() to Unix seconds. The two differ if the system's clock was set, or the machine
 * suspended, since the start.
 */
export function unixSeconds(milliseconds: number): number {
	return Math.round(milliseconds) / 1_000 + clockLagMs() / 1_000;
}

/** How far Unix time is ahead of SystemClock.now(), in whole seconds so that the value does not jitter. */
export function clockLagMs(): number {
	return 1_000 * Math.round((Date.now() - TIME_ORIGIN_MS - performance.now()) / 1_000);
}

export class SystemClock implements Clock {
	#timer: NodeJS.Timeout | undefined;
	#pendingRearm: NodeJS.Immediate | undefined;
	#deadline: { readonly time: number; readonly wake: () => void } | undefined;
	#isStopped = false;

	/** Milliseconds since 1970, counted from the start of the process by a monotonic clock. */
	readonly now = (): number => TIME_ORIGIN_MS + performance.now();

	/**
	 * Replaces the previous timer. The driver calls this after every input, mostly with the same time. So setTimeout() is
	 * called only if the time changes, and at most once per turn of the event loop.
	 */
	setTimer(time: number, wake: () => void): void {
		if (this.#deadline?.time === time && this.#deadline.wake === wake) return;
		this.#deadline = { time, wake };
		this.#scheduleRearm();
	}

	after(delayMs: number, call: () => void): void {
		setTimeout(() => {
			if (!this.#isStopped) call();
		}, delayMs).unref();
	}

	stop(): void {
		this.#isStopped = true;
		clearTimeout(this.#timer);
		clearImmediate(this.#pendingRearm);
	}

	#scheduleRearm(): void {
		if (!this.#isStopped) this.#pendingRearm ??= setImmediate(() => this.#rearm());
	}

	#rearm(): void {
		this.#pendingRearm = undefined;
		if (this.#deadline === undefined) return;
		// Round up: Node truncates the delay, and a timer that fires early would have to be set again.
		const waitMs = Math.max(Math.min(Math.ceil(this.#deadline.time - this.now()), MAX_TIMER_MS), 0);
		clearTimeout(this.#timer);
		// Node runs timers before it reads sockets. setImmediate() lets it read them first, so that a peer does not look
		// silent when its message has already arrived.
		this.#timer = setTimeout(() => setImmediate(() => this.#fire()), waitMs);
	}

	#fire(): void {
		const deadline = this.#deadline;
		if (deadline === undefined || this.#isStopped) return;
		this.#deadline = undefined;
		deadline.wake();
	}
}
