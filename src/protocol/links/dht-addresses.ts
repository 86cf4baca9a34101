// Keeps the addresses (dht:KEY) of the nodes found in the distributed hash table (DHT), and decides when to dial each.
// address-book.ts reports the searches, dials and links (connections), and asks takeDue() what to dial next. As in
// HyParView, a node stays connected to a few random nodes (the active view), and remembers more as candidates (the
// passive view). Once it has enough links, it still replaces one with a candidate every ten minutes or so ("rotation"),
// which keeps the network well mixed. It also stores the nodes that it was linked to, and where each was last seen, so
// that it can reconnect even if the DHT does not answer. A peer is "lost" if its link ended although it was still
// wanted.
import { keyOfAddress, parseAddress, reachOf } from "../../common/address.ts";
import type { NodeOptions, StoredPeer } from "../events.ts";
import { MAX_REDIAL_DELAY_MS } from "../limits.ts";
import { AddressHistory } from "./address-history.ts";
import { idOfKey } from "./key-proof.ts";
import { STABLE_LINK_MS } from "./tcp-addresses.ts";

/** How many unconnected nodes are remembered: enough to choose from, and to reconnect if the DHT stops answering. */
export const MAX_DHT_CANDIDATES = 64;
/** The most concurrent DHT dials. Connecting through routers (hole punching) is slow and fills their port tables. */
export const MAX_PARALLEL_DHT_DIALS = 3;
/**
 * How often a node replaces one of its DHT links with a link to a random node: rarely enough to cost little, and often
 * enough that no closed group of nodes lasts a day.
 */
export const DHT_ROTATION_INTERVAL_MS = 600_000;
/**
 * The bounds of the redial backoff. The backoff is the time that the peer has been absent, clamped to these bounds. The
 * actual delay is a random 50 to 100 % of it.
 */
const REDIAL_CAP = { minMs: 5_000, maxMs: 600_000 };

interface Entry {
	readonly address: string;
	readonly id: number;
	readonly history: AddressHistory;
	/**
	 * The connection state. Only "idle" nodes are candidates for dialling. "inbound": the node dialled this one;
	 * "outbound" is the reverse.
	 */
	state: "idle" | "dialling" | "inbound" | "outbound";
	/**
	 * What became of the last link. "none": there never was one. "wanted": it is open or was lost. "spare": the peer
	 * answered that no link is needed. "dropped": this node closed it on purpose.
	 */
	lastLink: "none" | "wanted" | "spare" | "dropped";
	/** The HOST:PORT of the peer's last link that did not go through a relay. */
	udpAddress: string | null;
	dialledAt: number;
	/**
	 * Whether a DHT search has returned this peer. A peer that is known only from an inbound connection can be dialled
	 * only within a LAN.
	 */
	wasFound: boolean;
	/** When an idle node may be dialled next. */
	dueAt: number;
	openedAt: number;
	absentSince: number;
	/** Whether the last dial failed, or the last link ended early. */
	hasFailed: boolean;
}

export class DhtAddresses {
	/** The known nodes by address, most recently found last. */
	readonly entries = new Map<string, Entry>();
	/** When the next node may be dialled. It is cached because it is read after every message. */
	nextDueAt = Infinity;
	readonly #linkLimits: Required<NodeOptions>["dhtLinks"];
	readonly #random: () => number;
	#rotationAt = Infinity;

	constructor(linkLimits: Required<NodeOptions>["dhtLinks"], random: () => number) {
		this.#linkLimits = linkLimits;
		this.#random = random;
	}

