// Which connections a transport accepts, and which links it closes when there are too many. Hosts from everywhere connect in virtual time.
import type { Duplex } from "node:stream";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { FIRST_MESSAGE_GRACE_MS, type TransportLimits } from "../../src/net/limits.ts";
import { type Station, Stations } from "./station.ts";

const LIMIT = 16;
const ANY = Number.MAX_SAFE_INTEGER;
const SLOTS = {
	linkLimit: LIMIT,
	reservedOutboundLinks: 0,
	linksPerSource: 4,
	linksPerNetwork: 8,
	silentLinkLimit: LIMIT,
	inboundPerSecond: ANY,
};

const stations = new Stations();
let nowMs = 0;
beforeEach(async () => {
	await stations.begin();
	nowMs = 0;
	vi.spyOn(performance, "now").mockImplementation(() => nowMs);
	vi.spyOn(Math, "random").mockReturnValue(0);
});
afterEach(async () => {
	vi.restoreAllMocks();
	await stations.end();
});

class Door {
	readonly #station: Station;
	readonly #streams = new Map<number, Duplex>();

	constructor(station: Station) {
		this.#station = station;
	}

	get transport(): Station["transport"] {
		return this.#station.transport;
	}

	/** The numbers of the open links. */
	get open(): number[] {
		return [...this.#streams].filter(([, { destroyed }]) => !destroyed).map(([link]) => link);
	}

	/** Connects a host a millisecond later. Returns the number of the link, or why it was refused. Unless it is silent, it sends a valid message at once. */
	connect(host: string, isSilent = false): number | string {
		nowMs++;
		const { opened, refused } = this.#station;
		const links = opened.length;
		const stream = this.#station.connected(host);
		if (opened.length === links) return refused.at(-1).reason;
		const { link } = opened.at(-1);
		this.#streams.set(link, stream);
		if (!isSilent) this.transport.trust(link);
		return link;
	}

	/** Connects these hosts. Returns the numbers of the links that were accepted. */
	connectAll(hosts: readonly string[]): number[] {
		return hosts.map((host) => this.connect(host)).filter((link) => typeof link === "number");
	}

	/** Connects a host. Returns the links that were closed for it. */
	closedFor(host: string): number[] {
		const before = this.open;
		this.connect(host);
		return before.filter((link) => !this.open.includes(link));
	}
}

async function door(limits: Partial<TransportLimits> = {}): Promise<Door> {
	return new Door(await stations.listening({ ...SLOTS, ...limits }));
}

/** Returns this many hosts, each in another network. */
function strangers(count: number): string[] {
	return Array.from({ length: count }, (_, index) => `198.${index}.0.1`);
}

describe("links that others open", () => {
	it("are limited for each source and for each network", async () => {
		const all = await door();
		expect(all.connectAll(Array<string>(20).fill("192.0.2.1"))).toHaveLength(4);
		expect(all.connect("192.0.2.1")).toBe("too many links of one address");
		expect(all.connectAll(Array<string>(20).fill("192.0.2.2"))).toHaveLength(4);
		expect(all.open).toHaveLength(8);
		expect(
			all.connectAll(["2001:db8:1:1::1", "2001:db8:1:1::2", "2001:db8:1:1:ffff::3", "2001:db8:1:1::4", "2001:db8:1:1::5"]),
		).toHaveLength(4);
	});

	it("of a full network give way for a source with fewer links than theirs", async () => {
		const all = await door();
		const links = all.connectAll([...Array<string>(4).fill("192.0.2.1"), ...Array<string>(4).fill("192.0.2.2")]);
		expect(all.closedFor("192.0.2.3")).toEqual(links.slice(-1));
	});

	it("give way for a new source, even if many others together have all of them", async () => {
		const all = await door();
		const crowd = ["192.0.2", "198.51.100", "203.0.113"].flatMap((network) => Array.from({ length: 8 }, (_, host) => `${network}.${host}`));
		all.connectAll(crowd);
		expect(all.open).toHaveLength(LIMIT);
		const links = all.connectAll(strangers(4));
		expect(links).toHaveLength(4);
		// The others cannot take them back.
		all.connectAll([...crowd, ...crowd]);
		expect(all.open).toEqual(expect.arrayContaining(links));
		expect(all.open).toHaveLength(LIMIT);
	});

	it("stay if they are useful or fast, and so does the older half of the others", async () => {
		const all = await door();
		const links = all.connectAll(strangers(LIMIT));
		all.transport.credit(links[15]!, { kind: "useful" });
		for (const [index, afterMs] of [400, 9, 3].entries()) all.transport.credit(links[12 + index]!, { kind: "answers", afterMs });
		expect(all.closedFor("203.0.0.1")).toEqual([links[12]]);
		for (let index = 1; index < 5; index++) {
			const latest = all.open.at(-1);
			expect(all.closedFor(`203.${index}.0.1`)).toEqual([latest]);
		}
	});

	it.each([
		["evenly", Array.from({ length: LIMIT - 1 }, (_, index) => `198.${index % 4}.0.${Math.floor(index / 4)}`)],
		["first", [...Array<string>(4).fill("203.1.0.1"), ...Array<string>(4).fill("203.2.0.1"), ...strangers(LIMIT - 9)]],
	])("stay while their first message is on its way, if other sources have more links and came %s", async (_when, hosts) => {
		const all = await door();
		all.connectAll(hosts);
		const link = all.connect("203.0.113.9", true);
		const closed = all.closedFor("192.0.2.1");
		expect(closed).toHaveLength(1);
		expect(closed).not.toEqual([link]);
	});

	it("give way first if they had the time to send a message but did not", async () => {
		const all = await door();
		all.connectAll(strangers(LIMIT - 1));
		const link = all.connect("203.0.113.9", true);
		nowMs += FIRST_MESSAGE_GRACE_MS;
		expect(all.closedFor("192.0.2.1")).toEqual([link]);
	});

	it("stay while their first message is on its way, even if many others send one at once", async () => {
		vi.mocked(Math.random).mockRestore();
		const all = await door();
		all.connectAll(strangers(LIMIT - 1));
		const link = all.connect("203.0.113.9", true);
		all.connectAll(Array.from({ length: 200 }, (_, index) => `192.${index}.0.1`));
		expect(all.open).toContain(link);
		expect(all.open).toHaveLength(LIMIT);
	});

	it("may be silent only if there are few of that kind, and a single one from another source stays", async () => {
		const all = await door({ silentLinkLimit: 4 });
		const link = all.connect("203.0.113.9", true) as number;
		for (let index = 0; index < 20; index++) all.connect(`192.0.${index % 3}.${index}`, true);
		expect(all.open).toHaveLength(4);
		expect(all.open).toContain(link);
		all.transport.trust(link);
		all.connect("198.51.100.1", true);
		expect(all.open).toContain(link);
	});

	it("stay for some time after their first message, even if new ones never stop arriving", async () => {
		let seed = 1;
		vi.mocked(Math.random).mockImplementation(() => (seed = (seed * 16_807) % 2_147_483_647) / 2_147_483_647);
		const all = await door();
		all.connectAll(strangers(LIMIT));
		const visits = 200;
		let arrivals = 0;
		for (let visit = 0; visit < visits; visit++) {
			const visitor = all.connect("203.0.113.9") as number;
			while (all.open.includes(visitor)) all.connect(`192.${arrivals++ % 251}.0.1`);
		}
		expect(arrivals / visits).toBeGreaterThan(3);
	});

	it("never exceed their number", async () => {
		const act = fc.record({ host: fc.nat(40), network: fc.nat(6), isSilent: fc.boolean(), leaves: fc.nat(100) });
		await fc.assert(
			fc.asyncProperty(fc.array(act, { maxLength: 200 }), async (acts) => {
				const all = await door();
				for (const { host, network, isSilent, leaves } of acts) {
					all.transport.hangUp(leaves, "enough");
					all.connect(`192.0.${network}.${host}`, isSilent);
					expect(all.open.length).toBeLessThanOrEqual(LIMIT);
				}
			}),
			{ numRuns: 30 },
		);
	});
});

describe("connections", () => {
	const limits = {
		linkLimit: ANY,
		linksPerSource: ANY,
		linksPerNetwork: ANY,
		silentLinkLimit: ANY,
		inboundPerSecond: 5,
		bannedHostsLimit: 3,
	};
	const times = (count: number, host: string): string[] => Array<string>(count).fill(host);

	it("are accepted five times a second from one source, and five times more a second later", async () => {
		const all = await door(limits);
		expect(all.connectAll(times(20, "192.0.2.1"))).toHaveLength(5);
		nowMs = 250;
		expect(all.connect("192.0.2.1")).toBeTypeOf("number");
		expect(all.connect("192.0.2.1")).toBe("too many connections a second");
		nowMs = 60_000;
		expect(all.connectAll(times(20, "192.0.2.1"))).toHaveLength(5);
		expect(all.connectAll(times(20, "192.0.2.2"))).toHaveLength(5);
	});

	it("from all addresses of a public IPv6 network count as those of one source, from a private one separately", async () => {
		const all = await door(limits);
		expect(all.connectAll([...times(3, "2001:db8:1:2::1"), ...times(10, "2001:db8:1:2:ffff::9")])).toHaveLength(5);
		expect(all.connectAll(times(10, "2001:db8:1:3::1"))).toHaveLength(5);
		expect(all.connectAll([...times(10, "fd00::1"), ...times(10, "fd00::2")])).toHaveLength(10);
	});

	it("of this machine are never refused, unless that is configured", async () => {
		const exempting = await door(limits);
		exempting.transport.ban("127.0.0.1", 1_000);
		for (const host of ["127.0.0.1", "127.9.9.9", "::1"]) expect(exempting.connectAll(times(50, host))).toHaveLength(50);
		nowMs = 0;
		const strict = await door({ ...limits, loopbackExempt: false });
		strict.transport.ban("127.0.0.1", 1_000);
		expect(strict.connect("127.0.0.1")).toBe("banned");
	});

	it("are refused until a ban ends", async () => {
		const all = await door(limits);
		all.transport.ban("192.0.2.1", 1_000);
		nowMs = 998;
		expect(all.connect("192.0.2.1")).toBe("banned");
		expect(all.connect("192.0.2.1")).toBeTypeOf("number");
	});

	it("are accepted again from the host whose ban is the oldest if there are too many bans", async () => {
		const all = await door(limits);
		for (const last of [1, 2, 3, 1, 4]) all.transport.ban(`192.0.2.${last}`, 1_000);
		expect([1, 2, 3, 4].filter((last) => all.connect(`192.0.2.${last}`) === "banned")).toEqual([1, 3, 4]);
	});
});
