// Tests which addresses a node learns, dials and stores, with the numbers of docs/design/links.md.
import { describe, expect, it } from "vitest";
import { addressOfKey } from "../../../src/common/address.ts";
import { PEER_IS_FULL } from "../../../src/common/connection.ts";
import { DHT_LINKS, QUIET_DHT_LINKS } from "../../../src/protocol/limits.ts";
import { DhtAddresses } from "../../../src/protocol/links/dht-addresses.ts";
import { idOfKey } from "../../../src/protocol/links/key-proof.ts";
import { FULL_PAUSE_MS, TcpAddresses } from "../../../src/protocol/links/tcp-addresses.ts";
import { MINUTE, NO_WORK, type Options, ScriptedNode, SECOND } from "../../search/core/scripted-node.ts";
import { type Peer, times } from "../../search/core/scripted-peers.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";

const plain = (options: Options = {}): ScriptedNode =>
	new ScriptedNode({ search: "alone", searches: false, ...options });

const dialledSoFar = (node: ScriptedNode): string[] => node.of("dial").map(({ address }) => address);

/** The addresses that the node dials now. */
function dials(node: ScriptedNode): string[] {
	node.pass(0);
	const addresses = node.of("dial").map(({ address }) => address);
	node.clear();
	return addresses;
}

/** Its id is no port, so the node does not guess an address for it. */
const informer = (node: ScriptedNode, opened: object = {}): Peer => node.connect({ id: 70_000, ...opened });
const tell = (peer: Peer, id: number, address?: string): unknown =>
	peer.send("PRIME", 2, { msg_originator: id, msg_originator_addr: address });
const answer = (node: ScriptedNode, address: string, id: number): Peer =>
	node.open({ direction: "dialled", address, id });

describe("address guessing", () => {
	it.for([
		[0, []],
		[1, ["198.51.100.1:1"]],
		[65_535, ["198.51.100.1:65535"]],
		[65_536, []],
	] as const)("maps the id %i to %j", ([id, addresses]) => {
		const node = plain();
		node.connect({ id, host: "198.51.100.1" }).close();
		expect(dials(node)).toEqual(addresses);

		node.now += 2 * SECOND;
		for (const address of addresses) node.feed({ type: "dial-failed", address, reason: "refused" });
		node.jump(MINUTE);
		expect(dials(node)).toEqual(addresses);
	});

	it("tries both loopback addresses in turn", () => {
		const node = plain();
		node.random = () => 0;
		tell(informer(node, { host: "::1", loopback: true }), 7000);

		const tried: string[] = [];
		for (let round = 0; round < 12; round++, node.pass(SECOND)) {
			for (const address of dials(node)) {
				tried.push(address);
				node.feed({ type: "dial-failed", address, reason: "refused" });
			}
		}
		expect(tried.toSorted()).toEqual(["127.0.0.1:7000", "[::1]:7000"]);
	});

	it("stops once the peer advertises an address", () => {
		for (const isItself of [true, false]) {
			const node = plain();
			const [ann, bob] = [node.connect({ id: 7001 }), node.connect({ id: 7002 })];
			tell(isItself ? ann : bob, ann.id, "198.51.100.1:1");
			for (const peer of [ann, bob]) peer.close();
			expect(dials(node).toSorted()).toEqual([isItself ? "198.51.100.1:1" : "203.0.113.1:7001", "203.0.113.2:7002"]);
		}
	});
});

