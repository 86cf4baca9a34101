// The TCP addresses of other nodes, and when to dial each. address-book.ts adds addresses, reports
// how each dial and link (connection) went, and asks takeDue() what to dial next. There are two
// kinds of address:
// - Configured with --peers: dialled however many links there are, and redialled forever with a
//   randomised backoff.
// - Learned from peers: dialled only until there are enough links, and given up for a while if no
//   node answers.
// The first nodes that a node learns of are its neighbours' neighbours, among which messages do not
// spread far. So a node with enough links still replaces its oldest learned link with a random new
// one a few times after its start. This is called "rotation".
import { isName, nearer, parseAddress, type Reach } from "../../common/address.ts";
import { MAX_REDIAL_DELAY_MS } from "../limits.ts";

export const MAX_LEARNED_ADDRESSES = 256;
/**
 * Limits the dials to learned addresses at which no node has ever answered, so that peers cannot
 * misuse this node as a port scanner.
 */
export const MAX_UNPROVEN_DIALS_PER_MINUTE = 20;
/**
 * The delay before a redial is random, up to a cap. The cap is this fraction of the time that the
 * peer has been absent, within the two bounds.
 */
export const REDIAL_CAP = { fractionOfAbsence: 1 / 8, minMs: 1_000, maxMs: MAX_REDIAL_DELAY_MS };
/**
 * When a link that lasted this long closes, the peer's absence is counted from 0 again. A shorter
 * link does not reset the backoff.
 */
export const STABLE_LINK_MS = 15_000;
/** A learned address is given up after this many failures, if its node was never connected. */
export const MAX_FAILURES = 4;
/**
 * Any other learned address is given up once its node has been absent for this long. It is retried
 * after a pause of the same length.
 */
export const GIVE_UP_MS = 600_000;
/** The interval between rotations starts here and doubles each time. */
const FIRST_ROTATION_INTERVAL_MS = 2_000;
/** Rotations end this long after the first one, so that the links of a network come to rest. */
const ROTATION_PERIOD_MS = 45_000;
const BEFORE_ROTATIONS = { nextAt: 0, intervalMs: FIRST_ROTATION_INTERVAL_MS, endsAt: Infinity };
/** A node with enough peers asks a full one again after one to two times this long. */
export const FULL_PAUSE_MS = 600_000;

/**
 * What is going on at an address. A failed dial and a closed link both lead back to "idle":
 *
 *     idle --takeDue()--> dialling --onOpened()--> open
 */
type State = "idle" | "dialling" | "open";

/** The best evidence that a node is at an address. */
type Contact =
	/** The address was configured, guessed or named by a peer, and its node was never connected. */
	| "none"
	/** Its node has been connected, but not through a dial to this address. */
	| "indirect"
	/** A node answered a dial here, but before a restart, or it has since answered elsewhere. */
	| "outdated"
	/** A node has answered a dial here, and `id` is what it sent. */
	| "answered";

/** What a peer or a guess says about an address. wasLinked: its node is or was connected. */
type Learned = Pick<Entry, "id" | "learnedFrom"> & { readonly wasLinked: boolean };

class Entry {
	readonly address: string;
	readonly kind: "configured" | "learned";
	/** The id of the node that has answered here, or is said to be here. */
	id: number | null = null;
	/**
	 * Where the nearest peer that supplied the address is: this machine, a private network or the
	 * internet. A host name must not resolve to anything nearer.
	 */
	learnedFrom: Reach = "public";
	contact: Contact = "none";
	state: State = "idle";
	/** When an idle address may be dialled next. */
	dueAt: number;
	absentSince: number;
	dialledAt = -Infinity;
	openedAt = -Infinity;
	/** When a connected peer last gave this as its own address, or was guessed to be here. */
	linkedAt = -Infinity;
	/** Until then the node at this address is taken to have no room. */
	fullUntil = -Infinity;
	/**
	 * Failed dials and closed links since a node last answered here, or since the address was last
	 * given up.
	 */
	failures = 0;
	/** During a rotation: the address whose link is closed once a node answers here. */
	replaces: string | null = null;

	constructor(now: number, address: string, kind: Entry["kind"]) {
		this.address = address;
		this.kind = kind;
		this.dueAt = now;
		this.absentSince = now;
	}
}

