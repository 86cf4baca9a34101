// Establishes who is at the other end of a link. The first valid message "binds" the link to its sender's id. The peer
// may then prove that it has a key (key-proof.ts). While that link is open, no other link can be bound to its id without
// proving the same key.
import { event } from "../events.ts";
import type { AnyMessage, IdentityMessage, IdentityPayload } from "../messages/kinds.ts";
import type { LowerLayers } from "./layers.ts";
import type { BoundLink, PeerLink } from "./peer-link.ts";
import type { PeerList } from "./peer-list.ts";
import type { Penalties } from "./penalties.ts";

interface Dependencies extends Pick<LowerLayers, "options" | "directory" | "keys" | "gossip" | "links" | "emit"> {
	readonly peerList: PeerList;
	readonly penalties: Penalties;
}

export class Handshake {
	/** Whether a node with a lower id has proved that it has this node's key. This node must then replace the key. */
	hasDuplicateKey = false;
	readonly #dependencies: Dependencies;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Binds a link to the id in its first message, asks for a proof, or closes it. `message` is null if unknown. */
	identify(now: number, link: PeerLink, id: number, message: AnyMessage | null): void {
		const { gossip, links, penalties } = this.#dependencies;
		// Over the DHT, the id must be derived from the peer's key. After a KEY message, it must be the id in that message;
		// otherwise a peer could switch ids to obtain a PROOF that this node is withholding.
		const requiredId = link.keyProof.requiredId ?? link.keyProof.claimed?.id ?? id;

		if (id !== requiredId) {
			penalties.penalise(now, link, { code: "wrong-forwarder", forwarder: id });
			links.close(now, link, "not its id");
		} else if (id === this.#dependencies.options.id) {
			this.#refuseOwnId(now, link, message);
		} else if (message?.msg_type === "PING" && this.#isRedundant(id, message.msg_peers)) {
			links.send(link, { ...gossip.createMessage("PONG", null), msg_redundant: true });
			links.close(now, link, "same network");
		} else if (message?.msg_type === "PONG" && message.msg_redundant === true && link.isOptional) {
			links.addressBook.onRedundant(now, link.redialAddress!, id);
			links.close(now, link, "same network");
		} else if (links.duplicates.isIdTaken(id, link)) {
			link.awaitProof(id);
			this.#send(link, link.keyProof.request());
			// If this link times out without a proof, its address is not redialled while the holder of the id is linked.
			if (link.opened.direction === "dialled") links.addressBook.tcp.onIdTaken(link.opened.address, id);
		} else {
			this.#bind(now, link, id);
		}
	}

	/** This node has dialled itself, or another has its id. The accepting end answers, so that the other notices too. */
	#refuseOwnId(now: number, link: PeerLink, message: AnyMessage | null): void {
		const { gossip, links } = this.#dependencies;
		const { address, direction } = link.opened;
		if (direction === "accepted") links.send(link, gossip.createMessage("PONG", null));

		const isEcho = ({ peer, firstPingId }: PeerLink): boolean =>
			peer === null && direction === "accepted" && firstPingId === message?.msg_id;
		links.conflicts.onOwnId(link, links.all().find(isEcho), links.addressBook.learnedFrom(address) !== null);

		links.close(now, link, "own id");
		if (direction === "dialled") links.addressBook.tcp.onOwnIdMet(now, address);
	}

	/**
	 * Whether the two nodes have a peer in common, or one of them closed their last link because it had too many.
	 * `itsPeers` comes from the other node's PING, and is undefined if it wants the link in any case.
	 */
	#isRedundant(id: number, itsPeers: readonly number[] | undefined): boolean {
		const { links } = this.#dependencies;
		if (itsPeers === undefined) return false;
		return itsPeers.some((peer) => links.linkTo(peer) !== undefined) || links.addressBook.hasPartedFrom(id);
	}

	#bind(now: number, link: PeerLink, id: number): void {
		const { links, peerList, emit } = this.#dependencies;
		if (!peerList.makeRoomFor(now, id)) return links.close(now, link, "no room");

		link.bind(id);
		link.markSeen(now);
		peerList.onBound(now, link);
		emit({ type: "trust", link: link.opened.link });

		// The address book replaces links now and then, to keep the network well mixed.
		const replacedAddress = links.addressBook.onIdentified(now, link, id);
		const reason = link.path === "tcp" ? "moved on" : "exchanged for another";
		for (const other of replacedAddress === null ? [] : links.allAt(replacedAddress)) links.drop(now, other, reason);

		const { address, direction, swarmKey } = link.opened;
		const overDht = swarmKey === undefined ? {} : { way: link.path, key: swarmKey };
		emit(event("link-opened", { peer: id, address, direction, ...overDht }));

		links.closeDuplicates(now, links.duplicates.add(link));
		if (link.provedKey !== null) links.duplicates.onKeyProved(link);
		// Two links claim the same id without a proof. Find out whether the earlier one still works.
		if (links.duplicates.contenders().includes(link)) links.ping(now, links.linkTo(id)!);

		// Send any PROOF that was withheld while another link held this id. That link may have closed, leaving both ends
		// waiting for each other's proof.
		this.#send(link, link.keyProof.takeProof());
	}

	/** Continues the handshake with a message on a bound link: ends a conflict about its id, or asks for its key. */
	continue(now: number, link: BoundLink, message: AnyMessage | null): void {
		const { links } = this.#dependencies;

		// With two links to the peer, it is this node's own other link that has taken the id.
		const isRejected = message?.msg_type === "PONG" && message.msg_id_taken === true;
		if (isRejected && links.allTo(link.peer).length === 1) links.conflicts.onRejected(link);
		links.closeDuplicates(now, links.duplicates.onMessage(link));

		// Only nodes of the shared search send HAVE, and they all have keys.
		if (message?.msg_type === "HAVE") this.#send(link, link.keyProof.request());
	}

	/** With a KEY, the peer names its key and asks for a proof of ours. With a PROOF, it answers our KEY. */
	onIdentityMessage(link: PeerLink, message: IdentityMessage): void {
		const { keys, links } = this.#dependencies;
		if (message.msg_type === "KEY") {
			return this.#send(link, link.keyProof.onKey(message, links.duplicates.isIdTaken(message.msg_forwarder, link)));
		}

		const signature = link.keyProof.signatureToVerify(message);
		if (signature !== null) keys.verify(link, signature);
	}

	/** Records the key of a verified PROOF. A link that was "proving" gets its id, or is closed if the key is another. */
	onKeyProved(now: number, link: PeerLink): void {
		const { directory, links, emit } = this.#dependencies;
		const { key, id } = link.keyProof.claimed!;
		if (key === this.#dependencies.options.key) {
			this.hasDuplicateKey ||= id < this.#dependencies.options.id;
			return;
		}

		link.keyProof.provedKey = key;
		emit(event("key-proved", { peer: id, key }));

		const isIdTaken = links.duplicates.isIdTaken(id, link);
		if (!isIdTaken) this.#send(link, link.keyProof.takeProof());
		if (link.hasPeer()) {
			links.duplicates.onKeyProved(link);
			if (!isIdTaken) directory.learnKey(link.peer, key);
		} else if (isIdTaken) {
			links.close(now, link, "its id is taken");
		} else {
			this.#bind(now, link, id);
		}
	}

	#send(link: PeerLink, payloads: readonly IdentityPayload[]): void {
		const { gossip, links } = this.#dependencies;
		for (const { msg_type, data } of payloads) {
			links.send(link, gossip.createMessage(msg_type, data) as IdentityMessage);
		}
	}
}
