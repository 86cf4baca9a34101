// A hostile peer that repeatedly claims to have more batches of other journals than exist, and
// never delivers one.
import type { SimulationDependencies } from "./simulated-daemon.ts";
import { type HostileOptions, HostilePeer } from "./hostile-peer.ts";
import { headOf } from "../../src/search/payloads.ts";
import { SHARED_VERSION } from "../../src/protocol/messages/shared.ts";

interface FalseAnnouncerOptions extends HostileOptions {
	/** The keys whose journals it announces. */
	readonly keys: readonly string[];
}

export class FalseAnnouncer extends HostilePeer {
	readonly #options: FalseAnnouncerOptions;

	constructor(options: FalseAnnouncerOptions, simulation: SimulationDependencies) {
		super(options, simulation);
		this.#options = options;
	}

	override begin(): void {
		super.begin(this.#options.victims);
	}

	override closed(link: number): void {
		super.closed(link);
		for (const victim of this.#options.victims) this.simulation.connections.dial(this, `127.0.0.1:${victim}`);
	}

	received(): void {
		// It never answers.
	}

	protected act(): void {
		const heads = this.#options.keys.map((key) => headOf(key, 1_000_000, "boasted"));
		for (const link of this.links) {
			this.send(link, "PING", null);
			this.send(link, "HAVE", { heads, forks: [], version: SHARED_VERSION });
		}
	}
}
