// Manages the connections to other nodes: which node is at the other end of each, and which addresses to dial. The first valid message binds a link to
// its sender. Each pair of nodes keeps one link. Links that are silent or violate the protocol are closed. It reads what the
// two ends tell about themselves, and of PRIMEs only the address of the originator.
import { formatAddress, isLoopback, keyIn, LOOPBACK, mayName, parseAddress, reachOf } from "../../common/address.ts";
import type { Input as BaseInput } from "../base/events.ts";
import type { Prime } from "../base/messages.ts";
import type { BaseNode } from "../base/node.ts";
import { event, type LinkOpened, type NodeDependencies, type NodeOptions, type NodeOutput, type RestoredNode } from "../events.ts";
import { type AnyMessage, type IdentityMessage, type IdentityPayload, KINDS, type MessageType } from "../messages/kinds.ts";
import type { Received } from "../messages/parse.ts";
import { AddressBook } from "./address-book.ts";
import { DuplicateLinks } from "./duplicate-links.ts";
import type { Prover } from "./key-proof.ts";
import { PeerLink } from "./peer-link.ts";
import { type Fault, PenaltyScores } from "./penalty-scores.ts";
import type { Keys } from "../keys.ts";
import { BAN_MS } from "../limits.ts";

interface LinksDependencies extends Pick<NodeDependencies, "random" | "challenge" | "sign"> {
	readonly base: BaseNode;
	readonly keys: Keys;
	/** Passes an input to the base protocol, and performs its outputs. */
	readonly toBase: (now: number, input: BaseInput) => void;
	readonly emit: (output: NodeOutput) => void;
}

export class Links extends Map<number, PeerLink> {
	readonly #options: NodeOptions;
	readonly #prover: Prover;
	readonly #base: BaseNode;
	readonly #keys: Keys;
	readonly addressBook: AddressBook;
	readonly #duplicates: DuplicateLinks;
	readonly #penalties = new PenaltyScores();
	/** Configured peers that have not answered yet, by their ports. Their ids may be different. */
	#assumedAlive = new Set<number>();
	readonly #toBase: LinksDependencies["toBase"];
	readonly #emit: LinksDependencies["emit"];

	constructor(options: NodeOptions, dependencies: LinksDependencies) {
		super();
		const { id, key } = options;
		const { base, keys, toBase, emit, challenge, sign } = dependencies;
		this.#options = options;
		this.#prover = { own: key === null ? null : { id, key }, challenge, sign };
		this.#base = base;
		this.#keys = keys;
		this.#toBase = toBase;
		this.#emit = emit;
		this.addressBook = new AddressBook(options, dependencies);
		this.#duplicates = new DuplicateLinks(options.id, (now, link, reason) => this.hangUp(now, link, reason));
	}

	/** The link on which this node sends messages to another one. */
	to(id: number): PeerLink | undefined {
		return this.#duplicates.activeLinkTo(id);
	}

	/** remembered: addresses at which nodes answered before a restart. */
	start(now: number, remembered: RestoredNode["peers"]): void {
		const { peers } = this.#options;
		this.#emit(event("started", { peers: peers.join(" ") }));
		this.#assumedAlive = new Set(peersAssumedAlive(this.#options));
		for (const address of peers.flatMap((text) => parseAddress(text) ?? [])) this.addressBook.configure(now, formatAddress(address));
		for (const { address, id } of remembered) this.addressBook.remember(now, address, id);
		this.dial(now);
	}

	reset(now: number): void {
		for (const link of this.values()) this.hangUp(now, link, "reset");
		this.addressBook.clear();
	}