describe("stored addresses", () => {
	it("exclude host names from internet peers", () => {
		const node = plain({ peers: ["configured.example:1"] });
		const addresses = ["configured.example:1", "198.51.100.1:1", "learned.example:1", "198.51.100.2:1"];
		const peer = informer(node);
		for (const [index, address] of addresses.entries()) tell(peer, 7000 + index, address);
		dials(node);
		for (const [index, address] of addresses.slice(0, 3).entries()) answer(node, address, 7000 + index);
		const peers = node.core.addressesToStore(node.now);
		expect(peers.map(({ lastSeenAt: _time, ...rest }) => rest)).toEqual([
			{ address: addresses[0], id: 7000, isLost: true },
			{ address: addresses[1], id: 7001, isLost: true },
			{ address: addresses[3], id: 7003, contact: "none" },
		]);

		const next = plain({ restoredPeers: peers });
		expect(next.of("dial")).toEqual(peers.map(({ address }) => ({ type: "dial", address, learnedFrom: "private" })));
		answer(next, addresses[1]!, 7001);
		expect(next.core.addressesToStore(next.now)).toEqual([peers[1], peers[0], peers[2]]);
	});

	it("include every address that answered", () => {
		const node = plain({
			peers: ["a.example:1", "b.example:1"],
			restoredPeers: [{ address: "198.51.100.1:1", id: 7000 }],
		});
		answer(node, "198.51.100.1:1", 7000).close();
		for (const address of ["a.example:1", "b.example:1"]) {
			node.open({ direction: "dialled", address, id: 7000, host: "198.51.100.1" });
		}
		expect(node.core.addressesToStore(node.now)).toHaveLength(3);
	});

	it("always have an id", () => {
		const address = "a.example:1";
		const node = plain({ peers: [address], restoredPeers: [{ address, id: 7000 }] });
		expect(node.core.addressesToStore(node.now)).not.toContainEqual({ address, id: null });
	});
});

it("replaces the oldest link when full", () => {
	const node = plain({ links: 2 });
	const peer = informer(node);
	const links = times(3, (index) => {
		tell(peer, 7000 + index, `198.51.100.${index}:1`);
		node.now += 1;
		return answer(node, dials(node)[0]!, 7000 + index);
	});
	expect(node.of("close-link")).toEqual([{ type: "close-link", link: links[0]!.link, reason: "moved on" }]);
});

it("drops a learned address that is its own", () => {
	const node = plain();
	tell(informer(node), 7000, "198.51.100.1:1");
	answer(node, dials(node)[0]!, 5000);
	node.jump(11 * MINUTE);
	expect(dials(node)).toEqual([]);
});

it("dials on wake-up and forgets addresses on reset", () => {
	const node = plain({ peers: ["a.example:1"] });
	node.feed({ type: "sleep" });
	node.feed({ type: "dial-failed", address: "a.example:1", reason: "refused" });
	node.clear();
	node.jump(MINUTE);
	expect(node.of("dial")).toEqual([]);

	node.feed({ type: "wake-up" });
	expect(node.of("dial")).toHaveLength(1);

	tell(informer(node), 7000, "198.51.100.1:1");
	node.feed({ type: "addresses-found", addresses: [addressOfKey(keyOf("ann"))], isBack: false });
	expect(dials(node)).toHaveLength(3);

	node.feed({ type: "reset" });
	for (const address of ["198.51.100.1:1", addressOfKey(keyOf("ann"))]) {
		node.feed({ type: "dial-failed", address, reason: "" });
	}

	node.jump(MINUTE);
	expect(dials(node)).toEqual([]);
});

it("skips DHT peers already connected over TCP", () => {
	const node = new ScriptedNode({ workers: 0 });
	informer(node).proveKey(keyOf("ann"));
	node.feed({
		type: "addresses-found",
		addresses: ["ann", "bob"].map((name) => addressOfKey(keyOf(name))),
		isBack: false,
	});
	expect(dials(node)).toEqual([addressOfKey(keyOf("bob"))]);
});

it("counts and replaces DHT links", () => {
	const node = plain({ links: 0, dhtLinks: { min: 1, max: 1 } });
	const [ann] = ["ann", "bob"].map((name) => node.connect({ swarmKey: keyOf(name), id: idOfKey(keyOf(name)) }));
	expect(node.of("close-link")).toEqual([{ type: "close-link", link: ann!.link, reason: "exchanged for another" }]);
	tell(node.peers.get(2)!, 7000, "198.51.100.1:1");
	expect(dials(node)).toEqual([]);
});

