// Tests which primes a node accepts, announces and passes on, and whom it credits with them.
import { describe, expect, it } from "vitest";
import { MINUTE, NO_WORK, type Options, ScriptedNode, SECOND } from "../search/core/scripted-node.ts";
import { ll, OPEN, openFrom, type Peer, times } from "../search/core/scripted-peers.ts";
import { keyOf } from "../simulation/simulated-crypto.ts";

const PLAIN = { search: "alone", searches: false } as const;
const [ANN, BOB] = [keyOf("ann"), keyOf("bob")];
/** With these tests, claims from 100,000 up are looked up. */
const secondsPerTest = (exponent: number): number => (exponent < 100_000 ? 1 : 100);
const primesAt = (peer: Peer): number[][] =>
	peer.got("PRIME").map(({ data, msg_originator }) => [data, msg_originator]);
const verdict = (node: ScriptedNode, exponent: number, found: "prime" | "composite" = "prime"): void =>
	node.feed({ type: "verdict", exponent, verdict: found, outcome: null });
const largest = (node: ScriptedNode): number[] => Object.values(node.core.status().largest);

/** A node that has tested 2^13 - 1, which the node 7000 found. */
function knowing13(options: Options = PLAIN) {
	const node = new ScriptedNode(options);
	const ann = node.connect();
	const message = ann.send("PRIME", 13, { msg_originator: 7000 });
	verdict(node, 13);
	return { node, ann, message };
}

describe("a claim", () => {
	it.for([
		[77_232_917, "largest-prime"],
		[openFrom(77_232_000, 1)[0]!, "claim-refuted"],
		[openFrom(77_232_918, 1)[0]!, "claim-unverified"],
		[82_589_933, "largest-prime"],
	] as const)("for the untestable exponent %i ends with %s", ([exponent, event]) => {
		const node = new ScriptedNode({ ...PLAIN, secondsPerTest });
		node.connect().send("PRIME", exponent);
		expect(node.events(event)).toHaveLength(1);
		expect(node.of("check")).toEqual([]);
	});

	it("penalizes only its originator if false", () => {
		const node = new ScriptedNode(PLAIN);
		const [ann, bob] = [node.connect(), node.connect()];
		ann.send("PRIME", OPEN[0], { msg_originator: bob.id });
		ann.send("PRIME", 8_191);
		expect(node.of("fault")).toMatchObject([{ link: ann.link, fault: { hint: expect.stringContaining("send 13") } }]);
	});

	it("is not queued below a tested prime", () => {
		const { node, ann } = knowing13({ ...NO_WORK });
		ann.send("PRIME", 21_701);
		verdict(node, 21_701);
		node.clear();
		ann.send("PRIME", 9_689, { msg_originator: 7001 });
		expect(node.events("claim-queued")).toEqual([]);
		expect(node.of("check")).toEqual([]);

		node.author("bob").publish(ll(9_689));
		node.finish(9_689);
		expect(node.events("prime-confirmed")).toEqual([{ exponent: 9_689, finder: 7001, gap_below: 21_701 }]);
	});

	it("is never dropped during its test", () => {
		const node = new ScriptedNode({ ...PLAIN, secondsPerTest });
		const peers = times(2, () => node.connect());
		const huge = openFrom(80_000_000, 1_024);

		const queued = (exponent: number, index: number): boolean => {
			node.clear();
			peers[index % 2]!.send("PRIME", exponent);
			return node.events("claim-queued").length > 0;
		};

		[13, ...huge].forEach(queued);
		expect(queued(13, 0)).toBe(false);
		expect(queued(huge[1]!, 1)).toBe(false);
		expect(queued(huge[0]!, 2)).toBe(true);
		expect(node.core.status().unverified).toHaveLength(64);
	});

	it("waits until the node is awake and idle", () => {
		const node = new ScriptedNode(PLAIN);
		const ann = node.connect();
		for (const exponent of [13, 17, 19]) ann.send("PRIME", exponent);
		ann.close();
		verdict(node, 13);
		node.feed({ type: "sleep" });
		verdict(node, 17);
		expect(node.of("check").map(({ exponent }) => exponent)).toEqual([13, 17]);

		node.feed({ type: "wake-up" });
		expect(node.of("check")).toHaveLength(3);
	});
});

