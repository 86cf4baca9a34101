import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { addressOfKey } from "../../../src/common/address.ts";
import { DHT_LINKS, DIALLED_LINKS } from "../../../src/protocol/limits.ts";
import { AddressBook, TRY_INTERVAL_MS } from "../../../src/protocol/links/address-book.ts";
import {
	DHT_ROTATION_INTERVAL_MS,
	MAX_DHT_CANDIDATES,
	MAX_PARALLEL_DHT_DIALS,
} from "../../../src/protocol/links/dht-addresses.ts";
import {
	MAX_LEARNED_ADDRESSES,
	MAX_UNPROVEN_DIALS_PER_MINUTE,
	RECENT_MS,
	REDIAL_CAP,
} from "../../../src/protocol/links/tcp-addresses.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";

const MINUTE_MS = 60_000;
const noneLinked = (): boolean => false;

function createBook(random = 0.999, links = DIALLED_LINKS): AddressBook {
	return new AddressBook({ links }, { random: () => random });
}

/**
 * Lets every dial fail until the given time. Returns the times at which the address was dialled.
 */
function failUntil(book: AddressBook, address: string, from: number, until: number): number[] {
	const dials: number[] = [];
	for (let now = from; now <= until; now = Math.max(now + 1, Math.ceil(book.nextDueAt))) {
		for (const dialled of book.takeDueAddresses(now, noneLinked)) {
			if (dialled === address) dials.push(now);
			book.onLost(now + 1, dialled);
		}
	}
	return dials;
}