describe("the list of TCP addresses", () => {
	const LEARNED = { id: null, wasLinked: false, learnedFrom: "public" } as const;
	const none = (): boolean => false;

	/** With the longest pauses. */
	function listOf(...addresses: string[]): TcpAddresses {
		const list = new TcpAddresses(() => 1);
		for (const address of addresses) list.addLearned(0, address, LEARNED);
		return list;
	}
	const take = (list: TcpAddresses, now: number, wanted = 8): string[] => list.takeDue(now, now + 1, wanted, none);

	/** Lets the next dial fail. Returns the pause that follows. */
	function pauseAfterFailure(list: TcpAddresses, now = list.nextDueAt): number {
		list.onLost(now, take(list, now)[0]!);
		return list.nextDueAt - now;
	}

	function link(list: TcpAddresses, address: string): string | null {
		return list.onAnswered(address, Number(address));
	}

	it.for(["has answered", "has dialled this node", "was stored"])("redials a node that %s for 10 minutes", (reason) => {
		const list = listOf();
		const start = 5 * MINUTE;
		if (reason === "was stored") list.addRestored(start, { address: "1", id: 1 });
		else list.addLearned(start, "1", LEARNED);
		if (reason === "has answered") list.entries.get("1")!.contact = "answered";
		if (reason === "has dialled this node") list.addLearned(start, "1", { ...LEARNED, wasLinked: true });

		const pauses = [0, 80 * SECOND, 10 * MINUTE - 31 * SECOND].map((ms) => pauseAfterFailure(list, start + ms));
		expect(pauses).toEqual([SECOND, 10 * SECOND, 30 * SECOND]);
		expect(take(list, start + 10 * MINUTE)).toEqual([]);
	});

	it.for([
		[14_999, 30 * SECOND],
		[15_000, SECOND],
	] as const)("after a link of %i ms, waits %i ms to redial", ([ms, pause]) => {
		const list = listOf("1");
		link(list, take(list, 5 * MINUTE)[0]!);
		list.onLost(5 * MINUTE + ms, "1");
		expect(list.nextDueAt - 5 * MINUTE - ms).toBe(pause);
	});

	it("treats a node with another link as present", () => {
		const list = listOf();
		list.addConfigured(0, "1");
		list.takeDue(5 * MINUTE, 5 * MINUTE, 8, () => true);
		expect(pauseAfterFailure(list)).toBe(SECOND);
	});

	it("never postpones a dial for repeated gossip", () => {
		const list = listOf("1");
		list.addLearned(0, "1", { ...LEARNED, wasLinked: true });
		pauseAfterFailure(list);
		list.addLearned(1, "1", LEARNED);
		expect(list.nextDueAt).toBe(SECOND);
	});

	it("keeps the nearest source and the latest id", () => {
		const list = listOf("1", "2");
		list.onAnswered("2", 2);

		for (const address of ["1", "2"]) {
			list.addLearned(0, address, { ...LEARNED, id: 7, learnedFrom: "private" });
			list.addLearned(0, address, { ...LEARNED, id: 8 });
		}

		list.onIdTaken("unknown", 9);
		expect([...list.entries.values()]).toMatchObject([{ id: 8, learnedFrom: "private" }, { id: 2 }]);

		list.onIdTaken("2", 9);
		expect(list.entries.get("2")!.id).toBe(9);
	});

	it("drops idle guesses when an address is advertised", () => {
		const list = listOf();
		list.addConfigured(0, "configured:7");
		for (const address of ["dialling", "configured:7"]) list.addLearned(0, address, { ...LEARNED, id: 7 });
		list.entries.get("dialling")!.state = "dialling";

		for (const address of ["guess", "answered", "advertised"]) list.addLearned(0, address, { ...LEARNED, id: 7 });
		list.addLearned(0, "other", LEARNED);
		list.onAnswered("answered", 7);
		list.onLost(0, "answered");
		list.dropGuesses(7, "advertised");
		expect([...list.entries.keys()]).toEqual(["configured:7", "dialling", "answered", "advertised", "other"]);
	});

	it("evicts the least useful of 256 addresses", () => {
		const list = listOf();
		for (let id = 0; id < 257; id++) list.addRestored(id, { address: String(id), id });
		link(list, "0");
		for (const address of ["heard of", "new"]) list.addLearned(300, address, LEARNED);

		const kept = ["0", "1", "2", "256", "heard of", "new"].filter((address) => list.entries.has(address));
		expect(kept).toEqual(["0", "2", "new"]);

		for (const address of list.entries.keys()) link(list, address);
		list.addLearned(0, "too many", LEARNED);
		expect(list.entries.size).toBe(256);
	});

	it("exempts proven addresses from the rate limit", () => {
		const list = listOf(...times(30, String));
		list.addRestored(0, { address: "30", id: 30 });
		expect(take(list, 0, 40)).toEqual([...times(20, String), "30"]);
	});

	it("redials a configured address despite conflicting gossip", () => {
		const list = listOf();
		list.addConfigured(0, "configured:7");
		pauseAfterFailure(list);
		for (const address of ["elsewhere", "configured:7"]) list.addLearned(0, address, { ...LEARNED, id: 7 });
		list.addLearned(0, "configured:7", { ...LEARNED, id: 9 });

		const dialled = [0, SECOND].map((now) => list.takeDue(now, now + 1, 8, (id) => id === 9));
		expect(dialled).toEqual([["elsewhere"], ["configured:7"]]);
	});

	it("keeps three learned links when a peer returns", () => {
		const list = listOf();
		for (const id of [1, 2, 3, 4]) list.addRestored(0, { address: String(id), id, isLost: true });
		take(list, 0, 0);
		const dropped = ["1", "2", "3", "4"].map((address, now) => list.take(now, address) && link(list, address));
		expect(dropped).toEqual([null, null, null, "1"]);
	});

	it("excludes configured addresses from rotation", () => {
		const list = new TcpAddresses(() => 0);
		list.addLearned(0, "1", LEARNED);
		link(list, take(list, 0, 1)[0]!);
		list.addConfigured(0, "2");
		expect(link(list, take(list, 0, 1)[0]!)).toBeNull();

		list.addLearned(1, "3", LEARNED);
		expect(take(list, 1, 2)).toEqual(["3"]);
	});

	it("rotates at doubling intervals", () => {
		const list = new TcpAddresses(() => 0);
		for (let round = 0; round < 2; round++, list.clear()) {
			const start = round * 7_000;
			list.addLearned(start, "1", LEARNED);
			link(list, take(list, start, 1)[0]!);
			list.addLearned(start, "2", LEARNED);
			expect(take(list, start, 0)).toEqual([]);

			const rotated = [1, 2_000, 2_001, 6_000, 6_001].map((ms) => {
				const [address] = take(list, start + ms, 1);
				if (address === undefined) return undefined;

				const dropped = link(list, address)!;
				list.onDropped(dropped);
				list.onLost(start + ms, dropped);
				return address;
			});
			expect(rotated).toEqual(["2", undefined, "1", undefined, "2"]);
		}
	});
});