	/** Logs and counts a protocol violation. Too many of them close the link and ban the host. */
	fault(now: number, link: PeerLink | undefined, fault: Fault): void {
		if (link?.isOpen !== true) return;
		const { address, direction, host, swarmKey } = link.opened;
		this.#emit({ type: "fault", link: link.opened.link, peer: link.peer, fault });
		// A dialled host without a node has done nothing wrong, since another node named its address.
		if (link.peer === null && direction === "dialled" && swarmKey === undefined)
			return this.hangUp(now, link, ["no node there", fault.hint ?? []].flat().join(": "));
		if (link.faults++ === 0) this.#emit(event("first-fault", { peer: link.peer, address, ...fault }));
		const offender = this.#offender(link);
		if (!this.#penalties.add(now, offender, fault.code)) return;
		this.hangUp(now, link, "too many faults");
		if (offender !== host) return;
		this.#emit({ type: "ban", host, forMs: BAN_MS });
		this.#emit(event("banned", { host, minutes: BAN_MS / 60_000 }));
	}

	/**
	 * To whom penalty points are assigned: to the host, or to the node if many share a host (on one machine, or behind a relay). They are assigned to the
	 * link alone if it is not bound to a node yet, or if it was dialled because another node named the address.
	 */
	#offender({ peer, opened }: PeerLink): string {
		const isLearned = opened.direction === "dialled" && this.addressBook.learnedFrom(opened.address) !== null;
		if (peer === null || isLearned) return `link ${opened.link}`;
		return opened.loopback || opened.isRelayed === true ? `node ${peer}` : opened.host;
	}

	// Received messages

	/** Whether the message comes from the node to which the link belongs. The first message decides which node that is. */
	identifies(now: number, link: PeerLink, received: Exclude<Received, { readonly kind: "fault" }>): boolean {
		const message = received.kind === "message" ? received.message : null;
		const forwarder = received.kind === "message" ? received.message.msg_forwarder : received.forwarder;
		if (link.peer === null && !this.#begin(now, link, forwarder, message)) return false;
		if (forwarder !== link.peer) {
			this.fault(now, link, { code: "wrong-forwarder", forwarder });
			return false;
		}
		link.markSeen(now);
		this.#duplicates.received(now, link);
		// Nodes that take part in the shared search have keys. A peer of the base protocol is never asked for one.
		if (message?.msg_type === "HAVE") this.#sendIdentity(link, link.keyProof.ask());
		// A fast link is worth keeping.
		if (message?.msg_type === "PONG" && link.receivedPong(now))
			this.#emit({ type: "credit", link: link.opened.link, credit: { kind: "answers", afterMs: link.roundTripMs } });
		return true;
	}

	/** Whether the rate of this kind of message allows another one. There is no penalty for too many, because the peer may only forward them. */
	admits(now: number, link: PeerLink, msg_type: MessageType): boolean {
		const { rate } = KINDS[msg_type];
		const isAdmitted = rate === null || link.takeToken(now, msg_type, rate);
		if (!isAdmitted) this.#emit({ type: "dropped", link: link.opened.link, msg_type });
		return isAdmitted;
	}

	/** Binds the link to the sender of its first message. Returns false if that is not possible. */
	#begin(now: number, link: PeerLink, id: number, message: AnyMessage | null): boolean {
		const { keyedId } = link.keyProof;
		if (keyedId !== null && id !== keyedId) {
			// The claimed id does not belong to the key that the connection has proved. Nothing more is read.
			this.fault(now, link, { code: "wrong-forwarder", forwarder: id });
			this.hangUp(now, link, "not its id");
			return false;
		}
		if (id === this.#options.id) {
			this.#metOwnId(now, link);
			return false;
		}
		if (this.#duplicates.isHeld(id, link)) {
			// Another open link has proved this id, so only a proof is accepted here.
			this.#sendIdentity(link, link.keyProof.ask());
			// Both ends may wait for the other's proof here. While the other link is open, this address need not be dialled again.
			if (link.opened.direction === "dialled")
				this.addressBook.learn(now, link.opened.address, { id, wasLinked: false, learnedFrom: "public" });
			if (message?.msg_type === "KEY" || message?.msg_type === "PROOF") this.identify(now, link, message);
			return false;
		}
		return this.#bind(now, link, id);
	}

