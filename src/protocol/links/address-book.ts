// Tracks where other nodes can be reached, and chooses which to dial. It is told what happens to links
// (connections), and dialler.ts calls takeDueAddresses() at nextDueAt. This class extracts addresses from links and messages, and
// keeps them in two lists that schedule the dials: tcp-addresses.ts, and dht-addresses.ts for nodes found in the
// distributed hash table (DHT).
//
// An address is "configured" if it comes from --peers, and "learned" otherwise. A peer is "lost" if its link ended or a
// dial to it failed.
//
// After a network partition, the nodes on each side may have enough links and so no reason to reconnect. Therefore, as
// in serf (https://github.com/hashicorp/serf), a node regularly dials one lost peer (a "probe"), however many links it
// has. handshake.ts keeps the new link only if it may reconnect the two sides.
import {
	formatAddress,
	keyOfAddress,
	LOOPBACK,
	isAllowedFrom,
	parseAddress,
	type Reach,
	reachOf,
} from "../../common/address.ts";
import type { Prime } from "../base/messages.ts";
import type { NodeDependencies, NodeOptions, StoredPeer } from "../events.ts";
import { DHT_LINKS, DIALLED_LINKS } from "../limits.ts";
import type { AddressStatus } from "./address-history.ts";
import { DhtAddresses } from "./dht-addresses.ts";
import type { Diagnosis } from "./diagnosis.ts";
import type { PeerLink } from "./peer-link.ts";
import { byLastDial, MAX_LEARNED_ADDRESSES, TcpAddresses } from "./tcp-addresses.ts";

/** Whether there is a link to the node with this id, or to the DHT node with this address. */
type IsLinked = (id: number | null, address: string) => boolean;

/** With links to this many peers, a node stops redialling peers that refused it because they had too many links. */
const ENOUGH_PEERS = 3;
/**
 * A node dials its lost peers one at a time ("probes"), and pauses this long after each unanswered dial. A probe costs
 * about as much as one PING.
 */
export const TRY_INTERVAL_MS = 10_000;
/**
 * A node that has lost a peer dials at least this many peers. If each dialled only one, the former neighbours of a
 * retired node would often form separate groups.
 */
const MIN_LINKS_AFTER_LOSS = 2;
/** The resolution of a connected peer's stored last-seen time. It is coarse because each change costs a write. */
const LAST_SEEN_STEP_MS = 60_000;

export class AddressBook {
	readonly tcp: TcpAddresses;
	readonly dht: DhtAddresses;
	readonly #targetTcpLinks: number;
	readonly #join: string | null;
	/** Stored peers that this run does not dial. A later run with other options may need them. */
	readonly #unused: StoredPeer[] = [];
	readonly #clockLagMs: () => number;
	#probes = 0;
	#lastProbe: { readonly address: string; readonly at: number } | null = null;

	constructor(
		options: Pick<NodeOptions, "links" | "dhtLinks" | "join">,
		{ random, clockLagMs = () => 0 }: Pick<NodeDependencies, "random" | "clockLagMs">,
	) {
		this.#clockLagMs = clockLagMs;
		this.tcp = new TcpAddresses(random);
		this.dht = new DhtAddresses(options.dhtLinks ?? DHT_LINKS, random);
		this.#targetTcpLinks = options.links ?? DIALLED_LINKS;
		this.#join = options.join ?? null;
	}

	get nextDueAt(): number {
		return Math.min(this.tcp.nextDueAt, this.dht.nextDueAt);
	}

