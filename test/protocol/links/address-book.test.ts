import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { addressOfKey } from "../../../src/common/address.ts";
import { DHT_LINKS, DIALLED_LINKS } from "../../../src/protocol/limits.ts";
import { AddressBook } from "../../../src/protocol/links/address-book.ts";
import { DHT_ROTATION_INTERVAL_MS, MAX_DHT_CANDIDATES, MAX_PARALLEL_DHT_DIALS } from "../../../src/protocol/links/dht-addresses.ts";
import {
	GIVE_UP_MS,
	MAX_FAILURES,
	MAX_LEARNED_ADDRESSES,
	MAX_UNPROVEN_DIALS_PER_MINUTE,
	REDIAL_CAP,
} from "../../../src/protocol/links/tcp-addresses.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";

const MINUTE_MS = 60_000;
const nobody = (): boolean => false;

function book(random = 0.999, links = DIALLED_LINKS): AddressBook {
	return new AddressBook({ links }, { random: () => random });
}

/** Lets every dial fail until the given time. Returns when the address was dialled. */
function failUntil(tried: AddressBook, address: string, from: number, until: number): number[] {
	const dials: number[] = [];
	for (let now = from; now <= until; now = Math.max(now + 1, Math.ceil(tried.nextDueAt))) {
		if (!tried.takeDueAddresses(now, nobody).includes(address)) continue;
		dials.push(now);
		tried.onLost(now + 1, address);
	}
	return dials;
}

