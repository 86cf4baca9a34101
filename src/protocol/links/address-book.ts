// Where other nodes can be reached, and which of them to dial. links.ts reports what happens to
// links (connections), and calls takeDueAddresses() at nextDueAt. This class works out addresses
// from links and messages. The two lists that schedule the dials are tcp-addresses.ts, and
// dht-addresses.ts for nodes that were found in the distributed hash table (DHT).
import {
	formatAddress,
	isName,
	keyOfAddress,
	LOOPBACK,
	isAllowedFrom,
	parseAddress,
	type Reach,
	reachOf,
} from "../../common/address.ts";
import type { Prime } from "../base/messages.ts";
import type { NodeOptions } from "../events.ts";
import { DHT_LINKS, DIALLED_LINKS } from "../limits.ts";
import { DhtAddresses } from "./dht-addresses.ts";
import type { PeerLink } from "./peer-link.ts";
import { TcpAddresses } from "./tcp-addresses.ts";

/** Whether there is a link to the node with this id, or to the DHT node with this address. */
type IsLinked = (id: number | null, address: string) => boolean;

/** With links to this many peers, a node leaves those alone that are full. */
const ENOUGH_PEERS = 3;
/** A restart dials stored addresses without the limit for unproven ones, so few of those are stored. */
const MAX_STORED_UNPROVEN = 16;

export class AddressBook {
	readonly tcp: TcpAddresses;
	readonly dht: DhtAddresses;
	readonly #targetTcpLinks: number;

	constructor(options: Pick<NodeOptions, "links" | "dhtLinks">, { random }: { readonly random: () => number }) {
		this.tcp = new TcpAddresses(random);
		this.dht = new DhtAddresses(options.dhtLinks ?? DHT_LINKS, random);
		this.#targetTcpLinks = options.links ?? DIALLED_LINKS;
	}

	get nextDueAt(): number {
		return Math.min(this.tcp.nextDueAt, this.dht.nextDueAt);
	}

	/** Returns the addresses to dial now, and marks them as being dialled. */
	takeDueAddresses(now: number, isLinked: IsLinked, linkedPeers = 0): string[] {
		if (now < this.nextDueAt) return [];
		// Addresses that are passed over are all reconsidered at the next full second, instead of at
		// hundreds of different times.
		const retryAt = (Math.floor(now / 1_000) + 1) * 1_000;
		const hasEnoughPeers = linkedPeers >= Math.min(ENOUGH_PEERS, Math.max(1, this.#targetTcpLinks));
		const tcp = this.tcp.takeDue(now, retryAt, this.#wantedTcpLinks(isLinked), isLinked, hasEnoughPeers);
		return [...tcp, ...this.dht.takeDue(now, retryAt, (address) => isLinked(null, address))];
	}

	/**
	 * With --links 0 a node waits for others to dial it, but still looks for one peer while it has
	 * none.
	 */
	#wantedTcpLinks(isLinked: IsLinked): number {
		if (this.#targetTcpLinks > 0) return this.#targetTcpLinks;
		const hasTcpPeer = [...this.tcp.entries.values()].some(({ id, address }) => isLinked(id, address));
		return hasTcpPeer || [...this.dht.entries.keys()].some((address) => isLinked(null, address)) ? 0 : 1;
	}

	/**
	 * Where the address came from: this machine, a private network or the internet, which includes
	 * the DHT. Null if the address is configured or unknown.
	 */
	learnedFrom(address: string): Reach | null {
		if (this.dht.entries.has(address)) return "public";
		const entry = this.tcp.entries.get(address);
		return entry === undefined || entry.kind === "configured" ? null : entry.learnedFrom;
	}

	/**
	 * Adds the address of a PRIME's originator. If the message has none and comes from this machine,
	 * the address is guessed.
	 */
	addOriginator(now: number, link: PeerLink, { msg_originator: id, msg_originator_addr: advertised }: Prime): void {
		// A DHT peer counts as being on the internet, wherever its packets come from.
		const learnedFrom = link.path === "tcp" ? reachOf(link.opened.host) : "public";
		if (advertised === undefined) {
			return learnedFrom === "loopback" ? this.#addGuesses(now, link, { id, wasLinked: false }) : undefined;
		}
		const parsed = parseAddress(advertised);
		if (parsed === undefined || !isAllowedFrom(learnedFrom, parsed.host)) return;
		const address = formatAddress(parsed);
		const wasLinked = id === link.peer;
		if (wasLinked) this.tcp.dropGuesses(id, address);
		this.tcp.addLearned(now, address, { id, wasLinked, learnedFrom });
	}

	/**
	 * The peer on a new link has sent its id. If the link replaces another, returns the address of
	 * that one.
	 */
	onIdentified(now: number, link: PeerLink, id: number): string | null {
		const address = link.redialAddress;
		if (address !== null) {
			this.#addOtherHosts(now, link);
			return link.path === "tcp" ? this.tcp.onAnswered(address, id) : this.onDhtLinkOpened(now, address);
		}
		// The peer dialled this node over TCP. Guess where it listens, so that this node can dial it if
		// it restarts without its data.
		this.#addGuesses(now, link, { id, wasLinked: true });
		return null;
	}

	/** If each node dialled only one address of a configured name, they could form separate groups. */
	#addOtherHosts(now: number, { opened: { address, otherHosts = [] } }: PeerLink): void {
		if (this.tcp.entries.get(address)?.kind !== "configured") return;
		for (const host of otherHosts) {
			const other = formatAddress({ host, port: parseAddress(address)!.port });
			const id = this.tcp.entries.get(other)?.id ?? null;
			this.tcp.addLearned(now, other, { id, wasLinked: false, learnedFrom: reachOf(host) });
		}
	}

	/**
	 * In the base protocol a node's id is its port, so try that port on the link's host. On this
	 * machine a node may listen on IPv4 or IPv6.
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

	/**
	 * A dial has failed or a link has closed. Returns true if this is a configured peer's first
	 * failure since it last answered.
	 */
	onLost(now: number, address: string): boolean {
		if (keyOfAddress(address) === undefined) return this.tcp.onLost(now, address);
		this.dht.onLost(now, address);
		return false;
	}

	addDhtNodes(now: number, addresses: readonly string[], wasOffline: boolean): void {
		this.dht.onFound(now, addresses, wasOffline);
	}

	onDhtLinkOpened(now: number, address: string): string | null {
		return this.dht.onLinked(now, address);
	}

	/**
	 * The TCP addresses to store for a restart: those that answered in this run, and those of the latest
	 * peers that dialled this node. If there are none, as without a network, those of the earlier run
	 * remain. Host names from internet peers are left out, because they may soon point elsewhere.
	 */
	addressesToStore(): { readonly address: string; readonly id: number }[] {
		const entries = [...this.tcp.entries.values()];
		const answered = entries.filter(({ contact }) => contact === "answered");
		const answeredIds = new Set(answered.map(({ id }) => id));
		const inbound = entries.filter(({ id, linkedAt }) => linkedAt > -Infinity && !answeredIds.has(id));
		const met = [...answered, ...inbound.sort((a, b) => b.linkedAt - a.linkedAt).slice(0, MAX_STORED_UNPROVEN)];
		const wanted = met.length > 0 ? met : entries.filter(({ contact }) => contact === "outdated");
		return wanted
			.filter(({ address }) => this.learnedFrom(address) !== "public" || !isName(parseAddress(address)?.host ?? ""))
			.flatMap(({ address, id }) => (id === null ? [] : { address, id }));
	}
}