describe("the list of nodes in the DHT", () => {
	/** With the longest pauses, and a rotation after 15 minutes less a moment. */
	function listOf(limits: { min: number; max: number }, ...addresses: string[]): DhtAddresses {
		const list = new DhtAddresses(limits, () => 1 - 1e-12);
		list.onFound(0, addresses, false);
		return list;
	}
	const take = (list: DhtAddresses, now: number): string[] => list.takeDue(now, now + SECOND, () => false);
	const pauseAfterLoss = (list: DhtAddresses, now: number): number => {
		list.onLost(now, "a");
		return Math.round(list.nextDueAt - now);
	};

	it.for([
		[DHT_LINKS, 8, 16],
		[QUIET_DHT_LINKS, 2, 3],
	] as const)("with the limits %j dials until it has %i links, and accepts %i", ([limits, min, max]) => {
		const list = listOf(limits, ...times(30, String));
		const opened = times(9, () => take(list, 0).map((address) => list.onLinked(0, address)));
		expect(opened.flat()).toHaveLength(min);

		const closed = times(max - min + 1, (index) => list.onLinked(0, `inbound ${index}`));
		expect(closed).toEqual([...times(max - min, () => null), `inbound ${max - min - 1}`]);
		expect(list.onLinked(0, "inbound 0")).toBeNull();
		expect(list.onLinked(0, "29")).toBeNull();
	});

	it("backs off from 5 s to 10 minutes", () => {
		const list = listOf(DHT_LINKS, "a");
		const pauses = [0, MINUTE, 60 * MINUTE].map((now) => [take(list, now), pauseAfterLoss(list, now)][1]);
		expect(pauses).toEqual([5 * SECOND, MINUTE, 10 * MINUTE]);

		list.onFound(60 * MINUTE, ["a"], false);
		expect(list.nextDueAt).toBe(60 * MINUTE + 5 * SECOND);

		list.onFound(60 * MINUTE, [], true);
		expect(take(list, 60 * MINUTE)).toEqual(["a"]);
		expect(pauseAfterLoss(list, 60 * MINUTE)).toEqual(5 * SECOND);
	});

	it.for([
		[14_999, true, 74_999],
		[15_000, true, 5_000],
		[15_000, false, 5_000],
	] as const)("after a link of %i ms (dialled: %s), waits %i ms to redial", ([ms, isDialled, pause]) => {
		const list = listOf(DHT_LINKS, "a");
		take(list, 0);
		list.onLost(0, "a");
		if (isDialled) take(list, MINUTE);
		list.onLinked(MINUTE, "a");
		expect(pauseAfterLoss(list, MINUTE + ms)).toBe(pause);
	});

	it("rotates on schedule", () => {
		const list = listOf({ min: 1, max: 9 }, "a");
		list.onLinked(0, take(list, 0)[0]!);
		list.onFound(MINUTE, ["b"], false);
		list.onLinked(MINUTE, "inbound");
		expect(Math.round(list.nextDueAt)).toBe(15 * MINUTE);
		expect(list.onLinked(15 * MINUTE, "later inbound")).toBeNull();
		expect(list.onLinked(15 * MINUTE, take(list, 15 * MINUTE)[0]!)).toBe("later inbound");

		const alone = listOf({ min: 2, max: 9 }, "a");
		alone.onLinked(0, "inbound");
		expect(take(alone, 20 * MINUTE).map((address) => alone.onLinked(20 * MINUTE, address))).toEqual([null]);
	});

	it("keeps dialled links between rotations", () => {
		const list = new DhtAddresses({ min: 1, max: 2 }, () => 0);
		list.onFound(0, ["dialled"], false);
		take(list, 0);
		expect(["inbound", "dialled", "another"].map((address) => list.onLinked(0, address))).toEqual([
			null,
			null,
			"inbound",
		]);
	});

	it("keeps at most 64 search results", () => {
		const list = listOf(DHT_LINKS, ...times(65, String));
		list.onFound(0, ["0", "new"], false);
		expect(list.entries.has("0")).toBe(true);
		expect(list.entries.has("1")).toBe(false);
		expect(list.entries.has("2")).toBe(true);
		expect(list.entries.has("64")).toBe(false);
		expect(list.entries.has("new")).toBe(true);
	});
});