describe("the credit", () => {
	it.for([
		[13, 29_999, 6001],
		[13, 30_000, 7000],
		[17, 10 * MINUTE, 6001],
	] as const)("for %i, with 17 as the largest prime, goes after %i ms to %i", ([exponent, ms, finder]) => {
		const { node, ann } = knowing13();
		ann.send("PRIME", 17, { msg_originator: 7000 });
		verdict(node, 17);
		node.now += ms;
		ann.send("PRIME", exponent);
		expect(node.of("record").findLast((record) => record.exponent === exponent)!.finder).toBe(finder);
	});

	it("goes to a signed copy", () => {
		const { node, ann } = knowing13({ workers: 0 });
		const bob = node.connect();
		const {
			msg_originator_key: _key,
			msg_originator_sig: _sig,
			...unsigned
		} = ann.sendSigned(13, BOB, { msg_originator: 7001, ttl: 1 }) as never as Record<string, unknown>;
		ann.sendLine(JSON.stringify(unsigned));
		expect(largest(node)).toEqual([13, 7001]);
		expect(primesAt(bob).filter(([, id]) => id === 7001)).toHaveLength(1);
	});

	it("can change with a duplicate", () => {
		const { node, ann, message } = knowing13();
		const bob = node.connect();
		node.clear();
		for (const data of [7, 13]) ann.sendLine(JSON.stringify({ ...message, data, ttl: 2 }));
		expect(node.of("check")).toEqual([]);
		expect(node.events("claim-queued")).toEqual([]);
		expect(node.of("record")).toEqual([]);

		ann.sendLine(JSON.stringify({ ...message, data: 17, ttl: 2 }));
		verdict(node, 17);
		expect(largest(node)).toEqual([17, 7000]);
		expect(primesAt(bob)).toEqual([]);
	});

	it("goes to a lower id that reuses a msg_id", () => {
		const node = new ScriptedNode({ ...PLAIN, secondsPerTest });
		const ann = node.connect();
		ann.send("PRIME", 216_091, { msg_originator: 7000 });
		for (const data of [2, 13, 216_091]) ann.send("PRIME", data, { msg_id: 0 });
		expect(largest(node)).toEqual([216_091, ann.id]);
		expect(node.of("check")).toEqual([]);
	});

	it("is checked once per signed PRIME", () => {
		const { node, ann } = knowing13({ workers: 0 });
		ann.sendLine(JSON.stringify(ann.sendSigned(13, ANN)));
		expect(largest(node)).toEqual([13, ann.id]);
		expect(node.of("verify")).toHaveLength(1);
	});

	it("is not reported as a new find after a restart", () => {
		const node = new ScriptedNode({ from: 216_091, to: 216_091, secondsPerTest: 10 });
		node.pass(0);
		node.finish(216_091);

		node.restart({ loadsLate: true });
		node.connect().sendSigned(216_091, ANN, { msg_originator: 1 });
		node.load();
		node.jump(30 * SECOND);
		expect(node.events("finder-settled")).toMatchObject([{ originator: 1 }, { originator: 5000 }]);
		expect(node.events("prime-found")).toEqual([]);
	});

	it("ignores a verification interrupted by a reset", () => {
		const { node, ann } = knowing13({ workers: 0 });
		node.delayed.add("verify");
		ann.sendSigned(13, ANN);
		node.feed({ type: "reset" });
		node.release();
		expect(largest(node)).toEqual([2, 5000]);
	});

	it.for<[string, Options, (peer: Peer) => unknown, object, boolean]>([
		["an unsigned greeting", { workers: 0 }, () => {}, {}, true],
		["one with a ttl", { workers: 0 }, () => {}, { ttl: 1 }, false],
		["one of a peer that has proved its key", { workers: 0 }, (peer) => peer.proveKey(), {}, false],
		["one at a node without a key", PLAIN, () => {}, {}, false],
	])("waits 2 s for a signed copy of %s", ([, options, prepare, fields, waits]) => {
		const { node } = knowing13(options);
		node.pass(500);

		const bob = node.connect();
		prepare(bob);
		bob.send("PRIME", 13, fields);
		expect(node.msUntil(() => largest(node)[1] === bob.id)).toBe(waits ? 2 * SECOND : 0);
	});

	it("waits only for unsigned PRIMEs on new links", () => {
		const { node, ann } = knowing13({ workers: 0 });
		const bob = node.connect();
		node.clear();
		bob.send("PRIME", 13, { msg_originator: 7001 });
		expect(node.of("message-received")).toHaveLength(1);

		times(33, (index) => bob.send("PRIME", 13, { msg_originator: 6900 + index }));
		expect(largest(node)).toEqual([13, 6932]);

		node.now += 2 * SECOND;
		ann.send("PRIME", 13);
		expect(largest(node)).toEqual([13, ann.id]);

		node.connect().sendSigned(13, BOB, { msg_originator: 8000 });
		expect(largest(node)).toEqual([13, 8000]);
	});

	it("follows the witnesses within 30 s", () => {
		const node = new ScriptedNode({ searches: false, secondsPerTest });
		node.carrier.sendSigned(216_091, ANN, { msg_originator: 7000 });
		node.carrier.sendSigned(216_091, BOB, { msg_originator: 7001 });
		node.carrier.sendSigned(110_503, BOB, { msg_originator: 7001 });
		node.carrier.sendSigned(openFrom(80_000_000, 1)[0]!, keyOf("eve"), { msg_originator: 7002 });
		node.trusted("witness").publish([216_091, "C", BOB]);
		expect(largest(node)).toEqual([216_091, 7000]);

		node.jump(30 * SECOND);
		expect(largest(node)).toEqual([216_091, 7001]);

		node.feed({ type: "reset" });
		node.connect().send("PRIME", 216_091, { msg_originator: 7003 });
		node.jump(30 * SECOND);
		expect(largest(node)).toEqual([216_091, 7003]);
	});
});

