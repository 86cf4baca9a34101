// A hostile peer with thousands of valid keys. It announces their journals again and again, and
// delivers every batch that is requested.
import { hashOf, keyOf, signature } from "./simulated-crypto.ts";
import type { SimulationDependencies } from "./simulated-daemon.ts";
import { type HostileOptions, HostilePeer } from "./hostile-peer.ts";
import type { Received } from "../../src/protocol/messages/parse.ts";
import { headOf } from "../../src/search/payloads.ts";
import { MAX_HEADS_PER_MESSAGE } from "../../src/search/limits.ts";
import { batchText } from "../../src/search/batch.ts";
import type { Batch } from "../../src/search/batch.ts";
import type { JournalRecord } from "../../src/search/record.ts";

export interface KeyFloodOptions extends HostileOptions {
	/** The number of the first key. */
	readonly first?: number;
	readonly keys: number;
	/** The records in the single batch of each key. */
	readonly records: (key: number) => readonly JournalRecord[];
}

export class KeyFlood extends HostilePeer {
	readonly #options: KeyFloodOptions;
	readonly #keys = new Map<string, number>();
	readonly #heads: (readonly [key: string, seq: number, hash: string])[] = [];
	/** How many batches it has delivered. */
	delivered = 0;

	constructor(options: KeyFloodOptions, simulation: SimulationDependencies) {
		super(options, simulation);
		this.#options = options;

		const first = options.first ?? 0;
		for (let index = first; index < first + options.keys; index++) {
			const key = keyOf(`flood ${index}`);
			this.#keys.set(key, index);
			this.#heads.push(headOf(key, 1, hashOf(batchText(this.#batch(key, index)))));
		}
		this.begin(options.victims);
	}

	received(link: number, received: Received): void {
		if (received.kind !== "message" || received.message.msg_type !== "WANT") return;
		for (const [key, from] of received.message.data) {
			const index = this.#keys.get(key);
			if (index === undefined || from !== 1) continue;
			this.delivered++;
			this.send(link, "RESULT", [this.#batch(key, index)]);
		}
	}

	#batch(key: string, index: number): Batch {
		const batch = { key, seq: 1, prev: "", time: 1_790_000_000, records: this.#options.records(index) };
		return { ...batch, sig: signature(key, batchText(batch)) };
	}

	protected act(): void {
		for (const link of this.links) {
			this.send(link, "PING", null);
			for (let at = 0; at < this.#heads.length; at += MAX_HEADS_PER_MESSAGE) {
				this.send(link, "HAVE", { heads: this.#heads.slice(at, at + MAX_HEADS_PER_MESSAGE), forks: [] });
			}
		}
	}
}
