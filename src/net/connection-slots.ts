// The transport has a limited number of slots for inbound links. When another node connects and no slot is free, this
// file decides which link is closed ("evicted") for it, or refuses it. The aim is that an attacker cannot push out the
// honest peers. The rules resemble those of Bitcoin Core:
// - Each source (an IPv4 address or IPv6 /64) and each network (a /24 or /48) has a limit. A private one may exceed it
//   while slots are free, since it may be a whole LAN or its gateway. The network with the most links loses one first.
// - A new link has a few seconds to send its first message. Within a network, links that are still "silent" after that
//   are evicted first.
// - Some links are protected: the most recently useful, the fastest, and about half of the rest, preferring the oldest
//   of each network.
// - A source that was evicted cannot evict another immediately (greylist.ts).
//
// Visitors (browsers) come in crowds, which changes two rules:
// - Visitors in a "room" share a Wi-Fi network or a router. The limits of sources and networks do not
//   apply to them, and they do not count towards those limits.
// - A visitor evicts a link only if that shares the slots more evenly. Otherwise it is refused, or a crowd that is too
//   large would keep evicting itself.
import { networkOf, reachOf, sourceOf } from "../common/address.ts";
import { type ConnectionInfo, type LinkQuality, TOO_MANY_LINKS } from "../common/connection.ts";
import { isExempt, PendingConnections } from "./admission.ts";
import { Greylist } from "./greylist.ts";
import { FIRST_MESSAGE_GRACE_MS, type TransportLimits } from "./limits.ts";

interface Slot {
	readonly link: number;
	readonly source: string;
	readonly network: string;
	readonly isInRoom: boolean;
	readonly openedAtMs: number;
	/** True until the link sends a valid message. */
	isSilent: boolean;
	/** When the link last delivered something new; -Infinity if it never has. */
	usefulAtMs: number;
	/** The link's shortest round-trip time; Infinity until it answers a PING. */
	minPingMs: number;
}

type Client = Pick<ConnectionInfo, "host" | "isVisitor" | "isInRoom">;

/** The property by which links are grouped, so that the largest group loses a link. */
type Grouping = "source" | "network";

/**
 * The fraction of links that is protected from eviction by each of three criteria: most recently useful, fastest, and
 * oldest in its network or IP address.
 */
const PROTECTED_FRACTION = 1 / 8;
/**
 * The link to evict is picked at random among this many of the newest candidates. A connection flood then mostly
 * displaces its own links, and a new honest link has a chance to survive.
 */
const MAX_CANDIDATES = 16;

export class ConnectionSlots {
	readonly #limits: TransportLimits;
	/** The slots by link number, oldest first. */
	readonly #slots = new Map<number, Slot>();
	readonly #silent: PendingConnections<number>;
	readonly #greylist = new Greylist();

	constructor(limits: TransportLimits) {
		this.#limits = limits;
		this.#silent = new PendingConnections(limits.silentLinkLimit, Math.random);
	}

