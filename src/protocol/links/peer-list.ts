// Keeps the base protocol's list of peers in step with the links, the directory and the address book.
import { isLoopback, parseAddress } from "../../common/address.ts";
import { noMoreFields } from "../base/events.ts";
import type { Evicted, Joined, Originator } from "../base/gossip.ts";
import { event, type NodeOptions } from "../events.ts";
import type { LowerLayers } from "./layers.ts";
import type { BoundLink, PeerLink } from "./peer-link.ts";

interface Dependencies extends Pick<
	LowerLayers,
	"options" | "directory" | "keys" | "gossip" | "links" | "emit" | "decide"
> {
	/** Whether the responder adds the peers, so that a new link does not. */
	readonly responderKeepsPeerList: boolean;
}

export class PeerList {
	readonly #dependencies: Dependencies;
	/** The ports of configured peers on this machine, which are listed as their ids until a link shows the real one. */
	#guessedIds = new Set<number>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	start(): void {
		const { options, emit } = this.#dependencies;
		const peers = peersAssumedAlive(options);
		this.#guessedIds = new Set(peers);
		emit(event("started", { peers, addresses: options.peers }));
	}

	/** Evicts the newest unconnected peer from a full list, since anybody can fill it by naming nodes in PRIMEs. */
	makeRoomFor(now: number, id: number): boolean {
		const { gossip, links } = this.#dependencies;
		if (gossip.peers.hasRoomFor(id, /* isDirect */ true)) return true;

		const peer = [...gossip.peers.values()].findLast((other) => links.linkTo(other.id) === undefined);
		if (peer !== undefined) this.onEvicted(now, gossip.evict(now, peer));
		return peer !== undefined;
	}

	onBound(now: number, { peer, provedKey, opened }: BoundLink): void {
		const { directory, gossip, responderKeepsPeerList } = this.#dependencies;
		if (!responderKeepsPeerList) this.onJoined(gossip.connect(now, peer));
		if (provedKey !== null) directory.learnKey(peer, provedKey);

		this.#guessedIds.delete(peer);
		const port = opened.direction === "dialled" ? parseAddress(opened.address)?.port : undefined;
		if (port !== undefined && this.#guessedIds.delete(port)) gossip.peers.delete(port);
	}

	/** Counts a message that the base protocol does not see, or not yet, as a sign of life. */
	markAlive(now: number, peer: number): void {
		this.onJoined(this.#dependencies.gossip.markAlive(now, peer));
	}

	onJoined(joined: Joined | undefined): void {
		if (joined === undefined) return;

		const { gossip, links, responderKeepsPeerList, emit, decide } = this.#dependencies;
		const { peer } = joined.facts;
		emit(joined);
		decide({ decision: "learned", peer });

		// A responder that keeps the peer list may add a peer after its link has opened.
		if (responderKeepsPeerList) gossip.peers.get(peer)!.setLinked(links.linkTo(peer) !== undefined);
	}

	/** Learns the key and the address of a PRIME's originator, so that this node may dial it. */
	onOriginatorSeen(now: number, link: PeerLink, { prime, joined, ...rest }: Originator): void {
		const { directory, keys, gossip, links } = this.#dependencies;
		noMoreFields(rest);
		this.onJoined(joined);
		directory.learnOriginator(prime, gossip.primes.isVerified(prime.data));

		// This node's own address can arrive in a message that it sent under an earlier id.
		if (prime.msg_originator_addr !== keys.ownAddress) links.addressBook.addOriginator(now, link, prime);
	}

	onEvicted(now: number, evicted: Evicted): void {
		const { directory, links, emit } = this.#dependencies;
		emit(evicted);

		directory.forget(evicted.facts.peer);
		for (const link of links.allTo(evicted.facts.peer)) links.close(now, link, "stale");
	}
}

/** The ports of the configured peers on this machine, which are presumably also their ids. */
export function peersAssumedAlive({ id, peers }: Pick<NodeOptions, "id" | "peers">): number[] {
	const addresses = peers.flatMap((text) => parseAddress(text) ?? []);
	return addresses.filter(({ host, port }) => port !== id && isLoopback(host)).map(({ port }) => port);
}