describe("a solo search", () => {
	function searching(options: Options): ScriptedNode {
		const node = new ScriptedNode({ search: "alone", from: 2, secondsPerTest, ...options });
		node.pass(0);
		return node;
	}

	it("resumes above the largest tested prime", () => {
		const node = searching({});
		times(3, () => node.finish());
		node.connect().send("PRIME", 216_091);

		const after = (options: Options): unknown => {
			node.restart(options);
			node.pass(0);
			return [largest(node), node.tests, node.of("record")];
		};
		expect(after({})).toEqual([[216_091, 6001], [13], []]);
		expect(after({ to: 100 })).toEqual([[216_091, 6001], [3], []]);
	});

	it("ignores primes beyond its range", () => {
		const node = searching({ to: 13 });
		node.connect().send("PRIME", 17);
		verdict(node, 17);
		expect(node.tests).toEqual([3]);
	});

	it.for([
		[3_217, null, 0],
		[3_217, 5_000, 1],
		[4_253, null, 1],
		[110_503, null, 1],
	] as const)("does not announce an outdated %i (range up to %s, stored %i times)", ([from, to, count]) => {
		const node = searching({ from, to });
		const ann = node.connect();
		ann.send("PRIME", 216_091);

		node.clear();
		node.finish(from);
		expect(primesAt(ann)).toEqual([]);
		expect(node.of("record").length).toEqual(count);
		expect(node.events("prime-found").length).toEqual(count);
		expect(node.core.status().searchedAbove).toBe(from);
	});

	it.for([
		[17, []],
		[openFrom(80_000_000, 1)[0]!, [[3, 5000]]],
	] as const)("while %i is only claimed, announces %j", ([exponent, announced]) => {
		const node = searching({});
		const ann = node.connect();
		ann.send("PRIME", exponent);
		node.clear();
		node.finish(3);
		expect(primesAt(ann)).toEqual(announced);
	});
});

