// Opens links. It dials the addresses that address-book.ts has chosen, and speaks first on each link that it dialled.
import { formatAddress, isName, parseAddress } from "../../common/address.ts";
import { event, type LinkOpened, type StoredPeer } from "../events.ts";
import { MAX_LISTED_PEERS } from "../limits.ts";
import type { AddressStatus } from "./address-history.ts";
import { diagnose } from "./diagnosis.ts";
import type { LowerLayers } from "./layers.ts";
import { PeerLink } from "./peer-link.ts";

type Dependencies = Pick<LowerLayers, "challenge" | "sign" | "options" | "gossip" | "links" | "emit">;

export class Dialler {
	readonly #dependencies: Dependencies;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	start(now: number, storedPeers: readonly StoredPeer[]): void {
		const { addressBook } = this.#dependencies.links;
		for (const address of this.#dependencies.options.peers.flatMap((text) => parseAddress(text) ?? [])) {
			addressBook.tcp.addConfigured(now, formatAddress(address));
		}

		addressBook.restore(now, storedPeers);
		this.dialDue(now);
	}

	dialDue(now: number): void {
		const { links, emit } = this.#dependencies;
		const { addressBook, duplicates } = links;
		for (const address of addressBook.takeDueAddresses(now, links.isLinked.bind(links), duplicates.peers().length)) {
			const learnedFrom = addressBook.learnedFrom(address);
			const udpAddress = addressBook.dht.entries.get(address)?.udpAddress ?? null;
			emit({ type: "dial", address, learnedFrom, ...(udpAddress !== null && { udpAddress }) });
		}
	}

	onDialFailed(now: number, address: string, reason: string): void {
		const { options, links, emit } = this.#dependencies;
		const history = links.addressBook.tcp.entries.get(address)?.history;
		const failure = diagnose(address, reason, history?.hasResolved || history?.isRemembered, options.isMacOs);

		const name = links.reportLost(now, address, failure) ? "peer-missed" : "dial-failed";
		emit(event(name, { address, reason, hint: failure.hint }));
	}

	/**
	 * Adds a link. The end that dialled sends the first PING. If it has enough links and is only checking on a former
	 * peer, the PING lists its other peers, so that the other end can decline the link.
	 */
	onOpened(now: number, opened: LinkOpened): PeerLink {
		const { options, gossip, links, challenge, sign } = this.#dependencies;
		const self = options.key === null ? null : { id: options.id, key: options.key };
		const link = new PeerLink(now, opened, { self, challenge, sign });
		links.add(link);
		if (opened.direction === "accepted") return link;

		const failure = links.addressBook.tcp.entries.get(opened.address)?.history.failure;
		if (failure?.cause === "duplicate-id") link.earlierConflict = failure;
		if (!gossip.awake) return link;

		link.firstPingId = gossip.messageId;
		link.isOptional = links.addressBook.isExtraDial(link.redialAddress!);
		links.ping(now, link, link.isOptional ? { msg_peers: links.duplicates.peers().slice(0, MAX_LISTED_PEERS) } : {});
		return link;
	}

	/** Closes the links to learned addresses that are no longer needed, because the configured peers have returned. */
	dropSurplus(now: number): void {
		const { links } = this.#dependencies;
		for (const address of links.addressBook.surplus(now)) {
			for (const link of links.allAt(address)) links.drop(now, link, "moved on");
		}
	}

	addresses(now: number): AddressStatus[] {
		const { links } = this.#dependencies;
		const isConnected = (id: number | null, address: string): boolean =>
			links.isLinked(id, address) && !this.#hasMoved(id, address);
		const retries = links.all().filter((link) => link.likelyConflict(now) !== null);

		return links.addressBook.status(now, isConnected).map((status) => {
			const failure = retries.find(({ redialAddress }) => redialAddress === status.address)?.earlierConflict;
			return failure ? { ...status, state: "failed", failure } : status;
		});
	}

	/** Whether this learned IP address is outdated, because its node is now connected from a different IP address. */
	#hasMoved(id: number | null, address: string): boolean {
		const { links } = this.#dependencies;
		const host = parseAddress(address)?.host;
		if (id === null || host === undefined || isName(host)) return false;
		if (links.addressBook.learnedFrom(address) === null) return false;

		return links.allTo(id).every(({ opened }) => opened.host !== host && !opened.loopback);
	}
}