it("skips a configured peer that is already connected", () => {
	const node = plain({ peers: ["198.51.100.1:7000"] });
	tell(informer(node), 7000, "198.51.100.1:7000");
	node.connect({ id: 7000 });
	node.feed({ type: "dial-failed", address: "198.51.100.1:7000", reason: "refused" });
	node.clear();
	node.pass(5 * SECOND);
	expect(dials(node)).toEqual([]);
});

it("redials a configured address after its node moves", () => {
	const [a, b] = ["203.0.113.1:5001", "203.0.113.2:5001"];
	const node = new ScriptedNode({ ...NO_WORK, peers: [a, b] });
	const connect = (address: string, id: number) => node.connect({ direction: "dialled", address, id });
	for (const peer of [connect(a, 7_001), connect(b, 7_002)]) peer.close();
	node.pass(SECOND);

	// The two machines have swapped their addresses, and one of them is up a little earlier.
	expect(dialledSoFar(node)).toEqual([a, b, a, b]);

	connect(a, 7_002);
	node.feed({ type: "dial-failed", address: b, reason: "refused" });
	node.clear();
	node.pass(11 * MINUTE);
	expect(dialledSoFar(node)).toContain(b);
});

it("keeps at most 8 dialled links after an outage", () => {
	const restoredPeers = times(24, (index) => ({ address: `203.0.113.${index}:5001`, id: 7_000 + index }));
	const node = new ScriptedNode({ ...NO_WORK, restoredPeers });

	// Each dial times out after 5 s, until the network is back and those that are under way succeed.
	const pending: string[][] = [];
	for (let second = 0; second < 60 && pending.flat().length <= 16; second++) {
		pending.push(dialledSoFar(node));
		node.clear();
		if (pending.length > 5) {
			for (const address of pending.shift()!) node.feed({ type: "dial-failed", address, reason: "timeout" });
		}
		node.pass(SECOND);
	}

	for (const { address, id } of restoredPeers) {
		if (pending.flat().includes(address)) node.connect({ direction: "dialled", address, id });
	}

	node.pass(MINUTE);
	expect(node.core.status().links.length).toBeLessThanOrEqual(8);
});

