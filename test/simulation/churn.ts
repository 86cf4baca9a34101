// Simulates ordinary churn: nodes leave, half of them by a crash, and return a minute later; connections break.
import type { SeededRandom } from "../../src/simulation/random.ts";
import type { Clock } from "../../src/simulation/clock.ts";
import type { SimulatedDaemon } from "./simulated-daemon.ts";
import type { Connections } from "./connections.ts";

/** The average time that a node stays. */
const STAY_MINUTES = 10;
const ABSENCE_MS = 60_000;
/** The share of the connections that break each minute. */
const CUT_EACH_MINUTE = 0.01;
const STEP_MS = 1_000;
const LOOK_EVERY_MS = 5_000;

export interface ChurnOptions {
	/** Whether no node leaves and no connection breaks. */
	readonly isCalm: boolean;
}

export interface ChurnDependencies {
	readonly clock: Clock;
	readonly chance: SeededRandom;
	readonly connections: Connections;
	readonly daemons: readonly SimulatedDaemon[];
}

export class Churn {
	readonly #isCalm: boolean;
	readonly #dependencies: ChurnDependencies;
	#lookAt = 0;

	constructor({ isCalm }: ChurnOptions, dependencies: ChurnDependencies) {
		this.#isCalm = isCalm;
		this.#dependencies = dependencies;
	}

	/** Runs the network, and calls `look` every few seconds. */
	run(forMs: number, look: () => void): void {
		const { clock, chance, connections, daemons } = this.#dependencies;
		const stepsAMinute = 60_000 / STEP_MS;
		for (const end = clock.now + forMs; clock.now < end; clock.runUntil(Math.min(end, clock.now + STEP_MS))) {
			if (clock.now >= this.#lookAt) {
				this.#lookAt = clock.now + LOOK_EVERY_MS;
				look();
			}
			if (this.#isCalm) continue;
			for (const daemon of daemons) if (daemon.isUp && chance.happens(1 / (STAY_MINUTES * stepsAMinute))) this.#leave(daemon);
			connections.breakSome(CUT_EACH_MINUTE / stepsAMinute);
		}
	}

	#leave(daemon: SimulatedDaemon): void {
		const { clock, chance } = this.#dependencies;
		if (chance.happens(0.5)) daemon.down(chance.happens(0.5));
		else daemon.leave();
		clock.after(ABSENCE_MS, () => daemon.up());
	}
}
