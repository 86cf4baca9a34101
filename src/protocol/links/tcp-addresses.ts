// Keeps the TCP addresses of other nodes, and decides when to dial each. address-book.ts adds addresses and reports how
// each dial and link (connection) went.
//
// An address is "configured" if it comes from --peers, and "learned" if it came from a peer, a guess or an earlier run.
// It is "spare" while it is not needed, and "lost" after its link ended or a dial failed. The rules are:
// - A configured address is dialled whenever it has no link.
// - While the node has too few links, it dials spare and recently lost addresses, and tries each peer from an earlier
//   run once.
// - A redial waits for a random time that grows with the peer's absence, from 1 s to 30 s. It grows faster after a
//   duplicate id, an answer from something other than a node, or several links in a row that broke at once.
// - Even with enough links, address-book.ts slowly retries ("probes") all lost addresses until they expire.
// - A peer that has no room for another link is left alone for 10 to 20 minutes, unless this node has too few peers.
// - A new node replaces a few of its links with random ones ("rotation"). The first nodes that it learns of are its
//   neighbours' neighbours, among which messages would not spread far.
// - When a new link exceeds the target number, the oldest link to a learned address is dropped.
// - While all configured peers are connected, links to learned addresses beyond the target are dropped.
import { isLoopback, isName, nearer, parseAddress, type Reach } from "../../common/address.ts";
import type { StoredPeer } from "../events.ts";
import { MAX_REDIAL_DELAY_MS, PROBATION_MS } from "../limits.ts";
import { AddressHistory } from "./address-history.ts";

export const MAX_LEARNED_ADDRESSES = 256;
/**
 * Limits the dials to learned addresses at which no node has ever answered, so that peers cannot misuse this node as a
 * port scanner.
 */
export const MAX_UNPROVEN_DIALS_PER_MINUTE = 20;
/**
 * Sets the upper limit of the random delay before a redial: `fractionOfAbsence` of the time that the peer has been
 * absent, clamped between `minMs` and `maxMs`.
 */
export const REDIAL_CAP = { fractionOfAbsence: 1 / 8, minMs: 1_000, maxMs: MAX_REDIAL_DELAY_MS };
/**
 * When a link that lasted this long closes, the peer's absence is counted from 0 again. A shorter link does not reset
 * the backoff.
 */
export const STABLE_LINK_MS = 15_000;
/**
 * The minimum redial delay, by the number of links in a row that were not stable. Copies of one node displace each
 * other's links, so each link lasts as long as the other copy waits: the delay must stay below STABLE_LINK_MS.
 */
const UNSTABLE_PAUSES_MS = [0, 0, 0, 0, 8_000, 10_000];
/** A link that breaks this soon counts twice. A longer one may have been ended by a person, as with Reset. */
const INSTANT_BREAK_MS = 2_000;
/** A peer counts as recently lost for this long, which is enough to restart a computer. */
export const RECENT_MS = 600_000;
/**
 * The minimum wait before redialling a peer that had no room for this node. The actual wait is random, up to twice as
 * long, and applies only while this node has enough peers.
 */
export const FULL_PAUSE_MS = 600_000;
/** A learned address at which another program has answered is left alone for this long. */
export const NOT_A_NODE_PAUSE_MS = 600_000;
/** The first redial delay after a failure that only a person can fix, such as a duplicate id. It then doubles. */
const MISCONFIGURED_PAUSE_MS = 2_500;
/**
 * The delay before redialling a node that has this node's id. The base protocol forbids a prompt redial, but the user
 * may correct the id.
 */
const OWN_ID_PAUSE_MS = 20_000;
/**
 * A new node replaces its oldest link to a learned address with a random one ("rotation") after each of these pauses.
 * It stops after five, so that the topology settles.
 */
const ROTATION_PAUSES_MS = [0, 2_000, 4_000, 8_000, 16_000];
/** How long after its first link rotation (see ROTATION_PAUSES_MS) a node may still perform the remaining ones. */
const ROTATION_PERIOD_MS = 45_000;
/**
 * When a lost peer reconnects, another link is closed to make room only if the node has at least this many links to
 * learned addresses. With fewer, closing one could partition the network.
 */
const MIN_LINKS_TO_DROP_ONE = 4;

