// A hostile peer that leases every block that others have just leased, each with the one of its many keys that has the highest weight for the block. It
// never tests anything.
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
const BLOCKS_EACH = 16;

export class Snatcher extends HostilePeer {
	/** The latest blocks of each of its keys. */
	readonly #blocks = new Map<string, number[]>();
	/** How many blocks it took from others. */
	snatched = 0;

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
			.flatMap(({ cells }) => cells.map((block) => this.#snatch(block)));
		const latest = [...new Map(leases.map((lease) => [lease.key, lease])).values()];
		if (latest.length > 0) for (const link of this.links) this.send(link, "LEASE", latest.slice(0, 64));
	}

	#snatch(block: number): SignedLease {
		this.snatched++;
		const heaviest = HASHES.reduce((most, hash, index) => (weight(hash, block) > weight(HASHES[most]!, block) ? index : most), 0);
		const key = KEYS[heaviest]!;
		const blocks = [...new Set([...(this.#blocks.get(key) ?? []), block])].slice(-BLOCKS_EACH);
		this.#blocks.set(key, blocks);
		const lease = { key, number: this.nextId(), cells: blocks.toSorted((one, other) => one - other), seconds: MIN_LEASE_SECONDS };
		return { ...lease, sig: signature(key, leaseText(lease)) };
	}

	protected act(): void {
		for (const link of this.links) this.send(link, "PING", null);
	}
}