	/** Returns the addresses to dial now, and marks them as being dialled. Call this every few seconds, too. */
	takeDueAddresses(now: number, isLinked: IsLinked, linkedPeers = 0): string[] {
		return [...this.#takeNeeded(now, isLinked, linkedPeers), ...this.#takeLost(now, isLinked)];
	}

	#takeNeeded(now: number, isLinked: IsLinked, linkedPeers: number): string[] {
		if (now < this.nextDueAt) return [];
		// Addresses that are due but not dialled now are all reconsidered at the next full second, so that they need one
		// timer event instead of hundreds.
		const retryAt = (Math.floor(now / 1_000) + 1) * 1_000;
		const hasEnoughPeers = linkedPeers >= Math.min(ENOUGH_PEERS, Math.max(1, this.#targetTcpLinks));
		const tcp = this.tcp.takeDue(now, retryAt, this.#wantedTcpLinks(isLinked), isLinked, hasEnoughPeers);
		return [...tcp, ...this.dht.takeDue(now, retryAt, (address) => isLinked(null, address))];
	}

	/**
	 * If it is time to retry a disconnected peer, returns the address that was dialled longest ago. Every other retry
	 * prefers addresses at which a node has answered before, since anybody can supply false ones.
	 */
	#takeLost(now: number, isLinked: IsLinked): string[] {
		if (this.#lastProbe !== null && now < this.#lastProbe.at + TRY_INTERVAL_MS) return [];
		if (this.#targetTcpLinks === 0) return [];

		const lost = [...this.tcp.lost(now), ...this.dht.lost(now)].sort(byLastDial);
		const proven = this.#probes % 2 === 0 ? lost.filter((entry) => !("isUnproven" in entry && entry.isUnproven)) : [];
		for (const { address } of [...proven, ...lost]) {
			const list = this.#listOf(address);
			if (isLinked(this.tcp.entries.get(address)?.id ?? null, address) || !list.take(now, address)) continue;
			this.#probes++;
			this.#lastProbe = { address, at: now };
			return [address];
		}

		return [];
	}

	/** Returns the addresses of links that are no longer needed now that all configured peers are connected. */
	surplus(now: number): string[] {
		return this.tcp.surplus(now, this.#targetTcpLinks);
	}

	#listOf(address: string): TcpAddresses | DhtAddresses {
		return keyOfAddress(address) === undefined ? this.tcp : this.dht;
	}

	/**
	 * Whether this address is being dialled only to check on a disconnected peer, while this node already has enough
	 * links.
	 */
	isExtraDial(address: string): boolean {
		return this.#listOf(address).isExtraDial(address);
	}

	/** Whether the last link to the given peer was closed because either end had too many links. */
	hasPartedFrom(id: number): boolean {
		return this.tcp.hasPartedFrom(id) || this.dht.hasPartedFrom(id);
	}

	/** Records that a lost peer has answered that no link is needed. Call this before onLost(). */
	onRedundant(now: number, address: string, id: number): void {
		this.#onReached(now, address);
		this.#listOf(address).onRedundant(address, id);
	}

	/** Records that this node is closing a link on purpose. Call this before onLost(). */
	onDropped(address: string): void {
		this.#listOf(address).onDropped(address);
	}

	/**
	 * Records that a node answered at the address. If it was the disconnected peer that was retried last, the next one is
	 * retried immediately, since such peers tend to return together.
	 */
	#onReached(now: number, address: string): void {
		this.#listOf(address)
			.entries.get(address)
			?.history.onSeen(now + this.#clockLagMs());
		if (address === this.#lastProbe?.address) this.#lastProbe = null;
	}

	/**
	 * How many TCP links this node should dial. With --links 0 a node waits for others to dial it, but still looks for
	 * one peer while it has none.
	 */
	#wantedTcpLinks(isLinked: IsLinked): number {
		if (this.#targetTcpLinks >= MIN_LINKS_AFTER_LOSS) return this.#targetTcpLinks;
		if (this.#targetTcpLinks === 1) {
			return this.tcp.hasLostAny && !this.tcp.hasAllConfigured ? MIN_LINKS_AFTER_LOSS : 1;
		}
		const hasTcpPeer = [...this.tcp.entries.values()].some(({ id, address }) => isLinked(id, address));
		return hasTcpPeer || [...this.dht.entries.keys()].some((address) => isLinked(null, address)) ? 0 : 1;
	}

	/**
	 * Where the address came from: this machine, a private network or the internet, which includes the DHT. Null if the
	 * address is configured or unknown.
	 */
	learnedFrom(address: string): Reach | null {
		if (this.dht.entries.has(address)) return "public";
		const entry = this.tcp.entries.get(address);
		return entry === undefined || entry.kind === "configured" ? null : entry.learnedFrom;
	}

	/**
	 * Adds the address of a PRIME's originator. If the message has none and comes from this machine, the address is
	 * guessed.
	 */
	addOriginator(now: number, link: PeerLink, { msg_originator: id, msg_originator_addr: advertised }: Prime): void {
		// A DHT peer counts as being on the internet, wherever its packets come from.
		const learnedFrom = link.path === "tcp" ? reachOf(link.opened.host) : "public";
		if (advertised === undefined) {
			if (learnedFrom === "loopback") this.#addGuesses(now, link, { id, wasLinked: false });
			return;
		}

		const parsed = parseAddress(advertised);
		if (parsed === undefined || !isAllowedFrom(learnedFrom, parsed.host)) return;

		const address = formatAddress(parsed);
		const wasLinked = id === link.peer;
		if (wasLinked) this.tcp.dropGuesses(id, address);
		this.tcp.addLearned(now, address, { id, wasLinked, learnedFrom });
	}

	/**
	 * Updates the addresses once the peer on a new link has sent its id. If the link replaces another, returns the
	 * replaced link's address.
	 */
	onIdentified(now: number, link: PeerLink, id: number): string | null {
		const address = link.redialAddress;
		if (address !== null) {
			this.#addOtherHosts(now, link);
			this.#onReached(now, address);
			return link.path === "tcp" ? this.tcp.onAnswered(address, id) : this.dht.onLinked(now, address, link.udpAddress);
		}
		// The peer dialled this node over TCP. Guess the peer's listening address, so that this node can reconnect if the
		// peer restarts and has forgotten it.
		this.#addGuesses(now, link, { id, wasLinked: true });
		return null;
	}

	/**
	 * Learns the other IP addresses of a configured host name. If each node dialled only one, they could form separate
	 * groups.
	 */
	#addOtherHosts(now: number, { opened: { address, otherHosts = [] } }: PeerLink): void {
		if (this.tcp.entries.get(address)?.kind !== "configured") return;
		for (const host of otherHosts) {
			const other = formatAddress({ host, port: parseAddress(address)!.port });
			const id = this.tcp.entries.get(other)?.id ?? null;
			this.tcp.addLearned(now, other, { id, wasLinked: false, learnedFrom: reachOf(host) });
		}
	}

	/**
	 * Adds the likely addresses of a node that has advertised none. In the base protocol a node's id is its port, so try
	 * that port on the link's host. On this machine a node may listen on IPv4 or IPv6.
	 */
	#addGuesses(
		now: number,
		{ opened: { host, loopback } }: PeerLink,
		{ id, wasLinked }: { id: number; wasLinked: boolean },
	): void {
		if (id < 1 || id > 65_535) return;
		for (const guess of loopback && host !== LOOPBACK ? [host, LOOPBACK] : [host]) {
			this.tcp.addLearned(now, formatAddress({ host: guess, port: id }), { id, wasLinked, learnedFrom: reachOf(host) });
		}
	}

	/** Records when the peer of a closing link was last seen, and clears earlier failures of its addresses. */
	onSeen({ peer, lastMessageAt, openedAt, diagnosis }: PeerLink): void {
		if (diagnosis !== null) return;
		const unixMs = Math.max(lastMessageAt, openedAt) + this.#clockLagMs();
		for (const { id, history } of this.#entries) {
			if (id === peer) history.onSeen(unixMs);
		}
	}

	/**
	 * Records a failed dial or a closed link. Returns true if the address is configured and this cause of failure has not
	 * been logged yet.
	 */
	onLost(now: number, address: string, failure: Diagnosis | null = null): boolean {
		const list = this.#listOf(address);
		const history = list.entries.get(address)?.history;
		if (history === undefined) return false;

		history.failure = failure;
		history.hasResolved ||= failure?.cause !== "unresolved" && failure?.cause !== "link-limit";
		list.onLost(now, address);

		if (this.tcp.entries.get(address)?.kind !== "configured") {
			if (history.hasExpired(now + this.#clockLagMs())) list.entries.delete(address);
			return false;
		}

		if (failure === null || history.loggedCauses.has(failure.cause)) return false;
		history.loggedCauses.add(failure.cause);
		return true;
	}

	get #entries() {
		return [...this.tcp.entries.values(), ...this.dht.entries.values()];
	}

	/** Every known address, the configured ones first. */
	status(now: number, isLinked: IsLinked): AddressStatus[] {
		return this.#entries.map((entry) => {
			const { address, id, history } = entry;
			const isTcp = "kind" in entry;
			const source =
				isTcp && entry.kind === "configured" ? "configured" : history.isRemembered ? "remembered" : "learned";
			// Don't report the address as connected after a "duplicate-id" failure: the open link with the same id leads to a
			// different node.
			if (isLinked(id, address) && history.failure?.cause !== "duplicate-id") {
				return { address, id, source, state: "connected", lastSeenAt: now + this.#clockLagMs(), failure: null };
			}

			const { failure } = history;
			const isDialling = entry.state === "dialling" || entry.state === "redialling";
			const state = failure !== null ? "failed" : isDialling ? "connecting" : "idle";
			const wasSeen = (isTcp ? entry.contact : entry.lastLink) !== "none";
			return { address, id, source, state, lastSeenAt: wasSeen ? history.lastSeenAt : null, failure };
		});
	}

	/** The peers to remember across a restart. */
	addressesToStore(now: number): StoredPeer[] {
		const time = Math.floor((now + this.#clockLagMs()) / LAST_SEEN_STEP_MS) * LAST_SEEN_STEP_MS;
		const withTime = (peer: StoredPeer): StoredPeer => {
			const { state, history } = this.#listOf(peer.address).entries.get(peer.address)!;
			const isConnected = state === "linked" || state === "inbound" || state === "outbound";
			history.lastSeenAt ??= time;
			return { ...peer, lastSeenAt: Math.floor(isConnected ? Math.max(time, history.lastSeenAt) : history.lastSeenAt) };
		};

		const peers = [...this.tcp.toStore(), ...(this.#join === null ? [] : this.dht.toStore(this.#join))].map(withTime);
		const addresses = new Set(peers.map(({ address }) => address));
		const unused = this.#unused.filter(({ address }) => !addresses.has(address));
		return [...peers, ...unused.slice(0, MAX_LEARNED_ADDRESSES)];
	}

	/** Restores the stored peers. Skips remembered TCP peers with --links 0, and DHT peers of a different network. */
	restore(now: number, peers: readonly StoredPeer[]): void {
		for (const peer of peers) {
			const isWanted = this.#targetTcpLinks > 0 || this.tcp.entries.has(peer.address);
			if (peer.dht === undefined ? isWanted : peer.dht.join === this.#join) {
				this.#addRestored(now, peer);
			} else {
				this.#unused.push(peer);
			}
		}
	}

	#addRestored(now: number, peer: StoredPeer): void {
		const unixMs = now + this.#clockLagMs();
		// Clamp the time to the present, since the system clock may have been set back after the peer was stored.
		const lastSeenAt = Math.min(peer.lastSeenAt ?? unixMs, unixMs);
		const list = this.#listOf(peer.address);
		list.addRestored(now, peer, unixMs - lastSeenAt);

		const history = list.entries.get(peer.address)?.history;
		if (history !== undefined) Object.assign(history, { isRemembered: true, lastSeenAt });
	}
}
