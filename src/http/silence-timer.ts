// Notices that a long-lived connection has died without being closed, as when a tunnel hangs or a router forgets it.
// The other end must send heartbeats. This runs in Node and in browsers.

/**
 * The last part of the time limit has a timer of its own. If this process was blocked or suspended, overdue timers fire
 * before the waiting data is read, and the second timer leaves time to read it.
 */
const GRACE_MS = 1_000;

export class SilenceTimer {
	readonly #onSilence: () => void;
	#limitMs: number;
	#isStopped = false;
	#timer: ReturnType<typeof setTimeout> | undefined;

	/** Starts the timer. It calls `onSilence` once `limitMs` have passed without a call of restart() or stop(). */
	constructor(limitMs: number, onSilence: () => void) {
		this.#limitMs = limitMs;
		this.#onSilence = onSilence;
		this.restart();
	}

	/** Call this whenever data arrives. It does nothing after stop(). */
	restart(limitMs = this.#limitMs): void {
		if (this.#isStopped) return;
		this.#limitMs = limitMs;
		clearTimeout(this.#timer);
		this.#timer = setTimeout(() => (this.#timer = setTimeout(this.#onSilence, GRACE_MS)), limitMs - GRACE_MS);
	}

	stop(): void {
		this.#isStopped = true;
		clearTimeout(this.#timer);
	}
}