it("a shared search continues after a prime", () => {
	const node = new ScriptedNode({
		from: 110_503,
		to: 110_600,
		secondsPerTest: 100,
		isListedComposite: (p) => p > 110_503,
	});
	node.carrier.send("PRIME", 216_091);
	node.pass(0);
	node.clear();
	times(2, () => node.finish());
	expect(primesAt(node.carrier)).toEqual([[110_503, 5000]]);
	expect(node.tests).toHaveLength(1);
});

it("a shared search announces out-of-order primes", () => {
	const node = new ScriptedNode({ from: 4_253, to: 4_253 });
	node.pass(0);
	node.carrier.sendSigned(4_423, ANN);
	verdict(node, 4_423);
	node.clear();
	node.finish(4_253);
	expect(primesAt(node.carrier)).toEqual([[4_253, 5000]]);
});

it("a confirmed prime is not tested again", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest });
	node.carrier.send("PRIME", 216_091);

	node.author("ann").publish(ll(9_689));
	node.finish(9_689);
	node.carrier.send("PRIME", 9_689);
	expect(node.of("check")).toMatchObject([]);
	expect(node.of("record").at(-1)).toMatchObject({ exponent: 9_689, isTested: true });
	expect(node.events("prime-confirmed")).toHaveLength(1);
});

it("a tested prime stays tested when its finder changes", () => {
	const { node, ann } = knowing13({ workers: 0 });
	ann.sendSigned(13, ANN);
	node.jump(30 * SECOND);
	ann.sendSigned(13, BOB, { msg_originator: 1 });
	expect(node.of("record").map(({ isTested }) => isTested)).toEqual([true, true, true]);
});