it("does not report a connected peer as unreachable", () => {
	const address = "peer.example:7000";
	const node = new ScriptedNode({ ...NO_WORK, peers: [address] });
	node.connect({ id: 7_000 }).proveKey();

	// The peer withholds its proof on the second link, as this node does.
	const second = node.open({ id: 7_000, direction: "dialled", address, answersPings: false });
	second.send("KEY", { key: keyOf("peer 7000"), challenge: keyOf("second challenge") });
	node.pass(15 * SECOND);
	expect(node.core.status().links).toHaveLength(1);
	expect(node.events("peer-missed")).toEqual([]);
});

it("keeps a configured address bound to its node", () => {
	const [a, b] = ["203.0.113.1:5001", "203.0.113.2:5001"];
	const node = new ScriptedNode({ ...NO_WORK, peers: [a, b] });
	const first = node.connect({ direction: "dialled", address: a, id: 7_001 });
	first.close();

	node.connect({ id: 7_001 });
	node.connect({ direction: "dialled", address: b, id: 7_002 });
	node.clear();
	node.pass(11 * MINUTE);
	expect(dialledSoFar(node)).toEqual([]);
});

describe("a node with enough links", () => {
	const LOST = "198.51.100.1:1";
	const FRIEND = 70_001;

	/** Its two configured peers are linked, and it has just dialled a third that it had lost. */
	function tryingNode(): { node: ScriptedNode; lost: Peer } {
		const peers = ["a.example:1", "b.example:1"];
		const node = plain({ links: 2, peers, restoredPeers: [{ address: LOST, id: 7_000, isLost: true }] });
		expect(dials(node)).toEqual([...peers, LOST]);

		for (const [index, address] of peers.entries()) node.connect({ direction: "dialled", address, id: FRIEND + index });
		node.clear();
		return { node, lost: node.open({ direction: "dialled", address: LOST, id: 7_000, answersPings: false }) };
	}

	it("lists its peers when probing a lost one", () => {
		const { node, lost } = tryingNode();
		expect(node.of("send")).toMatchObject([{ message: { msg_type: "PING", msg_peers: [FRIEND, FRIEND + 1] } }]);
		lost.send("PONG", null);
		expect(node.core.status().links).toHaveLength(3);
	});

	it("stops probing a peer in the same network", () => {
		const { node, lost } = tryingNode();
		lost.send("PONG", null, { msg_redundant: true });
		node.pass(5 * MINUTE);
		expect(node.of("close-link")).toEqual([{ type: "close-link", link: lost.link, reason: "same network" }]);
		expect([...node.events("link-opened"), ...node.events("link-closed"), ...node.of("dial")]).toEqual([]);
	});

	it.for([
		[[1, FRIEND], 1],
		[[1, 2], 2],
		[[FRIEND, "invalid"], 2],
	] as const)("after a probe that lists %j, has %i links", ([msg_peers, links]) => {
		const node = plain();
		node.connect({ id: FRIEND });
		node.open({ id: 70_009 }).send("PING", null, { msg_peers });
		expect(node.core.status().links).toHaveLength(links);
		expect(node.of("send").some(({ message }) => "msg_redundant" in message)).toBe(links === 1);
	});
});

