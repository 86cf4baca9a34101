// Runs the Lucas-Lehmer tests of a visitor's node (node-worker.ts) in the engine's worker, and
// estimates how long tests take on this device. The state of an unfinished test is saved, so that
// the next visit can resume it.
import type { FromEngine } from "../../engine/browser-messages.ts";
import { checksumOfResult } from "../../engine/checksums.ts";
import type { TestStatus } from "./node-status.ts";
import { engine, sendToEngine } from "./runtime.ts";
import type { BrowserStorage } from "./storage.ts";

type Outcome = { readonly kind: "LL"; readonly res64: string; readonly shift: number };
/** Who needs a test: the node's own search, or the check of a prime that a peer has announced. */
type Purpose = "search" | "claim";

interface Run {
	readonly waiting: Map<Purpose, (outcome: Outcome | null) => void>;
	done: number;
}

/** A test of p takes about factor * p^TIME_POWER seconds. */
const TIME_POWER = 2.1;
/** Until there is a measurement: a phone tests 2^21701 - 1 in half a second. */
const INITIAL_TIME_FACTOR = 0.5 / 21_701 ** TIME_POWER;
/** Tests of smaller exponents are too short to be measured. */
const MIN_MEASURED_EXPONENT = 5_000;
/**
 * The node is reported as idle only after this long without a test, so that the page does not
 * flicker between short tests.
 */
const IDLE_DELAY_MS = 1_000;

export class Tester {
	/** How many seconds each completed test took, by exponent. */
	readonly durations = new Map<number, number>();
	readonly #storage: BrowserStorage;
	readonly #onStatus: (changes: Partial<TestStatus>) => void;
	readonly #running = new Map<number, Run>();
	#testCount = 0;
	#timeFactor = INITIAL_TIME_FACTOR;
	#idleTimer: ReturnType<typeof setTimeout> | undefined;

	constructor(storage: BrowserStorage, onStatus: (changes: Partial<TestStatus>) => void) {
		this.#storage = storage;
		this.#onStatus = onStatus;
		engine.addEventListener("message", ({ data }: MessageEvent<FromEngine>) => this.#handleMessage(data));
	}

	/**
	 * Resolves with null if the test fails, and never if it is cancelled. If the exponent is being
	 * tested for the other purpose, both share that run.
	 */
	test(exponent: number, purpose: Purpose): Promise<Outcome | null> {
		const run = this.#running.get(exponent) ?? { waiting: new Map(), done: 0 };
		if (!this.#running.has(exponent)) this.#start(exponent, run);
		return new Promise((resolve) => run.waiting.set(purpose, resolve));
	}

	/** Cancels the search's test. The run continues if a claim is waiting for it. */
	cancel(exponent: number): void {
		const waiting = this.#running.get(exponent)?.waiting;
		waiting?.delete("search");
		if (waiting?.size !== 0) return;
		this.#running.delete(exponent);
		sendToEngine({ type: "cancel", exponent });
	}

	progressOf(exponent: number): number {
		return this.#running.get(exponent)?.done ?? 0;
	}

	estimateSeconds(exponent: number): number {
		return this.#timeFactor * exponent ** TIME_POWER;
	}

	#start(exponent: number, run: Run): void {
		this.#running.set(exponent, run);
		const saved = this.#storage.unfinishedTest;
		sendToEngine({ type: "test", exponent, resume: saved?.exponent === exponent ? saved : null });
		clearTimeout(this.#idleTimer);
		this.#onStatus({ testing: { exponent, done: 0, secondsToGo: 0 } });
	}

	#handleMessage(message: FromEngine): void {
		const { exponent } = message;
		const run = this.#running.get(exponent);
		if (run === undefined) return;
		if (message.type === "state") return this.#storage.saveTest(message.state);
		if (message.type === "tested" && checksumOfResult(message) !== message.checksum) {
			return this.#handleMessage({ type: "failed", exponent, reason: "its result has changed in memory" });
		}
		clearTimeout(this.#idleTimer);
		if (message.type === "progress") {
			run.done = message.done;
			return this.#onStatus({ testing: message });
		}
		this.#running.delete(exponent);
		this.#idleTimer = setTimeout(() => this.#onStatus({ testing: null }), IDLE_DELAY_MS);
		this.#onStatus({ testError: message.type === "failed" ? message.reason : null });
		if (message.type === "failed") return run.waiting.forEach((resolve) => resolve(null));
		this.durations.set(exponent, message.seconds);
		if (exponent > MIN_MEASURED_EXPONENT) this.#timeFactor = message.seconds / exponent ** TIME_POWER;
		this.#onStatus({ testCount: ++this.#testCount });
		for (const resolve of run.waiting.values()) resolve({ kind: "LL", res64: message.res64, shift: message.shift });
	}
}

/**
 * Times a test. It runs twice and the second run counts, since the first includes compiling the
 * code.
 */
export function benchmark(exponent: number, onMeasured: (seconds: number) => void): void {
	let completedRuns = 0;
	engine.addEventListener("message", ({ data }: MessageEvent<FromEngine>) => {
		if (data.type === "tested" && data.exponent === exponent && ++completedRuns === 2) onMeasured(data.seconds);
	});
	for (let run = 0; run < 2; run++) sendToEngine({ type: "test", exponent, resume: null });
}
