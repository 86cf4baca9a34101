// Simulates thousands of nodes on the DHT in virtual time. Each has only the real address book and the real times of its searches, since complete nodes
// would take too much memory. Nodes come and go, some are behind routers, and the DHT still names nodes that have left.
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
	readonly staysMs: number;
}

/** All nodes join within this time. */
const ARRIVAL_MS = 600_000;
/** The most addresses that one search finds: 20 DHT nodes name up to 20 each, many of them twice. */
const FOUND = 200;
/** The DHT still names a node for this time after it has left. */
const FORGOTTEN_AFTER_MS = 1_200_000;
const SEARCH_SOON_MS = 2_000;
const LINKED_AFTER_MS = [500, 4_000] as const;
const FAILED_AFTER_MS = [3_000, 15_000] as const;

interface Member {
	readonly address: string;
	readonly isReachable: boolean;
	readonly book: AddressBook;
	/** Searches since links are missing. */
	searches: number;
	/** The nodes to which it is linked. */
	readonly links: Set<Member>;
	/** Nodes that it can only reach through a relay. */
	readonly unpunchable: Set<Member>;
	searchAt: number;
	/** The earliest of the requested wake-ups. */
	wakesAt: number;
	isHere: boolean;
}

export class Crowd {
	readonly clock = new Clock();
	readonly chance: SeededRandom;
	readonly #options: CrowdOptions;
	readonly #here = new Set<Member>();
	/** The nodes that the DHT names. */
	readonly #named: Member[] = [];
	readonly #byAddress = new Map<string, Member>();
	#keys = 0;
	/** Dials since the start, and those that came to nothing. */
	dials = 0;
	failures = 0;
	/** Links through a relay. */
	relayed = 0;

	constructor(options: CrowdOptions) {
		this.#options = options;
		this.chance = new SeededRandom(options.seed);
		for (let node = 0; node < options.nodes; node++) this.clock.at(this.chance.between(0, ARRIVAL_MS), () => this.#come());
	}

	/** The neighbours of each present node, by their places in this list. */
	graph(): number[][] {
		const places = new Map([...this.#here].map((member, place) => [member, place]));
		return [...this.#here].map(({ links }) => [...links].map((other) => places.get(other)!));
	}

	/** Cuts all links at once, as when a provider fails. */
	cutAll(): void {
		for (const member of this.#here) for (const other of member.links) this.#unlink(member, other);
	}

	#come(): void {
		const member: Member = {
			address: addressOfKey(String(this.#keys++).padStart(43, "0")),
			isReachable: this.chance.happens(this.#options.reachableShare),
			book: new AddressBook({}, { random: this.chance.next }),
			searches: 0,
			links: new Set(),
			unpunchable: new Set(),
			searchAt: this.clock.now,
			wakesAt: Number.POSITIVE_INFINITY,
			isHere: true,
		};
		this.#here.add(member);
		this.#named.push(member);
		this.#byAddress.set(member.address, member);
		this.#wake(member);
		this.clock.after(-Math.log(1 - this.chance.next()) * this.#options.staysMs, () => this.#leave(member));
	}

	#leave(member: Member): void {
		member.isHere = false;
		this.#here.delete(member);
		for (const other of member.links) this.#unlink(member, other);
		this.clock.after(FORGOTTEN_AFTER_MS, () => {
			const last = this.#named.pop()!;
			if (last !== member) this.#named[this.#named.indexOf(member)] = last;
			this.#byAddress.delete(member.address);
		});
		this.#come();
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
			if (member.wakesAt !== at || !member.isHere) return;
			member.wakesAt = Number.POSITIVE_INFINITY;
			this.#wake(member);
		});
	}

	#search(member: Member): void {
		const { now } = this.clock;
		const found = Array.from({ length: FOUND }, () => this.chance.pick(this.#named).address).filter(
			(address) => address !== member.address,
		);
		member.searches++;
		member.searchAt = now + pauseAfterSearch(true, member.links.size < DHT_LINKS.min ? member.searches : null, this.chance.next);
		member.book.addDhtNodes(now, found, member.links.size === 0);
	}

	#dial(member: Member, address: string): void {
		this.dials++;
		const other = this.#byAddress.get(address);
		const isRelayed = other !== undefined && member.links.size < DHT_LINKS.min && member.unpunchable.delete(other);
		const isUnpunchable = !member.isReachable && other?.isReachable === false;
		const canMeet = (): boolean => other?.isHere === true && (!isUnpunchable || isRelayed);
		const [least, most] = canMeet() ? LINKED_AFTER_MS : FAILED_AFTER_MS;
		this.clock.after(this.chance.between(least, most), () => {
			if (!member.isHere) return;
			if (other !== undefined && canMeet()) {
				if (isRelayed) this.relayed++;
				this.#link(member, other);
			} else {
				this.failures++;
				if (isUnpunchable && other.isHere) member.unpunchable.add(other);
				member.book.onLost(this.clock.now, address);
			}
			this.#wakeAt(member, member.book.nextDueAt);
		});
	}

	/** The rest is as in src/protocol/links/links.ts. */
	#link(dialler: Member, other: Member): void {
		const { now } = this.clock;
		// Both may have dialled at the same time. Then one of the two links is closed.
		if (dialler.links.has(other)) return;
		dialler.links.add(other);
		other.links.add(dialler);
		for (const [one, far] of [[dialler, other] as const, [other, dialler] as const]) {
			const left = one.book.onDhtLinkOpened(now, far.address);
			if (left !== null) this.#unlink(one, this.#byAddress.get(left));
		}
	}

	#unlink(member: Member, other: Member | undefined): void {
		if (other === undefined || !member.links.has(other)) return;
		const { now } = this.clock;
		for (const [one, far] of [[member, other] as const, [other, member] as const]) {
			one.links.delete(far);
			one.book.onLost(now, far.address);
			if (!one.isHere) continue;
			if (one.links.size < DHT_LINKS.min) {
				one.searches = 0;
				one.searchAt = Math.min(one.searchAt, now + this.chance.between(0, SEARCH_SOON_MS));
			}
			this.#wakeAt(one, Math.min(one.searchAt, one.book.nextDueAt));
		}
	}
}

/** How many nodes are connected to the first one, directly or through others. The first one is included. */
export function reachedFromFirst(graph: readonly (readonly number[])[]): number {
	const seen = new Set([0]);
	for (const place of seen) for (const other of graph[place]!) seen.add(other);
	return seen.size;
}
