// A relay forwards traffic between two nodes that cannot reach each other through their routers, like a TURN server.
// Both connect to the relay as clients and form a pair; the package blind-relay does the forwarding, and the data stays
// encrypted end to end. This file announces the relay in the DHT, where nodes of any network can find it, and limits
// its clients and traffic.
import { createHmac } from "node:crypto";
import type HyperDHT from "hyperdht";
import type { DhtPackage, DhtServer, KeyPair, RawStream, SecretStream } from "hyperdht";
import { sourceOf } from "../../common/address.ts";

/** The DHT topic under which all networks find relays: a node that needs one has no peer of its own network to ask. */
export const RELAY_TOPIC = createHmac("sha256", "").update("gimps-node relay 1").digest();

const LIMITS = {
	/** The maximum number of clients. Each relayed pair of nodes needs two. */
	clients: 128,
	clientsPerSource: 32,
	/**
	 * The rate limit (a token bucket) for all relayed traffic. The burst is enough for a new node's initial sync. The
	 * rate is about 5 GiB a day; for comparison, 64 idle connections need 12 KB a second.
	 */
	burstBytes: 256 * 2 ** 20,
	bytesPerSecond: 64 * 2 ** 10,
};
/**
 * The most that a client may send on its own connection, which carries only one pairing request. The relayed data
 * travels in a separate stream.
 */
const MAX_REQUEST_BYTES = 256;
const ACCOUNTING_INTERVAL_MS = 1_000;
/**
 * A full relay drops its oldest client this often: that node has probably found other peers by now, whereas a new node
 * may have none.
 */
const EVICTION_INTERVAL_MS = 60_000;

export class Relay {
	/** The number of node pairs and bytes relayed since the start. */
	readonly stats = { pairs: 0, bytes: 0 };
	readonly #keyPair: KeyPair;
	readonly #onFirstPair: () => void;
	readonly #limits: Readonly<typeof LIMITS>;
	/** The source (IP address) of each client, the oldest client first. */
	readonly #clients = new Map<SecretStream, string>();
	/** The sender of each relayed stream, and how many of its bytes have been counted. */
	readonly #streams = new Map<RawStream, { readonly client: SecretStream; countedBytes: number }>();
	#listener: { readonly dht: HyperDHT; readonly server: DhtServer } | undefined;
	#evictedAtMs = -Infinity;
	#bytesLeft: number;

	constructor(Dht: DhtPackage, onFirstPair: () => void, limits = LIMITS) {
		this.#keyPair = Dht.keyPair();
		this.#onFirstPair = onFirstPair;
		this.#limits = limits;
		this.#bytesLeft = limits.burstBytes;
	}

	/**
	 * Starts the relay on this DHT node, which must be publicly reachable, and announces it. Call it every ten minutes,
	 * or the DHT forgets the relay.
	 */
	async announce(dht: HyperDHT): Promise<void> {
		if (this.#listener?.dht !== dht) this.#listener = { dht, server: await this.#listen(dht) };
		if (dht.destroyed) return;
		const query = dht.announce(RELAY_TOPIC, this.#keyPair, this.#listener.server.relayAddresses);
		// Ignore the failure if too few DHT nodes answer: the next announce() tries again.
		await query.finished().catch(() => {});
	}

	async unannounce(): Promise<void> {
		await Promise.allSettled([
			this.#listener?.server.close(),
			this.#listener?.dht.unannounce(RELAY_TOPIC, this.#keyPair),
		]);
	}

	async #listen(dht: HyperDHT): Promise<DhtServer> {
		const timer = setInterval(() => this.#accountTraffic(), ACCOUNTING_INTERVAL_MS);
		dht.once("close", () => clearInterval(timer));

		const { Server } = await import("blind-relay");
		const pairing = new Server({ createStream: (options) => dht.createRawStream({ ...options, framed: true }) });
		const server = dht.createServer({ firewall: () => false }, (client) => {
			client.on("error", () => {});
			if (!this.#hasRoomFor(client)) return client.destroy();
			this.#addClient(client);
			pairing
				.accept(client, { id: client.remotePublicKey })
				.on("error", () => {})
				.on("pair", (isInitiator: boolean, _token: Buffer, stream: RawStream) => {
					if (isInitiator && this.stats.pairs++ === 0) this.#onFirstPair();
					this.#streams.set(stream, { client, countedBytes: 0 });
					stream.once("close", () => this.#streams.delete(stream));
				});
		});
		await server.listen(this.#keyPair).catch(() => {});
		return server;
	}

	#addClient(client: SecretStream): void {
		this.#clients.set(client, sourceOf(client.rawStream.remoteHost));
		client.once("close", () => this.#clients.delete(client));
		let requestBytes = 0;
		client.on("data", (chunk: Buffer) => {
			requestBytes += chunk.length;
			if (requestBytes > MAX_REQUEST_BYTES) client.destroy();
		});
	}

	#hasRoomFor({ rawStream }: SecretStream): boolean {
		const { clients, clientsPerSource } = this.#limits;
		const source = sourceOf(rawStream.remoteHost);
		const sameSource = [...this.#clients.values()].filter((other) => other === source).length;
		return this.#bytesLeft >= 0 && this.#clients.size < clients && sameSource < clientsPerSource;
	}

	/**
	 * Updates the token bucket. While it is overdrawn, new clients are refused, and the busiest client is disconnected in
	 * each second that exceeds the rate.
	 */
	#accountTraffic(): void {
		const { burstBytes, bytesPerSecond } = this.#limits;
		let totalBytes = 0;
		let busiest: { readonly client: SecretStream; readonly bytes: number } | undefined;
		for (const [stream, entry] of this.#streams) {
			const bytes = stream.bytesReceived - entry.countedBytes;
			entry.countedBytes += bytes;
			totalBytes += bytes;
			if (bytes > (busiest?.bytes ?? 0)) busiest = { client: entry.client, bytes };
		}

		this.stats.bytes += totalBytes;
		this.#bytesLeft = Math.min(burstBytes, this.#bytesLeft + bytesPerSecond) - totalBytes;
		if (this.#bytesLeft < 0 && totalBytes > bytesPerSecond) busiest?.client.destroy();
		this.#makeRoom(performance.now());
	}

	#makeRoom(now: number): void {
		if (this.#clients.size + 2 <= this.#limits.clients || now - this.#evictedAtMs < EVICTION_INTERVAL_MS) return;
		this.#evictedAtMs = now;
		this.#clients.keys().next().value?.destroy();
	}
}
