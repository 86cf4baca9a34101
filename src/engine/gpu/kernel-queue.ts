// Keeps a card supplied with kernels while the host sleeps. NVIDIA's own way to wait keeps a core busy, so we poll.
//
// Kernels are queued in batches, each followed by a marker. While the host waits for one batch, the card has the next.
// So a batch must last longer than the host's shortest sleep, which on Windows is 15.6 ms.
import { range } from "../formulas/arithmetic.ts";
import { now } from "../host/machine.ts";

/** With more than two such batches in its queue, NVIDIA's driver keeps a core busy. */
const MIN_BATCH_KERNELS = 200;
const SLEEPS_PER_BATCH = 3;
/** The sleep between two looks at a busy card grows with the wait. */
const POLL_MS = { min: 0.05, max: 2 };

/** Tells whether the kernels before a marker have finished. Throws if they have failed, or have taken too long. */
export type Marker = (waitedMs: number) => boolean;

export interface Clock {
	readonly now: () => number;
	readonly sleep: (ms: number) => void;
}

const SLEEPER = new Int32Array(new SharedArrayBuffer(4));
const REAL_CLOCK: Clock = { now, sleep: (ms) => void Atomics.wait(SLEEPER, 0, 0, ms) };

interface Batch {
	readonly kernels: number;
	readonly isDone: Marker;
}

export class KernelQueue {
	readonly #mark: () => Marker;
	readonly #clock: Clock;
	readonly #shortestSleepMs: number;
	#batchKernels = MIN_BATCH_KERNELS;
	#msPerKernel = 0;
	/** The number of kernels since the last marker, and the batch before that marker. */
	#queued = 0;
	#older: Batch | undefined;
	/** When the card began its present batch. */
	#begunAt = 0;

	/** `mark` queues a marker, and sends everything before it to the card. */
	constructor(mark: () => Marker, clock = REAL_CLOCK) {
		this.#mark = mark;
		this.#clock = clock;

		// The first sleep may begin just before a tick of the timer.
		const sleepsMs = range(4).map(() => {
			const started = clock.now();
			clock.sleep(POLL_MS.min);
			return clock.now() - started;
		});
		this.#shortestSleepMs = Math.min(...sleepsMs.slice(1));
	}

	/** Counts a kernel that has been queued, and waits if the card has enough to do. */
	add(): void {
		if (this.#queued === 0 && this.#older === undefined) this.#begunAt = this.#clock.now();
		if (++this.#queued >= this.#batchKernels) this.#endBatch();
	}

	/** Waits for all kernels. */
	finish(): void {
		if (this.#queued > 0) this.#endBatch();

		const last = this.#older;
		this.#older = undefined;
		if (last !== undefined) this.#waitFor(last, this.#begunAt + last.kernels * this.#msPerKernel);
	}

	#endBatch(): void {
		const older = this.#older;
		const kernels = this.#queued;
		this.#older = { kernels, isDone: this.#mark() };
		this.#queued = 0;
		if (older === undefined) return;

		// A short last batch cannot keep the card busy during a sleep.
		const isCovered = kernels * this.#msPerKernel > this.#shortestSleepMs;
		this.#waitFor(older, isCovered ? undefined : this.#begunAt + older.kernels * this.#msPerKernel);
	}

	/** Does not sleep around `dueAt`, when the card is expected to run out of work. */
	#waitFor({ kernels, isDone }: Batch, dueAt = Number.NEGATIVE_INFINITY): void {
		const clock = this.#clock;
		const started = clock.now();
		for (let waitedMs = 0; !isDone(waitedMs); waitedMs = clock.now() - started) {
			const isDue = Math.abs(started + waitedMs - dueAt) < this.#shortestSleepMs;
			if (!isDue) clock.sleep(Math.min(POLL_MS.max, POLL_MS.min + waitedMs / 8));
		}

		const tookMs = clock.now() - this.#begunAt;
		this.#begunAt += tookMs;
		if (kernels < MIN_BATCH_KERNELS) return;

		// A batch that had ended during an earlier sleep seems to take no time, so the size at most doubles.
		this.#msPerKernel = tookMs / kernels;
		const ideal = (SLEEPS_PER_BATCH * this.#shortestSleepMs) / this.#msPerKernel;
		this.#batchKernels = Math.max(MIN_BATCH_KERNELS, Math.min(2 * this.#batchKernels, ideal));
	}
}
