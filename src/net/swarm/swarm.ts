// The internet side of the transport (--join), the "swarm". Nodes of one network find each other in a distributed hash
// table (DHT), and connect through their routers by UDP hole punching. This class searches the DHT periodically,
// reports the addresses that it finds, dials them when asked to, and hands finished connections to transport.ts, which
// makes them links. rendezvous.ts does the actual DHT calls.
import { Duplex } from "node:stream";
import type { SecretStream } from "hyperdht";
import { TOO_MANY_LINKS } from "../../common/connection.ts";
import { addressOfKey, formatAddress, keyOfAddress, parseAddress, parseHost } from "../../common/address.ts";
import { dropOldest } from "../../common/drop-oldest.ts";
import { PendingConnections } from "../admission.ts";
import { READ_AHEAD_BYTES } from "../limits.ts";
import { checkNetworkKey, type Direction } from "../handshake.ts";
import type { ConnectorDependencies } from "../tcp.ts";
import { Relay } from "./relay.ts";
import { Rendezvous, type RendezvousOptions, topicOf } from "./rendezvous.ts";
import { pauseAfterSearch } from "./search-schedule.ts";

/**
 * The timeout for a dial over the DHT. Within this time, hole punching succeeds 19 times in 20 even through a router
 * that maps each connection to a different port.
 */
const DIAL_TIMEOUT_MS = 15_000;
/**
 * A node that is left with too few links searches the DHT again after a random delay of up to this long, since many
 * nodes may lose their links at the same moment.
 */
const MAX_SEARCH_JITTER_MS = 2_000;
/**
 * Warn the user after this many DHT searches (about 20 s) have found no other node. Nodes that start together have
 * found each other by then.
 */
const SEARCHES_BEFORE_WARNING = 3;
const MAX_UNPUNCHABLE_KEYS = 256;
/**
 * The minimum interval between accepted connections once the node has its maximum number of links. Each displaces an
 * old link, so this keeps a flood from displacing them all.
 */
const REPLACE_INTERVAL_MS = 2_000;

export interface SwarmOptions extends Pick<RendezvousOptions, "package" | "seed" | "bootstrap" | "onDuplicateKey"> {
	/** The name of the network. */
	readonly name: string;
	/**
	 * The target range for the number of DHT links. Below `min`, the node searches often and may use relays. At `max`, it
	 * accepts new links only at a limited rate.
	 */
	readonly links: { readonly min: number; readonly max: number };
	/** Whether this node is hidden from discovery, to save traffic on a metered connection. */
	readonly isQuiet: boolean;
	/**
	 * Called when the node relays data for others for the first time, which it does if it is publicly reachable. Null:
	 * never relay.
	 */
	readonly onRelaying: (() => void) | null;
	/**
	 * Called with the dialable addresses of other nodes after each successful DHT search. `isBack` is true if this node
	 * was offline before the search.
	 */
	readonly onFound: (addresses: readonly string[], isBack: boolean) => void;
	/** Called after the first search, and whenever the DHT starts or stops answering. */
	readonly onDhtReachable: (isReachable: boolean) => void;
	/** Called if the DHT answers but knows no other node of this network for a while, and nobody connects. */
	readonly onNobodyFound: () => void;
}

export class Swarm {
	readonly relay: Relay | undefined;
	readonly #options: SwarmOptions;
	readonly #dependencies: ConnectorDependencies;
	readonly #rendezvous: Rendezvous;
	/** Connections that are not links yet. */
	readonly #connecting = new Map<SecretStream, Direction>();
	/** The inbound connections that have not proved the network key yet. */
	readonly #unproved: PendingConnections<SecretStream>;
	/** The keys of nodes that seem to be reachable only through a relay. */
	readonly #unpunchable = new Set<string>();
	#linkCount = 0;
	/** When an accepted link last replaced another one. */
	#replacedAtMs = -Infinity;
	/** The number of searches that the DHT has answered. It is reset when a closed link leaves the node with too few. */
	#searches = 0;
	#timer: NodeJS.Timeout | undefined;
	#searching: Promise<void> | undefined;
	/** When to search next; infinity during a search. */
	#searchAtMs = Infinity;
	/**
	 * Whether the node may be offline. True at the start, when all links are lost, and while the DHT does not answer: the
	 * machine may have moved to another network.
	 */
	#isOffline = true;
	#doesDhtAnswer: boolean | undefined;
	#isStopped = false;