export class TcpAddresses {
	readonly entries = new Map<string, Entry>();
	/** When the next address may be dialled. It is cached because it is read after every message. */
	nextDueAt = Infinity;
	readonly #random: () => number;
	/** As given to takeDue(). */
	#wantedLinks = Infinity;
	#unprovenDials: readonly number[] = [];
	#rotation = BEFORE_ROTATIONS;

	constructor(random: () => number) {
		this.#random = random;
	}

	addConfigured(now: number, address: string): void {
		if (!this.entries.has(address)) this.entries.set(address, new Entry(now, address, "configured"));
		this.#updateNextDue();
	}

	/**
	 * Adds an address at which a node answered before a restart. A host name may point elsewhere by
	 * now, so it must not resolve to this machine.
	 */
	addRestored(now: number, address: string, id: number): void {
		if (this.entries.size >= MAX_LEARNED_ADDRESSES) return;
		this.addLearned(now, address, { id, wasLinked: false, learnedFrom: "private" });
		const entry = this.entries.get(address)!;
		if (entry.contact !== "answered") entry.contact = "outdated";
	}

	/**
	 * Adds an address that a peer supplied or that was guessed. If the address is known and was given
	 * up, it is tried again soon.
	 */
	addLearned(now: number, address: string, { id, learnedFrom, wasLinked }: Learned): void {
		if (!this.entries.has(address)) {
			if (!this.#makeRoom()) return;
			this.entries.set(address, new Entry(now, address, "learned"));
		}
		const entry = this.entries.get(address)!;
		entry.learnedFrom = nearer(entry.learnedFrom, learnedFrom);
		if (wasLinked) entry.linkedAt = now;
		if (wasLinked && entry.contact === "none") entry.contact = "indirect";
		// A configured address is not dialled while its node is linked. So what peers say about that
		// node counts only if its id is the port, as usual.
		const isCredible = entry.kind === "learned" || address.endsWith(`:${id}`);
		if (isCredible && entry.contact !== "answered") entry.id = id;
		if (entry.state !== "idle") return;
		entry.dueAt = Math.min(entry.dueAt, Math.max(now, entry.dialledAt + REDIAL_CAP.maxMs));
		this.nextDueAt = Math.min(this.nextDueAt, entry.dueAt);
	}

	/**
	 * If the list is full, drops an idle address: preferably one that has not answered, and then the
	 * one that is due last. False if none is idle.
	 */
	#makeRoom(): boolean {
		const learned = this.#where(({ kind }) => kind === "learned");
		if (learned.length < MAX_LEARNED_ADDRESSES) return true;
		const idle = learned.filter(({ state }) => state === "idle");
		const [leastUseful] = idle.sort(
			(a, b) => Number(a.contact === "answered") - Number(b.contact === "answered") || b.dueAt - a.dueAt,
		);
		return leastUseful !== undefined && this.entries.delete(leastUseful.address);
	}

	/**
	 * A node has advertised its address, so its other learned addresses (mostly guesses of
	 * address-book.ts) are dropped if they are idle and never answered.
	 */
	dropGuesses(id: number, advertised: string): void {
		for (const entry of this.#where((other) => other.id === id && other.kind === "learned")) {
			if (entry.address !== advertised && entry.contact !== "answered" && entry.state === "idle") {
				this.entries.delete(entry.address);
			}
		}
		this.#updateNextDue();
	}

	/**
	 * The node at a dialled address has sent an id that another link holds. The address is not
	 * dialled again while that link is open.
	 */
	onIdTaken(address: string, id: number): void {
		const entry = this.entries.get(address);
		if (entry !== undefined) this.#setId(entry, id);
	}

