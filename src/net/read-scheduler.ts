// Decides which link may read, and when. Without this, peers that flood the node would delay the other peers and take
// the CPU from the search for primes. A link (link.ts) calls onReadable() when bytes have arrived, and the scheduler
// calls the link's readLine(), immediately or later. Three rules apply:
//
// 1. Priority. A "light" link, one that sends little, is read ahead of the "heavy" links, and even during the pauses of
//    rule 3.
// 2. Fairness (start-time fair queueing). Each link has a virtual time, which grows by the time that its lines take to
//    process. The heavy link with the lowest virtual time is read next.
// 3. Throttling. Every read is followed by a proportional pause for all heavy links, which limits reading to 2/5 of a
//    CPU. A leaky bucket detects sustained floods: it fills while reading takes more than 1/8 of a CPU. Once it is
//    full, reading is limited to 1/8 until the bucket is half empty.

/** The longest that reading may occupy the event loop (one "turn") before timers and other sockets are served. */
export const READ_TURN_MS = 8;
/** How long one link is read at a time while other links are waiting. */
export const READ_SLICE_MS = 1;
/**
 * How many lines are processed between two looks at the clock. Reading the clock costs a thirtieth as much as
 * processing a short line.
 */
export const LINES_BETWEEN_CLOCK_READS = 16;
/**
 * After a link has delivered this much at once, the clock is read after every line, since a long one can take
 * milliseconds. Node accepts only one connection per turn, so long turns would keep new peers waiting.
 */
const LARGE_READ_BYTES = 8_192;

/**
 * After reading, links with heavy traffic pause for this multiple of the time spent reading. That allows 1 ms of
 * reading in every 2.5 ms, or 2/5 of a CPU.
 */
export const PAUSE_FACTOR = 1.5;
/** Replaces PAUSE_FACTOR during a sustained flood, so that reading takes only 1 ms in every 8 ms. */
export const FLOOD_PAUSE_FACTOR = 7;
/**
 * The size of the leaky bucket that detects floods: this much uninterrupted reading would fill it. The initial sync of
 * a million records takes less.
 */
export const READ_BURST_MS = 1_500;
/**
 * During a flood, CPU time spent outside reading also lengthens the pause between reads, but only up to this limit,
 * because that work may have nothing to do with the peers.
 */
const MAX_PAUSE_MS = 200;
/** How often the process's CPU time is queried, which takes longer than processing a line. */
const CPU_QUERY_INTERVAL_MS = 50;

/** A link is "light", and is read first, if it sends less than this on average: a dozen short messages a second. */
const LIGHT_BYTES_PER_MS = 2;
/** A quiet link can save up its unused byte allowance (LIGHT_BYTES_PER_MS) for at most this long. */
export const LIGHT_WINDOW_MS = 2_000;

interface Cost {
	readonly ms: number;
	readonly bytes: number;
}
/**
 * A fixed cost added to every read, for the system call and Node's own overhead. Without it, a hundred links that send
 * tiny chunks would count as low-traffic links and could use 2/5 of a CPU.
 */
const READ_OVERHEAD: Cost = { ms: 0.05, bytes: 32 };
/**
 * The cost of a read of less than MIN_MESSAGE_BYTES. It is high so that a peer that sends byte by byte is read less
 * often, and its bytes accumulate.
 */
const PARTIAL_MESSAGE_COST: Cost = { ms: 0.25, bytes: 500 };
const MIN_MESSAGE_BYTES = 64;
/**
 * The most processing time that a link is charged for one line, twice what an expensive line takes. Any excess probably
 * went to garbage collection or another process.
 */
const MAX_LINE_MS = 0.5;

/**
 * A link, as the scheduler sees it. `virtualTimeMs` and `heavyUntilMs` start at 0, and only the scheduler changes them.
 */
export interface Reader {
	/** Processes one line, or fetches more bytes; returns false when nothing is left. */
	readLine(): boolean;
	readonly bytesRead: number;
	virtualTimeMs: number;
	/**
	 * The link counts as "heavy", and is read with low priority, until performance.now() reaches this time. Every byte
	 * that it sends moves the time forward.
	 */
	heavyUntilMs: number;
}