	constructor(options: SwarmOptions, dependencies: ConnectorDependencies) {
		this.#options = options;
		this.#dependencies = dependencies;
		this.#unproved = new PendingConnections(dependencies.limits.silentLinkLimit, Math.random);
		this.relay = options.onRelaying === null ? undefined : new Relay(options.package, options.onRelaying);
		this.#rendezvous = new Rendezvous({
			...options,
			relay: this.relay,
			topic: topicOf(options.name, dependencies.networkKey),
			isDiscoverable: !options.isQuiet,
			admits: (host) => this.#mayConnect(host),
			onAccepted: (stream, isRelayed) => this.#onAccepted(stream, isRelayed),
		});
	}

	get pendingCount(): number {
		return this.#connecting.size;
	}

	get dialCount(): number {
		return [...this.#connecting.values()].filter((direction) => direction === "dialled").length;
	}

	/** Starts to announce this node and to search for others. */
	join(): void {
		this.#searching = this.#search();
	}

	/** The first step of shutting down: no more searches or new connections. */
	stop(): void {
		this.#isStopped = true;
		clearTimeout(this.#timer);
		for (const stream of this.#connecting.keys()) stream.destroy();
	}

	/** The second step of shutting down, once all links are closed: leaves the DHT. */
	async close(): Promise<void> {
		await this.#rendezvous.close();
		await this.#searching;
	}

	async #search(): Promise<void> {
		this.#searchAtMs = Infinity;
		if (this.#isOffline && this.#linkCount === 0) await this.#rendezvous.restart();

		const keys = this.#isStopped ? null : await this.#rendezvous.search();
		if (this.#isStopped) return;

		const didAnswer = keys !== null;
		if (didAnswer !== this.#doesDhtAnswer) this.#options.onDhtReachable(didAnswer);
		this.#doesDhtAnswer = didAnswer;
		if (didAnswer) this.#searches++;

		this.#scheduleSearch(pauseAfterSearch(didAnswer, this.#needsLinks ? this.#searches : null, Math.random));
		if (didAnswer) this.#options.onFound(keys.map(addressOfKey), this.#isOffline);
		this.#isOffline = !didAnswer;

		// Warn only if there are no links either. Nodes on metered connections are not listed in the DHT, but may have
		// connected to this one.
		if (keys?.length === 0 && this.#linkCount === 0 && this.#searches === SEARCHES_BEFORE_WARNING) {
			this.#options.onNobodyFound();
		}
	}

	#scheduleSearch(ms: number): void {
		clearTimeout(this.#timer);
		this.#searchAtMs = performance.now() + ms;
		this.#timer = setTimeout(() => this.join(), ms);
	}

	get #needsLinks(): boolean {
		return this.#linkCount < this.#options.links.min;
	}

	/**
	 * Connects to a dht:KEY address, and either opens a link or calls dialFailed(). `udpAddress`, where the peer was last
	 * seen, is also tried unless the DHT is known to be reachable.
	 */
	dial(address: string, udpAddress?: string): void {
		const key = keyOfAddress(address)!;
		// Relays serve many nodes, so they are used only if a direct connection is impossible and links are missing.
		const isRelayed = this.#unpunchable.has(key) && this.#needsLinks && this.#rendezvous.canRelay;
		// Clear the peer's relay-only mark. This dial sets it again if a relay is still the only way to connect.
		this.#unpunchable.delete(key);

		const rememberUnpunchable = (): void => {
			this.#unpunchable.add(key);
			dropOldest(this.#unpunchable, MAX_UNPUNCHABLE_KEYS);
		};

		const lastSeen = udpAddress === undefined || this.#doesDhtAnswer === true ? undefined : parseAddress(udpAddress);
		const stream = this.#rendezvous.connect(key, isRelayed, rememberUnpunchable, lastSeen);
		if (stream === undefined) {
			return process.nextTick(() => this.#dependencies.dialFailed(address, "the DHT is being joined"));
		}

		let reason = "closed";
		const timer = setTimeout(() => {
			reason = "timeout";
			stream.destroy();
		}, DIAL_TIMEOUT_MS);

		this.#connecting.set(stream, "dialled");
		stream.on("error", (error: NodeJS.ErrnoException) => (reason = error.code ?? error.message));
		stream.once("open", () => {
			clearTimeout(timer);
			if (isRelayed) rememberUnpunchable();
			void this.#onConnected(stream, "dialled", isRelayed);
		});
		stream.once("close", () => {
			clearTimeout(timer);
			if (this.#connecting.delete(stream)) this.#dependencies.dialFailed(address, reason);
		});
	}

	/** Whether to accept an inbound connection, decided before hole punching starts. Reports a refusal. */
	#mayConnect(host: string): boolean {
		const now = performance.now();
		const hasRoom = this.#linkCount < this.#options.links.max || now - this.#replacedAtMs >= REPLACE_INTERVAL_MS;
		const reason = hasRoom ? this.#dependencies.gate.check(parseHost(host) ?? "", now) : TOO_MANY_LINKS;
		if (reason !== undefined) this.#dependencies.refused(host, reason);
		return reason === undefined;
	}

	#onAccepted(stream: SecretStream, isRelayed: boolean): void {
		stream.on("error", () => {});

		// Connections still arrive between stop() and close().
		if (this.#isStopped) {
			stream.destroy();
			return;
		}

		this.#connecting.set(stream, "accepted");
		stream.once("close", () => {
			this.#unproved.leave(stream);
			this.#connecting.delete(stream);
		});
		if (this.#dependencies.networkKey !== undefined) this.#unproved.enter(stream, hostOf(stream))?.destroy();
		void this.#onConnected(stream, "accepted", isRelayed);
	}

	/** Checks the network key, if there is one, and hands the connection to the transport. */
	async #onConnected(stream: SecretStream, direction: Direction, isRelayed: boolean): Promise<void> {
		const host = hostOf(stream);
		const binding = stream.handshakeHash.toString("base64url");
		const duplex = toDuplex(stream).on("error", () => {});
		const { networkKey } = this.#dependencies;
		const refusal = networkKey && (await checkNetworkKey(duplex, networkKey, direction, binding));
		this.#unproved.leave(stream);

		if (refusal !== undefined || this.#isStopped || !this.#connecting.has(stream)) {
			duplex.destroy();
			if (refusal === undefined || this.#isStopped) return;
			if (direction === "accepted") this.#dependencies.gate.onFailedHandshake(host, performance.now());
			return this.#dependencies.refused(host, refusal);
		}

		this.#connecting.delete(stream);

		const swarmKey = stream.remotePublicKey.toString("base64url");
		const address = `udp:${formatAddress({ host, port: stream.rawStream.remotePort })}`;
		if (direction === "accepted" && this.#linkCount >= this.#options.links.max) this.#replacedAtMs = performance.now();
		this.#linkCount++;
		duplex.once("close", () => this.#onLinkClosed());
		this.#dependencies.connected({ stream: duplex, direction, isRelayed, address, host, binding, swarmKey });
	}

	#onLinkClosed(): void {
		this.#linkCount--;
		if (this.#linkCount === 0) this.#isOffline = true;
		if (!this.#needsLinks || this.#isStopped) return;

		this.#searches = 0;
		// Schedule the next DHT search sooner. Skip this while a search is running, since it schedules the next one when it
		// ends.
		const delayMs = Math.random() * MAX_SEARCH_JITTER_MS;
		if (this.#searchAtMs < Infinity && performance.now() + delayMs < this.#searchAtMs) this.#scheduleSearch(delayMs);
	}
}

function hostOf({ rawStream }: SecretStream): string {
	return parseHost(rawStream.remoteHost) ?? "";
}

/**
 * Wraps a hyperdht stream in a Node Duplex with backpressure in both directions, so that a link can use it like a
 * socket.
 */
function toDuplex(stream: SecretStream): Duplex {
	const duplex = new Duplex({
		allowHalfOpen: false,
		highWaterMark: READ_AHEAD_BYTES,
		read: () => stream.resume(),
		write: (chunk: Buffer, _encoding, done) => {
			if (stream.write(chunk)) done();
			else stream.once("drain", () => done());
		},
		final: (done) => {
			stream.end();
			done();
		},
		destroy: (error, done) => {
			stream.destroy();
			done(error);
		},
	});
	stream.on("data", (chunk: Buffer) => {
		if (!duplex.push(chunk)) stream.pause();
	});
	stream.on("end", () => duplex.push(null));
	stream.on("error", (error: Error) => duplex.destroy(error));
	stream.on("close", () => duplex.destroy());
	return duplex;
}