describe("the address book", () => {
	it("dials a configured address forever, at least every 30 s", () => {
		const configured = book();
		configured.tcp.addConfigured(0, "a:1");
		configured.tcp.addConfigured(5, "a:1");
		const dials = failUntil(configured, "a:1", 0, 7_200_000);
		expect(dials.length).toBeGreaterThan(230);
		for (const [index, at] of dials.entries()) if (index > 0) expect(at - dials[index - 1]!).toBeLessThanOrEqual(REDIAL_CAP.maxMs + 2);
	});

	it("replaces a learned link by a random one now and then, less and less often, but never a configured one", () => {
		const full = book(0.5, 2);
		const linked = new Set<string>();
		const moves: number[] = [];
		full.tcp.addConfigured(0, "node:0");
		for (let id = 1; id < 8; id++) full.tcp.addLearned(0, `node:${id}`, { id, wasLinked: false, learnedFrom: "private" });
		for (let now = 0; now < 600_000; now = Math.max(now + 1, full.nextDueAt)) {
			for (const address of full.takeDueAddresses(now, (id) => linked.has(`node:${id}`))) {
				full.tcp.onOpened(now, address);
				linked.add(address);
				const left = full.tcp.onAnswered(address, Number(address.slice(5)));
				if (left === null) continue;
				moves.push(now);
				linked.delete(left);
				full.onLost(now, left);
			}
			expect(linked.size).toBe(2);
			expect(linked).toContain("node:0");
		}
		expect(moves.length).toBeGreaterThan(5);
		expect(moves.length).toBeLessThan(12);
		const [last = 0, before = 0] = moves.toReversed();
		expect(last - before).toBeGreaterThan(100_000);
	});

	it("gives up a learned address after some failures, until it is named again or ten minutes have passed", () => {
		const learned = book();
		learned.tcp.addLearned(0, "a:1", { id: 7, wasLinked: false, learnedFrom: "public" });
		expect(failUntil(learned, "a:1", 0, GIVE_UP_MS - 1)).toHaveLength(MAX_FAILURES);
		const now = 300_000;
		learned.tcp.addLearned(now, "a:1", { id: 7, wasLinked: false, learnedFrom: "public" });
		expect(learned.nextDueAt).toBe(now);
		expect(learned.takeDueAddresses(now, nobody)).toEqual(["a:1"]);
		learned.onLost(now, "a:1");
		for (let failure = 1; failure < MAX_FAILURES; failure++) learned.onLost(now, "a:1");
		// Being named a hundred times has the same effect as once.
		for (let sign = 0; sign < 100; sign++) learned.tcp.addLearned(now + sign, "a:1", { id: 7, wasLinked: false, learnedFrom: "public" });
		expect(learned.nextDueAt).toBe(now + REDIAL_CAP.maxMs);
	});

	it("dials a node that was connected before for ten minutes, less and less often, and then only rarely", () => {
		const known = book();
		known.tcp.addLearned(0, "a:1", { id: 7, wasLinked: true, learnedFrom: "public" });
		const dials = failUntil(known, "a:1", 0, 3 * GIVE_UP_MS);
		const early = dials.filter((at) => at < GIVE_UP_MS);
		expect(early.length).toBeGreaterThan(30);
		expect(dials.length - early.length).toBeLessThanOrEqual(3);
	});

	it("counts the absence of a node from the end of a link that lasted", () => {
		const stable = book();
		stable.tcp.addConfigured(0, "a:1");
		stable.takeDueAddresses(0, nobody);
		stable.tcp.onOpened(10, "a:1");
		stable.tcp.onAnswered("a:1", 7);
		stable.onLost(1_000_000, "a:1");
		expect(stable.nextDueAt).toBeLessThanOrEqual(1_001_000);
		stable.takeDueAddresses(1_001_000, nobody);
		stable.tcp.onOpened(1_001_000, "a:1");
		stable.onLost(1_001_001, "a:1");
		expect(stable.nextDueAt).toBeLessThanOrEqual(1_002_001);
	});

	it("counts the absence of a node from the latest link, whichever end dialled it", () => {
		const dialled = book();
		dialled.tcp.addLearned(0, "a:1", { id: 7, wasLinked: true, learnedFrom: "public" });
		for (let now = 0; now <= 3_600_000; now += 1_000) expect(dialled.takeDueAddresses(now, (id) => id === 7)).toEqual([]);
		expect(dialled.takeDueAddresses(3_601_000, nobody)).toEqual(["a:1"]);
		dialled.onLost(3_601_000, "a:1");
		expect(dialled.nextDueAt).toBeLessThanOrEqual(3_602_000);
	});

	it("dials one address of a node at a time", () => {
		const twoNames = book();
		twoNames.tcp.addConfigured(0, "a:1");
		twoNames.tcp.addConfigured(0, "b:1");
		expect(twoNames.takeDueAddresses(0, nobody)).toEqual(["a:1", "b:1"]);
		twoNames.tcp.onAnswered("a:1", 7);
		twoNames.tcp.onAnswered("b:1", 7);
		twoNames.onLost(1, "a:1");
		twoNames.onLost(1, "b:1");
		expect(twoNames.takeDueAddresses(2_000, nobody)).toHaveLength(1);
		expect(twoNames.takeDueAddresses(3_000, nobody)).toEqual([]);
	});

	it("limits how many unknown addresses it dials per minute, and always dials configured ones first", () => {
		const crowded = book();
		for (let port = 1; port <= 100; port++) crowded.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		for (let port = 1; port <= 40; port++) crowded.tcp.addConfigured(0, `b:${port}`);
		const dialled = crowded.takeDueAddresses(0, nobody);
		expect(dialled.slice(0, 40)).toEqual(Array.from({ length: 40 }, (_, index) => `b:${index + 1}`));
		expect(dialled).toHaveLength(40);
		const unknown = book();
		for (let port = 1; port <= 100; port++) unknown.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		let tried = unknown.takeDueAddresses(0, nobody);
		expect(tried).toHaveLength(DIALLED_LINKS);
		let dials = tried.length;
		for (let now = 1; now < 60_000; now += 500) {
			for (const address of tried) unknown.onLost(now, address);
			tried = unknown.takeDueAddresses(now, nobody);
			dials += tried.length;
		}
		// Failed addresses count towards the limit too when they are dialled again.
		expect(dials).toBe(MAX_UNPROVEN_DIALS_PER_MINUTE);
		expect(unknown.takeDueAddresses(60_000, nobody).length).toBeGreaterThan(0);
	});

	it("keeps the requested number of links to learned addresses", () => {
		const few = book(0.999, 2);
		for (let port = 1; port <= 5; port++) few.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		const dialled = few.takeDueAddresses(0, nobody);
		expect(dialled).toHaveLength(2);
		expect(few.takeDueAddresses(5_000, nobody)).toEqual([]);
		few.onLost(5_000, dialled[0]!);
		expect(few.takeDueAddresses(6_000, nobody)).toHaveLength(1);
	});

	it("dials learned addresses while the configured one fails", () => {
		const lonely = new AddressBook({ links: 1 }, { random: () => 0 });
		lonely.tcp.addConfigured(0, "127.0.0.1:1");
		expect(lonely.takeDueAddresses(0, () => false)).toEqual(["127.0.0.1:1"]);
		lonely.tcp.addLearned(1, "127.0.0.1:2", { id: 2, wasLinked: false, learnedFrom: "loopback" });
		expect(lonely.takeDueAddresses(1, () => false)).toEqual([]);
		lonely.onLost(2, "127.0.0.1:1");
		expect(lonely.takeDueAddresses(2_000, () => false)).toEqual(["127.0.0.1:1"]);
		expect(lonely.takeDueAddresses(3_000, () => false)).toEqual(["127.0.0.1:2"]);
	});

	it("dials a learned address if the node should not dial any, but is alone", () => {
		const patient = book(0.999, 0);
		for (let port = 1; port <= 5; port++) patient.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		expect(patient.takeDueAddresses(0, (id) => id === 3)).toEqual([]);
		expect(patient.takeDueAddresses(1_000, nobody)).toHaveLength(1);
	});

	it("keeps addresses that have answered when it is full, and accepts no new ones while all are in use", () => {
		const full = book();
		full.tcp.addLearned(0, "good:1", { id: 1, wasLinked: false, learnedFrom: "public" });
		full.takeDueAddresses(0, nobody);
		full.tcp.onOpened(0, "good:1");
		full.tcp.onAnswered("good:1", 1);
		full.onLost(1, "good:1");
		for (let port = 1; port <= MAX_LEARNED_ADDRESSES + 50; port++)
			full.tcp.addLearned(2, `bad:${port}`, { id: 1_000 + port, wasLinked: false, learnedFrom: "public" });
		expect(full.tcp.entries.size).toBe(MAX_LEARNED_ADDRESSES);
		full.tcp.onAnswered("good:1", 2);
		expect(full.takeDueAddresses(100_000, (id) => id !== 2)).toEqual(["good:1"]);
		const busy = book();
		for (let port = 1; port <= MAX_LEARNED_ADDRESSES; port++) {
			busy.tcp.addLearned(port * 60_000, `a:${port}`, { id: port, wasLinked: true, learnedFrom: "public" });
			for (const address of busy.takeDueAddresses(port * 60_000, nobody)) busy.tcp.onOpened(0, address);
		}
		for (let port = 1; port <= MAX_LEARNED_ADDRESSES; port++) busy.tcp.onOpened(0, `a:${port}`);
		busy.tcp.addLearned(1e9, "late:1", { id: 9_999, wasLinked: false, learnedFrom: "public" });
		expect(busy.tcp.entries.size).toBe(MAX_LEARNED_ADDRESSES);
		expect(busy.nextDueAt).toBe(Number.POSITIVE_INFINITY);
	});

	it("trusts the node that answered about its id, not another node", () => {
		const named = book();
		named.tcp.addConfigured(0, "a:1");
		named.tcp.addLearned(0, "a:1", { id: 9, wasLinked: false, learnedFrom: "public" });
		named.tcp.onAnswered("a:1", 7);
		named.tcp.addLearned(0, "a:1", { id: 9, wasLinked: false, learnedFrom: "public" });
		expect(named.takeDueAddresses(0, (id) => id === 7)).toEqual([]);
	});

	it("ignores unknown addresses, and can forget known ones", () => {
		const empty = book();
		empty.tcp.onOpened(0, "a:1");
		empty.tcp.onAnswered("a:1", 7);
		empty.onLost(0, "a:1");
		expect(empty.tcp.entries.size).toBe(0);
		empty.tcp.addConfigured(0, "a:1");
		empty.tcp.addLearned(0, "b:1", { id: 2, wasLinked: false, learnedFrom: "public" });
		empty.tcp.onOwnIdMet(0, "b:1");
		expect(empty.takeDueAddresses(0, nobody)).toEqual(["a:1"]);
		empty.tcp.addLearned(0, "c:1", { id: 3, wasLinked: false, learnedFrom: "public" });
		empty.tcp.clear();
		expect(empty.tcp.entries.size).toBe(1);
		empty.onLost(0, "a:1");
		empty.tcp.clear();
		expect(empty.tcp.entries.size).toBe(0);
	});

	it("never returns a due time that has already passed", async () => {
		const act = fc.record({
			port: fc.nat(5),
			kind: fc.constantFrom("learn", "opened", "answered", "lost", "found", "linked", "due"),
			pass: fc.nat(5_000),
		});
		await fc.assert(
			fc.property(fc.array(act, { maxLength: 60 }), (acts) => {
				const tried = book();
				tried.tcp.addConfigured(0, "a:0");
				let now = 0;
				for (const { port, kind, pass } of acts) {
					now += pass;
					const address = `a:${port}`;
					if (kind === "learn") tried.tcp.addLearned(now, address, { id: port, wasLinked: false, learnedFrom: "public" });
					else if (kind === "opened") tried.tcp.onOpened(now, address);
					else if (kind === "answered") tried.tcp.onAnswered(address, port);
					else if (kind === "lost") tried.onLost(now, pass % 2 === 0 ? address : inDht(port));
					else if (kind === "found") tried.addDhtNodes(now, [inDht(port)], pass % 2 === 0);
					else if (kind === "linked") tried.onDhtLinkOpened(now, inDht(port));
					else {
						tried.takeDueAddresses(now, (id) => id !== null && id % 2 === 0);
						expect(tried.nextDueAt).toBeGreaterThan(now);
					}
				}
			}),
		);
	});
});

