// Simulates thousands of nodes on the DHT in virtual time. Each has only the real address book and
// the real schedule of DHT searches, since complete nodes would take too much memory. Nodes come
// and go, some are behind NAT routers, and the DHT still lists nodes that have left.
import { addressOfKey } from "../../src/common/address.ts";
import { pauseAfterSearch } from "../../src/net/swarm/search-schedule.ts";
import { DHT_LINKS } from "../../src/protocol/limits.ts";
import { AddressBook } from "../../src/protocol/links/address-book.ts";
import { SeededRandom } from "../../src/simulation/random.ts";
import { Clock } from "../../src/simulation/clock.ts";

export interface CrowdOptions {
	readonly nodes: number;
	readonly seed: number;
	/** The share of reachable nodes. Two nodes that are both unreachable need a relay. */
	readonly reachableShare: number;
	/** The average time that a node stays. Then another one replaces it. */
	readonly meanUptimeMs: number;
}

/** All nodes join within this time. */
const ARRIVAL_MS = 600_000;
/**
 * The most addresses that one search finds: 20 DHT nodes return up to 20 each, many of them twice.
 */
const MAX_ADDRESSES_PER_SEARCH = 200;
/** The DHT still lists a node for this time after it has left. */
const FORGOTTEN_AFTER_MS = 1_200_000;
const SEARCH_SOON_MS = 2_000;
const LINKED_AFTER_MS = [500, 4_000] as const;
const FAILED_AFTER_MS = [3_000, 15_000] as const;

interface Member {
	readonly address: string;
	readonly isReachable: boolean;
	readonly book: AddressBook;
	/** The number of DHT searches since the node last lost a link and had too few. */
	searches: number;
	/** The nodes to which it is linked. */
	readonly links: Set<Member>;
	/** Nodes to which hole punching has failed, so that it needs a relay to reach them. */
	readonly unpunchable: Set<Member>;
	searchAt: number;
	/** The earliest of the requested wake-ups. */
	wakesAt: number;
	isOnline: boolean;
}

export class Crowd {
	readonly clock = new Clock();
	readonly random: SeededRandom;
	readonly #options: CrowdOptions;
	readonly #online = new Set<Member>();
	readonly #listedInDht: Member[] = [];
	readonly #byAddress = new Map<string, Member>();
	#nextKey = 0;
	/** Dials since the start, and how many of them failed. */
	dials = 0;
	failures = 0;
	/** Links through a relay. */
	relayed = 0;