	/**
	 * If the node has answered at another configured address before, that may lead to a different
	 * one by now, as when two machines have swapped their addresses.
	 */
	#setId(entry: Entry, id: number): void {
		for (const other of this.#where((each) => each.id === id && each.kind === "configured" && each.state !== "open")) {
			if (other.contact === "answered") other.contact = "outdated";
		}
		entry.id = id;
	}

	/**
	 * The address leads to this node's own id. A configured one is tried again much later, and a
	 * learned one is dropped. A name may lead elsewhere next time, as that of a load balancer does, so
	 * its pause starts short and doubles.
	 */
	onOwnIdMet(now: number, address: string): void {
		const entry = this.entries.get(address);
		if (entry?.kind === "configured") {
			const { host } = parseAddress(address)!;
			const doubledMs = Math.min(Math.max(now - entry.absentSince, REDIAL_CAP.minMs), GIVE_UP_MS);
			entry.dueAt = now + (isName(host) && host !== "localhost" ? doubledMs : GIVE_UP_MS);
		} else this.entries.delete(address);
		this.#updateNextDue();
	}

	/**
	 * Removes all addresses except configured ones that are being dialled, because the results of
	 * those dials are still to come.
	 */
	clear(): void {
		for (const { address, kind, state } of this.entries.values()) {
			if (kind === "learned" || state !== "dialling") this.entries.delete(address);
		}
		this.#rotation = BEFORE_ROTATIONS;
		this.#updateNextDue();
	}

	// Choosing what to dial

	/**
	 * Returns the addresses to dial now, and marks them as being dialled. Those that are due but not
	 * chosen are reconsidered at retryAt.
	 */
	takeDue(
		now: number,
		retryAt: number,
		wantedLinks: number,
		isLinked: (id: number | null, address: string) => boolean,
		hasEnoughPeers = false,
	): string[] {
		this.#wantedLinks = wantedLinks;
		const due = this.#where(({ state, dueAt }) => state === "idle" && dueAt <= now);
		// What others say about the node at a configured address may be false, so it expires.
		for (const entry of due) {
			if (entry.kind === "configured" && entry.contact !== "answered" && now - entry.dialledAt >= GIVE_UP_MS) {
				entry.id = null;
			}
		}
		const { linked = [], unlinked = [] } = Object.groupBy(due, ({ id, address }) =>
			isLinked(id, address) ? "linked" : "unlinked",
		);
		// These nodes are connected over another link, so they are not absent.
		for (const entry of linked) entry.absentSince = now;
		const candidates = hasEnoughPeers ? unlinked.filter(({ fullUntil }) => now >= fullUntil) : unlinked;
		const addresses = this.#choose(now, candidates, wantedLinks);
		for (const entry of due) if (entry.state === "idle") entry.dueAt = retryAt;
		this.#updateNextDue();
		return addresses;
	}

	/**
	 * Chooses all configured candidates, then learned ones until there are enough links. A known id
	 * is dialled at only one address at a time, but a learned address never holds up a configured
	 * one.
	 */
	#choose(now: number, candidates: readonly Entry[], wantedLinks: number): string[] {
		const addresses: string[] = [];
		const active = this.#where(({ state }) => state !== "idle");
		const activeIds = new Set(active.map(({ id }) => id));
		const configuredIds = new Set(active.filter(({ kind }) => kind === "configured").map(({ id }) => id));
		// A redial after a failure does not count as a link, so that a node whose own peers are
		// unreachable looks for others.
		const linkCount = active.filter(({ failures }) => failures === 0).length;
		const rotation = active.length === wantedLinks ? this.#planRotation(now, candidates, active) : null;
		const { configured = [], learned = [] } = Object.groupBy(
			candidates.toSorted((a, b) => a.dueAt - b.dueAt),
			({ kind }) => kind,
		);
		for (const entry of [...configured, ...learned]) {
			if (entry.id !== null && (entry.kind === "configured" ? configuredIds : activeIds).has(entry.id)) continue;
			const isRotation = entry === rotation?.to;
			if (entry.kind === "learned") {
				if (!isRotation && linkCount + addresses.length >= wantedLinks) continue;
				const isUnproven = entry.contact === "none" || entry.contact === "indirect";
				if (isUnproven && !this.#allowUnprovenDial(now)) continue;
			}
			entry.replaces = isRotation ? rotation.from.address : null;
			entry.state = "dialling";
			entry.dialledAt = now;
			activeIds.add(entry.id);
			if (entry.kind === "configured") configuredIds.add(entry.id);
			addresses.push(entry.address);
		}
		return addresses;
	}

	/** If a rotation is due, returns the link to replace and the address to dial in its place. */
	#planRotation(
		now: number,
		candidates: readonly Entry[],
		active: readonly Entry[],
	): { readonly from: Entry; readonly to: Entry } | null {
		const oldest = oldestLearned(active);
		const learned = candidates.filter(({ kind }) => kind === "learned");
		const { nextAt, intervalMs, endsAt } = this.#rotation;
		if (now < nextAt || now > endsAt || oldest === undefined || learned.length === 0) return null;
		this.#rotation = {
			nextAt: now + intervalMs,
			intervalMs: 2 * intervalMs,
			endsAt: Math.min(endsAt, now + ROTATION_PERIOD_MS),
		};
		return { from: oldest, to: learned[Math.floor(this.#random() * learned.length)]! };
	}

	/** A token bucket would allow twice the limit in its first minute. */
	#allowUnprovenDial(now: number): boolean {
		const recent = this.#unprovenDials.filter((time) => now - time < 60_000);
		const isAllowed = recent.length < MAX_UNPROVEN_DIALS_PER_MINUTE;
		this.#unprovenDials = isAllowed ? [...recent, now] : recent;
		return isAllowed;
	}

	// The results of dials

	onOpened(now: number, address: string): void {
		const entry = this.entries.get(address);
		if (entry === undefined) return;
		entry.state = "open";
		entry.openedAt = now;
		this.#updateNextDue();
	}

	/**
	 * The node at a dialled address has sent its id. If there are too many links now, as after a
	 * rotation or an outage, returns the address whose link must be closed.
	 */
	onAnswered(address: string, id: number): string | null {
		const entry = this.entries.get(address);
		if (entry === undefined) return null;
		this.#setId(entry, id);
		entry.contact = "answered";
		entry.fullUntil = -Infinity;
		entry.failures = 0;
		if (entry.replaces !== null) return entry.replaces;
		const answered = this.#where(({ state, failures }) => state === "open" && failures === 0);
		if (entry.kind === "configured" || answered.length <= this.#wantedLinks) return null;
		return oldestLearned(answered.filter((other) => other !== entry))?.address ?? null;
	}

	/** The node at this address has no room. Call this before onLost(). */
	onFull(now: number, address: string): void {
		const entry = this.entries.get(address);
		if (entry !== undefined) entry.fullUntil = now + (1 + this.#random()) * FULL_PAUSE_MS;
	}

	/**
	 * A dial has failed or a link has closed: schedules the redial. Returns true if this is a
	 * configured peer's first failure since it last answered.
	 */
	onLost(now: number, address: string): boolean {
		const entry = this.entries.get(address);
		if (entry === undefined) return false;
		const wasStable = entry.state === "open" && now - entry.openedAt >= STABLE_LINK_MS;
		if (wasStable && now >= entry.fullUntil) entry.absentSince = now;
		entry.state = "idle";
		entry.failures++;
		const isHopeless =
			entry.contact === "none" ? entry.failures >= MAX_FAILURES : now - entry.absentSince >= GIVE_UP_MS;
		if (isHopeless && entry.kind === "learned") {
			entry.dueAt = now + GIVE_UP_MS;
			entry.failures = 0;
		} else entry.dueAt = now + this.#random() * redialCapMs(now, entry);
		this.#updateNextDue();
		return entry.kind === "configured" && entry.failures === 1;
	}

	#where(predicate: (entry: Entry) => boolean): Entry[] {
		return [...this.entries.values()].filter(predicate);
	}

	#updateNextDue(): void {
		this.nextDueAt = Infinity;
		for (const { state, dueAt } of this.entries.values()) {
			if (state === "idle") this.nextDueAt = Math.min(this.nextDueAt, dueAt);
		}
	}
}

function oldestLearned(entries: readonly Entry[]): Entry | undefined {
	const learned = entries.filter(({ kind, state }) => kind === "learned" && state === "open");
	return learned.sort((a, b) => a.openedAt - b.openedAt)[0];
}

/**
 * See REDIAL_CAP. The cap of a learned address whose node was never connected grows faster,
 * fourfold with each failure.
 */
function redialCapMs(now: number, { kind, contact, absentSince, failures }: Entry): number {
	const { fractionOfAbsence, minMs, maxMs } = REDIAL_CAP;
	const isDoubtful = kind === "learned" && contact === "none";
	const capMs = isDoubtful ? minMs * 4 ** failures : (now - absentSince) * fractionOfAbsence;
	return Math.min(Math.max(capMs, minMs), maxMs);
}