	/**
	 * Adds the addresses that a DHT search found, and drops the oldest unconnected ones. If this node was offline before
	 * the search, all unconnected addresses may be dialled immediately.
	 */
	onFound(now: number, addresses: readonly string[], wasOffline: boolean): void {
		if (this.#rotationAt === Infinity) this.#scheduleRotation(now);
		for (const address of addresses.slice(0, MAX_DHT_CANDIDATES)) {
			const entry = this.entries.get(address) ?? newEntry(now, address);
			this.entries.delete(address);
			this.entries.set(address, { ...entry, wasFound: true, dueAt: Math.min(entry.dueAt, now + REDIAL_CAP.minMs) });
		}

		this.#dropOldest();
		if (wasOffline) {
			for (const entry of this.#inState("idle")) Object.assign(entry, { absentSince: now, dueAt: now });
		}
		this.#updateNextDue();
	}

	/**
	 * Drops the oldest unconnected nodes beyond MAX_DHT_CANDIDATES. Disconnected LAN peers are counted separately,
	 * because a DHT search could not find them again across a network partition.
	 */
	#dropOldest(): void {
		for (const candidates of Map.groupBy(this.#inState("idle"), isLostInLan).values()) {
			for (const { address } of candidates.slice(0, -MAX_DHT_CANDIDATES)) this.entries.delete(address);
		}
	}

	addRestored(now: number, { address, isLost, dht }: StoredPeer): void {
		const lastLink = isLost === true ? "wanted" : "spare";
		this.entries.set(address, {
			...newEntry(now, address),
			wasFound: true,
			lastLink,
			udpAddress: dht?.udpAddress ?? null,
		});
		this.#dropOldest();
		this.#updateNextDue();
	}

	/**
	 * Returns the peers to remember across a restart: those that have had a link and can be dialled. `join` is the
	 * network's name.
	 */
	toStore(join: string): StoredPeer[] {
		return [...this.entries.values()]
			.filter((entry) => entry.lastLink !== "none" && canBeDialled(entry))
			.map(({ address, id, lastLink, udpAddress }) => ({
				address,
				id,
				...(lastLink === "wanted" && { isLost: true }),
				dht: { join, udpAddress },
			}));
	}

	/**
	 * Returns the disconnected LAN peers that may be redialled now. Internet peers are excluded, since each dial needs a
	 * DHT search and many never return; the periodic link rotation may still pick them.
	 */
	lost(now: number): Entry[] {
		return this.#inState("idle").filter((entry) => isLostInLan(entry) && now >= entry.dialledAt + MAX_REDIAL_DELAY_MS);
	}

	/** Marks a node as being dialled, or returns false if too many dials are under way. */
	take(now: number, address: string): boolean {
		if (this.#inState("dialling").length >= MAX_PARALLEL_DHT_DIALS) return false;
		Object.assign(this.entries.get(address)!, { state: "dialling", dialledAt: now });
		this.#updateNextDue();
		return true;
	}

	isExtraDial(address: string): boolean {
		const entry = this.entries.get(address);
		const hasEnoughLinks = this.#inState("inbound", "outbound").length >= this.#linkLimits.min;
		return entry?.state === "dialling" && isLostInLan(entry) && hasEnoughLinks;
	}

	hasPartedFrom(id: number): boolean {
		return [...this.entries.values()].some((entry) => entry.lastLink === "dropped" && entry.id === id);
	}

	onRedundant(address: string): void {
		const entry = this.entries.get(address);
		if (entry !== undefined) entry.lastLink = "spare";
	}

	onDropped(address: string): void {
		const entry = this.entries.get(address);
		if (entry !== undefined) entry.lastLink = "dropped";
	}

	/**
	 * Returns random candidates to dial now, and marks them as being dialled. Nodes that are connected in some other way
	 * are reconsidered at retryAt.
	 */
	takeDue(now: number, retryAt: number, isLinked: (address: string) => boolean): string[] {
		if (now < this.nextDueAt) return [];

		const due = this.#inState("idle").filter(({ dueAt }) => dueAt <= now);
		const { linked = [], unlinked = [] } = Object.groupBy(due, ({ address }) =>
			isLinked(address) ? "linked" : "unlinked",
		);
		for (const entry of linked) Object.assign(entry, { absentSince: now, dueAt: retryAt });

		const addresses: string[] = [];
		while (unlinked.length > 0 && now >= this.#mayDialAt()) {
			const entry = unlinked.splice(this.#randomIndex(unlinked), 1)[0]!;
			entry.state = "dialling";
			entry.dialledAt = now;
			if (!entry.hasFailed) entry.absentSince = now;
			addresses.push(entry.address);
		}

		this.#updateNextDue();
		return addresses;
	}

	/**
	 * When another dial may start. While links are missing, a few may run concurrently. With enough links, a dial starts
	 * only when a link is due for replacement.
	 */
	#mayDialAt(): number {
		const missingLinks = this.#linkLimits.min - this.#inState("inbound", "outbound").length;
		const dials = this.#inState("dialling").length;
		if (missingLinks > 0) return dials < Math.min(missingLinks, MAX_PARALLEL_DHT_DIALS) ? -Infinity : Infinity;
		return dials === 0 ? this.#rotationAt : Infinity;
	}

	/**
	 * Records that a link has opened, in either direction. If a periodic replacement is due or the link limit is reached,
	 * returns the address of a random link to close, if one qualifies.
	 */
	onLinked(now: number, address: string, udpAddress: string | null = null): string | null {
		const entry = this.entries.get(address) ?? newEntry(now, address);
		if (entry.state === "inbound" || entry.state === "outbound") return null;

		const isInbound = entry.state === "idle";
		const links = this.#inState("inbound", "outbound");
		// An inbound link replaces only another inbound one, so that those who dial this node cannot take over all its
		// links.
		const replaceable = isInbound ? this.#inState("inbound") : links;

		const isRotation = !isInbound && now >= this.#rotationAt && links.length >= this.#linkLimits.min;
		if (isRotation) this.#scheduleRotation(now);

		this.entries.set(address, {
			...entry,
			state: isInbound ? "inbound" : "outbound",
			openedAt: now,
			lastLink: "wanted",
			udpAddress,
		});
		this.#updateNextDue();

		if (!isRotation && links.length < this.#linkLimits.max) return null;
		return replaceable[this.#randomIndex(replaceable)]?.address ?? null;
	}

	/** A dial has failed or a link has closed: schedules the redial. */
	onLost(now: number, address: string): void {
		const entry = this.entries.get(address)!;
		const wasStable =
			(entry.state === "inbound" || entry.state === "outbound") && now - entry.openedAt >= STABLE_LINK_MS;
		if (wasStable) entry.absentSince = now;
		entry.state = "idle";
		entry.hasFailed = !wasStable;

		const capMs = Math.min(Math.max(now - entry.absentSince, REDIAL_CAP.minMs), REDIAL_CAP.maxMs);
		entry.dueAt = now + (0.5 + this.#random() / 2) * capMs;

		if (!canBeDialled(entry)) this.entries.delete(address);
		this.#dropOldest();
		this.#updateNextDue();
	}

	clear(): void {
		this.entries.clear();
		this.nextDueAt = Infinity;
	}

	#inState(...states: Entry["state"][]): Entry[] {
		return [...this.entries.values()].filter(({ state }) => states.includes(state));
	}

	#updateNextDue(): void {
		this.nextDueAt = Math.max(this.#mayDialAt(), Math.min(...this.#inState("idle").map(({ dueAt }) => dueAt)));
	}

	#scheduleRotation(now: number): void {
		this.#rotationAt = now + DHT_ROTATION_INTERVAL_MS * (0.5 + this.#random());
	}

	#randomIndex(entries: readonly Entry[]): number {
		return Math.floor(this.#random() * entries.length);
	}
}

function canBeDialled(entry: Entry): boolean {
	return entry.wasFound || isInLan(entry);
}

function isLostInLan(entry: Entry): boolean {
	return entry.lastLink === "wanted" && isInLan(entry);
}

function isInLan({ udpAddress }: Entry): boolean {
	const host = parseAddress(udpAddress ?? "")?.host;
	return host !== undefined && reachOf(host) !== "public";
}

function newEntry(now: number, address: string): Entry {
	return {
		address,
		id: idOfKey(keyOfAddress(address) ?? ""),
		history: new AddressHistory(),
		state: "idle",
		lastLink: "none",
		udpAddress: null,
		dialledAt: -Infinity,
		wasFound: false,
		dueAt: now,
		openedAt: -Infinity,
		absentSince: now,
		hasFailed: false,
	};
}
