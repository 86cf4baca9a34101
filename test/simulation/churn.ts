// Simulates ordinary churn: nodes leave, half of them by a crash, and return a minute later;
// connections break.
import type { SeededRandom } from "../../src/simulation/random.ts";
import type { Clock } from "../../src/simulation/clock.ts";
import type { SimulatedDaemon } from "./simulated-daemon.ts";
import type { Connections } from "./connections.ts";

const MEAN_UPTIME_MINUTES = 10;
const DOWNTIME_MS = 60_000;
/** The share of the connections that break each minute. */
const BROKEN_SHARE_PER_MINUTE = 0.01;
const STEP_MS = 1_000;
const SAMPLE_INTERVAL_MS = 5_000;

export interface ChurnOptions {
	/** Whether no node leaves and no connection breaks. */
	readonly isCalm: boolean;
}

export interface ChurnDependencies {
	readonly clock: Clock;
	readonly random: SeededRandom;
	readonly connections: Connections;
	readonly daemons: readonly SimulatedDaemon[];
}

export class Churn {
	readonly #isCalm: boolean;
	readonly #dependencies: ChurnDependencies;
	#nextSampleAt = 0;

	constructor({ isCalm }: ChurnOptions, dependencies: ChurnDependencies) {
		this.#isCalm = isCalm;
		this.#dependencies = dependencies;
	}

	/** Runs the network, and calls `sample` every few seconds. */
	run(forMs: number, sample: () => void): void {
		const { clock, random, connections, daemons } = this.#dependencies;
		const stepsPerMinute = 60_000 / STEP_MS;
		for (const end = clock.now + forMs; clock.now < end; clock.runUntil(Math.min(end, clock.now + STEP_MS))) {
			if (clock.now >= this.#nextSampleAt) {
				this.#nextSampleAt = clock.now + SAMPLE_INTERVAL_MS;
				sample();
			}
			if (this.#isCalm) continue;
			for (const daemon of daemons) {
				if (daemon.isUp && random.happens(1 / (MEAN_UPTIME_MINUTES * stepsPerMinute))) this.#leave(daemon);
			}
			connections.breakSome(BROKEN_SHARE_PER_MINUTE / stepsPerMinute);
		}
	}

	#leave(daemon: SimulatedDaemon): void {
		const { clock, random } = this.#dependencies;
		if (random.happens(0.5)) daemon.down(random.happens(0.5));
		else daemon.leave();
		clock.after(DOWNTIME_MS, () => daemon.up());
	}
}