	constructor(options: CrowdOptions) {
		this.#options = options;
		this.random = new SeededRandom(options.seed);
		for (let node = 0; node < options.nodes; node++) {
			this.clock.at(this.random.between(0, ARRIVAL_MS), () => this.#join());
		}
	}

	/** The neighbours of each node that is online, as indexes into the returned list. */
	graph(): number[][] {
		const indexes = new Map([...this.#online].map((member, index) => [member, index]));
		return [...this.#online].map(({ links }) => [...links].map((other) => indexes.get(other)!));
	}

	/** Cuts all links at once, as when a provider fails. */
	cutAll(): void {
		for (const member of this.#online) {
			for (const other of member.links) this.#unlink(member, other);
		}
	}

	#join(): void {
		const member: Member = {
			address: addressOfKey(String(this.#nextKey++).padStart(43, "0")),
			isReachable: this.random.happens(this.#options.reachableShare),
			book: new AddressBook({}, { random: this.random.next }),
			searches: 0,
			links: new Set(),
			unpunchable: new Set(),
			searchAt: this.clock.now,
			wakesAt: Number.POSITIVE_INFINITY,
			isOnline: true,
		};
		this.#online.add(member);
		this.#listedInDht.push(member);
		this.#byAddress.set(member.address, member);
		this.#wake(member);
		this.clock.after(-Math.log(1 - this.random.next()) * this.#options.meanUptimeMs, () => this.#leave(member));
	}

	#leave(member: Member): void {
		member.isOnline = false;
		this.#online.delete(member);
		for (const other of member.links) this.#unlink(member, other);
		this.clock.after(FORGOTTEN_AFTER_MS, () => {
			const last = this.#listedInDht.pop()!;
			if (last !== member) this.#listedInDht[this.#listedInDht.indexOf(member)] = last;
			this.#byAddress.delete(member.address);
		});
		this.#join();
	}

	/** Does what is due at a node. */
	#wake(member: Member): void {
		const { now } = this.clock;
		if (now >= member.searchAt) this.#search(member);
		for (const address of member.book.takeDueAddresses(now, () => false)) this.#dial(member, address);
		this.#wakeAt(member, Math.min(member.searchAt, member.book.nextDueAt));
	}

	#wakeAt(member: Member, at: number): void {
		if (at >= member.wakesAt) return;
		member.wakesAt = at;
		this.clock.at(at, () => {
			if (member.wakesAt !== at || !member.isOnline) return;
			member.wakesAt = Number.POSITIVE_INFINITY;
			this.#wake(member);
		});
	}

	#search(member: Member): void {
		const { now } = this.clock;
		const found = Array.from(
			{ length: MAX_ADDRESSES_PER_SEARCH },
			() => this.random.pick(this.#listedInDht).address,
		).filter((address) => address !== member.address);
		member.searches++;
		member.searchAt =
			now + pauseAfterSearch(true, member.links.size < DHT_LINKS.min ? member.searches : null, this.random.next);
		member.book.dht.onFound(now, found, member.links.size === 0);
	}

	#dial(member: Member, address: string): void {
		this.dials++;
		const other = this.#byAddress.get(address);
		const isRelayed = other !== undefined && member.links.size < DHT_LINKS.min && member.unpunchable.delete(other);
		const isUnpunchable = !member.isReachable && other?.isReachable === false;
		const canConnect = (): boolean => other?.isOnline === true && (!isUnpunchable || isRelayed);
		const [minMs, maxMs] = canConnect() ? LINKED_AFTER_MS : FAILED_AFTER_MS;
		this.clock.after(this.random.between(minMs, maxMs), () => {
			if (!member.isOnline) return;

			if (other !== undefined && canConnect()) {
				if (isRelayed) this.relayed++;
				this.#link(member, other);
			} else {
				this.failures++;
				if (isUnpunchable && other.isOnline) member.unpunchable.add(other);
				member.book.onLost(this.clock.now, address);
			}
			this.#wakeAt(member, member.book.nextDueAt);
		});
	}

	/** Opens a link, and updates the address books as src/protocol/links/handshake.ts does. */
	#link(dialler: Member, other: Member): void {
		const { now } = this.clock;
		// Both may have dialled at the same time. Then one of the two links is closed.
		if (dialler.links.has(other)) return;
		dialler.links.add(other);
		other.links.add(dialler);
		for (const [one, remote] of [[dialler, other] as const, [other, dialler] as const]) {
			const dropped = one.book.dht.onLinked(now, remote.address);
			if (dropped !== null) this.#unlink(one, this.#byAddress.get(dropped));
		}
	}

	#unlink(member: Member, other: Member | undefined): void {
		if (other === undefined || !member.links.has(other)) return;

		const { now } = this.clock;
		for (const [one, remote] of [[member, other] as const, [other, member] as const]) {
			one.links.delete(remote);
			one.book.onLost(now, remote.address);
			if (!one.isOnline) continue;
			if (one.links.size < DHT_LINKS.min) {
				one.searches = 0;
				one.searchAt = Math.min(one.searchAt, now + this.random.between(0, SEARCH_SOON_MS));
			}
			this.#wakeAt(one, Math.min(one.searchAt, one.book.nextDueAt));
		}
	}
}

/**
 * How many nodes are connected to the first one, directly or through others. The first one is
 * included.
 */
export function reachedFromFirst(graph: readonly (readonly number[])[]): number {
	const seen = new Set([0]);
	for (const index of seen) {
		for (const other of graph[index]!) seen.add(other);
	}
	return seen.size;
}
