// Decides which addresses this node dials, and when. links.ts adds addresses and reports how each dial and link (connection) went; when nextDueAt has come, it
// asks which addresses to dial. There are three kinds of address:
// - Configured (--peers): redialled forever, with a randomised backoff.
// - Learned from peers: dialled until there are enough links, and given up for a while if no node answers.
// - Found in the distributed hash table, as dht:KEY. These have their own link limits. As in HyParView, a node keeps a few of them connected (the active view)
//   and remembers more as candidates (the passive view).
// To keep the network well mixed, a node that has enough links still replaces one with a random other from time to time ("rotation").
import { isName, nearer, parseAddress, type Reach } from "../../common/address.ts";
import type { NodeOptions } from "../events.ts";
import { DHT_LINKS, DIALLED_LINKS } from "../limits.ts";

export const MAX_LEARNED_ADDRESSES = 256;
/** Limits the dials to addresses at which no node has ever answered, so that peers cannot misuse this node as a port scanner. */
export const MAX_UNPROVEN_DIALS_PER_MINUTE = 20;
/** The delay before a redial is random, up to a cap: this fraction of the time that the peer has been absent, but between these two bounds. */
export const REDIAL_CAP = { fractionOfAbsence: 1 / 8, minMs: 1_000, maxMs: 30_000 };
/** A link that lasted this long resets the peer's absence. After a shorter link, the earlier absence continues to count. */
const STABLE_LINK_MS = 15_000;
/** A learned address at which no node was ever connected is given up after this many failures. */
export const MAX_FAILURES = 4;
/** Any other learned address is given up after this long an absence. An address that was given up is tried again after the same time. */
export const GIVE_UP_MS = 600_000;
/** The interval between rotations starts here and doubles each time, so most of them happen while a network forms. */
const FIRST_ROTATION_INTERVAL_MS = 2_000;

/** Unconnected DHT nodes that are remembered: enough to choose from, and to reconnect if the DHT stops answering. */
export const MAX_DHT_CANDIDATES = 64;
/** Hole punching is slow and fills the router's port table, so only a few dials run at once. */
export const MAX_PARALLEL_DHT_DIALS = 3;
/** Rare enough to cost nothing, and frequent enough that no closed group of nodes lasts a day. */
export const DHT_ROTATION_INTERVAL_MS = 600_000;
/** The delay before a DHT node is redialled is up to the length of its absence, within these bounds. */
const DHT_REDIAL_CAP = { minMs: 5_000, maxMs: 600_000 };

class Entry {
	readonly address: string;
	readonly kind: "configured" | "learned" | "dht";
	state: "idle" | "dialling" | "open" = "idle";
	/** When an idle address may be dialled next. */
	dueAt: number;
	/** Since when the node counts as absent. The backoff grows from here. */
	absentSince: number;
	dialledAt = -Infinity;
	openedAt = -Infinity;
	failures = 0;

	// Only for TCP addresses
	/** The id of the node that has answered here, or is said to be here. */
	id: number | null = null;
	/** Where the closest peer that supplied the address is. A host name must not resolve to anything closer. */
	learnedFrom: Reach = "public";
	/** Whether a node has answered a dial to this address: never, only before this node restarted, or since then. */
	answered: "never" | "earlier run" | "this run" = "never";
	/** Whether the node was ever connected, in either direction. */
	wasLinked = false;
	/** During a rotation: the address whose link is closed once a node answers here. */
	replaces: string | null = null;

	// Only for DHT addresses
	/** False if the node has only connected to this one, and no search has found it. It cannot be dialled then. */
	wasFound = false;
	isInbound = false;

	constructor(now: number, address: string, kind: Entry["kind"]) {
		this.address = address;
		this.kind = kind;
		this.dueAt = now;
		this.absentSince = now;
	}
}

/** Whether there is a link to the node with this id, or to the DHT node with this address. */
type IsLinked = (id: number | null, address: string) => boolean;

