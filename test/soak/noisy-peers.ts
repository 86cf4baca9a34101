// Untrusted peers that cause as much load as a node tolerates: many messages from many originators, false claims, short connections, and a link that never
// reads. They reconnect whenever they are disconnected, until close().
import { setTimeout as sleep } from "node:timers/promises";
import { PlainPeer } from "../end-to-end/plain-peer.ts";

/** The first id of these peers, and the first id of the nodes that they invent. Some of the latter are ports on which nothing listens. */
const FIRST_ID = 45_900;
const FIRST_NAMES = [61_000, 1_000_000] as const;
/** More originators than fit into a peer list, so that it is always full. */
const NAMES = 1_000;
const EACH_MS = 100;
/** Messages per tenth of a second. In the long run a link may send 100 PRIMEs per second. */
const PINGS = 20;
const PRIMES = 9;
const TRUE = [3, 5, 7, 13, 17, 19, 31, 61, 89] as const;
/** Exponents of composite numbers that the quick check does not refute. */
const PLAUSIBLE = [7_919, 9_001, 9_011, 9_103, 9_203, 9_323, 9_397] as const;
const CLAIM_EACH_MS = 2_000;
const VISIT_EACH_MS = 500;
const DEAF_EACH_MS = 15_000;

export class NoisyPeers {
	readonly #ports: readonly number[];
	readonly #peers = new Set<PlainPeer>();
	#isOver = false;
	#messageId = Date.now();
	#turn = 0;

	/** Two peers for each port that never stop sending; all others use the ports in turn. */
	constructor(ports: readonly number[]) {
		this.#ports = ports;
		for (const [index, port] of ports.entries())
			for (const which of [0, 1]) void this.#live(() => this.#chatter(port, FIRST_ID + 2 * index + which), EACH_MS);
		void this.#live(() => this.#claim(), CLAIM_EACH_MS);
		void this.#live(() => this.#visit(), VISIT_EACH_MS);
		void this.#live(() => this.#keepDeaf(), DEAF_EACH_MS);
	}

	close(): void {
		this.#isOver = true;
		for (const peer of this.#peers) peer.close();
	}

	async #live(visit: () => Promise<void>, againMs: number): Promise<void> {
		for (; !this.#isOver; await sleep(againMs)) await visit();
	}

	/** The node may not be running at the moment. */
	async #with(port: number, id: number, talk: (peer: PlainPeer) => Promise<void>): Promise<void> {
		const peer = await PlainPeer.dial(port, id, this.#messageId).catch(() => null);
		if (peer === null) return;
		this.#peers.add(peer);
		await talk(peer);
		peer.close();
		this.#peers.delete(peer);
	}

	#chatter(port: number, id: number): Promise<void> {
		return this.#with(port, id, async (peer) => {
			for (; !peer.isClosed && !this.#isOver; await sleep(EACH_MS)) {
				for (let count = 0; count < PINGS; count++) peer.send("PING");
				for (let count = 0; count < PRIMES; count++) peer.send("PRIME", this.#inAName(TRUE));
				// The answers are not read.
				peer.received.length = 0;
			}
		});
	}

	#claim(): Promise<void> {
		return this.#with(this.#nextPort(), FIRST_ID + 50, async (peer) => void peer.send("PRIME", this.#inAName(PLAUSIBLE)));
	}

	#visit(): Promise<void> {
		const turn = this.#turn;
		return this.#with(this.#nextPort(), FIRST_ID + 100 + (turn % 1_000), async (peer) => {
			if (turn % 3 === 0) peer.write("GET / HTTP/1.1\r\n\r\n");
			else if (turn % 3 === 1) peer.send("PING");
			await sleep(EACH_MS);
		});
	}

	/** Sends PINGs without reading the answers. The node disconnects it when its queue is full or stalled. */
	#keepDeaf(): Promise<void> {
		return this.#with(this.#nextPort(), FIRST_ID + 60, async (peer) => {
			peer.socket.pause();
			for (let turn = 0; turn < 100 && !peer.isClosed && !this.#isOver; turn++, await sleep(EACH_MS))
				for (let count = 0; count < 200; count++) peer.send("PING");
		});
	}

	#inAName(exponents: readonly number[]): { readonly data: number; readonly ttl: number; readonly msg_originator: number; msg_id: number } {
		const turn = this.#turn++;
		const msg_originator = FIRST_NAMES[turn % 10 === 0 ? 0 : 1] + (turn % NAMES);
		return { data: exponents[turn % exponents.length]!, ttl: 2, msg_originator, msg_id: this.#messageId++ };
	}

	#nextPort(): number {
		return this.#ports[this.#turn++ % this.#ports.length]!;
	}
}
