// All failures of a simulated network, by name. A plan (storm.ts) uses some of them, and is reduced by leaving some out.
import type { SeededRandom } from "../../src/simulation/random.ts";
import type { Clock } from "../../src/simulation/clock.ts";
import type { SimulatedDaemon } from "./simulated-daemon.ts";
import type { Connections } from "./connections.ts";
import { SUSPENDED_MS, STALE_AFTER_MS } from "../../src/protocol/base/limits.ts";

export interface Scene {
	readonly clock: Clock;
	readonly chance: SeededRandom;
	readonly connections: Connections;
	readonly daemons: readonly SimulatedDaemon[];
	/** The node that is affected. */
	readonly daemon: SimulatedDaemon;
}

const TROUBLES = {
	/** The process crashes, and recent writes are lost. */
	crash: ({ daemon, chance }) => daemon.down(chance.happens(0.7)),
	/** The process ends in an orderly way. */
	stop: ({ daemon }) => daemon.down(true, false),
	start: ({ daemon }) => daemon.up(),
	/** The process restarts with a clock that is up to a day ahead, or right again. */
	skew: ({ daemon, chance }) => {
		daemon.down(true);
		daemon.clockErrorMs = chance.happens(0.5) ? 0 : chance.between(0, 86_400_000);
		daemon.up();
	},
	cut: ({ connections }) => connections.breakOne(),
	/** Messages from one node to another are lost without notice. */
	silence: ({ connections, daemon, daemons, chance }) => void connections.silent.add(`${daemon.port}>${chance.pick(daemons).port}`),
	/** Messages between two halves of the network are lost, in one or both directions. */
	partition: ({ connections, daemons, chance }) => {
		const isBothWays = chance.happens(0.5);
		const half = new Set(daemons.filter(() => chance.happens(0.5)));
		for (const one of half)
			for (const other of daemons) {
				if (half.has(other)) continue;
				connections.silent.add(`${one.port}>${other.port}`);
				if (isBothWays) connections.silent.add(`${other.port}>${one.port}`);
			}
	},
	mend: ({ connections }) => connections.silent.clear(),
	/** All messages are delayed, by up to some seconds. */
	clog: ({ connections, chance }) => void (connections.maxDelayMs = chance.pick([5, 50, 1_000, 4_000])),
	/** The process is suspended. */
	stall: ({ daemon, chance }) => daemon.stall(chance.between(100, 15_000)),
	/** A message of a peer arrives just when the peer has been silent for too long, and while the process is suspended for a moment. */
	brink: ({ daemon, connections, clock, chance }) => {
		const linked = daemon.isUp ? [...daemon.node.base.peers.values()].filter(({ isLinked }) => isLinked) : [];
		if (linked.length === 0) return;
		const { id, lastSeenAt } = chance.pick(linked);
		const way = `${id}>${daemon.port}`;
		const staleAt = lastSeenAt + STALE_AFTER_MS - daemon.clockErrorMs;
		connections.silent.add(way);
		clock.at(staleAt + chance.between(-200, 500), () => connections.silent.delete(way));
		clock.at(staleAt + chance.between(0, 500), () => daemon.stall(SUSPENDED_MS - 1));
	},
	sleep: ({ daemon, chance }) => {
		if (daemon.isUp) daemon.feed({ type: chance.happens(0.5) ? "sleep" : "wake-up" });
	},
	reset: ({ daemon, chance }) => {
		if (daemon.isUp && chance.happens(0.3)) daemon.feed({ type: "reset" });
	},
	/** The disk becomes full, or has room again. */
	disk: ({ daemon, chance }) => void (daemon.ledger.isFull = chance.happens(0.5)),
	/** The database is lost, as after a disk failure. */
	damage: ({ daemon, chance }) => {
		if (!chance.happens(0.3)) return;
		daemon.down(true);
		daemon.ledger.lose();
		daemon.up();
	},
} as const satisfies Readonly<Record<string, (scene: Scene) => void>>;

export type Trouble = keyof typeof TROUBLES;

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the names of the object above
export const FAULTS = Object.keys(TROUBLES) as readonly Trouble[];

export function happen(trouble: Trouble, scene: Scene): void {
	TROUBLES[trouble](scene);
}
