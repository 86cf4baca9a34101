// Lets the judge's trials start their copies of a user's node one at a time. The command may build the program first,
// as `make run` does, and concurrent builds would overwrite each other's files.
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeUnderTest } from "./dependencies.ts";

/** What a build prints on Linux or Windows if it cannot overwrite a program that is running. */
const PROGRAM_IN_USE = /text file busy|ETXTBSY|used by another process|LNK1168|\.exe.*(permission|access is) denied/i;
/** A start is considered stuck, and loses its turn, after twice the time of the slowest one so far plus this. */
const STUCK_AFTER_MS = 10_000;
const POLL_INTERVAL_MS = 100;

export interface StartResult {
	readonly node: NodeUnderTest;
	/** Why the node does not accept connections; null if it does. */
	readonly problem: string | null;
}

export class StartQueue {
	readonly #nodes: NodeUnderTest[] = [];
	readonly #onProgramInUse: () => void;
	#lastTurn: Promise<void> = Promise.resolve();
	/** The duration of the slowest successful start; undefined before the first one. */
	#slowestMs: number | undefined;
	/** A start that timed out before any succeeded. The others share its result instead of each waiting as long. */
	#timedOut: StartResult | undefined;
	#mustRunAlone = false;

	/** `onProgramInUse` is called once if the copies turn out to be unable to run side by side. */
	constructor(onProgramInUse: () => void) {
		this.#onProgramInUse = onProgramInUse;
	}

	/** Calls `start` when the earlier starts have finished, and again if its build failed because of another copy. */
	async run(start: () => Promise<StartResult>): Promise<StartResult> {
		const previous = this.#lastTurn;
		const { promise: turn, resolve: endTurn } = Promise.withResolvers<void>();
		this.#lastTurn = turn;
		await previous;

		try {
			if (this.#timedOut !== undefined) return this.#timedOut;
			if (!this.#mustRunAlone) {
				const hasCompany = this.#isAnyRunning();
				const result = await this.#attempt(start, endTurn);
				const { ending, stdout, stderr } = result.node;
				if (!hasCompany || ending === null || !PROGRAM_IN_USE.test(stdout + stderr)) return result;

				this.#mustRunAlone = true;
				this.#onProgramInUse();
			}
			while (this.#isAnyRunning()) await sleep(POLL_INTERVAL_MS);
			return await this.#attempt(start, () => {});
		} finally {
			endTurn();
		}
	}

	async #attempt(start: () => Promise<StartResult>, onStuck: () => void): Promise<StartResult> {
		const startedAt = performance.now();
		const slowestMs = this.#slowestMs;
		const timer = slowestMs === undefined ? undefined : setTimeout(onStuck, 2 * slowestMs + STUCK_AFTER_MS);
		const result = await start().finally(() => clearTimeout(timer));
		this.#nodes.push(result.node);
		if (result.problem === null) this.#slowestMs = Math.max(this.#slowestMs ?? 0, performance.now() - startedAt);
		else if (slowestMs === undefined && result.node.ending === null) this.#timedOut = result;
		return result;
	}

	#isAnyRunning(): boolean {
		return this.#nodes.some(({ ending }) => ending === null);
	}
}
