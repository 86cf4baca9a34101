// A hostile peer that finds no primes, but claims each find that it receives under its own key and
// low id, again and again. It may also lease blocks.
import { keyOf, signature } from "./simulated-crypto.ts";
import type { SimulationDependencies } from "./simulated-daemon.ts";
import { type HostileOptions, HostilePeer } from "./hostile-peer.ts";
import type { LinkOpened } from "../../src/protocol/events.ts";
import { primeText } from "../../src/protocol/messages/kinds.ts";
import { parseMessage, type Received } from "../../src/protocol/messages/parse.ts";
import { leaseText } from "../../src/search/payloads.ts";
import { MIN_LEASE_SECONDS } from "../../src/search/limits.ts";

/** If it leases the exponent, it claims the find this much later, when others know of the lease. */
const CLAIM_DELAY_MS = 200;

/** The port has to be lower than those of honest nodes. */
export interface CreditThiefOptions extends HostileOptions {
	/**
	 * The blocks that it leases without testing anything, given the finds that it has received;
	 * default: none.
	 */
	readonly blocks?: (finds: ReadonlySet<number>) => readonly number[];
	/** The key that signs its claims; default: one without a journal. */
	readonly key?: string;
}

export class CreditThief extends HostilePeer {
	readonly #options: CreditThiefOptions;
	readonly key: string;
	readonly #finds = new Set<number>();
	/** How many claims it has made. */
	claims = 0;

	constructor(options: CreditThiefOptions, simulation: SimulationDependencies) {
		super(options, simulation);
		this.#options = options;
		this.key = options.key ?? keyOf(`thief ${options.port}`);
		this.begin(options.victims);
	}

	override opened(opened: LinkOpened): void {
		super.opened(opened);
		this.send(opened.link, "HAVE", { heads: [], forks: [] });
		for (const exponent of this.#finds) this.#claim(opened.link, exponent);
	}

	received(_link: number, received: Received): void {
		if (received.kind !== "message" || received.message.msg_type !== "PRIME") return;
		const { data: exponent } = received.message;
		if (exponent === 2 || this.#finds.has(exponent)) return;
		this.#finds.add(exponent);
		this.act();
	}

	protected act(): void {
		const blocks = (this.#options.blocks?.(this.#finds) ?? []).toSorted((one, other) => one - other);
		const lease = { key: this.key, number: this.nextId(), cells: blocks, seconds: MIN_LEASE_SECONDS };

		const largest = Math.max(...this.#finds);
		for (const link of this.links) {
			this.send(link, "PING", null);
			if (blocks.length > 0) this.send(link, "LEASE", [{ ...lease, sig: signature(this.key, leaseText(lease)) }]);
			if (this.#finds.size > 0) {
				this.simulation.clock.after(blocks.length > 0 ? CLAIM_DELAY_MS : 0, () => this.#claim(link, largest));
			}
		}
	}

	#claim(link: number, exponent: number): void {
		this.claims++;
		const ids = { msg_id: this.nextId(), msg_forwarder: this.port, msg_originator: this.port };
		const message = { msg_type: "PRIME" as const, ...ids, ttl: 2, data: exponent };
		const msg_originator_sig = signature(this.key, primeText(message, this.key));
		this.simulation.connections.send(
			link,
			parseMessage(JSON.stringify({ ...message, msg_originator_key: this.key, msg_originator_sig })),
		);
	}
}
