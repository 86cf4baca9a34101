// Waits for conditions on a node, such as "the search is done". Conditions change only when the node's state machine
// (the core) gets an input, so they are checked after each input. A timer runs only while a condition is true.
import { setTimeout as sleep } from "node:timers/promises";
import type { CoreDriver } from "../search/core/create-driver.ts";

/** While a condition is true, we check this often whether it has lasted long enough and its writes are on disk. */
const POLL_INTERVAL_MS = 100;
/** How long untilStored() waits for the disk. Two such waits must fit within a CLI command's 20 s timeout. */
const WRITE_WAIT_MS = 8_000;

interface Wait {
	readonly condition: () => boolean;
	readonly durationMs: number;
	readonly resolve: () => void;
	/**
	 * When the condition became true, and a check for whether the writes pending then are on disk. Null while it is
	 * false.
	 */
	since: { readonly at: number; readonly isStored: () => boolean } | null;
}

type Writes = Pick<CoreDriver, "checkpoint" | "isStorageFailing">;

export class ConditionWaiter {
	readonly #driver: Writes;
	readonly #waits = new Set<Wait>();
	#timer: NodeJS.Timeout | undefined;
	#isStopped = false;

	constructor(driver: Writes) {
		this.#driver = driver;
	}

	/**
	 * Resolves once the condition has been true at every poll for `durationMs`, and the writes that were pending when it
	 * became true are on disk.
	 */
	until(condition: () => boolean, durationMs: number): Promise<void> {
		return new Promise((resolve) => {
			this.#waits.add({ condition, durationMs, resolve, since: null });
			this.check();
		});
	}

	/**
	 * Waits until all writes that the core has requested so far are on disk. Returns false if the disk fails or takes too
	 * long.
	 */
	async untilStored(maxWaitMs = WRITE_WAIT_MS): Promise<boolean> {
		const isStored = this.#driver.checkpoint();
		const deadline = performance.now() + maxWaitMs;
		while (!isStored() && !this.#driver.isStorageFailing && performance.now() < deadline) await sleep(10);
		return isStored();
	}

	/** Starts polling if an awaited condition is true. Call it whenever a condition may have changed. */
	check(): void {
		if (this.#timer !== undefined || this.#isStopped) return;
		for (const { condition } of this.#waits) {
			if (condition()) this.#timer ??= setTimeout(() => this.#poll(), POLL_INTERVAL_MS).unref();
		}
	}

	/** Stops polling. Pending until() promises never resolve. */
	stop(): void {
		this.#isStopped = true;
		clearTimeout(this.#timer);
	}

	#poll(): void {
		this.#timer = undefined;
		for (const wait of this.#waits) {
			if (!wait.condition()) {
				wait.since = null;
				continue;
			}

			wait.since ??= { at: performance.now(), isStored: this.#driver.checkpoint() };
			const hasLasted = performance.now() - wait.since.at >= wait.durationMs;
			if (!hasLasted || !wait.since.isStored() || this.#driver.isStorageFailing) continue;

			this.#waits.delete(wait);
			wait.resolve();
		}

		this.check();
	}
}
