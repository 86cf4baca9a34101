// Tells the user, once each, what makes a pool's work slower than it could be.
import type { EngineOptions, FactorProgress } from "../engine.ts";
import { maxMemoryMib } from "../host/machine.ts";

/** The warning that the engine could be faster is logged only for work that takes at least this long. */
const MIN_SECONDS_TO_LOG_SLOWNESS = 600;

export class Advice {
	/** Why the compute processes are slower than they could be. It is logged once, for the first long job. */
	whySlow: string | undefined;
	#hasLoggedSlowness = false;
	#hasLoggedStarvation = false;
	#hasCheckedMemory = false;
	readonly #options: EngineOptions;

	constructor(options: EngineOptions) {
		this.#options = options;
	}

	onProgress(progress: FactorProgress): void {
		this.#logSlowness(progress);
		if (progress.kind.startsWith("P-1")) this.#logMemoryLimit();
	}

	onStarvation(note: string | undefined): void {
		if (note === undefined || this.#hasLoggedStarvation) return;
		this.#hasLoggedStarvation = true;
		this.#options.onStarved?.(note);
	}

	#logMemoryLimit(): void {
		if (this.#hasCheckedMemory) return;

		this.#hasCheckedMemory = true;
		const { memoryMib = 0, onLog } = this.#options;
		const maxMib = maxMemoryMib();
		if (memoryMib <= maxMib) return;

		onLog?.(
			`P-1 will use at most ${maxMib} of the requested ${memoryMib} MiB, to fit this machine or its memory limit`,
		);
	}

	#logSlowness(progress: FactorProgress): void {
		if (this.whySlow === undefined || this.#hasLoggedSlowness) return;
		const seconds =
			progress.kind === "TF" ? progress.secondsToGo : (progress.iterations * progress.msPerIteration) / 1_000;
		if (seconds < MIN_SECONDS_TO_LOG_SLOWNESS) return;
		this.#hasLoggedSlowness = true;
		this.#options.onLog?.(
			`without the native kernels, this work takes at least 20% longer than it could; ${this.whySlow}`,
		);
	}
}
