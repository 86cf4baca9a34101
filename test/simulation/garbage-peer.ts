// A hostile peer that answers each message of the shared search with garbage: with malformed data
// of every kind, and with well-formed false statements about other keys and under a valid key of
// its own. It reconnects when it has lost all its links.
import { keyOf, signature } from "./simulated-crypto.ts";
import type { SimulationDependencies } from "./simulated-daemon.ts";
import { type HostileOptions, HostilePeer } from "./hostile-peer.ts";
import type { Received } from "../../src/protocol/messages/parse.ts";
import { batchText } from "../../src/search/batch.ts";
import { leaseText } from "../../src/search/payloads.ts";

const MALFORMED: readonly unknown[] = [
	null,
	17,
	"x".repeat(1_000),
	true,
	[],
	{},
	[[]],
	{ heads: 1, forks: [] },
	{ heads: [["k", 1, "h"]], forks: [] },
	{ heads: [], forks: [{}] },
	{ key: "A".repeat(43), from: -1, batches: 1 },
	{ key: "A".repeat(43), from: 1, batches: 1e9 },
	[{ key: "A".repeat(43), seq: 1, prev: "", time: 0, records: [], sig: "A".repeat(86) }],
	{ key: "A".repeat(43), number: 1, cells: [2, 1], seconds: 60, sig: "A".repeat(86) },
];
const KINDS = ["HAVE", "WANT", "LEASE", "RESULT"] as const;
const ANSWERS_PER_MESSAGE = 3;
const RECONNECT_MS = 200;

interface GarbagePeerOptions extends HostileOptions {
	/** The blocks that it leases forever without working on them. */
	readonly blocks: readonly number[];
}

export class GarbagePeer extends HostilePeer {
	readonly #options: GarbagePeerOptions;
	readonly #ownKey = keyOf("garbage");
	/** Its own key, and those that it has received. */
	readonly #keys = [this.#ownKey];
	#turn = 0;
	/** The kinds of messages that it has sent, well-formed ones ("lie") and malformed ones. */
	readonly sentKinds = new Set<string>();

	constructor(options: GarbagePeerOptions, simulation: SimulationDependencies) {
		super(options, simulation);
		this.#options = options;
		this.begin(options.victims);
	}

	override closed(link: number): void {
		super.closed(link);
		if (this.links.size > 0) return;
		const { clock, connections } = this.simulation;
		for (const victim of this.#options.victims) {
			clock.after(RECONNECT_MS, () => connections.dial(this, `127.0.0.1:${victim}`));
		}
	}

	received(link: number, received: Received): void {
		if (received.kind !== "message") return;
		const { message } = received;
		if (message.msg_type === "HAVE") {
			for (const [key] of message.data.heads) {
				if (!this.#keys.includes(key)) this.#keys.push(key);
			}
		}
		if (KINDS.some((kind) => kind === message.msg_type)) {
			for (let answer = 0; answer < ANSWERS_PER_MESSAGE; answer++) this.#answer(link);
		}
	}

	protected act(): void {
		for (const link of this.links) this.send(link, "HAVE", { heads: [], forks: [] });
	}

	/** Only one answer in five is malformed, so that the peer is not disconnected at once. */
	#answer(link: number): void {
		const turn = this.#turn++;
		const kind = KINDS[turn % KINDS.length]!;
		const isMalformed = turn % 5 === 0;
		this.sentKinds.add(`${kind} ${isMalformed ? "malformed" : "lie"}`);
		this.send(link, kind, isMalformed ? MALFORMED[(turn / 5) % MALFORMED.length] : this.#lie(kind, turn));
	}

	#lie(kind: (typeof KINDS)[number], turn: number): unknown {
		const key = this.#keys[turn % this.#keys.length]!;
		const sign = (text: string): string => (key === this.#ownKey ? signature(key, text) : "A".repeat(86));
		if (kind === "HAVE") return { heads: [[key, 1 + turn, "falsch"]], forks: [key], sum: turn };
		if (kind === "WANT") return [[key, turn % 3 === 0 ? 0 : 2 ** 40, 8]];
		if (kind === "LEASE") {
			const lease = { key, number: this.simulation.clock.now + turn, cells: this.#options.blocks, seconds: 3_600 };
			return [{ ...lease, sig: sign(leaseText(lease)) }];
		}

		const batch = {
			key,
			seq: 1 + (turn % 2),
			prev: turn % 2 === 0 ? "" : "A".repeat(43),
			time: turn,
			records: [[20_011, "L", "00000000DEADBEEF", 1]],
		} as const;
		return [{ ...batch, sig: sign(batchText(batch)) }];
	}
}
