// Measures how a rumour (a "flood": one PRIME message that nodes forward until its ttl runs out) spreads
// through a simulated network (network.ts). It counts the nodes reached, the copies sent and the duplicates.
import { MAX_VALID_TTL } from "../protocol/base/limits.ts";
import type { AnyMessage } from "../protocol/messages/kinds.ts";
import type { ObservedMessage, SimulatedNode, Simulation } from "./network.ts";

/** The least virtual time that one broadcast takes, which keeps nodes within their broadcast rate limit. */
const MIN_FLOOD_MS = 5_000;

export interface Broadcast {
	/** The number of nodes that have the message, including its originator. */
	readonly reached: number;
	/** The number of copies sent. `duplicates` counts those that arrived at a node that already had one. */
	readonly messages: number;
	readonly duplicates: number;
	/** Virtual time until the last node was reached. */
	readonly ms: number;
}

interface Flood {
	readonly originator: number;
	/** The broadcast's original msg_id. A user's respond function may give its copies different ids. */
	id: number | undefined;
	readonly reached: Set<number>;
	lastReachedAt: number;
	messages: number;
	duplicates: number;
}

export class FloodCounter {
	#flood: Flood | undefined;
	/**
	 * The earlier broadcasts, as "ORIGINATOR/ID". Late copies of them can still arrive when a cut connection is restored.
	 */
	readonly #earlier = new Set<string>();

	run(simulation: Simulation, from: SimulatedNode, ttl: number): Broadcast {
		const { clock, connections } = simulation;
		const startedAt = clock.now;
		const counts = { reached: new Set([from.port]), lastReachedAt: startedAt, messages: 0, duplicates: 0 };
		const flood: Flood = { originator: from.port, id: undefined, ...counts };
		this.#flood = flood;
		from.feed({ type: "rumour", ttl });
		simulation.advance(MIN_FLOOD_MS);

		// Stop waiting once no new node has been reached for longer than any valid ttl allows. A user's respond function
		// may forward copies forever.
		const isEndless = (): boolean => clock.now - flood.lastReachedAt > (MAX_VALID_TTL + 1) * connections.maxHopMs;
		while (!isEndless() && connections.isInTransit((message) => this.#isCopy(message))) {
			simulation.advance(connections.maxHopMs);
		}

		this.#flood = undefined;
		this.#earlier.add(`${flood.originator}/${flood.id}`);

		const { reached, messages, duplicates, lastReachedAt } = flood;
		return { reached: reached.size, messages, duplicates, ms: lastReachedAt - startedAt };
	}

	/** Counts a message if it is a copy of the current flood. Call this for every message of the simulation. */
	observe({ node, message, received }: ObservedMessage, now: number): void {
		const flood = this.#flood;
		if (flood === undefined || !this.#isCopy(message)) return;

		flood.id ??= message.msg_id;
		if (received === null) {
			flood.messages++;
		} else if (flood.reached.has(node)) {
			flood.duplicates++;
		} else {
			flood.reached.add(node);
			flood.lastReachedAt = now;
		}
	}

	#isCopy({ msg_type, msg_originator, msg_id }: AnyMessage): boolean {
		if (msg_type !== "PRIME" || msg_originator !== this.#flood?.originator) return false;
		return !this.#earlier.has(`${msg_originator}/${msg_id}`);
	}
}
