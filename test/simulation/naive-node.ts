// An honest but minimal node: it answers PINGs, and forwards every PRIME with all its fields,
// without any check. Other nodes must not penalize it for that.
import type { SimulationDependencies } from "./simulated-daemon.ts";
import type { Host } from "./connections.ts";
import type { LinkOpened } from "../../src/protocol/events.ts";
import { PING_INTERVAL_MS } from "../../src/protocol/base/limits.ts";
import type { AnyMessage, PrimeMessage } from "../../src/protocol/messages/kinds.ts";
import { parseMessage, type Received } from "../../src/protocol/messages/parse.ts";

export class NaiveNode implements Host {
	readonly port: number;
	readonly incarnation = 1;
	readonly isUp = true;
	readonly #peers: readonly string[];
	readonly #simulation: SimulationDependencies;
	/** The node at the other end of each link; null until it has sent a message. */
	readonly #links = new Map<number, number | null>();
	readonly #seen = new Set<string>();
	#messageId = 0;

	constructor(port: number, peers: readonly string[], simulation: SimulationDependencies) {
		this.port = port;
		this.#peers = peers;
		this.#simulation = simulation;
		simulation.connections.attach(this);
		this.#ping();
	}

	get openLinks(): number {
		return this.#links.size;
	}

	opened({ link, direction }: LinkOpened): void {
		this.#links.set(link, null);
		if (direction === "dialled") this.#probe(link, "PING");
	}

	dialFailed(): void {
		// It dials again with its next ping.
	}

	closed(link: number): void {
		this.#links.delete(link);
	}

	received(link: number, received: Received): void {
		if (received.kind !== "message" || !this.#links.has(link)) return;

		const { message } = received;
		this.#links.set(link, message.msg_forwarder);

		const name = `${message.msg_originator}/${message.msg_id}`;
		if (message.msg_originator === this.port || this.#seen.has(name)) return;

		this.#seen.add(name);
		if (message.msg_type === "PING") this.#probe(link, "PONG");
		if (message.msg_type === "PRIME" && message.ttl > 0) this.#forward(message);
	}

	#forward(message: PrimeMessage): void {
		const { msg_forwarder, msg_originator } = message;
		for (const [link, peer] of this.#links) {
			if (peer !== null && peer !== msg_forwarder && peer !== msg_originator) {
				this.#send(link, { ...message, msg_forwarder: this.port, ttl: message.ttl - 1 });
			}
		}
	}

	#ping(): void {
		const { clock, connections } = this.#simulation;
		const linked = new Set(this.#links.values());
		for (const address of this.#peers) {
			if (!linked.has(Number(address.slice(address.lastIndexOf(":") + 1)))) connections.dial(this, address);
		}
		for (const [link, peer] of this.#links) {
			if (peer !== null) this.#probe(link, "PING");
		}
		clock.after(PING_INTERVAL_MS, () => this.#ping());
	}

	#probe(link: number, msg_type: "PING" | "PONG"): void {
		this.#send(link, {
			msg_type,
			msg_id: this.#messageId++,
			msg_forwarder: this.port,
			msg_originator: this.port,
			ttl: 0,
			data: null,
		});
	}

	#send(link: number, message: AnyMessage): void {
		this.#simulation.connections.send(link, parseMessage(JSON.stringify(message)));
	}
}
