// Wraps the package hyperdht for swarm.ts: announces this node in the distributed hash table (DHT) under the topic of
// its network, looks up the other nodes with that topic, and connects to them by their public keys. Hole punching is
// hard behind a symmetric NAT, a router that maps each connection to a different port (hyperdht calls it "randomized").
// If both nodes are behind one, it is impossible, and they need a relay (relay.ts).
import { createHmac } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type HyperDHT from "hyperdht";
import type { DhtAddress, DhtPackage, DhtServer, Query, SecretStream, ServerOptions } from "hyperdht";
import { isLoopback } from "../../common/address.ts";
import { resolveName } from "../../platform/dns.ts";
import { reachableAddress } from "../../platform/own-addresses.ts";
import type { NetworkKey } from "../network-key.ts";
import { RELAY_TOPIC, type Relay } from "./relay.ts";
import { DuplicateKeyDetector } from "./duplicate-key-detector.ts";

/**
 * The pause between attempts at hole punching through a symmetric NAT. Each tries hundreds of ports at once, so the
 * pause leaves room for other traffic.
 */
const HOLE_PUNCH_INTERVAL_MS = 10_000;
/**
 * The timeout for a search. DHT nodes normally answer within two seconds. hyperdht gives up on a dead node after six,
 * and a search may meet several in a row.
 */
const SEARCH_TIMEOUT_MS = 20_000;
/**
 * How long a stopping node waits for its DHT announcement to be removed. It can be short, since announcements also
 * expire.
 */
const UNANNOUNCE_TIMEOUT_MS = 500;
/** How many DHT nodes are remembered for a restart, in case the bootstrap nodes are gone. */
const MAX_REMEMBERED_NODES = 64;

export interface RendezvousOptions {
	readonly package: DhtPackage;
	/** The network's DHT topic (topicOf()), 32 bytes. */
	readonly topic: Buffer;
	/** The private key of the node, Ed25519: 32 bytes. */
	readonly seed: Buffer;
	/** The bootstrap nodes; null: the public ones. */
	readonly bootstrap: readonly DhtAddress[] | null;
	/** Whether others can find and dial this node. If not, it also stores nothing for the DHT. */
	readonly isDiscoverable: boolean;
	/** The relay that this node runs for others if it is publicly reachable; undefined: none. */
	readonly relay: Relay | undefined;
	/** Whether a node with this address may connect. */
	readonly admits: (host: string) => boolean;
	readonly onAccepted: (stream: SecretStream, isRelayed: boolean) => void;
	/** Called if another running node has the same key. */
	readonly onDuplicateKey?: () => void;
}

/**
 * The preferred UDP port. hyperdht tries five ports from this one on, then any. `gimps-node dht` uses the four ports
 * below it by default, and may be started on this machine later.
 */
const FIRST_PORT = 49_741;

export class Rendezvous {
	readonly #options: RendezvousOptions;
	#dht: HyperDHT | undefined;
	#server: DhtServer | undefined;
	/** The public keys of available relays. They are looked up only if this node may need a relay. */
	#relays: readonly Buffer[] = [];
	readonly #duplicateKeyDetector = new DuplicateKeyDetector();
	readonly #closing = new AbortController();

	constructor(options: RendezvousOptions) {
		this.#options = options;
	}