type State =
	/** The address is not needed at present. */
	| "spare"
	/** Like "spare", but this node has closed the link on purpose, and does not want it back. */
	| "dropped"
	/** The first dial is under way. It counts towards the target number of links. */
	| "dialling"
	/**
	 * A lost peer is being redialled. This does not count towards the target number of links, so other addresses are
	 * dialled too.
	 */
	| "redialling"
	/** A node has answered the dial. */
	| "linked"
	/** The peer is connected by another link, normally one that it dialled itself. */
	| "inbound"
	/** The link has ended or the dial has failed, so the peer may be in another partition. */
	| "lost"
	/** The peer has no free slot for this node. */
	| "full";

/** The best evidence that a node is at an address. */
type Contact =
	/** The address was configured, guessed or named by a peer, and its node was never connected. */
	| "none"
	/** The peer has been connected, but not by dialling this address. */
	| "indirect"
	/**
	 * A node has answered at this address, but either that was before a restart, or the node has since answered at
	 * another address.
	 */
	| "outdated"
	/** A node has answered a dial here, and `id` is what it sent. */
	| "answered";

/** When the address list is full, addresses with the lowest rank are evicted first. */
const CONTACT_RANK: Readonly<Record<Contact, number>> = { none: 0, indirect: 1, outdated: 2, answered: 2 };

/**
 * An address's details, as supplied by a peer or guessed. `wasLinked` says whether its node is connected to this one.
 */
type Learned = Pick<Entry, "id" | "learnedFrom"> & { readonly wasLinked: boolean };

class Entry {
	readonly address: string;
	readonly kind: "configured" | "learned";
	/** The id of the node that has answered here, or is said to be here. */
	id: number | null = null;
	/**
	 * The most local origin among the peers that supplied this address: loopback, private network or internet. If the
	 * address is a host name, it must not resolve to anything more local than that.
	 */
	learnedFrom: Reach = "public";
	contact: Contact = "none";
	state: State = "spare";
	/** The address is not dialled before this time. */
	dueAt: number;
	absentSince: number;
	dialledAt = -Infinity;
	/** How many links in a row to this node, at any of its addresses, broke within STABLE_LINK_MS. */
	unstableLinks = 0;
	readonly history = new AddressHistory();

	constructor(now: number, address: string, kind: Entry["kind"]) {
		this.address = address;
		this.kind = kind;
		this.dueAt = now;
		this.absentSince = now;
	}

	/** Whether a dial to this address is under way or has led to a link that is still open. */
	get isInUse(): boolean {
		return this.state === "dialling" || this.state === "redialling" || this.state === "linked";
	}

	get isUnproven(): boolean {
		return this.contact === "none" || this.contact === "indirect";
	}
}

export class TcpAddresses {
	readonly entries = new Map<string, Entry>();
	/** When takeDue() must be called next. It is cached because it is read after every message. */
	nextDueAt = Infinity;
	readonly #random: () => number;
	/** The target number of links, from the latest call of takeDue(). */
	#wantedLinks = Infinity;
	/** The times of the latest dials to addresses at which no node has ever answered, oldest first. */
	#unprovenDials: readonly number[] = [];
	/** The times at which this node has rotated a link (see ROTATION_PAUSES_MS). */
	#rotations: number[] = [];

	constructor(random: () => number) {
		this.#random = random;
	}

	// Adding and removing addresses

	addConfigured(now: number, address: string): void {
		if (!this.entries.has(address)) this.entries.set(address, new Entry(now, address, "configured"));
		this.#wakeAt(now);
	}

	/**
	 * Adds an address from an earlier run. A host name may point elsewhere since it was stored, so it must not resolve to
	 * this machine.
	 */
	addRestored(now: number, { address, id, isLost, contact }: StoredPeer, absentMs = 0): void {
		if (this.entries.size >= MAX_LEARNED_ADDRESSES) return;

		this.addLearned(now, address, { id, wasLinked: false, learnedFrom: "private" });
		const entry = this.entries.get(address)!;
		entry.contact = contact ?? "outdated";
		if (entry.kind === "configured") return;

		entry.absentSince = now - absentMs;
		if (isLost === true) entry.state = "lost";
	}

