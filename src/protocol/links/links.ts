// The links (connections) of a node, by link number. node.ts passes it the events of the network, and each received message before anything else sees it.
// The life of a link: it opens, and the dialler sends a PING. The first valid message binds the link to the sender's id, and later messages must carry the
// same id. The peer may prove its key (key-proof.ts). The link is closed if it stays silent, collects too many penalty points (penalty-scores.ts), or is a
// second link to the same node (duplicate-links.ts). This class also feeds address-book.ts, and dials the addresses that it chooses.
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
	/** The ports of configured peers on this machine that have not answered yet. Until then the peer list has them under their ports, not their real ids. */
	#assumedAlive = new Set<number>();
	readonly #toBase: LinksDependencies["toBase"];
	readonly #emit: LinksDependencies["emit"];

	constructor(options: NodeOptions, dependencies: LinksDependencies) {
		super();
		const { id, key } = options;
		const { base, keys, toBase, emit, challenge, sign } = dependencies;
		this.#options = options;
		this.#prover = { self: key === null ? null : { id, key }, challenge, sign };
		this.#base = base;
		this.#keys = keys;
		this.#toBase = toBase;
		this.#emit = emit;
		this.addressBook = new AddressBook(options, dependencies);
		this.#duplicates = new DuplicateLinks(options.id, (now, link, reason) => this.close(now, link, reason));
	}

	/** The link on which this node sends messages to the node with this id. */
	to(id: number): PeerLink | undefined {
		return this.#duplicates.active.get(id);
	}

	start(now: number, restoredPeers: RestoredNode["peers"]): void {
		const { peers } = this.#options;
		this.#emit(event("started", { peers: peers.join(" ") }));
		this.#assumedAlive = new Set(peersAssumedAlive(this.#options));
		for (const address of peers.flatMap((text) => parseAddress(text) ?? [])) this.addressBook.addConfigured(now, formatAddress(address));
		for (const { address, id } of restoredPeers) this.addressBook.addRestored(now, address, id);
		this.dialDue(now);
	}

	reset(now: number): void {
		for (const link of this.values()) this.close(now, link, "reset");
		this.addressBook.clear();
	}

	/** Reports a protocol violation ("fault") and adds its penalty points. Too many points close the link, and ban the host if it is the offender. */
	penalise(now: number, link: PeerLink | undefined, fault: Fault): void {
		if (link?.isOpen !== true) return;
		const { address, direction, host, swarmKey } = link.opened;
		this.#emit({ type: "fault", link: link.opened.link, peer: link.peer, fault });
		// This node dialled something that is not a node, such as a web server. The host is not penalised for that.
		if (link.peer === null && direction === "dialled" && swarmKey === undefined)
			return this.close(now, link, fault.hint === undefined ? "no node there" : `no node there: ${fault.hint}`);
		if (link.faults++ === 0) this.#emit(event("first-fault", { peer: link.peer, address, ...fault }));
		const offender = this.#offenderFor(link);
		if (!this.#penalties.add(now, offender, fault.code)) return;
		this.close(now, link, "too many faults");
		if (offender !== host) return;
		this.#emit({ type: "ban", host, forMs: BAN_MS });
		this.#emit(event("banned", { host, minutes: BAN_MS / 60_000 }));
	}

	/**
	 * Penalty points normally go to the host. They go to the node if many nodes share the host (this machine, or a relay). They go only to the link if its peer
	 * is unknown, or if a peer supplied the dialled address, since that peer could otherwise get an innocent host banned.
	 */
	#offenderFor({ peer, opened }: PeerLink): string {
		const isLearned = opened.direction === "dialled" && this.addressBook.learnedFrom(opened.address) !== null;
		if (peer === null || isLearned) return `link ${opened.link}`;
		return opened.loopback || opened.isRelayed === true ? `node ${peer}` : opened.host;
	}

	// Received messages

	/** Binds a new link to the message's sender, and marks the link as alive. Returns false if the message must be ignored because of who sent it. */
	acceptSender(now: number, link: PeerLink, received: Exclude<Received, { readonly kind: "fault" }>): boolean {
		const message = received.kind === "message" ? received.message : null;
		const forwarder = received.kind === "message" ? received.message.msg_forwarder : received.forwarder;
		if (link.peer === null && !this.#onFirstMessage(now, link, forwarder, message)) return false;
		if (forwarder !== link.peer) {
			this.penalise(now, link, { code: "wrong-forwarder", forwarder });
			return false;
		}
		link.markSeen(now);
		this.#duplicates.onMessage(now, link);
		// Only nodes in the shared search send HAVE, and they have keys. Waiting for it means that a peer of the base protocol is never asked for a key.
		if (message?.msg_type === "HAVE") this.#sendIdentity(link, link.keyProof.request());
		// The transport prefers to keep fast links.
		if (message?.msg_type === "PONG" && link.onPong(now))
			this.#emit({ type: "credit", link: link.opened.link, credit: { kind: "answers", afterMs: link.roundTripMs } });
		return true;
	}

	/** Counts a message against the link's rate limit for its type. An excess is dropped without a penalty, because the peer may only be forwarding it. */
	withinRate(now: number, link: PeerLink, msg_type: MessageType): boolean {
		const { rate } = KINDS[msg_type];
		const isAllowed = rate === null || link.takeToken(now, msg_type, rate);
		if (!isAllowed) this.#emit({ type: "dropped", link: link.opened.link, msg_type });
		return isAllowed;
	}

	/** Binds the link to the sender of its first message. Returns false if that is not possible. */
	#onFirstMessage(now: number, link: PeerLink, id: number, message: AnyMessage | null): boolean {
		const { requiredId } = link.keyProof;
		if (requiredId !== null && id !== requiredId) {
			// The id does not belong to the key that the DHT connection has proved.
			this.penalise(now, link, { code: "wrong-forwarder", forwarder: id });
			this.close(now, link, "not its id");
			return false;
		}
		if (id === this.#options.id) {
			this.#onOwnId(now, link);
			return false;
		}
		if (this.#duplicates.isIdTaken(id, link)) {
			// Another open link has proved this id, so this link stays unbound, and only KEY and PROOF are handled, until it proves the same key.
			this.#sendIdentity(link, link.keyProof.request());
			// This link may time out, with each end waiting for the other's proof. Recording the id prevents redials while the other link is open.
			if (link.opened.direction === "dialled")
				this.addressBook.addLearned(now, link.opened.address, { id, wasLinked: false, learnedFrom: "public" });
			if (message?.msg_type === "KEY" || message?.msg_type === "PROOF") this.onIdentityMessage(now, link, message);
			return false;
		}
		return this.#bind(now, link, id);
	}

	/** Either this node has dialled itself, or another node has the same id. The accepting end sends a PONG, so that the dialling end notices too. */
	#onOwnId(now: number, link: PeerLink): void {
		const { address, direction } = link.opened;
		if (direction === "accepted") this.#send(link, this.#base.createMessage("PONG", null));
		this.#emit(event("own-id-met", { address, direction }));
		this.close(now, link, "own id");
		if (direction === "dialled") this.addressBook.giveUp(now, address);
	}

	/** Assigns the link to the node with this id, and updates the peer list and the address book. Returns false if the peer list is full. */
	#bind(now: number, link: PeerLink, id: number): boolean {
		if (!this.#base.peers.hasRoomFor(id, true)) {
			this.close(now, link, "no room");
			return false;
		}
		const { address, direction, swarmKey } = link.opened;
		link.peer = id;
		this.#toBase(now, { type: "connected", peer: id });
		if (link.provedKey !== null) this.#keys.peerKeys.set(id, link.provedKey);
		this.#assumedAlive.delete(id);
		// If the peer was listed under its port but has another id, remove the placeholder.
		const port = direction === "dialled" ? (parseAddress(address)?.port ?? id) : id;
		if (this.#assumedAlive.delete(port)) this.#base.peers.delete(port);
		link.markSeen(now);
		this.#emit({ type: "trust", link: link.opened.link });
		this.#updateAddressBook(now, link, id);
		const overDht = swarmKey === undefined ? {} : { way: link.path, key: swarmKey };
		this.#emit(event("link-opened", { peer: id, address, direction, ...overDht }));
		const earlier = this.to(id);
		this.#duplicates.add(now, link);
		if (swarmKey !== undefined) this.#duplicates.onKeyProved(link);
		// A second link claims the same id. Find out whether the earlier link still works.
		if (link.isContender && earlier !== undefined) this.#ping(now, earlier);
		return true;
	}

	/** Records where a newly bound peer can be reached. If the address book chose this link to replace another, closes that one. */
	#updateAddressBook(now: number, link: PeerLink, id: number): void {
		const address = link.redialAddress;
		if (address === null) {
			// An inbound TCP link. Guess where the peer listens, so that this node can dial it if it restarts without its data.
			const learned = { id, wasLinked: true, learnedFrom: reachOf(link.opened.host) };
			for (const guess of guessedAddresses(link, id)) this.addressBook.addLearned(now, guess, learned);
			return;
		}
		const isTcp = link.path === "tcp";
		const replaced = isTcp ? this.addressBook.onAnswered(address, id) : this.addressBook.linkedInDht(now, address);
		if (replaced === null) return;
		for (const other of this.values())
			if (other.redialAddress === replaced) this.close(now, other, isTcp ? "moved on" : "exchanged for another");
	}

	// Keys

	/** Handles a KEY or PROOF, the two messages by which a peer proves its key. */
	onIdentityMessage(now: number, link: PeerLink, message: IdentityMessage): void {
		if (!this.withinRate(now, link, message.msg_type)) return;
		if (message.msg_type === "KEY")
			return this.#sendIdentity(link, link.keyProof.onKey(message, this.#duplicates.isIdTaken(message.msg_forwarder, link)));
		const signature = link.keyProof.signatureToVerify(message);
		if (signature !== null) this.#keys.verify(link, signature);
	}

	/** The signature in the peer's PROOF is valid. */
	onKeyProved(now: number, link: PeerLink): void {
		const { keyProof } = link;
		const { key, id } = keyProof.claimed!;
		keyProof.provedKey = key;
		this.#emit(event("key-proved", { peer: id, key }));
		const isIdTaken = this.#duplicates.isIdTaken(id, link);
		if (!isIdTaken) this.#sendIdentity(link, keyProof.takeProof());
		if (link.peer !== null) {
			this.#duplicates.onKeyProved(link);
			this.#keys.peerKeys.set(link.peer, key);
		} else if (isIdTaken) this.close(now, link, "its id is taken");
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

	dialDue(now: number): void {
		for (const address of this.addressBook.due(now, this.#isLinked.bind(this)))
			this.#emit({ type: "dial", address, learnedFrom: this.addressBook.learnedFrom(address) });
	}

	/** A node of the DHT is linked only if it has proved its key, since others may claim its id. */
	#isLinked(id: number | null, address: string): boolean {
		const key = keyIn(address);
		if (key !== undefined) return [...this.values()].some(({ provedKey }) => provedKey === key);
		return id !== null && this.to(id) !== undefined;
	}

	onDialFailed(now: number, address: string, reason: string): void {
		this.#emit(event(this.#onLost(now, address) ? "peer-missed" : "dial-failed", { address, reason }));
	}

	/** Notifies the address book that a dial or link has ended, unless a second DHT link to the node is open. Returns whether a configured peer just went missing. */
	#onLost(now: number, address: string): boolean {
		const isLinked = keyIn(address) !== undefined && [...this.values()].some(({ redialAddress }) => redialAddress === address);
		return !isLinked && this.addressBook.lost(now, address);
	}

	/** Adds the address of a PRIME's originator to the address book. If the message has none and comes from this machine, the id is assumed to be the port. */
	learnAddress(now: number, link: PeerLink, message: Prime): void {
		const { msg_originator: id, msg_originator_addr: advertised } = message;
		const { swarmKey, host } = link.opened;
		// A DHT peer counts as being on the internet, wherever its packets come from.
		const learnedFrom = swarmKey === undefined ? reachOf(host) : "public";
		if (advertised === undefined && learnedFrom === "loopback")
			for (const guessed of guessedAddresses(link, id)) this.addressBook.addLearned(now, guessed, { id, wasLinked: false, learnedFrom });
		const parsed = advertised === undefined ? undefined : parseAddress(advertised);
		if (parsed === undefined || !mayName(learnedFrom, parsed.host)) return;
		const address = formatAddress(parsed);
		const isPeer = id === link.peer;
		if (isPeer) this.addressBook.dropGuesses(id, address);
		this.addressBook.addLearned(now, address, { id, wasLinked: isPeer, learnedFrom });
	}

	// Opening and closing

	/** The node that dialled sends the first message, a PING, unless its user has put it to sleep. */
	onOpened(now: number, opened: LinkOpened): void {
		const link = new PeerLink(now, opened, this.#prover);
		this.set(opened.link, link);
		if (opened.direction === "accepted") return;
		this.addressBook.onOpened(now, opened.address);
		if (this.#base.awake) this.#ping(now, link);
	}

	/** Closes silent links, and duplicate links whose time is up. Runs with the evict routine. */
	evict(now: number): void {
		this.#duplicates.closeExpired(now);
		for (const link of this.values())
			if (link.isSilent(now, this.#options.timing.staleAfterMs)) this.close(now, link, link.peer === null ? "silent" : "stale");
	}

	/** Closes a link. Messages that still arrive on it are not read. */
	close(now: number, link: PeerLink | undefined, reason: string): void {
		if (link?.isOpen !== true) return;
		this.#emit({ type: "close-link", link: link.opened.link, reason });
		this.onClosed(now, link, reason);
	}

	onClosed(now: number, link: PeerLink | undefined, reason: string): void {
		if (link === undefined) return;
		const { link: linkNumber, address } = link.opened;
		this.delete(linkNumber);
		link.isOpen = false;
		if (link.redialAddress !== null) {
			const isFirstFailure = this.#onLost(now, link.redialAddress);
			// A host that accepts the connection and sends no valid message counts as absent.
			if (isFirstFailure && link.peer === null && !LOCAL_CLOSE_REASONS.has(reason)) this.#emit(event("peer-missed", { address, reason }));
		}
		if (link.peer === null) return;
		this.#emit({ type: "unlinked", link: linkNumber });
		this.#emit(event("link-closed", { peer: link.peer, reason, faults: link.faults }));
		this.#duplicates.remove(link);
		if (this.to(link.peer) === undefined) this.#toBase(now, { type: "unlinked", peer: link.peer });
	}
}

/** Guessed addresses of a node: in the base protocol its id is its port. On this machine it may listen on IPv4 or IPv6. */
function guessedAddresses({ opened: { host, loopback } }: PeerLink, id: number): string[] {
	if (id < 1 || id > MAX_PORT) return [];
	const hosts = loopback && host !== LOOPBACK ? [host, LOOPBACK] : [host];
	return hosts.map((guess) => formatAddress({ host: guess, port: id }));
}

const MAX_PORT = 65_535;

/** Reasons for closing a link that have nothing to do with the other end. */
const LOCAL_CLOSE_REASONS: ReadonlySet<string> = new Set(["slept", "reset", "own id"]);

/** The ports of the configured peers on this machine, which are presumably also their ids. */
export function peersAssumedAlive({ id, peers }: Pick<NodeOptions, "id" | "peers">): number[] {
	const addresses = peers.flatMap((text) => parseAddress(text) ?? []);
	return addresses.filter(({ host, port }) => port !== id && isLoopback(host)).map(({ port }) => port);
}