export class ReadScheduler {
	/** Links that have unprocessed bytes. */
	readonly #waiting = new Set<Reader>();
	/**
	 * The fair-queueing clock: the highest `virtualTimeMs` at which any link has started a read. A link that was idle
	 * resumes from this value, so it cannot save up reading time.
	 */
	#virtualTimeMs = 0;
	/** The current stretch of reading, which lasts up to READ_TURN_MS; undefined while none is in progress. */
	#turn: { readonly startMs: number; readonly end: NodeJS.Immediate } | undefined;
	#pausedUntilMs = 0;
	#pauseTimer: NodeJS.Timeout | undefined;
	/** When the leaky bucket that detects floods will be empty. Its level is the time left until then. */
	#bucketEmptyAtMs = 0;
	/** Whether a sustained flood is under way: from when the leaky bucket is full until it is half empty. */
	#isFlooded = false;
	/**
	 * The last query of the CPU time that all threads of this process have used, and the time spent reading since then.
	 */
	#cpuQuery = { atMs: 0, cpuMs: 0, readMs: 0 };

	/** Processes the link's new bytes now, as far as the rules allow, and the rest in later turns. */
	onReadable(reader: Reader): void {
		if (this.#waiting.has(reader)) return;

		const nowMs = performance.now();
		// A new link starts with high priority ("light"), but with no byte allowance saved up.
		reader.heavyUntilMs ||= nowMs;
		reader.virtualTimeMs = Math.max(reader.virtualTimeMs, this.#virtualTimeMs);

		const turnEndMs = this.#beginTurn(nowMs) + READ_TURN_MS;
		const isNext = isLight(reader, nowMs) || (this.#waiting.size === 0 && nowMs >= this.#pausedUntilMs);
		const isDrained = isNext && nowMs < turnEndMs && this.#serve(reader, nowMs, turnEndMs);
		if (!isDrained) this.#waiting.add(reader);
	}

	remove(reader: Reader): void {
		this.#waiting.delete(reader);
	}

	close(): void {
		this.#waiting.clear();
		clearImmediate(this.#turn?.end);
		clearTimeout(this.#pauseTimer);
	}

	/**
	 * Begins a turn of reading (see READ_TURN_MS) unless one is running, and returns its start. The turn ends when the
	 * event loop runs its immediates, after polling the sockets.
	 */
	#beginTurn(nowMs: number): number {
		this.#turn ??= { startMs: nowMs, end: setImmediate(() => this.#nextTurn()) };
		return this.#turn.startMs;
	}

	/** Serves the waiting links for one turn. If some are left, a timer continues after the pause. */
	#nextTurn(): void {
		this.#turn = undefined;
		if (this.#waiting.size === 0) return;

		const startMs = performance.now();
		const turnEndMs = startMs + READ_TURN_MS;
		this.#chargeOtherWork(startMs);

		const isPaused = startMs < this.#pausedUntilMs;
		let nowMs = startMs;
		for (; nowMs < turnEndMs; nowMs = performance.now()) {
			const reader = this.#pickReader(nowMs);
			if (reader === undefined) return;
			if (isPaused && !isLight(reader, nowMs)) break;
			this.#beginTurn(startMs);
			if (this.#serve(reader, nowMs, turnEndMs)) this.#waiting.delete(reader);
		}

		const pauseMs = Math.max(0, this.#pausedUntilMs - nowMs);
		this.#pauseTimer ??= setTimeout(() => {
			this.#pauseTimer = undefined;
			this.#nextTurn();
		}, pauseMs);
	}

	/**
	 * Chooses the next link to read: a low-traffic ("light") link if one is waiting, otherwise the link that has had the
	 * least reading time.
	 */
	#pickReader(nowMs: number): Reader | undefined {
		let lowest: Reader | undefined;
		for (const reader of this.#waiting) {
			if (isLight(reader, nowMs)) return reader;
			if (lowest === undefined || reader.virtualTimeMs < lowest.virtualTimeMs) lowest = reader;
		}
		return lowest;
	}

	/**
	 * Reads from one link for READ_SLICE_MS, or for the rest of the turn if no other link waits. Returns true if the link
	 * has no more lines.
	 */
	#serve(reader: Reader, nowMs: number, turnEndMs: number): boolean {
		const othersWaiting = this.#waiting.size - Number(this.#waiting.has(reader));
		const endMs = othersWaiting === 0 ? turnEndMs : Math.min(nowMs + READ_SLICE_MS, turnEndMs);
		this.#virtualTimeMs = Math.max(this.#virtualTimeMs, reader.virtualTimeMs);

		const bytesBefore = reader.bytesRead;
		const { lines, isDrained } = readUntil(reader, endMs);
		const ms = Math.min(performance.now() - nowMs, lines * MAX_LINE_MS);
		const bytes = reader.bytesRead - bytesBefore;

		if (isDrained && bytes < MIN_MESSAGE_BYTES) this.#charge(reader, nowMs, PARTIAL_MESSAGE_COST);
		else this.#charge(reader, nowMs, { ms: READ_OVERHEAD.ms + ms, bytes: READ_OVERHEAD.bytes + bytes });
		return isDrained;
	}

	/**
	 * Accounts for a read that started at `nowMs`: updates the link's priority and virtual time, and extends the pause
	 * for all high-traffic links.
	 */
	#charge(reader: Reader, nowMs: number, cost: Cost): void {
		reader.heavyUntilMs = Math.max(reader.heavyUntilMs, nowMs - LIGHT_WINDOW_MS) + cost.bytes / LIGHT_BYTES_PER_MS;
		reader.virtualTimeMs += cost.ms;

		const fullLevelMs = FLOOD_PAUSE_FACTOR * READ_BURST_MS;
		this.#isFlooded = this.#bucketEmptyAtMs - nowMs >= (this.#isFlooded ? fullLevelMs / 2 : fullLevelMs);
		const pauseFactor = this.#isFlooded ? FLOOD_PAUSE_FACTOR : PAUSE_FACTOR;
		this.#pausedUntilMs = Math.max(this.#pausedUntilMs, nowMs) + (1 + pauseFactor) * cost.ms;
		this.#bucketEmptyAtMs = Math.max(this.#bucketEmptyAtMs, nowMs) + (1 + FLOOD_PAUSE_FACTOR) * cost.ms;
		this.#cpuQuery.readMs += cost.ms;
	}

	/**
	 * During a sustained flood, extends the links' pause to account for the work that their messages cause in any thread:
	 * replies, signatures, garbage collection.
	 */
	#chargeOtherWork(nowMs: number): void {
		if (nowMs < this.#cpuQuery.atMs + CPU_QUERY_INTERVAL_MS) return;

		const { user, system } = process.cpuUsage();
		const cpuMs = (user + system) / 1_000;
		const otherWorkMs = Math.max(0, cpuMs - this.#cpuQuery.cpuMs - this.#cpuQuery.readMs);
		this.#cpuQuery = { atMs: nowMs, cpuMs, readMs: 0 };
		if (!this.#isFlooded) return;

		const pauseMs = FLOOD_PAUSE_FACTOR * otherWorkMs;
		this.#bucketEmptyAtMs = Math.max(this.#bucketEmptyAtMs, nowMs) + pauseMs;
		const pausedUntilMs = Math.min(nowMs + MAX_PAUSE_MS, Math.max(this.#pausedUntilMs, nowMs) + pauseMs);
		this.#pausedUntilMs = Math.max(this.#pausedUntilMs, pausedUntilMs);
	}
}

function isLight(reader: Reader, nowMs: number): boolean {
	return nowMs >= reader.heavyUntilMs;
}

function readUntil(reader: Reader, endMs: number): { readonly lines: number; readonly isDrained: boolean } {
	const largeFrom = reader.bytesRead + LARGE_READ_BYTES;
	let lines = 0;
	while (reader.readLine()) {
		lines++;
		const readsClock = lines % LINES_BETWEEN_CLOCK_READS === 0 || reader.bytesRead >= largeFrom;
		if (readsClock && performance.now() >= endMs) return { lines, isDrained: false };
	}
	return { lines, isDrained: true };
}