	/** Adds an address that a peer supplied or that was guessed. */
	addLearned(now: number, address: string, { id, learnedFrom, wasLinked }: Learned): void {
		if (!this.entries.has(address)) {
			if (!this.#makeRoom()) return;
			this.entries.set(address, new Entry(now, address, "learned"));
		}

		const entry = this.entries.get(address)!;
		entry.learnedFrom = nearer(entry.learnedFrom, learnedFrom);
		if (wasLinked && entry.contact === "none") entry.contact = "indirect";

		// For a configured address, accept an id from gossip only if it equals the port (a node's default id). A wrong id
		// could make the address look connected, so that it would not be dialled.
		const isCredible =
			entry.kind === "learned" || (address.endsWith(`:${id}`) && entry.history.failure?.cause !== "duplicate-id");
		if (isCredible && entry.contact !== "answered") entry.id = id;
		if (entry.isInUse || entry.kind === "configured") return;

		if (wasLinked) entry.state = "inbound";
		else if (entry.state === "lost" && entry.contact === "none") entry.state = "spare";
		entry.dueAt = Math.min(entry.dueAt, Math.max(now, entry.dialledAt + REDIAL_CAP.maxMs));
		this.#wakeAt(Math.max(now, entry.dueAt));
	}

	/**
	 * If the address list is full, removes the address least likely to lead to a node (CONTACT_RANK). Ties go to the one
	 * whose node has been absent longest. Returns false if all addresses are in use.
	 */
	#makeRoom(): boolean {
		const learned = this.#where(({ kind }) => kind === "learned");
		if (learned.length < MAX_LEARNED_ADDRESSES) return true;
		const [leastUseful] = learned
			.filter(({ isInUse }) => !isInUse)
			.sort((a, b) => CONTACT_RANK[a.contact] - CONTACT_RANK[b.contact] || a.absentSince - b.absentSince);
		return leastUseful !== undefined && this.entries.delete(leastUseful.address);
	}

	/**
	 * Removes a node's other learned addresses (mostly guesses) once it has advertised one. Keeps those that are in use
	 * or have answered in this run.
	 */
	dropGuesses(id: number, advertised: string): void {
		for (const entry of this.#where((other) => other.id === id && other.kind === "learned")) {
			if (entry.address !== advertised && entry.contact !== "answered" && !entry.isInUse) {
				this.entries.delete(entry.address);
			}
		}
	}

	/**
	 * Removes all addresses except configured ones that are being dialled, because the results of those dials are still
	 * to come.
	 */
	clear(): void {
		for (const { address, kind, isInUse } of this.entries.values()) {
			if (kind === "learned" || !isInUse) this.entries.delete(address);
		}
		this.#rotations = [];
	}

	/**
	 * Returns the addresses to remember across a restart, sorted by CONTACT_RANK and then most recently seen first. Nodes
	 * known only from gossip are included, in case this node's only peer disappears. Addresses without a known id are
	 * omitted, as are host names from internet peers, which may soon point elsewhere.
	 */
	toStore(): StoredPeer[] {
		const isDoubtfulName = ({ kind, learnedFrom, address }: Entry): boolean =>
			kind === "learned" && learnedFrom === "public" && isName(parseAddress(address)?.host ?? "");
		const lastSeenAt = ({ state, absentSince }: Entry): number =>
			state === "linked" || state === "inbound" ? Number.MAX_VALUE : absentSince;
		return this.#where((entry) => entry.id !== null && !isDoubtfulName(entry))
			.sort((a, b) => CONTACT_RANK[b.contact] - CONTACT_RANK[a.contact] || lastSeenAt(b) - lastSeenAt(a))
			.map(({ address, id, state, contact }) => ({
				address,
				id: id!,
				// Store connected peers as lost too, because a restart ends all links.
				...(["linked", "inbound", "lost", "redialling"].includes(state) && { isLost: true }),
				...((contact === "none" || contact === "indirect") && { contact }),
			}));
	}

	// Choosing what to dial

	/**
	 * Returns the addresses to dial now, and marks them as being dialled. Those that are due but not chosen are
	 * reconsidered at retryAt.
	 */
	takeDue(
		now: number,
		retryAt: number,
		wantedLinks: number,
		isLinked: (id: number | null, address: string) => boolean,
		hasEnoughPeers = false,
	): string[] {
		this.#wantedLinks = wantedLinks;
		const candidates: Entry[] = [];
		for (const entry of this.entries.values()) {
			if (entry.state === "full" && !hasEnoughPeers) {
				entry.state = "lost";
				entry.dueAt = now + this.#redialDelayMs(now, entry);
			}

			if (entry.isInUse || now < entry.dueAt) continue;
			if (entry.state === "full") entry.state = "spare";

			// After a while, forget the id recorded for a configured address unless the node there confirmed it. An id
			// learned from other peers may be false.
			const isIdDoubtful = entry.kind === "configured" && entry.contact !== "answered";
			if (isIdDoubtful && now - entry.dialledAt >= RECENT_MS) entry.id = null;

			if (isLinked(entry.id, entry.address)) {
				entry.absentSince = now;
				if (entry.state === "lost" || entry.kind === "configured") entry.state = "inbound";
				continue;
			}

			if (entry.state === "inbound") entry.state = "lost";
			const isUntried = entry.history.isRemembered && entry.contact !== "none" && entry.dialledAt === -Infinity;
			if (entry.kind === "configured" || entry.state !== "lost" || isUntried || isRecentPeer(now, entry)) {
				candidates.push(entry);
			}
		}

		const addresses = this.#choose(now, candidates);

		this.nextDueAt = Infinity;
		for (const { isInUse, state, dueAt } of this.entries.values()) {
			if (!isInUse) this.#wakeAt(dueAt <= now || state === "full" ? retryAt : dueAt);
		}

		return addresses;
	}