describe("a configured peer that is full", () => {
	const SEED = "198.51.100.1:5001";
	function evictedNode(): { node: ScriptedNode; others: Peer[] } {
		const node = plain({ peers: [SEED] });
		const seed = answer(node, SEED, 1);
		const others = [70_001, 70_002, 70_003].map((id) => node.connect({ id }));
		node.feed({ type: "closed", link: seed.link, reason: PEER_IS_FULL });
		node.clear();
		return { node, others };
	}

	it("is retried after a long pause", () => {
		const { node } = evictedNode();
		node.pass(FULL_PAUSE_MS);
		expect(dials(node)).toEqual([]);
		node.pass(FULL_PAUSE_MS);
		expect(dials(node)).toEqual([SEED]);
	});

	it("is retried sooner if other peers leave", () => {
		const { node, others } = evictedNode();
		others[0]!.close();
		node.pass(2 * SECOND);
		expect(dials(node)).toEqual([SEED]);
	});
});

it.for([
	[true, "EHOSTUNREACH", true],
	[true, "ECONNREFUSED", false],
	[false, "EHOSTUNREACH", false],
] as const)("on macOS (%s), %s names the Local Network permission: %s", ([isMacOs, reason, isNamed]) => {
	const node = plain({ peers: ["192.0.2.1:5001"], isMacOs });
	node.feed({ type: "dial-failed", address: "192.0.2.1:5001", reason });
	expect(node.core.addresses(node.now)[0]!.failure!.hint.includes("Local Network")).toBe(isNamed);
});

describe("links that keep breaking at once", () => {
	const address = "192.0.2.1:5001";
	function start(): ScriptedNode {
		const node = plain({ peers: [address] });
		node.random = () => 0.01;
		node.clear();
		return node;
	}
	function secondsToRedial(node: ScriptedNode): number {
		const since = node.now;
		while (dials(node).length === 0) node.pass(100);
		return Math.round((node.now - since) / SECOND);
	}
	function breakLink(node: ScriptedNode, afterMs = 0): number {
		const peer = node.connect({ direction: "dialled", address, id: 70_000 });
		tell(peer, 70_000, "192.0.2.2:5001");
		node.pass(afterMs);
		peer.close();
		return secondsToRedial(node);
	}

	it("are redialled ever more slowly, until one lasts", () => {
		const node = start();
		expect(times(7, () => breakLink(node))).toEqual([0, 8, 10, 10, 10, 10, 10]);
		expect(breakLink(node, MINUTE)).toBe(0);
		expect(times(4, () => breakLink(node, 2 * SECOND))).toEqual([0, 0, 0, 8]);
	});

	it("are redialled promptly within one machine, as when a script resets the peer", () => {
		const local = "127.0.0.1:5001";
		const node = plain({ peers: [local] });
		node.random = () => 0.01;
		node.clear();
		for (let reset = 0; reset < 6; reset++) {
			node.connect({ direction: "dialled", address: local, id: 5001 }).close();
			expect(secondsToRedial(node)).toBe(0);
		}
	});

	it("are counted across a node's addresses, and delay no other node", () => {
		const list = new TcpAddresses(() => 0);
		const learned = { "a:1": 1, "b:1": 1, "c:1": 1, "other:2": 2 };
		list.addConfigured(0, "configured:1");

		for (const [each, id] of [...Object.entries(learned), ["configured:1", 1] as const]) {
			list.addLearned(0, each, { id, learnedFrom: "private", wasLinked: true });
		}

		for (const each of ["a:1", "b:1", "c:1"]) {
			list.take(0, each);
			list.onAnswered(each, 1);
			list.entries.get(each)!.history.failure = { cause: "unknown", hint: "" };
			list.onLost(0, each);
		}

		// Anybody can claim an id, so that never postpones a configured address.
		expect([...list.entries.values()].map(({ dueAt }) => dueAt / SECOND)).toEqual([0, 10, 10, 10, 0]);
	});

	it("are redialled promptly if the peer was down in between, as when a student restarts it", () => {
		const node = start();
		for (let restart = 0; restart < 6; restart++) {
			expect(breakLink(node)).toBe(0);
			node.feed({ type: "dial-failed", address, reason: "ECONNREFUSED" });
			expect(secondsToRedial(node)).toBe(0);
		}
	});
});