export class AddressBook {
	readonly #random: () => number;
	/** Learned addresses are dialled until this node has dialled this many TCP links. */
	readonly #targetLinks: number;
	readonly #dhtLinks: Required<NodeOptions>["dhtLinks"];
	readonly #entries = new Map<string, Entry>();
	#unprovenDials = { windowStart: -Infinity, count: 0 };
	#rotation = { nextAt: 0, intervalMs: FIRST_ROTATION_INTERVAL_MS };
	#dhtRotationAt = Infinity;
	/** When the next address may be dialled. It is cached because it is read after every message. */
	nextDueAt = Infinity;

	constructor(options: Pick<NodeOptions, "links" | "dhtLinks">, dependencies: { readonly random: () => number }) {
		this.#targetLinks = options.links ?? DIALLED_LINKS;
		this.#dhtLinks = options.dhtLinks ?? DHT_LINKS;
		this.#random = dependencies.random;
	}

	get size(): number {
		return this.#entries.size;
	}

	// Adding and removing addresses

	addConfigured(now: number, address: string): void {
		if (!this.#entries.has(address)) this.#entries.set(address, new Entry(now, address, "configured"));
		this.#updateNextDue();
	}

	/** Adds an address at which a node answered before a restart. A host name may point elsewhere by now, so it must not resolve to this machine. */
	addRestored(now: number, address: string, id: number): void {
		if (this.size >= MAX_LEARNED_ADDRESSES) return;
		this.addLearned(now, address, { id, wasLinked: true, learnedFrom: "private" });
		this.#entries.get(address)!.answered = "earlier run";
	}

	/** Adds an address that a peer supplied or that was guessed. If the address is known and was given up, it is tried again soon. */
	addLearned(now: number, address: string, learned: Pick<Entry, "id" | "wasLinked" | "learnedFrom">): void {
		const entry = this.#entries.get(address);
		if (entry !== undefined) {
			entry.learnedFrom = nearer(entry.learnedFrom, learned.learnedFrom);
			entry.wasLinked ||= learned.wasLinked;
			if (!hasAnswered(entry)) entry.id = learned.id;
			const retryAt = Math.max(now, entry.dialledAt + REDIAL_CAP.maxMs);
			if (entry.state === "idle" && retryAt < entry.dueAt) this.#setDue(entry, retryAt);
			return;
		}
		const others = this.#where(({ kind }) => kind === "learned");
		if (others.length >= MAX_LEARNED_ADDRESSES) {
			const idle = others.filter(({ state }) => state === "idle");
			const [leastUseful] = idle.sort((a, b) => Number(hasAnswered(a)) - Number(hasAnswered(b)) || b.dueAt - a.dueAt);
			if (leastUseful === undefined) return;
			this.#entries.delete(leastUseful.address);
		}
		this.#entries.set(address, Object.assign(new Entry(now, address, "learned"), learned));
		this.#updateNextDue();
	}

	/** Adds the result of a DHT search, and drops the oldest candidates. wasOffline: this node itself was offline, so earlier failures are forgiven. */
	found(now: number, addresses: readonly string[], wasOffline: boolean): void {
		if (this.#dhtRotationAt === Infinity) this.#scheduleDhtRotation(now);
		for (const address of addresses.slice(0, MAX_DHT_CANDIDATES)) {
			const entry = this.#entries.get(address) ?? new Entry(now, address, "dht");
			this.#entries.delete(address);
			this.#entries.set(address, entry);
			entry.wasFound = true;
			entry.dueAt = Math.min(entry.dueAt, now + DHT_REDIAL_CAP.minMs);
		}
		const candidates = this.#where(({ kind, state }) => kind === "dht" && state === "idle");
		for (const { address } of candidates.slice(0, -MAX_DHT_CANDIDATES)) this.#entries.delete(address);
		if (wasOffline) for (const entry of candidates) Object.assign(entry, { absentSince: now, dueAt: now });
		this.#updateNextDue();
	}

	/** A node has advertised its address, so the other addresses that were guessed for it and never answered are dropped. */
	dropGuesses(id: number, advertised: string): void {
		for (const entry of this.#where((other) => other.id === id && other.kind === "learned"))
			if (entry.address !== advertised && !hasAnswered(entry) && entry.state === "idle") this.remove(entry.address);
	}

	/** For an address that leads to this node's own id. A configured one is tried again much later, and any other is dropped. */
	giveUp(now: number, address: string): void {
		const entry = this.#entries.get(address);
		if (entry?.kind === "configured") this.#setDue(entry, now + GIVE_UP_MS);
		else this.remove(address);
	}

	remove(address: string): void {
		this.#entries.delete(address);
		this.#updateNextDue();
	}

	/** Removes all addresses except configured ones that are being dialled, because the results of those dials are still to come. */
	clear(): void {
		for (const { address } of this.#where(({ kind, state }) => kind !== "configured" || state !== "dialling"))
			this.#entries.delete(address);
		this.#rotation = { nextAt: 0, intervalMs: FIRST_ROTATION_INTERVAL_MS };
		this.#updateNextDue();
	}

	/** The TCP addresses worth storing for a restart: those that answered, except host names from internet peers, which may soon point elsewhere. */
	answering(): { readonly address: string; readonly id: number }[] {
		return this.#where(hasAnswered)
			.filter(
				({ address, kind, learnedFrom }) => kind === "configured" || learnedFrom !== "public" || !isName(parseAddress(address)?.host ?? ""),
			)
			.map(({ address, id }) => ({ address, id: id! }));
	}

	/** Where the peer that supplied the address is; null if the address is configured or unknown. */
	learnedFrom(address: string): Reach | null {
		const entry = this.#entries.get(address);
		return entry === undefined || entry.kind === "configured" ? null : entry.learnedFrom;
	}

	// Choosing what to dial

	/** Returns the addresses to dial now, and marks them as being dialled. */
	due(now: number, isLinked: IsLinked): string[] {
		if (now < this.nextDueAt) return [];
		// Addresses that are passed over are all reconsidered at the next full second, instead of at hundreds of different times.
		const nextSecond = (Math.floor(now / 1_000) + 1) * 1_000;
		const dhtAllowance = this.#dhtDialAllowance();
		const tcp: Entry[] = [];
		const dht: Entry[] = [];
		for (const entry of this.#entries.values()) {
			if (entry.state !== "idle" || entry.dueAt > now || (entry.kind === "dht" && now < dhtAllowance.notBefore)) continue;
			if (isLinked(entry.id, entry.address)) Object.assign(entry, { absentSince: now, dueAt: nextSecond });
			else if (entry.kind === "dht") dht.push(entry);
			else tcp.push(entry);
		}
		const addresses = tcp.length === 0 ? [] : this.#chooseTcp(now, tcp, this.#wantedLinks(isLinked));
		for (const entry of tcp) if (entry.state === "idle") entry.dueAt = nextSecond;
		for (let dials = 0; dials < dhtAllowance.count && dht.length > 0; dials++) {
			const entry = dht.splice(this.#randomIndex(dht), 1)[0]!;
			entry.state = "dialling";
			if (entry.failures === 0) entry.absentSince = now;
			addresses.push(entry.address);
		}
		this.#updateNextDue();
		return addresses;
	}

	/** With --links 0 a node waits for others to dial it, but still looks for one peer while it has none. */
	#wantedLinks(isLinked: IsLinked): number {
		if (this.#targetLinks > 0) return this.#targetLinks;
		return this.#where(({ id, address }) => isLinked(id, address)).length > 0 ? 0 : 1;
	}

	/** Chooses all configured candidates, then learned ones until there are enough links. Each node is dialled at only one address at a time. */
	#chooseTcp(now: number, candidates: readonly Entry[], wantedLinks: number): string[] {
		const addresses: string[] = [];
		const active = this.#where(({ kind, state }) => kind !== "dht" && state !== "idle");
		const activeIds = new Set(active.map(({ id }) => id));
		// A redial after a failure does not count as a link, so that a node whose own peers are unreachable looks for others.
		const linkCount = active.filter(({ failures }) => failures === 0).length;
		const rotation = active.length === wantedLinks ? this.#planRotation(now, candidates, active) : null;
		const isConfigured = ({ kind }: Entry): boolean => kind === "configured";
		for (const entry of candidates.toSorted((a, b) => Number(isConfigured(b)) - Number(isConfigured(a)) || a.dueAt - b.dueAt)) {
			if (entry.id !== null && activeIds.has(entry.id)) continue;
			const isRotation = entry === rotation?.to;
			if (!isConfigured(entry)) {
				if (!isRotation && linkCount + addresses.length >= wantedLinks) continue;
				if (entry.answered === "never" && !this.#allowUnprovenDial(now)) continue;
			}
			entry.replaces = isRotation ? rotation.from.address : null;
			entry.state = "dialling";
			entry.dialledAt = now;
			activeIds.add(entry.id);
			addresses.push(entry.address);
		}
		return addresses;
	}

	/** The first nodes that a node learns of are its neighbours' neighbours, among which messages do not spread far. So the oldest learned link is rotated. */
	#planRotation(now: number, candidates: readonly Entry[], active: readonly Entry[]): { readonly from: Entry; readonly to: Entry } | null {
		const [oldest] = active.filter(({ kind, state }) => kind === "learned" && state === "open").sort((a, b) => a.openedAt - b.openedAt);
		const learned = candidates.filter(({ kind }) => kind === "learned");
		const { nextAt, intervalMs } = this.#rotation;
		if (now < nextAt || oldest === undefined || learned.length === 0) return null;
		this.#rotation = { nextAt: now + intervalMs, intervalMs: 2 * intervalMs };
		return { from: oldest, to: learned[this.#randomIndex(learned)]! };
	}

	/** Counts in fixed windows, because a token bucket would allow twice the limit in its first minute. */
	#allowUnprovenDial(now: number): boolean {
		if (now - this.#unprovenDials.windowStart >= 60_000) this.#unprovenDials = { windowStart: now, count: 0 };
		return ++this.#unprovenDials.count <= MAX_UNPROVEN_DIALS_PER_MINUTE;
	}

	/** How many DHT nodes may be dialled, and when: at once while links are missing, otherwise one at the next rotation. */
	#dhtDialAllowance(): { readonly count: number; readonly notBefore: number } {
		const counts = { idle: 0, dialling: 0, open: 0 };
		for (const { kind, state } of this.#entries.values()) if (kind === "dht") counts[state]++;
		const missing = this.#dhtLinks.least - counts.open;
		const count = clamp(missing, 1, MAX_PARALLEL_DHT_DIALS) - counts.dialling;
		if (count <= 0) return { count, notBefore: Infinity };
		return { count, notBefore: missing > 0 ? -Infinity : this.#dhtRotationAt };
	}

	// The results of dials

	onOpened(now: number, address: string): void {
		const entry = this.#entries.get(address);
		if (entry === undefined) return;
		entry.state = "open";
		entry.openedAt = now;
		this.#updateNextDue();
	}

	/** The node at a dialled TCP address has sent its id. Returns the address whose link it replaces, if any. */
	onAnswered(address: string, id: number): string | null {
		const entry = this.#entries.get(address);
		if (entry === undefined) return null;
		entry.id = id;
		entry.answered = "this run";
		entry.wasLinked = true;
		entry.failures = 0;
		return entry.replaces;
	}

	/** A link to a DHT node has opened, in either direction. Returns the address whose link it replaces, if any. */
	linkedInDht(now: number, address: string): string | null {
		const entry = this.#entries.get(address) ?? new Entry(now, address, "dht");
		if (entry.state === "open") return null;
		entry.isInbound = entry.state === "idle";
		const replaced = this.#chooseDhtLinkToClose(now, entry.isInbound);
		this.#entries.set(address, entry);
		this.onOpened(now, address);
		return replaced;
	}

	/** A new link replaces a random one in a rotation, or at the maximum. An inbound link replaces only an inbound one, so outsiders cannot take over. */
	#chooseDhtLinkToClose(now: number, isInbound: boolean): string | null {
		const links = this.#where(({ kind, state }) => kind === "dht" && state === "open");
		const isRotation = !isInbound && now >= this.#dhtRotationAt && links.length >= this.#dhtLinks.least;
		if (isRotation) this.#scheduleDhtRotation(now);
		else if (links.length < this.#dhtLinks.most) return null;
		const replaceable = isInbound ? links.filter((link) => link.isInbound) : links;
		return replaceable[this.#randomIndex(replaceable)]?.address ?? null;
	}

	/** A dial has failed or a link has closed: schedules the redial. Returns true if this is a configured peer's first failure since it last answered. */
	lost(now: number, address: string): boolean {
		const entry = this.#entries.get(address);
		if (entry === undefined) return false;
		if (entry.kind === "dht" && !entry.wasFound) this.#entries.delete(address);
		const isFirstFailure = entry.kind === "configured" && entry.failures === 0;
		const wasStable = entry.state === "open" && now - entry.openedAt >= STABLE_LINK_MS;
		if (wasStable) entry.absentSince = now;
		entry.state = "idle";
		entry.failures = wasStable && entry.kind === "dht" ? 0 : entry.failures + 1;
		this.#setDue(entry, now + this.#redialDelayMs(now, entry));
		return isFirstFailure;
	}

	/** Resets the failure count of an address that is given up, so that it gets a full series of attempts next time. */
	#redialDelayMs(now: number, entry: Entry): number {
		const absenceMs = now - entry.absentSince;
		if (entry.kind === "dht") return (0.5 + this.#random() / 2) * clamp(absenceMs, DHT_REDIAL_CAP.minMs, DHT_REDIAL_CAP.maxMs);
		const isHopeless = entry.wasLinked ? absenceMs >= GIVE_UP_MS : entry.failures >= MAX_FAILURES;
		if (entry.kind === "learned" && isHopeless) {
			entry.failures = 0;
			return GIVE_UP_MS;
		}
		// A learned address that has never worked backs off faster, exponentially.
		const { fractionOfAbsence, minMs, maxMs } = REDIAL_CAP;
		const capMs = entry.kind === "configured" || entry.wasLinked ? absenceMs * fractionOfAbsence : minMs * 4 ** entry.failures;
		return this.#random() * clamp(capMs, minMs, maxMs);
	}

	// Helpers

	#where(predicate: (entry: Entry) => boolean): Entry[] {
		return [...this.#entries.values()].filter(predicate);
	}

	#setDue(entry: Entry, dueAt: number): void {
		entry.dueAt = dueAt;
		this.#updateNextDue();
	}

	#updateNextDue(): void {
		let tcpAt = Infinity;
		let dhtAt = Infinity;
		for (const { kind, state, dueAt } of this.#entries.values()) {
			if (state !== "idle") continue;
			if (kind === "dht") dhtAt = Math.min(dhtAt, dueAt);
			else tcpAt = Math.min(tcpAt, dueAt);
		}
		if (dhtAt < Infinity) dhtAt = Math.max(dhtAt, this.#dhtDialAllowance().notBefore);
		this.nextDueAt = Math.min(tcpAt, dhtAt);
	}

	#scheduleDhtRotation(now: number): void {
		this.#dhtRotationAt = now + DHT_ROTATION_INTERVAL_MS * (0.5 + this.#random());
	}

	#randomIndex(entries: readonly Entry[]): number {
		return Math.floor(this.#random() * entries.length);
	}
}

function hasAnswered({ answered }: Entry): boolean {
	return answered === "this run";
}

function clamp(value: number, min: number, max: number): number {
	return Math.min(Math.max(value, min), max);
}