	/** Either the node has dialled itself, or another node has the same id. It answers, so that the dialler learns of it too. */
	#metOwnId(now: number, link: PeerLink): void {
		const { address, direction } = link.opened;
		if (direction === "accepted") this.#send(link, this.#base.createMessage("PONG", null));
		this.#emit(event("own-id-met", { address, direction }));
		this.hangUp(now, link, "own id");
		if (direction === "dialled") this.addressBook.rest(now, address);
	}

	/** Returns false if the peer list is full. */
	#bind(now: number, link: PeerLink, id: number): boolean {
		if (!this.#base.peers.hasRoomFor(id, true)) {
			this.hangUp(now, link, "no room");
			return false;
		}
		const { address, direction, swarmKey, host } = link.opened;
		link.peer = id;
		this.#toBase(now, { type: "connected", peer: id });
		this.#keys.learned(id, link.provedKey);
		this.#assumedAlive.delete(id);
		// Until a configured peer on this machine tells its id, the base protocol lists it under its port.
		const port = direction === "dialled" ? (parseAddress(address)?.port ?? id) : id;
		if (this.#assumedAlive.delete(port)) this.#base.peers.delete(port);
		link.markSeen(now);
		this.#emit({ type: "trust", link: link.opened.link });
		if (link.redialAddress === null) {
			// A node that dialled this one may restart without its data. Then this node dials it.
			const learned = { id, wasLinked: true, learnedFrom: reachOf(host) };
			for (const guessed of guessedAddresses(link, id)) this.addressBook.learn(now, guessed, learned);
		} else if (swarmKey === undefined) this.#replace(now, this.addressBook.answered(address, id), "moved on");
		else this.#replace(now, this.addressBook.linkedInDht(now, link.redialAddress), "exchanged for another");
		const overDht = swarmKey === undefined ? {} : { way: link.path, key: swarmKey };
		this.#emit(event("link-opened", { peer: id, address, direction, ...overDht }));
		const earlier = this.to(id);
		this.#duplicates.bound(now, id, link);
		if (swarmKey !== undefined) this.#duplicates.proved(link);
		// Checks whether the earlier link is still open at the other end.
		if (link.isContender && earlier !== undefined) this.#ping(now, earlier);
		return true;
	}

	/** Closes the link to the address that the address book has replaced by another one, if any. It does so regularly, to mix the network. */
	#replace(now: number, replaced: string | null, reason: string): void {
		if (replaced === null) return;
		for (const link of this.values()) if (link.redialAddress === replaced) this.hangUp(now, link, reason);
	}

	// Keys

	/** Processes a KEY or PROOF, by which the peer proves its key. */
	identify(now: number, link: PeerLink, message: IdentityMessage): void {
		if (!this.admits(now, link, message.msg_type)) return;
		if (message.msg_type === "KEY")
			return this.#sendIdentity(link, link.keyProof.asked(message, this.#duplicates.isHeld(message.msg_forwarder, link)));
		const signature = link.keyProof.signatureIn(message);
		if (signature !== null) this.#keys.check(link, signature);
	}

	/** The signature in the peer's PROOF is valid. */
	proved(now: number, link: PeerLink): void {
		const { keyProof } = link;
		const { key, id } = keyProof.claimed!;
		keyProof.provedKey = key;
		this.#emit(event("key-proved", { peer: id, key }));
		const isHeld = this.#duplicates.isHeld(id, link);
		if (!isHeld) this.#sendIdentity(link, keyProof.answer());
		if (link.peer !== null) {
			this.#duplicates.proved(link);
			this.#keys.learned(link.peer, key);
		} else if (isHeld) this.hangUp(now, link, "its id is taken");
		else this.#bind(now, link, id);
	}

	#sendIdentity(link: PeerLink, payloads: readonly IdentityPayload[]): void {
		for (const { msg_type, data } of payloads) this.#send(link, this.#base.createMessage(msg_type, data) as IdentityMessage);
	}

	#ping(now: number, link: PeerLink): void {
		link.pingedAt = now;
		this.#send(link, this.#base.createMessage("PING", null));
	}

	#send(link: PeerLink, message: AnyMessage): void {
		this.#emit({ type: "send", to: [link.recipient], message });
	}

	// Addresses

	dial(now: number): void {
		const isLinked = (id: number | null, address: string): boolean => this.#isLinked(id, address);
		for (const address of this.addressBook.due(now, isLinked))
			this.#emit({ type: "dial", address, learnedFrom: this.addressBook.learnedFrom(address) });
	}

	/** A node of the DHT is linked only if it has proved its key, since others may claim its id. */
	#isLinked(id: number | null, address: string): boolean {
		const key = keyIn(address);
		if (key !== undefined) return [...this.values()].some(({ provedKey }) => provedKey === key);
		return id !== null && this.to(id) !== undefined;
	}

	dialFailed(now: number, address: string, reason: string): void {
		this.#emit(event(this.#lost(now, address) ? "peer-missed" : "dial-failed", { address, reason }));
	}

	/** A dial or a link has ended. Returns whether to report it. Over the DHT both ends may have dialled, and the other connection may still be open. */
	#lost(now: number, address: string): boolean {
		const isLinked = keyIn(address) !== undefined && [...this.values()].some(({ redialAddress }) => redialAddress === address);
		return !isLinked && this.addressBook.lost(now, address);
	}

	/** Learns the address of a PRIME's originator. If the message does not name one and comes from this machine, the id is taken for the port. */
	learned(now: number, link: PeerLink, message: Prime): void {
		const { msg_originator: id, msg_originator_addr: named } = message;
		const { swarmKey, host } = link.opened;
		// A node on the DHT counts as distant, wherever its packets come from.
		const learnedFrom = swarmKey === undefined ? reachOf(host) : "public";
		if (named === undefined && learnedFrom === "loopback")
			for (const guessed of guessedAddresses(link, id)) this.addressBook.learn(now, guessed, { id, wasLinked: false, learnedFrom });
		const parsed = named === undefined ? undefined : parseAddress(named);
		if (parsed === undefined || !mayName(learnedFrom, parsed.host)) return;
		const address = formatAddress(parsed);
		const isPeer = id === link.peer;
		if (isPeer) this.addressBook.forgetGuesses(id, address);
		this.addressBook.learn(now, address, { id, wasLinked: isPeer, learnedFrom });
	}

	// Opening and closing

	/** The node that dialled sends the first message, a PING, unless it is asleep. */
	opened(now: number, opened: LinkOpened, isAwake: boolean): void {
		const link = new PeerLink(now, opened, this.#prover);
		this.set(opened.link, link);
		if (opened.direction === "accepted") return;
		this.addressBook.opened(now, opened.address);
		if (isAwake) this.#ping(now, link);
	}

	/** Closes links that are silent, and one of each two links to the same node. Called regularly. */
	evict(now: number): void {
		this.#duplicates.resolve(now);
		for (const link of this.values())
			if (link.isSilent(now, this.#options.timing.staleAfterMs)) this.hangUp(now, link, link.peer === null ? "silent" : "stale");
	}

	/** Closes a link. Messages that still arrive on it are not read. */
	hangUp(now: number, link: PeerLink | undefined, reason: string): void {
		if (link?.isOpen !== true) return;
		this.#emit({ type: "close-link", link: link.opened.link, reason });
		this.closed(now, link, reason);
	}

	closed(now: number, link: PeerLink | undefined, reason: string): void {
		if (link === undefined) return;
		const { link: number, address } = link.opened;
		this.delete(number);
		link.isOpen = false;
		if (link.redialAddress !== null) {
			const isMissed = this.#lost(now, link.redialAddress);
			// A host that accepts the connection and sends no valid message counts as absent.
			if (isMissed && link.peer === null && !OWN_REASONS.has(reason)) this.#emit(event("peer-missed", { address, reason }));
		}
		if (link.peer === null) return;
		this.#emit({ type: "unlinked", link: number });
		this.#emit(event("link-closed", { peer: link.peer, reason, faults: link.faults }));
		if (!this.#duplicates.closed(link)) this.#toBase(now, { type: "unlinked", peer: link.peer });
	}
}

/** Guessed addresses of a node: in the base protocol its id is its port. On this machine it may listen on IPv4 or IPv6. */
function guessedAddresses({ opened: { host, loopback } }: PeerLink, id: number): string[] {
	if (id < 1 || id > LARGEST_PORT) return [];
	const hosts = loopback && host !== LOOPBACK ? [host, LOOPBACK] : [host];
	return hosts.map((each) => formatAddress({ host: each, port: id }));
}

const LARGEST_PORT = 65_535;

/** Reasons for closing a link that have nothing to do with the other end. */
const OWN_REASONS: ReadonlySet<string> = new Set(["slept", "reset", "own id"]);

/** The ids of the configured peers on this machine, which are their ports unless they say otherwise. */
export function peersAssumedAlive({ id, peers }: Pick<NodeOptions, "id" | "peers">): number[] {
	const known = peers.flatMap((text) => parseAddress(text) ?? []);
	return known.filter(({ host, port }) => port !== id && isLoopback(host)).map(({ port }) => port);
}