describe("the address book", () => {
	it("keeps stored addresses while offline", () => {
		const book = createBook();
		book.restore(0, [{ address: "a:1", id: 7 }]);
		failUntil(book, "a:1", 0, 60 * MINUTE_MS);
		expect(book.addressesToStore(0)).toEqual([{ address: "a:1", id: 7, isLost: true, lastSeenAt: 0 }]);
	});

	it("retries a configured address at least every 30 s", () => {
		const book = createBook();
		book.tcp.addConfigured(0, "a:1");
		book.tcp.addConfigured(5, "a:1");

		const dials = failUntil(book, "a:1", 0, 7_200_000);
		expect(dials.length).toBeGreaterThan(230);

		for (const [index, at] of dials.entries()) {
			if (index > 0) expect(at - dials[index - 1]!).toBeLessThanOrEqual(REDIAL_CAP.maxMs + 2);
		}
	});

	it("rotates learned links only in the first minute", () => {
		const book = createBook(0.5, 2);
		const linked = new Set<string>();
		const rotations: number[] = [];
		book.tcp.addConfigured(0, "node:0");

		for (let id = 1; id < 8; id++) {
			book.tcp.addLearned(0, `node:${id}`, { id, wasLinked: false, learnedFrom: "private" });
		}

		for (let now = 0; now < 600_000; now = Math.max(now + 1, book.nextDueAt)) {
			for (const address of book.takeDueAddresses(now, (id) => linked.has(`node:${id}`))) {
				linked.add(address);
				const replacedAddress = book.tcp.onAnswered(address, Number(address.slice(5)));
				if (replacedAddress === null) continue;

				rotations.push(now);
				linked.delete(replacedAddress);
				book.onDropped(replacedAddress);
				book.onLost(now, replacedAddress);
			}
			expect(linked.size).toBe(2);
			expect(linked).toContain("node:0");
		}

		expect(rotations.length).toBeGreaterThan(3);
		expect(rotations.at(-1)).toBeLessThan(60_000);
	});

	it("dials an unproven address at most every 30 s", () => {
		const book = createBook();
		const dials: number[] = [];
		for (let now = 0; now <= 2 * MINUTE_MS; now += 1_000) {
			book.tcp.addLearned(now, "a:1", { id: 7, wasLinked: false, learnedFrom: "public" });
			if (book.takeDueAddresses(now, noneLinked).length === 0) continue;
			dials.push(now);
			book.onLost(now, "a:1");
		}

		expect(dials).toEqual([0, 30_000, 60_000, 90_000, 120_000]);
	});

	it("slows its redials after ten minutes", () => {
		const book = createBook();
		const addresses = Array.from({ length: 6 }, (_, id) => `a:${id + 1}`);
		book.restore(
			0,
			addresses.map((address, id) => ({ address, id, isLost: true })),
		);

		const dialsInMinuteAt = (start: number): string[] => {
			const dialled: string[] = [];
			for (let now = start; now < start + MINUTE_MS; now += 1_000) {
				for (const address of book.takeDueAddresses(now, noneLinked)) {
					dialled.push(address);
					book.onLost(now, address);
				}
			}
			return dialled;
		};
		expect(dialsInMinuteAt(0).length).toBeGreaterThan(100);
		expect(addresses).toHaveLength(MINUTE_MS / TRY_INTERVAL_MS);

		for (const start of [RECENT_MS, 3 * 24 * 60 * MINUTE_MS]) {
			expect(dialsInMinuteAt(start).toSorted()).toEqual(addresses);
		}
	});

	it("reserves every other probe for former peers", () => {
		const book = createBook();
		const supplied = Array.from({ length: 100 }, (_, id) => ({
			address: `bad:${id + 1}`,
			id,
			isLost: true,
			contact: "none" as const,
		}));
		book.restore(0, [...supplied, { address: "good:1", id: 7_000, isLost: true }]);
		expect(failUntil(book, "good:1", RECENT_MS, RECENT_MS + 5 * MINUTE_MS).length).toBeGreaterThanOrEqual(7);
	});

	it("ignores remembered peers with --links 0", () => {
		const book = createBook(0.5, 0);
		book.restore(0, [{ address: "a:1", id: 7, isLost: true }]);
		expect(book.takeDueAddresses(0, noneLinked)).toEqual([]);
	});

	it("resets the backoff after a stable link", () => {
		const book = createBook();
		book.tcp.addConfigured(0, "a:1");
		book.takeDueAddresses(0, noneLinked);
		book.tcp.onAnswered("a:1", 7);
		book.onLost(1_000_000, "a:1");
		expect(book.nextDueAt).toBeLessThanOrEqual(1_001_000);

		book.takeDueAddresses(1_001_000, noneLinked);
		book.onLost(1_001_001, "a:1");
		expect(book.nextDueAt).toBeLessThanOrEqual(1_002_001);
	});

	it("resets the backoff after an inbound link", () => {
		const book = createBook();
		book.tcp.addLearned(0, "a:1", { id: 7, wasLinked: true, learnedFrom: "public" });
		for (let now = 0; now <= 3_600_000; now += 1_000) expect(book.takeDueAddresses(now, (id) => id === 7)).toEqual([]);
		expect(book.takeDueAddresses(3_601_000, noneLinked)).toEqual(["a:1"]);

		book.onLost(3_601_000, "a:1");
		expect(book.nextDueAt).toBeLessThanOrEqual(3_602_000);
	});

	it("dials configured addresses regardless of gossip", () => {
		const book = createBook();
		const learned = { wasLinked: true, learnedFrom: "loopback" } as const;
		book.tcp.addLearned(0, "elsewhere:7", { ...learned, id: 5_002 });
		expect(book.takeDueAddresses(0, noneLinked)).toEqual(["elsewhere:7"]);

		for (const address of ["a:5002", "b:5003"]) book.tcp.addConfigured(0, address);
		book.tcp.addLearned(0, "a:5002", { ...learned, id: 5_002 });
		book.tcp.addLearned(0, "b:5003", { ...learned, id: 9_000 });
		expect(book.takeDueAddresses(1, (id) => id === 9_000)).toEqual(["a:5002", "b:5003"]);
	});

	it("dials one address per node at a time", () => {
		const book = createBook();
		book.tcp.addConfigured(0, "a:1");
		book.tcp.addConfigured(0, "b:1");
		expect(book.takeDueAddresses(0, noneLinked)).toEqual(["a:1", "b:1"]);

		book.tcp.onAnswered("a:1", 7);
		book.tcp.onAnswered("b:1", 7);
		book.onLost(1, "a:1");
		book.onLost(1, "b:1");
		expect(book.takeDueAddresses(2_000, noneLinked)).toHaveLength(1);
		expect(book.takeDueAddresses(3_000, noneLinked)).toEqual([]);
	});

	it("rate-limits dials to unknown addresses", () => {
		const crowded = createBook();
		for (let port = 1; port <= 100; port++) {
			crowded.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		}

		for (let port = 1; port <= 40; port++) crowded.tcp.addConfigured(0, `b:${port}`);
		const dialled = crowded.takeDueAddresses(0, noneLinked);
		expect(dialled.slice(0, 40)).toEqual(Array.from({ length: 40 }, (_, index) => `b:${index + 1}`));
		expect(dialled).toHaveLength(40);

		const unknown = createBook();
		for (let port = 1; port <= 100; port++) {
			unknown.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		}

		let pending = unknown.takeDueAddresses(0, noneLinked);
		expect(pending).toHaveLength(DIALLED_LINKS);

		let dials = pending.length;
		for (let now = 1; now < 60_000; now += 500) {
			for (const address of pending) unknown.onLost(now, address);
			pending = unknown.takeDueAddresses(now, noneLinked);
			dials += pending.length;
		}

		// Failed addresses count towards the limit too when they are dialled again.
		expect(dials).toBe(MAX_UNPROVEN_DIALS_PER_MINUTE);
		expect(unknown.takeDueAddresses(60_000, noneLinked).length).toBeGreaterThan(0);
	});

	it("maintains the target number of links", () => {
		const book = createBook(0.999, 2);
		for (let port = 1; port <= 5; port++) {
			book.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		}

		const dialled = book.takeDueAddresses(0, noneLinked);
		expect(dialled).toHaveLength(2);
		expect(book.takeDueAddresses(5_000, noneLinked)).toEqual([]);

		book.onLost(5_000, dialled[0]!);
		expect(book.takeDueAddresses(6_000, noneLinked)).toHaveLength(1);
	});

	it("falls back to learned addresses", () => {
		const book = new AddressBook({ links: 1 }, { random: () => 0 });
		book.tcp.addConfigured(0, "127.0.0.1:1");
		expect(book.takeDueAddresses(0, () => false)).toEqual(["127.0.0.1:1"]);

		book.tcp.addLearned(1, "127.0.0.1:2", { id: 2, wasLinked: false, learnedFrom: "loopback" });
		expect(book.takeDueAddresses(1, () => false)).toEqual([]);

		book.onLost(2, "127.0.0.1:1");
		expect(book.takeDueAddresses(2_000, () => false)).toEqual(["127.0.0.1:1", "127.0.0.1:2"]);
	});

	it("dials one peer with --links 0 if isolated", () => {
		const book = createBook(0.999, 0);
		for (let port = 1; port <= 5; port++) {
			book.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		}
		expect(book.takeDueAddresses(0, (id) => id === 3)).toEqual([]);
		expect(book.takeDueAddresses(1_000, noneLinked)).toHaveLength(1);
	});

	it("keeps proven addresses when full", () => {
		const book = createBook();
		book.tcp.addLearned(0, "good:1", { id: 1, wasLinked: false, learnedFrom: "public" });
		book.takeDueAddresses(0, noneLinked);
		book.tcp.onAnswered("good:1", 1);
		book.onLost(1, "good:1");

		for (let port = 1; port <= MAX_LEARNED_ADDRESSES + 50; port++) {
			book.tcp.addLearned(2, `bad:${port}`, { id: 1_000 + port, wasLinked: false, learnedFrom: "public" });
		}

		expect(book.tcp.entries.size).toBe(MAX_LEARNED_ADDRESSES);
		expect(book.takeDueAddresses(100_000, (id) => id !== 1)).toEqual(["good:1"]);

		const busy = createBook();
		for (let port = 1; port <= MAX_LEARNED_ADDRESSES; port++) {
			busy.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: true, learnedFrom: "public" });
			busy.tcp.onAnswered(`a:${port}`, port);
		}

		busy.tcp.addLearned(1e9, "late:1", { id: 9_999, wasLinked: false, learnedFrom: "public" });
		expect(busy.tcp.entries.size).toBe(MAX_LEARNED_ADDRESSES);
		expect(busy.tcp.entries.has("late:1")).toBe(false);
	});

	it("prefers a node's own id to gossip", () => {
		const book = createBook();
		book.tcp.addConfigured(0, "a:1");
		book.tcp.addLearned(0, "a:1", { id: 9, wasLinked: false, learnedFrom: "public" });
		book.tcp.onAnswered("a:1", 7);
		book.tcp.addLearned(0, "a:1", { id: 9, wasLinked: false, learnedFrom: "public" });
		expect(book.takeDueAddresses(0, (id) => id === 7)).toEqual([]);
	});

	it("ignores unknown addresses and forgets known ones", () => {
		const book = createBook();
		book.tcp.onAnswered("a:1", 7);
		book.onLost(0, "a:1");
		expect(book.tcp.entries.size).toBe(0);

		book.tcp.addConfigured(0, "a:1");
		book.tcp.addLearned(0, "b:1", { id: 2, wasLinked: false, learnedFrom: "public" });
		book.tcp.onOwnIdMet(0, "b:1");
		expect(book.takeDueAddresses(0, noneLinked)).toEqual(["a:1"]);

		book.tcp.addLearned(0, "c:1", { id: 3, wasLinked: false, learnedFrom: "public" });
		book.tcp.clear();
		expect(book.tcp.entries.size).toBe(1);

		book.onLost(0, "a:1");
		book.tcp.clear();
		expect(book.tcp.entries.size).toBe(0);
	});

	it("never schedules a dial in the past", async () => {
		const step = fc.record({
			port: fc.nat(5),
			kind: fc.constantFrom("learn", "full", "answered", "lost", "found", "linked", "due"),
			elapsedMs: fc.nat(5_000),
		});
		await fc.assert(
			fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
				const book = createBook();
				book.tcp.addConfigured(0, "a:0");

				let now = 0;
				for (const { port, kind, elapsedMs } of steps) {
					now += elapsedMs;
					const address = `a:${port}`;
					if (kind === "learn") {
						book.tcp.addLearned(now, address, { id: port, wasLinked: false, learnedFrom: "public" });
					} else if (kind === "full") {
						book.onLost(now, address, { cause: "full", hint: "" });
					} else if (kind === "answered") {
						book.tcp.onAnswered(address, port);
					} else if (kind === "lost") {
						book.onLost(now, elapsedMs % 2 === 0 ? address : dhtAddress(port));
					} else if (kind === "found") {
						book.dht.onFound(now, [dhtAddress(port)], elapsedMs % 2 === 0);
					} else if (kind === "linked") {
						book.dht.onLinked(now, dhtAddress(port));
					} else {
						book.takeDueAddresses(now, (id) => id !== null && id % 2 === 0);
						expect(book.nextDueAt).toBeGreaterThan(now);
					}
				}
			}),
		);
	});
});