/** The address of a node in the DHT. */
function inDht(node: number): string {
	return addressOfKey(String(node).padStart(8, "0").padEnd(43, "A"));
}

function nodesInDht(count: number): string[] {
	return Array.from({ length: count }, (_, node) => inDht(node));
}

/** Lets every dial over the DHT succeed until the given time. Returns the open links, and when each of the earlier ones was closed. */
function linkUntil(joined: AddressBook, end: number): { readonly links: Set<string>; readonly closedAt: number[] } {
	const [links, closedAt] = [new Set<string>(), [] as number[]];
	for (let now = 0; now < end; now = joined.nextDueAt)
		for (const address of joined.takeDueAddresses(now, nobody)) {
			const left = joined.onDhtLinkOpened(now, address);
			links.add(address);
			if (left === null) continue;
			joined.onLost(now, left);
			links.delete(left);
			closedAt.push(now);
		}
	return { links, closedAt };
}

describe("the address book of a node on the DHT", () => {
	it("dials a few nodes at a time until there are enough links, besides those over TCP", () => {
		const joined = book(0.5, 2);
		for (let port = 1; port <= 5; port++) joined.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		joined.addDhtNodes(0, nodesInDht(30), true);
		const first = joined.takeDueAddresses(0, nobody);
		expect(first).toHaveLength(2 + MAX_PARALLEL_DHT_DIALS);
		expect(joined.takeDueAddresses(10_000, nobody)).toEqual([]);
		for (const address of first.slice(2)) joined.onDhtLinkOpened(10_000, address);
		expect(linkUntil(joined, MINUTE_MS).links.size).toBe(DHT_LINKS.min - MAX_PARALLEL_DHT_DIALS);
	});

	it("exchanges one link for a random other one every ten minutes", () => {
		const joined = new AddressBook({}, { random: new SeededRandom(7).next });
		joined.addDhtNodes(0, nodesInDht(100), true);
		const { links, closedAt } = linkUntil(joined, 100 * DHT_ROTATION_INTERVAL_MS);
		expect(links.size).toBe(DHT_LINKS.min);
		expect(closedAt.length).toBeGreaterThan(90);
		expect(closedAt.length).toBeLessThan(110);
	});

	it("accepts a new link in place of another one, but never in place of one that this node chose", () => {
		const full = book();
		const chosen = nodesInDht(DHT_LINKS.min);
		full.addDhtNodes(0, chosen, true);
		expect(linkUntil(full, MINUTE_MS).links.size).toBe(DHT_LINKS.min);
		const replaced: string[] = [];
		for (let node = DHT_LINKS.min; node < 1_000; node++) {
			const left = full.onDhtLinkOpened(MINUTE_MS, inDht(node));
			if (left === null) continue;
			full.onLost(MINUTE_MS, left);
			replaced.push(left);
		}
		expect(replaced).toHaveLength(1_000 - DHT_LINKS.max);
		expect(replaced.filter((address) => chosen.includes(address))).toEqual([]);
	});

	it("dials unreachable nodes less and less often, and all again once the network is back", () => {
		const joined = new AddressBook({}, { random: new SeededRandom(7).next });
		const unreachable = nodesInDht(20);
		joined.addDhtNodes(0, unreachable, true);
		let now = 0;
		const dialsUntil = (end: number): number => {
			let dials = 0;
			for (; joined.nextDueAt < end; now = Math.max(now, joined.nextDueAt))
				for (const address of joined.takeDueAddresses(now, nobody)) {
					joined.onLost(now, address);
					dials++;
				}
			return dials;
		};
		const first = dialsUntil(MINUTE_MS);
		dialsUntil(60 * MINUTE_MS);
		const last = dialsUntil(61 * MINUTE_MS);
		expect(first).toBeGreaterThanOrEqual(unreachable.length);
		expect(last).toBeLessThan(first / 4);
		joined.addDhtNodes(now, [], true);
		expect(joined.nextDueAt).toBe(now);
	});

	it("dials a node that was found long ago again soon if the first dial fails", () => {
		const joined = book(0.5);
		const nodes = nodesInDht(DHT_LINKS.min + 1);
		joined.addDhtNodes(0, nodes, true);
		const { links } = linkUntil(joined, MINUTE_MS);
		const spare = nodes.find((address) => !links.has(address))!;
		const lostAt = 300 * MINUTE_MS;
		const [linked] = links;
		joined.onLost(lostAt, linked!);
		const dialled: string[] = [];
		for (let now = lostAt; now < lostAt + MINUTE_MS; now = joined.nextDueAt)
			for (const address of joined.takeDueAddresses(now, nobody)) {
				dialled.push(address);
				joined.onLost(now, address);
			}
		expect(dialled.filter((address) => address === spare).length).toBeGreaterThan(1);
	});

	it("dials a node that had connected to this one only if a search has found it", () => {
		const joined = book();
		const [found, hidden] = nodesInDht(2) as [string, string];
		joined.onDhtLinkOpened(0, found);
		joined.onDhtLinkOpened(0, hidden);
		joined.addDhtNodes(0, [found], false);
		for (const address of [found, hidden]) joined.onLost(MINUTE_MS, address);
		expect(joined.takeDueAddresses(2 * MINUTE_MS, nobody)).toEqual([found]);
	});

	it("remembers only the nodes that were found last", () => {
		const joined = book();
		for (let node = 0; node < 1_000; node++) joined.addDhtNodes(0, [inDht(node)], false);
		expect(joined.dht.entries.size).toBe(MAX_DHT_CANDIDATES);
		expect(joined.takeDueAddresses(0, nobody).every((address) => address >= inDht(1_000 - MAX_DHT_CANDIDATES))).toBe(true);
	});
});
