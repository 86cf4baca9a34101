// A base class for hostile peers: it dials its victims until it is connected, sends each a PING,
// and calls act() every two seconds.
import type { SimulationDependencies } from "./simulated-daemon.ts";
import type { Host } from "./connections.ts";
import type { LinkOpened } from "../../src/protocol/events.ts";
import { parseMessage, type Received } from "../../src/protocol/messages/parse.ts";

const ACT_INTERVAL_MS = 2_000;

export interface HostileOptions {
	readonly port: number;
	readonly victims: readonly number[];
}

export abstract class HostilePeer implements Host {
	readonly port: number;
	protected readonly simulation: SimulationDependencies;
	protected readonly links = new Set<number>();
	readonly incarnation = 1;
	readonly isUp = true;
	#messageId = 0;

	constructor({ port }: HostileOptions, simulation: SimulationDependencies) {
		this.port = port;
		this.simulation = simulation;
		simulation.connections.attach(this);
	}

	get openLinks(): number {
		return this.links.size;
	}

	/** Dials these nodes, and begins to act. */
	protected begin(victims: readonly number[]): void {
		for (const victim of victims) this.simulation.connections.dial(this, `127.0.0.1:${victim}`);
		this.#actPeriodically();
	}

	opened({ link }: LinkOpened): void {
		this.links.add(link);
		this.send(link, "PING", null);
	}

	dialFailed(address: string): void {
		this.simulation.clock.after(ACT_INTERVAL_MS, () => this.simulation.connections.dial(this, address));
	}

	closed(link: number): void {
		this.links.delete(link);
	}

	abstract received(link: number, received: Received): void;

	/** What the peer does every two seconds. This also keeps it from being evicted. */
	protected abstract act(): void;

	protected nextId(): number {
		return ++this.#messageId;
	}

	protected send(link: number, msg_type: string, data: unknown): void {
		const ids = { msg_id: this.nextId(), msg_forwarder: this.port, msg_originator: this.port };
		this.simulation.connections.send(link, parseMessage(JSON.stringify({ msg_type, ...ids, ttl: 0, data })));
	}

	#actPeriodically(): void {
		this.act();
		this.simulation.clock.after(ACT_INTERVAL_MS, () => this.#actPeriodically());
	}
}