/** The address of a node in the DHT. */
function dhtAddress(node: number): string {
	return addressOfKey(String(node).padStart(8, "0").padEnd(43, "A"));
}

function dhtAddresses(count: number): string[] {
	return Array.from({ length: count }, (_, node) => dhtAddress(node));
}

/**
 * Lets every dial over the DHT succeed until the given time. Returns the open links, and when each
 * of the earlier ones was closed.
 */
function linkUntil(book: AddressBook, end: number): { readonly links: Set<string>; readonly closedAt: number[] } {
	const [links, closedAt] = [new Set<string>(), [] as number[]];
	for (let now = 0; now < end; now = book.nextDueAt) {
		for (const address of book.takeDueAddresses(now, noneLinked)) {
			const replacedAddress = book.dht.onLinked(now, address);
			links.add(address);
			if (replacedAddress === null) continue;

			book.onLost(now, replacedAddress);
			links.delete(replacedAddress);
			closedAt.push(now);
		}
	}

	return { links, closedAt };
}

describe("the DHT address book", () => {
	it("limits concurrent dials", () => {
		const book = createBook(0.5, 2);
		for (let port = 1; port <= 5; port++) {
			book.tcp.addLearned(0, `a:${port}`, { id: port, wasLinked: false, learnedFrom: "public" });
		}

		book.dht.onFound(0, dhtAddresses(30), true);
		const first = book.takeDueAddresses(0, noneLinked);
		expect(first).toHaveLength(2 + MAX_PARALLEL_DHT_DIALS);
		expect(book.takeDueAddresses(10_000, noneLinked)).toEqual([]);

		for (const address of first.slice(2)) book.dht.onLinked(10_000, address);
		expect(linkUntil(book, MINUTE_MS).links.size).toBe(DHT_LINKS.min - MAX_PARALLEL_DHT_DIALS);
	});

	it("rotates one link about every ten minutes", () => {
		const book = new AddressBook({}, { random: new SeededRandom(7).next });
		book.dht.onFound(0, dhtAddresses(100), true);

		const { links, closedAt } = linkUntil(book, 100 * DHT_ROTATION_INTERVAL_MS);
		expect(links.size).toBe(DHT_LINKS.min);
		expect(closedAt.length).toBeGreaterThan(90);
		expect(closedAt.length).toBeLessThan(110);
	});

	it("never replaces a dialled link with an inbound one", () => {
		const book = createBook();
		const chosen = dhtAddresses(DHT_LINKS.min);
		book.dht.onFound(0, chosen, true);
		expect(linkUntil(book, MINUTE_MS).links.size).toBe(DHT_LINKS.min);

		const replaced: string[] = [];
		for (let node = DHT_LINKS.min; node < 1_000; node++) {
			const replacedAddress = book.dht.onLinked(MINUTE_MS, dhtAddress(node));
			if (replacedAddress === null) continue;
			book.onLost(MINUTE_MS, replacedAddress);
			replaced.push(replacedAddress);
		}

		expect(replaced).toHaveLength(1_000 - DHT_LINKS.max);
		expect(replaced.filter((address) => chosen.includes(address))).toEqual([]);
	});

	it("backs off until the network returns", () => {
		const book = new AddressBook({}, { random: new SeededRandom(7).next });
		const unreachable = dhtAddresses(20);
		book.dht.onFound(0, unreachable, true);

		let now = 0;
		const dialsUntil = (end: number): number => {
			let dials = 0;
			for (; book.nextDueAt < end; now = Math.max(now, book.nextDueAt)) {
				for (const address of book.takeDueAddresses(now, noneLinked)) {
					book.onLost(now, address);
					dials++;
				}
			}
			return dials;
		};

		const first = dialsUntil(MINUTE_MS);
		dialsUntil(60 * MINUTE_MS);

		const last = dialsUntil(61 * MINUTE_MS);
		expect(first).toBeGreaterThanOrEqual(unreachable.length);
		expect(last).toBeLessThan(first / 4);

		book.dht.onFound(now, [], true);
		expect(book.nextDueAt).toBe(now);
	});

	it("retries quickly after a first failure", () => {
		const book = createBook(0.5);
		const nodes = dhtAddresses(DHT_LINKS.min + 1);
		book.dht.onFound(0, nodes, true);

		const { links } = linkUntil(book, MINUTE_MS);
		const unused = nodes.find((address) => !links.has(address))!;
		const lostAt = 300 * MINUTE_MS;
		const [linked] = links;
		book.onLost(lostAt, linked!);

		const dialled: string[] = [];
		for (let now = lostAt; now < lostAt + MINUTE_MS; now = book.nextDueAt) {
			for (const address of book.takeDueAddresses(now, noneLinked)) {
				dialled.push(address);
				book.onLost(now, address);
			}
		}
		expect(dialled.filter((address) => address === unused).length).toBeGreaterThan(1);
	});

	it("redials an inbound peer only after a lookup", () => {
		const book = createBook();
		const [found, hidden] = dhtAddresses(2) as [string, string];
		book.dht.onLinked(0, found);
		book.dht.onLinked(0, hidden);
		book.dht.onFound(0, [found], false);
		for (const address of [found, hidden]) book.onLost(MINUTE_MS, address);
		expect(book.takeDueAddresses(2 * MINUTE_MS, noneLinked)).toEqual([found]);
	});

	it("restores peers only for the same network", () => {
		const joining = (join: string | null) => new AddressBook({ join }, { random: () => 0.5 });
		const book = joining("club");
		book.dht.onLinked(0, dhtAddress(1), "10.0.0.2:49741");

		const stored = book.addressesToStore(0);
		expect(stored).toMatchObject([{ address: dhtAddress(1), dht: { udpAddress: "10.0.0.2:49741" } }]);

		const dialled = ["club", "other", null].map((join) => {
			const restarted = joining(join);
			restarted.restore(0, stored);
			return restarted.takeDueAddresses(0, noneLinked);
		});
		expect(dialled).toEqual([[dhtAddress(1)], [], []]);
	});

	it("keeps stored peers that it does not dial", () => {
		const earlier = new AddressBook({ join: "club" }, { random: () => 0.5 });
		earlier.dht.onLinked(0, dhtAddress(1), "10.0.0.2:49741");

		const stored = [{ address: "10.0.0.3:5001", id: 7 }, ...earlier.addressesToStore(0)];
		const book = new AddressBook({ links: 0 }, { random: () => 0.5 });
		book.restore(0, stored);
		expect(book.takeDueAddresses(MINUTE_MS, noneLinked)).toEqual([]);
		expect(book.addressesToStore(0)).toEqual(stored);
	});

	it.for([
		["10.0.0.2:49741", 1],
		["203.0.113.2:49741", 0],
	] as const)("probes a peer lost at %s %i times", ([udpAddress, tries]) => {
		const book = createBook();
		const [lost, ...others] = dhtAddresses(DHT_LINKS.min + 1) as [string, ...string[]];
		book.dht.onFound(0, [lost], false);
		for (const address of [lost, ...others]) book.dht.onLinked(0, address, udpAddress);
		book.onLost(MINUTE_MS, lost);
		expect(book.takeDueAddresses(2 * MINUTE_MS, noneLinked)).toHaveLength(tries);
		expect(book.isExtraDial(lost)).toBe(tries > 0);
	});

	it("keeps the most recently found nodes", () => {
		const book = createBook();
		for (let node = 0; node < 1_000; node++) book.dht.onFound(0, [dhtAddress(node)], false);
		expect(book.dht.entries.size).toBe(MAX_DHT_CANDIDATES);
		expect(
			book.takeDueAddresses(0, noneLinked).every((address) => address >= dhtAddress(1_000 - MAX_DHT_CANDIDATES)),
		).toBe(true);
	});
});
