// The nodes that searches of the distributed hash table (DHT) have found, by their addresses
// dht:KEY, and when to dial each. address-book.ts reports the searches, dials and links
// (connections), and asks takeDue() what to dial next.
// As in HyParView, a node stays connected to a few random nodes (the active view), and remembers
// more as candidates (the passive view). Once it has enough links, it still replaces one with a
// candidate every ten minutes or so ("rotation"), which keeps the network well mixed.
import type { NodeOptions } from "../events.ts";
import { STABLE_LINK_MS } from "./tcp-addresses.ts";

/** Enough to choose from, and to reconnect if the DHT stops answering. */
export const MAX_DHT_CANDIDATES = 64;
/**
 * Connecting through routers (hole punching) is slow and fills their port tables, so only a few
 * dials run at once.
 */
export const MAX_PARALLEL_DHT_DIALS = 3;
/** Rare enough to cost little, and frequent enough that no closed group of nodes lasts a day. */
export const DHT_ROTATION_INTERVAL_MS = 600_000;
/**
 * The delay before a redial is random, from half of a cap up to the cap. The cap is the time that
 * the node has been absent, within these bounds.
 */
const REDIAL_CAP = { minMs: 5_000, maxMs: 600_000 };

interface Entry {
	readonly address: string;
	/**
	 * The idle nodes are the candidates. "inbound": the node dialled this one, and "outbound" is the
	 * reverse.
	 */
	state: "idle" | "dialling" | "inbound" | "outbound";
	/**
	 * False if the node has connected to this one, but no search has found it. Then it cannot be
	 * dialled.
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
	/** The most recently found node last. */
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
	 * Adds the result of a search, and drops the oldest candidates. wasOffline: this node itself was
	 * offline, so all candidates become due at once.
	 */
	onFound(now: number, addresses: readonly string[], wasOffline: boolean): void {
		if (this.#rotationAt === Infinity) this.#scheduleRotation(now);
		for (const address of addresses.slice(0, MAX_DHT_CANDIDATES)) {
			const entry = this.entries.get(address) ?? newEntry(now, address);
			this.entries.delete(address);
			this.entries.set(address, { ...entry, wasFound: true, dueAt: Math.min(entry.dueAt, now + REDIAL_CAP.minMs) });
		}
		const candidates = this.#inState("idle");
		for (const { address } of candidates.slice(0, -MAX_DHT_CANDIDATES)) this.entries.delete(address);
		if (wasOffline) for (const entry of candidates) Object.assign(entry, { absentSince: now, dueAt: now });
		this.#updateNextDue();
	}

	/**
	 * Returns random candidates to dial now, and marks them as being dialled. Nodes that are
	 * connected in some other way are reconsidered at retryAt.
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
			if (!entry.hasFailed) entry.absentSince = now;
			addresses.push(entry.address);
		}
		this.#updateNextDue();
		return addresses;
	}

	/**
	 * When another dial may start. While links are missing, a few may run at once. With enough links,
	 * one starts at each rotation.
	 */
	#mayDialAt(): number {
		const missingLinks = this.#linkLimits.min - this.#inState("inbound", "outbound").length;
		const dials = this.#inState("dialling").length;
		if (missingLinks > 0) return dials < Math.min(missingLinks, MAX_PARALLEL_DHT_DIALS) ? -Infinity : Infinity;
		return dials === 0 ? this.#rotationAt : Infinity;
	}

	/**
	 * A link has opened, in either direction. In a rotation or at the maximum of links, returns the
	 * address of a random link to close, if one qualifies.
	 */
	onLinked(now: number, address: string): string | null {
		const entry = this.entries.get(address) ?? newEntry(now, address);
		if (entry.state === "inbound" || entry.state === "outbound") return null;
		const isInbound = entry.state === "idle";
		const links = this.#inState("inbound", "outbound");
		// An inbound link replaces only another inbound one, so that those who dial this node cannot
		// take over all its links.
		const replaceable = isInbound ? this.#inState("inbound") : links;
		const isRotation = !isInbound && now >= this.#rotationAt && links.length >= this.#linkLimits.min;
		if (isRotation) this.#scheduleRotation(now);
		this.entries.set(address, { ...entry, state: isInbound ? "inbound" : "outbound", openedAt: now });
		this.#updateNextDue();
		if (!isRotation && links.length < this.#linkLimits.max) return null;
		return replaceable[this.#randomIndex(replaceable)]?.address ?? null;
	}

	/** A dial has failed or a link has closed: schedules the redial. */
	onLost(now: number, address: string): void {
		const entry = this.entries.get(address);
		if (entry === undefined) return;
		const wasStable =
			(entry.state === "inbound" || entry.state === "outbound") && now - entry.openedAt >= STABLE_LINK_MS;
		if (wasStable) entry.absentSince = now;
		entry.state = "idle";
		entry.hasFailed = !wasStable;
		const capMs = Math.min(Math.max(now - entry.absentSince, REDIAL_CAP.minMs), REDIAL_CAP.maxMs);
		entry.dueAt = now + (0.5 + this.#random() / 2) * capMs;
		if (!entry.wasFound) this.entries.delete(address);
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

function newEntry(now: number, address: string): Entry {
	return {
		address,
		state: "idle",
		wasFound: false,
		dueAt: now,
		openedAt: -Infinity,
		absentSince: now,
		hasFailed: false,
	};
}
