// Keeps a card supplied with kernels while the host sleeps. NVIDIA's own way to wait keeps a core busy, so we poll.
//
// Kernels are queued in batches, each followed by a marker. While the host waits for one batch, the card has the next.
// So a batch must last longer than the host's shortest sleep, which on Windows is 15.6 ms.
import { range } from "../formulas/arithmetic.ts";
import { now } from "../host/machine.ts";

/** With more than two such batches in its queue, NVIDIA's driver keeps a core busy. */
const MIN_BATCH_KERNELS = 200;
const SLEEPS_PER_BATCH = 3;
/** The host stays awake this close to the expected end. It is above 1, because a sleep makes a run seem longer. */
const SLEEPS_AWAKE = 1.2;
const POLL_MS = { min: 0.05, max: 2 };
/** Fewer kernels are not the usual squarings, and so do not tell the card's speed. */
const MIN_TIMED_KERNELS = 20;

/** Tells whether the kernels before a marker have finished. Throws if they have failed, or have taken too long. */
export type Marker = (waitedMs: number) => boolean;

export interface Clock {
	readonly now: () => number;
	readonly sleep: (ms: number) => void;
}

const SLEEPER = new Int32Array(new SharedArrayBuffer(4));
const REAL_CLOCK: Clock = { now, sleep: (ms) => void Atomics.wait(SLEEPER, 0, 0, ms) };

interface Batch {
	/** The number of the run's kernels up to this batch's end. */
	readonly end: number;
	readonly isDone: Marker;
}

export class KernelQueue {
	readonly #mark: () => Marker;
	readonly #clock: Clock;
	readonly #shortestSleepMs: number;
	#batchKernels = MIN_BATCH_KERNELS;
	#msPerKernel = 0;
	/** The present run: the kernels since the card was last idle, and when the first was queued. */
	#kernels = 0;
	#startedAt = 0;
	#latest: Batch | undefined;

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
		if (this.#kernels++ === 0) this.#startedAt = this.#clock.now();
		if (this.#kernels - (this.#latest?.end ?? 0) >= this.#batchKernels) this.#endBatch();
	}

	/** Waits for all kernels. */
	finish(): void {
		if (this.#kernels === 0) return;

		this.#waitFor(this.#endBatch());
		this.#latest = undefined;
		this.#kernels = 0;
	}

	/** Queues a marker, and waits for the one before. */
	#endBatch(): Batch {
		const older = this.#latest;
		this.#latest = { end: this.#kernels, isDone: this.#mark() };
		if (older !== undefined) this.#waitFor(older);
		return this.#latest;
	}

	/** Looks most often around the time when the card is expected to run out of work. */
	#waitFor({ end, isDone }: Batch): void {
		const clock = this.#clock;
		const [started, dueAt] = [clock.now(), this.#startedAt + this.#kernels * this.#msPerKernel];
		while (!isDone(clock.now() - started)) {
			const distanceMs = Math.abs(dueAt - clock.now());
			const maySleep = distanceMs > SLEEPS_AWAKE * this.#shortestSleepMs;
			if (maySleep) clock.sleep(Math.min(POLL_MS.max, POLL_MS.min + distanceMs / 4));
		}

		// An earlier batch may have ended a whole sleep before the host looked, which matters in a short run.
		const tookMs = clock.now() - this.#startedAt;
		const isExact = end === this.#kernels || tookMs > 2 * SLEEPS_PER_BATCH * this.#shortestSleepMs;
		if (end < MIN_TIMED_KERNELS || !isExact) return;

		this.#msPerKernel = tookMs / end;
		this.#batchKernels = Math.max(MIN_BATCH_KERNELS, (SLEEPS_PER_BATCH * this.#shortestSleepMs) / this.#msPerKernel);
	}
}