	/**
	 * Chooses the addresses to dial: all configured candidates, then learned ones until there are enough links, least
	 * recently dialled first. If nothing else is needed, it may pick a random address to replace an old link.
	 */
	#choose(now: number, candidates: readonly Entry[]): string[] {
		const addresses: string[] = [];
		const missingLinks = this.#missingLinks;
		const { configured = [], learned = [] } = Object.groupBy(candidates, ({ kind }) => kind);
		for (const { address } of configured) {
			if (this.take(now, address)) addresses.push(address);
		}
		for (const { address } of missingLinks > 0 ? learned.toSorted(byLastDial) : []) {
			if (addresses.length < missingLinks && this.take(now, address)) addresses.push(address);
		}

		if (missingLinks !== 0 || addresses.length > 0 || !this.#isRotationDue(now)) return addresses;
		const spares = learned.filter(({ state }) => state !== "lost");
		if (spares.length === 0) return [];

		this.#rotations.push(now);
		const { address } = spares[Math.floor(this.#random() * spares.length)]!;
		return this.take(now, address) ? [address] : [];
	}

	get #missingLinks(): number {
		return this.#wantedLinks - this.#where(({ state }) => state === "dialling" || state === "linked").length;
	}

	#isRotationDue(now: number): boolean {
		const rotations = this.#rotations;
		const [first = now] = rotations;
		const dueAt = (rotations.at(-1) ?? now) + (ROTATION_PAUSES_MS[rotations.length] ?? Infinity);
		if (now < dueAt || now > first + ROTATION_PERIOD_MS) return false;
		return this.#learnedLinks.length > 0;
	}