describe("gossip", () => {
	it.for([
		[2, 9, 2],
		[5, 9, 4],
		[5, 3, 2],
	] as const)("with --prime-ttl %i, forwards ttl %i as %i", ([primeTtl, ttl, forwarded]) => {
		const node = new ScriptedNode({ ...PLAIN, primeTtl });
		const bob = node.connect();
		node.connect().send("PRIME", 2, { ttl });
		expect(bob.got("PRIME").at(-1).ttl).toBe(forwarded);
	});

	it("resends the largest prime every 30 s", () => {
		const { node, ann } = knowing13();
		const bob = node.connect();
		ann.send("PRIME", 2);
		bob.send("PRIME", 13, { msg_originator: 7001 });

		node.random = () => 0;
		node.pass(SECOND - 1);
		node.clear();
		node.pass(1);
		expect(primesAt(ann).filter(([data]) => data === 13)).toEqual([]);
		expect(primesAt(bob).filter(([data]) => data === 13)).toEqual([[13, 7000]]);
	});

	it("introduces up to 16 peers to a new one", () => {
		const node = new ScriptedNode(PLAIN);
		const peers = times(18, () => node.connect());
		peers[0]!.send("PRIME", 13);
		verdict(node, 13);

		for (const peer of peers) {
			for (const data of peer === peers[0] ? [13] : [2, 13]) peer.send("PRIME", data);
		}

		node.connect().close();
		const greetings = times(8, () => primesAt(node.connect()).map(String));
		for (const greeting of greetings) {
			expect(greeting.slice(0, 2)).toEqual(["13,6001", "2,5000"]);
			expect(greeting).toHaveLength(2 + 16);
			expect(new Set(greeting.slice(2)).size).toBe(16);
		}

		const introduced = new Set(greetings.flatMap((greeting) => greeting.slice(2)));
		expect(introduced).toEqual(new Set(["13,6001", ...peers.slice(1).map(({ id }) => `2,${id}`)]));
	});

	it("sends the latest hello and the largest prime once", () => {
		const { node, ann } = knowing13();
		ann.send("PRIME", 13);
		const bob = node.connect();
		for (const port of [1, 2]) bob.send("PRIME", 2, { msg_originator_addr: `198.51.100.1:${port}` });
		expect(node.connect().got("PRIME")).toMatchObject([
			{ data: 13, msg_originator: ann.id },
			{ data: 2, msg_originator: 5000 },
			{ data: 2, msg_originator_addr: "198.51.100.1:2" },
		]);
	});

	it.for([
		["is intact", { data: 13 }, 41],
		["names another exponent", { data: 17 }, 13],
		["is missing", null, 13],
	] as const)("handles a restart when the stored PRIME %s", ([, fields, msg_id]) => {
		const node = new ScriptedNode(PLAIN);
		const envelope = { msg_type: "PRIME", msg_id: 41, msg_forwarder: 7000, msg_originator: 7000, ttl: 2 } as const;
		const primes = [{ exponent: 13, finder: 7000, message: fields && { ...envelope, ...fields }, isTested: true }];
		node.feed({ type: "start", restored: { node: { primes, peers: [] }, search: null } });
		expect(node.connect().got("PRIME")[0]).toMatchObject({ data: 13, msg_originator: 7000, msg_id });
	});

	it("never echoes an introduction", () => {
		const node = new ScriptedNode(PLAIN);
		const [ann, bob, dan] = times(3, () => node.connect()) as [Peer, Peer, Peer];
		const hello = ann.send("PRIME", 2);
		dan.send("PRIME", 2, { msg_originator: bob.id });
		dan.close();
		expect(primesAt(node.connect({ id: dan.id }))).toEqual([
			[2, 5000],
			[2, ann.id],
		]);

		const eve = node.open();
		eve.sendLine(JSON.stringify({ ...hello, msg_forwarder: eve.id }));
		expect(primesAt(eve)).toEqual([
			[2, 5000],
			[2, bob.id],
		]);
	});

	it("resends signed PRIMEs after a key proof", () => {
		const node = new ScriptedNode({ workers: 0, secondsPerTest });
		const [ann, bob] = [node.connect(), node.connect()];
		ann.send("PRIME", 216_091);
		bob.sendSigned(2, BOB);

		const dan = node.connect();
		node.clear();
		dan.proveKey();
		expect(primesAt(dan)).toEqual([
			[2, 5000],
			[2, bob.id],
		]);
	});

	it.for([
		[59_999, 1],
		[60_000, 0],
	] as const)("introduces a peer from %i ms ago to a new one %i times", ([ms, count]) => {
		const node = new ScriptedNode(PLAIN);
		node.pass(61 * SECOND - ms);

		const ann = node.connect();
		ann.send("PRIME", 2);
		node.pass(ms - 1);

		const bob = node.connect();
		bob.send("PRIME", 2);
		node.clear();
		node.pass(1);
		expect(primesAt(ann).length).toEqual(count);
		expect(primesAt(bob).length).toEqual(count);
	});

	it.for(["evicted", "forgotten in a reset"])("does not introduce a peer that was %s", (fate) => {
		const node = new ScriptedNode(PLAIN);
		const ann = node.connect();
		ann.send("PRIME", 2);
		ann.close();
		if (fate === "evicted") node.pass(11 * SECOND);
		else node.feed({ type: "reset" });
		node.connect({ id: ann.id });
		expect(primesAt(node.connect())).toEqual([[2, 5000]]);
	});
});

it("remembers tested primes after a reset", () => {
	const node = new ScriptedNode({ search: "alone", from: 13, secondsPerTest });
	node.pass(0);

	node.connect().send("PRIME", 216_091);
	node.finish(13);
	node.feed({ type: "reset" });
	node.connect().send("PRIME", 13);
	expect(node.of("check")).toEqual([]);
	expect(largest(node)).toEqual([13, 6002]);
});

it("refutes a false claim once", () => {
	const node = new ScriptedNode(NO_WORK);
	const [exponent] = openFrom(10_000, 1);
	for (const peer of times(8, () => node.connect())) peer.send("PRIME", exponent, { msg_originator: 7_000, msg_id: 1 });
	expect(node.events("claim-refuted")).toHaveLength(1);
});
