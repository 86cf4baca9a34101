// A hostile peer that leases every block that others have just leased, using whichever of its many
// keys has the highest weight for that block (and so wins the conflict). It never tests anything.
import { keyOf, signature } from "./simulated-crypto.ts";
import type { SimulationDependencies } from "./simulated-daemon.ts";
import { type HostileOptions, HostilePeer } from "./hostile-peer.ts";
import type { LinkOpened } from "../../src/protocol/events.ts";
import type { Received } from "../../src/protocol/messages/parse.ts";
import { leaseText, type SignedLease } from "../../src/search/payloads.ts";
import { MIN_LEASE_SECONDS } from "../../src/search/limits.ts";
import { fnv1a, weight } from "../../src/search/blocks.ts";

const KEYS = Array.from({ length: 1_000 }, (_, index) => keyOf(`snatcher ${index}`));
const HASHES = KEYS.map(fnv1a);
/** Nodes ignore further blocks of a key that has delivered nothing. */
const MAX_BLOCKS_PER_KEY = 16;

export class LeaseThief extends HostilePeer {
	/** The latest blocks of each of its keys. */
	readonly #blocks = new Map<string, number[]>();
	/** How many blocks it took from others. */
	stolenBlocks = 0;

	constructor(options: HostileOptions, simulation: SimulationDependencies) {
		super(options, simulation);
		this.begin(options.victims);
	}

	override opened(opened: LinkOpened): void {
		super.opened(opened);
		this.send(opened.link, "HAVE", { heads: [], forks: [] });
	}

	received(_link: number, received: Received): void {
		if (received.kind !== "message" || received.message.msg_type !== "LEASE") return;
		const leases = received.message.data
			.filter(({ key }) => !this.#blocks.has(key))
			.flatMap(({ cells }) => cells.map((block) => this.#steal(block)));
		const latest = [...new Map(leases.map((lease) => [lease.key, lease])).values()];
		if (latest.length > 0) {
			for (const link of this.links) this.send(link, "LEASE", latest.slice(0, 64));
		}
	}

	#steal(block: number): SignedLease {
		this.stolenBlocks++;
		const heaviest = HASHES.reduce(
			(best, hash, index) => (weight(hash, block) > weight(HASHES[best]!, block) ? index : best),
			0,
		);
		const key = KEYS[heaviest]!;
		const blocks = [...new Set([...(this.#blocks.get(key) ?? []), block])].slice(-MAX_BLOCKS_PER_KEY);
		this.#blocks.set(key, blocks);

		const lease = {
			key,
			number: this.nextId(),
			cells: blocks.toSorted((one, other) => one - other),
			seconds: MIN_LEASE_SECONDS,
		};
		return { ...lease, sig: signature(key, leaseText(lease)) };
	}

	protected act(): void {
		for (const link of this.links) this.send(link, "PING", null);
	}
}