	/** The learned addresses with an open link, oldest first. */
	get #learnedLinks(): Entry[] {
		return this.#where(({ kind, state }) => kind === "learned" && state === "linked").sort(byLastDial);
	}

	/**
	 * Marks an address as being dialled, or returns false if it has to wait. A node is dialled at only one of its
	 * addresses at a time, except that a configured address never waits for a learned one.
	 */
	take(now: number, address: string): boolean {
		const entry = this.entries.get(address)!;
		const isLearned = entry.kind === "learned";
		const isRateLimited = isLearned && entry.isUnproven;
		if (isRateLimited && !this.#mayDialUnproven(now)) return false;

		const holdsUp = ({ isInUse, id, kind }: Entry): boolean =>
			isInUse && id === entry.id && (isLearned || kind === "configured");
		if (entry.id !== null && [...this.entries.values()].some(holdsUp)) return false;

		if (isRateLimited) this.#unprovenDials = [...this.#unprovenDials, now].slice(-MAX_UNPROVEN_DIALS_PER_MINUTE);
		entry.state = entry.state === "lost" ? "redialling" : "dialling";
		entry.dialledAt = now;
		return true;
	}

	/**
	 * Enforces MAX_UNPROVEN_DIALS_PER_MINUTE with a sliding window. A token bucket would allow twice as many dials in the
	 * first minute.
	 */
	#mayDialUnproven(now: number): boolean {
		return this.#unprovenDials.length < MAX_UNPROVEN_DIALS_PER_MINUTE || now - this.#unprovenDials[0]! >= 60_000;
	}

	/** The learned addresses of lost peers whose redial delay has passed. Call this after takeDue(). */
	lost(now: number): Entry[] {
		return this.#where(({ kind, state, dueAt }) => kind === "learned" && state === "lost" && dueAt <= now);
	}

	/** The configured addresses, without this node's own. */
	get #configured(): Entry[] {
		return this.#where(({ kind, history }) => kind === "configured" && history.failure?.cause !== "self");
	}

	/** Whether there are configured peers, and none of them has failed. */
	get hasAllConfigured(): boolean {
		const configured = this.#configured;
		return configured.length > 0 && configured.every(({ state }) => !["lost", "redialling", "full"].includes(state));
	}

	/**
	 * Returns the learned addresses whose links should be closed to get down to `target` links, oldest first. Returns
	 * none while a configured peer is disconnected, because any of these links may be holding the network together.
	 */
	surplus(now: number, target: number): string[] {
		const count = this.#where(({ state }) => state === "linked").length - target;
		if (count <= 0) return [];

		const configured = this.#configured;
		const isConnected = ({ state, dialledAt }: Entry): boolean =>
			(state === "linked" || state === "inbound") && now - dialledAt >= PROBATION_MS;
		if (configured.length === 0 || !configured.every(isConnected)) return [];

		return this.#learnedLinks.slice(0, count).map(({ address }) => address);
	}

	get hasLostAny(): boolean {
		return [...this.entries.values()].some(({ state }) => state === "lost" || state === "redialling");
	}

	/**
	 * Whether this address is being dialled only to check on a disconnected peer, while this node already has enough
	 * links.
	 */
	isExtraDial(address: string): boolean {
		const entry = this.entries.get(address);
		return entry?.kind === "learned" && entry.state === "redialling" && this.#missingLinks <= 0;
	}

	/** Whether the last link to the given peer was closed because either end had too many links. */
	hasPartedFrom(id: number): boolean {
		return [...this.entries.values()].some((entry) => entry.id === id && ["dropped", "full"].includes(entry.state));
	}

	// The results of dials

	/**
	 * Marks a dialled address as linked once its node has sent its id. If there are too many links now, returns the
	 * address whose link must be closed.
	 */
	onAnswered(address: string, id: number): string | null {
		const entry = this.entries.get(address);
		if (entry === undefined) return null;

		const wasLost = entry.state === "redialling";
		const others = this.#learnedLinks;
		this.#onReached(entry, id);
		entry.contact = "answered";
		entry.state = "linked";

		const isTooMany = this.#where(({ state }) => state === "linked").length > this.#wantedLinks;
		if (!isTooMany || entry.kind === "configured") return null;
		if (wasLost && others.length + 1 < MIN_LINKS_TO_DROP_ONE) return null;
		return others[0]?.address ?? null;
	}

	/** Records that the node at a dialled address has answered that no link is needed. Call this before onLost(). */
	onRedundant(address: string, id: number): void {
		const entry = this.entries.get(address);
		if (entry === undefined) return;
		this.#onReached(entry, id);
		this.#setStateOfNode(entry, "spare");
	}

	/**
	 * Records which node answered at an address. Addresses known only from gossip are retried just as a fallback for
	 * reaching their part of the network, so once one of them answers a retry, the others are no longer retried.
	 */
	#onReached(entry: Entry, id: number): void {
		this.#setId(entry, id);
		if (entry.state !== "redialling" || entry.contact !== "none" || entry.kind === "configured") return;
		for (const other of this.lost(Infinity)) {
			if (other.contact === "none") other.state = "spare";
		}
	}

	/**
	 * Records that the node at a dialled address has sent an id that another link holds. The address is not dialled again
	 * while that link is open.
	 */
	onIdTaken(address: string, id: number): void {
		const entry = this.entries.get(address);
		if (entry !== undefined) this.#setId(entry, id);
	}

	/**
	 * Records the id that answered at an address. Unconnected configured addresses with the same id are marked as
	 * outdated, since they may lead to a different node by now, as when two machines swap addresses.
	 */
	#setId(entry: Entry, id: number): void {
		for (const other of this.#where((each) => each.id === id && each.kind === "configured")) {
			if (other.contact === "answered" && other.state !== "linked") other.contact = "outdated";
		}
		entry.id = id;
	}

	/** Records that this node is closing the link on purpose. Call this before onLost(). */
	onDropped(address: string): void {
		const entry = this.entries.get(address);
		if (entry?.kind === "learned") this.#setStateOfNode(entry, "dropped");
	}

	/**
	 * Sets the state of an address, and of the same node's other unused learned addresses. Otherwise those would still be
	 * redialled as lost.
	 */
	#setStateOfNode(entry: Entry, state: "spare" | "dropped"): void {
		const others = this.#where(({ id, kind, isInUse }) => id === entry.id && kind === "learned" && !isInUse);
		for (const each of [entry, ...others]) each.state = state;
	}

	/** A dial has failed or a link has closed: schedules the redial, according to the failure in its history. */
	onLost(now: number, address: string): void {
		const entry = this.entries.get(address);
		if (entry === undefined) return;

		const cause = entry.history.failure?.cause;
		const isFull = cause === "full";
		const wasStable = cause !== "unresolved" && now - entry.dialledAt >= STABLE_LINK_MS;
		if (!isFull && wasStable) entry.absentSince = now;

		// A link within this machine ends because its user resets or stops a node, which a script may do many times.
		const isLocal = isLoopback(parseAddress(address)?.host ?? "");
		const hasBroken = entry.state === "linked" && cause === "unknown" && !wasStable && !isLocal;
		const weight = now - entry.dialledAt < INSTANT_BREAK_MS ? 2 : 1;
		entry.unstableLinks = hasBroken ? entry.unstableLinks + weight : 0;

		// Forget the duplicate id, or a link to the other node with that id would make this address seem connected.
		if (cause === "duplicate-id" && entry.kind === "configured") entry.id = null;
		if (entry.isInUse) entry.state = isFull ? "full" : "lost";
		entry.dueAt = now + (isFull ? (1 + this.#random()) * FULL_PAUSE_MS : this.#redialDelayMs(now, entry));

		for (const other of this.#where(({ id }) => id === entry.id)) {
			other.unstableLinks = entry.unstableLinks;
			// The node's learned addresses wait too, or they would be dialled instead.
			if (hasBroken && other.kind === "learned") other.dueAt = Math.max(other.dueAt, entry.dueAt);
		}
		this.#wakeAt(isFull ? now : entry.dueAt);
	}

	/**
	 * Returns the delay before an address may be redialled (see REDIAL_CAP). A long-absent peer may wait longer, because
	 * address-book.ts retries such peers one at a time.
	 */
	#redialDelayMs(now: number, entry: Entry): number {
		const { fractionOfAbsence, minMs, maxMs } = REDIAL_CAP;
		const cause = entry.history.failure?.cause;
		if (entry.kind === "learned" && cause === "not-a-node") return NOT_A_NODE_PAUSE_MS;
		if (entry.kind === "learned" && !isRecentPeer(now, entry)) {
			// Retry sooner if the failure suggests a network partition. A stopped node dials its peers when it restarts, but
			// nothing announces the end of a partition.
			const mayBePartitioned = entry.contact !== "none" && (cause === "timeout" || cause === "unreachable");
			return mayBePartitioned ? minMs : maxMs;
		}

		if (cause === "not-a-node" || cause === "duplicate-id") {
			return Math.min(Math.max(now - entry.absentSince, MISCONFIGURED_PAUSE_MS), maxMs);
		}

		const capMs = Math.min(Math.max((now - entry.absentSince) * fractionOfAbsence, minMs), maxMs);
		const pauseMs = UNSTABLE_PAUSES_MS[Math.min(entry.unstableLinks, UNSTABLE_PAUSES_MS.length - 1)]!;
		return Math.max(this.#random() * capMs, pauseMs);
	}

	/**
	 * Handles an address that answered with this node's own id. A learned address is removed, and a configured one is
	 * retried later: much later if it leads to this node itself. For a host name that delay starts short and doubles,
	 * since the name may resolve differently next time, as with a load balancer.
	 */
	onOwnIdMet(now: number, address: string): void {
		const entry = this.entries.get(address);
		if (entry?.kind !== "configured") {
			this.entries.delete(address);
			return;
		}

		if (entry.history.failure?.cause === "duplicate-id") {
			entry.dueAt = now + OWN_ID_PAUSE_MS;
			return;
		}

		const { host } = parseAddress(address)!;
		const doubledMs = Math.min(Math.max(now - entry.absentSince, REDIAL_CAP.minMs), RECENT_MS);
		entry.state = "spare";
		entry.dueAt = now + (isName(host) && host !== "localhost" ? doubledMs : RECENT_MS);
		this.#wakeAt(entry.dueAt);
	}

	#where(predicate: (entry: Entry) => boolean): Entry[] {
		return [...this.entries.values()].filter(predicate);
	}

	#wakeAt(time: number): void {
		this.nextDueAt = Math.min(this.nextDueAt, time);
	}
}

function isRecentPeer(now: number, { contact, absentSince }: Entry): boolean {
	return contact !== "none" && now - absentSince < RECENT_MS;
}

export function byLastDial(a: Pick<Entry, "dialledAt">, b: Pick<Entry, "dialledAt">): number {
	return a.dialledAt === b.dialledAt ? 0 : a.dialledAt - b.dialledAt;
}
