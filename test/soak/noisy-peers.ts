// Untrusted peers that cause as much load as a node tolerates: many messages from many originators,
// false claims, short connections, and a link that never reads. They reconnect whenever they are
// disconnected, until close().
import { setTimeout as sleep } from "node:timers/promises";
import { PlainPeer } from "../helpers/plain-peer.ts";

/** The first id of these peers. */
const FIRST_ID = 45_900;
/**
 * Two ranges of invented originators. Those in the first are valid port numbers, on which nothing
 * listens. Together they are more than a node remembers, so its peer list and its set of seen
 * messages reach their final sizes at once. With fewer, that set would grow for half an hour.
 */
const ORIGINATORS = [
	{ first: 61_000, count: 1_000 },
	{ first: 1_000_000, count: 10_000 },
] as const;
const TICK_MS = 100;
/** A node accepts a sustained rate of 100 PRIMEs per second on each link. */
const PINGS_PER_TICK = 20;
const PRIMES_PER_TICK = 9;
const TRUE_EXPONENTS = [3, 5, 7, 13, 17, 19, 31, 61, 89] as const;
/** Exponents of composite numbers that the quick check does not refute. */
const FALSE_EXPONENTS = [7_919, 9_001, 9_011, 9_103, 9_203, 9_323, 9_397] as const;
const CLAIM_INTERVAL_MS = 2_000;
const SHORT_CONNECTION_INTERVAL_MS = 500;
const STALL_INTERVAL_MS = 15_000;

export class NoisyPeers {
	readonly #ports: readonly number[];
	readonly #slowdown: number;
	readonly #peers = new Set<PlainPeer>();
	#isClosed = false;
	#messageId = Date.now();
	#turn = 0;

	/**
	 * Each port gets two peers that send continuously. The other peers connect to the ports in turn.
	 * All pauses are multiplied by `slowdown`.
	 */
	constructor(ports: readonly number[], slowdown: number) {
		this.#ports = ports;
		this.#slowdown = slowdown;

		for (const [index, port] of ports.entries()) {
			for (const which of [0, 1]) void this.#repeat(() => this.#flood(port, FIRST_ID + 2 * index + which), TICK_MS);
		}

		void this.#repeat(() => this.#claimFalsePrime(), CLAIM_INTERVAL_MS);
		void this.#repeat(() => this.#connectBriefly(), SHORT_CONNECTION_INTERVAL_MS);
		void this.#repeat(() => this.#sendWithoutReading(), STALL_INTERVAL_MS);
	}

	close(): void {
		this.#isClosed = true;
		for (const peer of this.#peers) peer.close();
	}

	async #repeat(action: () => Promise<void>, pauseMs: number): Promise<void> {
		for (; !this.#isClosed; await this.#pause(pauseMs)) await action();
	}

	/** Does nothing if the dial fails, because the node may just have been killed. */
	async #withConnection(port: number, id: number, use: (peer: PlainPeer) => Promise<void>): Promise<void> {
		const peer = await PlainPeer.dial(port, id, this.#messageId).catch(() => null);
		if (peer === null) return;

		this.#peers.add(peer);
		await use(peer);
		peer.close();
		this.#peers.delete(peer);
	}

	#flood(port: number, id: number): Promise<void> {
		return this.#withConnection(port, id, async (peer) => {
			for (; !peer.isClosed && !this.#isClosed; await this.#pause(TICK_MS)) {
				for (let count = 0; count < PINGS_PER_TICK; count++) peer.send("PING");
				for (let count = 0; count < PRIMES_PER_TICK; count++) peer.send("PRIME", this.#forgedPrime(TRUE_EXPONENTS));
				// Discard the answers.
				peer.received.length = 0;
			}
		});
	}

	#claimFalsePrime(): Promise<void> {
		return this.#withConnection(this.#nextPort(), FIRST_ID + 50, async (peer) => {
			peer.send("PRIME", this.#forgedPrime(FALSE_EXPONENTS));
		});
	}

	#connectBriefly(): Promise<void> {
		const turn = this.#turn;
		return this.#withConnection(this.#nextPort(), FIRST_ID + 100 + (turn % 1_000), async (peer) => {
			if (turn % 3 === 0) peer.write("GET / HTTP/1.1\r\n\r\n");
			else if (turn % 3 === 1) peer.send("PING");
			await this.#pause(TICK_MS);
		});
	}

	/**
	 * Sends PINGs without reading the answers. The node disconnects it when its queue is full or
	 * stalled.
	 */
	#sendWithoutReading(): Promise<void> {
		return this.#withConnection(this.#nextPort(), FIRST_ID + 60, async (peer) => {
			peer.socket.pause();
			for (let turn = 0; turn < 100 && !peer.isClosed && !this.#isClosed; turn++, await this.#pause(TICK_MS)) {
				for (let count = 0; count < 200; count++) peer.send("PING");
			}
		});
	}

	#forgedPrime(exponents: readonly number[]): {
		readonly data: number;
		readonly ttl: number;
		readonly msg_originator: number;
		msg_id: number;
	} {
		const turn = this.#turn++;
		const { first, count } = ORIGINATORS[turn % 10 === 0 ? 0 : 1];
		const msg_originator = first + (turn % count);
		return { data: exponents[turn % exponents.length]!, ttl: 2, msg_originator, msg_id: this.#messageId++ };
	}

	#pause(ms: number): Promise<void> {
		return sleep(ms * this.#slowdown);
	}

	#nextPort(): number {
		return this.#ports[this.#turn++ % this.#ports.length]!;
	}
}