	/**
	 * Joins the DHT with new sockets, at the start or because the machine may have changed networks. Closes all existing
	 * DHT connections.
	 */
	async restart(): Promise<void> {
		const { package: Dht, seed, isDiscoverable, admits, onAccepted } = this.#options;
		const { bootstrap } = this.#options;
		const nodes = this.#dht?.toArray({ limit: MAX_REMEMBERED_NODES }) ?? [];
		if (this.#dht !== undefined) await destroy(this.#dht);
		if (this.#closing.signal.aborted) return;

		// If all bootstrap nodes are on this machine, bind to loopback so that no traffic leaves it.
		const isLocal = bootstrap?.every(({ host }) => isLoopback(host)) === true;
		const dht = new Dht({
			seed,
			nodes,
			port: FIRST_PORT,
			randomPunchInterval: HOLE_PUNCH_INTERVAL_MS,
			...(bootstrap === null ? {} : { bootstrap }),
			...(isLocal ? { host: "127.0.0.1" } : {}),
			...(isDiscoverable ? {} : { ephemeral: true }),
		});
		// Replace hyperdht's name lookup, which would delay the shutdown. The package has no option for that.
		dht.udx.lookup = (name) => resolveBootstrap(name, this.#closing.signal);
		this.#dht = dht;
		this.#server = undefined;
		if (!isDiscoverable) return;

		const relayed = new WeakSet<Buffer>();
		const firewall: ServerOptions["firewall"] = (key, { relayThrough }, { host }) => {
			if (relayThrough !== null) relayed.add(key);
			// Returning true refuses the connection. Only a node behind a symmetric NAT accepts relayed ones.
			return (relayThrough !== null && !dht.randomized) || !admits(host);
		};
		this.#server = dht.createServer({ firewall }, (stream) => onAccepted(stream, relayed.has(stream.remotePublicKey)));

		// Ignore a failure to listen, which happens without a network connection. The lookups then fail too, and report it.
		await this.#server.listen().catch(() => {});
	}

	/**
	 * Renews the announcements, and returns the keys of other nodes with the same topic (a random sample if there are
	 * many). Null if the DHT did not answer.
	 */
	async search(): Promise<string[] | null> {
		const dht = this.#dht;
		if (dht === undefined) return null;

		const { topic } = this.#options;
		const keyPair = dht.defaultKeyPair;
		this.#server?.refresh();
		const query =
			this.#server === undefined ? dht.lookup(topic) : dht.announce(topic, keyPair, this.#server.relayAddresses);
		const keys = await keysFoundBy(query);
		if (dht.destroyed) return null;

		if (query.successes > 0) void this.#checkForDuplicateKey(dht);
		this.#relays = dht.randomized
			? (await keysFoundBy(dht.lookup(RELAY_TOPIC))).map((key) => Buffer.from(key, "base64url"))
			: [];
		if (dht.remoteAddress() !== null) await this.#options.relay?.announce(dht);
		return query.successes === 0 ? null : keys.filter((key) => key !== keyPair.publicKey.toString("base64url"));
	}

	async #checkForDuplicateKey(dht: HyperDHT): Promise<void> {
		const { onDuplicateKey } = this.#options;
		if (onDuplicateKey === undefined) return;
		if ((await this.#duplicateKeyDetector.hasDuplicateKey(dht)) && !this.#closing.signal.aborted) onDuplicateKey();
	}

	get canRelay(): boolean {
		return this.#relays.length > 0;
	}

	/**
	 * Connects to a node by its key. Returns undefined before the first restart(). `onUnpunchable` is called if the node
	 * exists, but seems to need a relay. The address `lastSeen` is also tried directly, without the DHT.
	 */
	connect(key: string, isRelayed: boolean, onUnpunchable: () => void, lastSeen?: DhtAddress): SecretStream | undefined {
		// hyperdht calls `holepunch` just before it punches. If it aborts without having called it, the usual cause is a
		// symmetric NAT at both ends.
		let isPunching = false;
		// Besides the port at which the peer was last seen, try FIRST_PORT, the only port that stays the same when the peer
		// restarts.
		const relayAddresses = lastSeen === undefined ? [] : [{ host: lastSeen.host, port: FIRST_PORT }, lastSeen];
		const direct = { holepunch: () => (isPunching = true), relayAddresses };
		const relayed = { holepunch: () => false, localConnection: false, relayThrough: this.#relays };

		const stream = this.#dht?.connect(Buffer.from(key, "base64url"), isRelayed ? relayed : direct);
		stream?.on("error", ({ code }: NodeJS.ErrnoException) => {
			if (code === "HOLEPUNCH_ABORTED" && !isPunching) onUnpunchable();
		});
		return stream;
	}

	async close(): Promise<void> {
		this.#closing.abort();
		const dht = this.#dht;
		if (dht === undefined) return;

		const { relay, topic } = this.#options;
		const unannounced = Promise.allSettled([
			this.#server?.close(),
			this.#server && dht.unannounce(topic, dht.defaultKeyPair),
			relay?.unannounce(),
		]);
		await Promise.race([unannounced, sleep(UNANNOUNCE_TIMEOUT_MS, undefined, { ref: false })]);
		await destroy(dht);
	}
}

/**
 * Destroys a DHT node. If the node had failed to bind a UDP port, hyperdht rethrows that error and leaves its network
 * interface watcher open, so this closes the watcher itself.
 */
async function destroy(dht: HyperDHT): Promise<void> {
	try {
		await dht.destroy({ force: true });
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === undefined) throw error;
		await dht.io.networkInterfaces.destroy();
	}
}

async function keysFoundBy(query: Query): Promise<string[]> {
	const keys = new Set<string>();
	const timer = setTimeout(() => query.destroy(), SEARCH_TIMEOUT_MS);
	try {
		for await (const { peers } of query) {
			for (const { publicKey } of peers) keys.add(publicKey.toString("base64url"));
		}
	} catch {
		// Too few nodes answered, or the DHT was closed. The keys found so far are valid.
	}
	clearTimeout(timer);
	return [...keys];
}

/** The version of the protocol. Nodes with incompatible versions do not find each other. */
const PROTOCOL_VERSION = 1;

/** The DHT topic of a network, 32 bytes. The topic of a private network reveals nothing without its key. */
export function topicOf(name: string, networkKey: NetworkKey | undefined): Buffer {
	return createHmac("sha256", networkKey ?? "")
		.update(`gimps-node topic ${PROTOCOL_VERSION}\n${name}`)
		.digest();
}

/**
 * Resolves a bootstrap node's name to an IPv4 address. Debian resolves a machine's own name to 127.0.1.1. A node that
 * contacted a DHT on its own machine in that way would be announced with a loopback address, so it uses the machine's
 * network address.
 */
async function resolveBootstrap(name: string, signal: AbortSignal): Promise<{ host: string }> {
	const host = (await resolveName(name, signal)).find(({ family }) => family === 4)?.address;
	if (host === undefined) throw new Error(`${name} has no IPv4 address`);
	return { host: isLoopback(host) && !isLoopback(name) ? reachableAddress() : host };
}