	/**
	 * Frees a slot for a connection from this host, if necessary. Returns why the connection is refused, or any evicted
	 * link, which the caller must close.
	 */
	makeRoom(
		{ host, isVisitor, isInRoom }: Client,
		slotCount: number,
		nowMs: number,
	): { readonly refusal?: string; readonly evicted?: number } {
		const { linksPerSource, linksPerNetwork } = this.#limits;
		const newcomer = { source: sourceOf(host), network: networkOf(host) };
		const all = [...this.#slots.values()];
		const counted = all.filter((slot) => !slot.isInRoom);
		const sameNetwork = counted.filter(({ network }) => network === newcomer.network);
		const bySource = Map.groupBy(counted, ({ source }) => source);
		const linksOf = ({ source }: Pick<Slot, "source">): number => bySource.get(source)?.length ?? 0;

		const isLimited = isInRoom !== true && !isExempt(host, this.#limits);
		const isOnLan = reachOf(host) === "private";
		const hasSourceShare = isLimited && linksOf(newcomer) >= linksPerSource;
		if (hasSourceShare && !isOnLan) return { refusal: "too many links of one address" };

		const hasNetworkShare = isLimited && sameNetwork.length >= linksPerNetwork;
		const isNetworkFull = hasNetworkShare && !isOnLan;
		if (!isNetworkFull && all.length < slotCount) return {};

		// A newcomer whose network has its share can only displace another link from that network.
		const rivals = hasNetworkShare ? sameNetwork : all;
		// Exempt a peer from the greylist if no other link comes from its network. Otherwise an attacker could lock it out
		// by getting it evicted once.
		const isLone = !isOnLan && sameNetwork.length === 0;
		const isDeferred = isLimited && !isLone && this.#greylist.defers(newcomer.source, nowMs);
		const candidates =
			isVisitor === true || hasSourceShare || isDeferred
				? evictableForFairness(rivals, newcomer, nowMs)
				: evictable(rivals, newcomer, hasNetworkShare ? "source" : "network", nowMs);
		const beyondShare = candidates.filter((slot) => linksOf(slot) > linksPerSource);
		const newest = (beyondShare.length > 0 ? beyondShare : candidates).toReversed().slice(0, MAX_CANDIDATES);
		const evicted = newest[Math.floor(Math.random() * newest.length)];
		if (evicted === undefined) {
			return { refusal: isNetworkFull && isVisitor === true ? "too many links of one network" : TOO_MANY_LINKS };
		}
		this.remove(evicted.link);
		// Don't greylist a peer that was evicted before its first message. It has not been told about other nodes, so it
		// has nowhere else to go.
		if (!evicted.isSilent) this.#greylist.add(evicted.source, nowMs);
		return { evicted: evicted.link };
	}

	/**
	 * Gives a new link its slot. If too many links are now silent, evicts one of them and returns it, and the caller must
	 * close it.
	 */
	add(link: number, { host, isInRoom = false }: Client, nowMs: number): number | undefined {
		const slot = { link, source: sourceOf(host), network: networkOf(host), isInRoom, openedAtMs: nowMs };
		this.#slots.set(link, { ...slot, isSilent: true, usefulAtMs: -Infinity, minPingMs: Infinity });

		// Nearby hosts are exempt from the limit on silent links, since they all reconnect together after a restart.
		const isNearby = isInRoom || reachOf(host) === "private" || isExempt(host, this.#limits);
		if (isNearby) return undefined;

		const evicted = this.#silent.enter(link, host);
		if (evicted !== undefined) this.remove(evicted);
		return evicted;
	}

	remove(link: number): void {
		this.#slots.delete(link);
		this.#silent.leave(link);
	}

	onFirstValidMessage(link: number): void {
		const slot = this.#slots.get(link);
		if (slot !== undefined) slot.isSilent = false;
		this.#silent.leave(link);
	}

	noteQuality(link: number, quality: LinkQuality, nowMs: number): void {
		const slot = this.#slots.get(link);
		if (slot === undefined) return;
		if (quality.kind === "useful") slot.usefulAtMs = nowMs;
		else slot.minPingMs = Math.min(slot.minPingMs, quality.afterMs);
	}
}

/**
 * Returns the links that may be evicted to make room for the newcomer, in their original order. They are unprotected
 * links from the networks or IP addresses (see `grouping`) that have the most links.
 */
function evictable(slots: readonly Slot[], newcomer: Pick<Slot, Grouping>, grouping: Grouping, nowMs: number): Slot[] {
	const groups = Map.groupBy(slots, (slot) => slot[grouping]);
	const groupSize = (slot: Pick<Slot, Grouping>): number => groups.get(slot[grouping])?.length ?? 0;
	// The newcomer may displace a link of its own group, or of a larger group.
	const eligible = unprotected(slots, grouping).filter(
		(slot) => slot[grouping] === newcomer[grouping] || groupSize(slot) > groupSize(newcomer),
	);
	const maxSize = Math.max(...eligible.map(groupSize));
	const candidates = eligible.filter((slot) => groupSize(slot) === maxSize);

	const overdue = candidates.filter((slot) => isOverdue(slot, nowMs));
	if (overdue.length > 0) return overdue;
	// Links that still have time for their first message are evicted only as a last resort.
	const active = candidates.filter(({ isSilent }) => !isSilent);
	return active.length > 0 ? active : candidates;
}

/**
 * Returns the links whose eviction would share the slots more evenly: those overdue with their first message, or else
 * those of a network or source that would still have at least as many links as the newcomer's.
 */
function evictableForFairness(slots: readonly Slot[], newcomer: Pick<Slot, Grouping>, nowMs: number): Slot[] {
	const overdue = slots.filter((slot) => isOverdue(slot, nowMs));
	if (overdue.length > 0) return overdue;

	const ofLargerGroups = (among: readonly Slot[], grouping: Grouping): Slot[] => {
		const groups = Map.groupBy(among, (slot) => slot[grouping]);
		const ownSize = groups.get(newcomer[grouping])?.length ?? 0;
		return evictable(among, newcomer, grouping, nowMs).filter(
			(slot) => groups.get(slot[grouping])!.length > ownSize + 1,
		);
	};

	const ofLargerNetworks = ofLargerGroups(slots, "network");
	const sameNetwork = slots.filter(({ network }) => network === newcomer.network);
	return ofLargerNetworks.length > 0 ? ofLargerNetworks : ofLargerGroups(sameNetwork, "source");
}

function isOverdue({ isSilent, openedAtMs }: Slot, nowMs: number): boolean {
	return isSilent && nowMs - openedAtMs >= FIRST_MESSAGE_GRACE_MS;
}

/**
 * Returns the links that are not protected from eviction. A link that has not sent a valid message is never protected.
 * `slots` must be sorted oldest first.
 */
function unprotected(slots: readonly Slot[], grouping: Grouping): Slot[] {
	const quota = Math.floor(slots.length * PROTECTED_FRACTION);
	const remaining = new Set(slots.filter(({ isSilent }) => !isSilent));
	/** Protects the links with the highest scores, and among equals the oldest. A score of -Infinity does not qualify. */
	const protect = (count: number, scoreOf: (slot: Slot) => number): void => {
		const qualified = [...remaining].filter((slot) => scoreOf(slot) > -Infinity);
		const best = qualified.sort((a, b) => scoreOf(b) - scoreOf(a)).slice(0, count);
		for (const slot of best) remaining.delete(slot);
	};
	protect(quota, ({ usefulAtMs }) => usefulAtMs);
	protect(quota, ({ minPingMs }) => -minPingMs);

	// Every group's first link is protected before any group's second link. Otherwise a few early groups could hold half
	// of all slots forever.
	const groups = [...Map.groupBy(remaining, (slot) => slot[grouping]).values()];
	const indexInGroup = new Map(groups.flatMap((members) => members.map((slot, index) => [slot, index])));
	const halfOfRest = Math.floor((remaining.size - quota) / 2);
	protect(quota + halfOfRest, (slot) => -indexInGroup.get(slot)!);
	return slots.filter((slot) => slot.isSilent || remaining.has(slot));
}
