// Tests what a node publishes as the witness of a prime, and how it weighs what others publish.
import { describe, expect, it } from "vitest";
import type { JournalRecord } from "../../../src/search/record.ts";
import { HOUR, MINUTE, NO_WORK, type Options, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { LIE, ll, PRIME_RESIDUE, times, WRONG } from "../core/scripted-peers.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";

const PRIME = 216_091;
const says = (...names: string[]): JournalRecord => [PRIME, "C", ...names.map(keyOf)];
const statements = (node: ScriptedNode): JournalRecord[] => node.published.filter(([, kind]) => kind === "C");

/**
 * A node that has had a partner for this long. It looks the prime up, so that it has no test to
 * wait for.
 */
function online(ms: number, options: Options = {}): ScriptedNode {
	return stayOnline(new ScriptedNode({ searches: false, secondsPerTest: 100, ...options }), ms);
}

function stayOnline(node: ScriptedNode, ms: number): ScriptedNode {
	node.jump(0);
	node.partner();
	for (let left = ms; left > 0; left -= 10 * SECOND) node.jump(Math.min(left, 10 * SECOND));
	return node;
}

/**
 * These keys announce the prime, with ascending ids. Returns the name of the one that is credited.
 */
function winner(node: ScriptedNode, ...names: string[]): string | undefined {
	for (const [index, name] of names.entries()) {
		node.carrier.sendSigned(PRIME, keyOf(name), { msg_originator: 7000 + index });
	}
	return names[node.core.status().largest.finder - 7000];
}

describe("a node that has verified a prime", () => {
	it.for([
		[MINUTE - 1, []],
		[MINUTE, [says("ann")]],
	] as const)("after %i ms with partners names the keys that had leased it first: %j", ([ms, expected]) => {
		const node = online(ms);
		node.author("ann").lease([PRIME]);
		node.carrier.send("PRIME", PRIME);
		node.author("eve").lease([PRIME]);
		node.carrier.send("PRIME", PRIME);
		node.learn(PRIME);
		expect(statements(node)).toEqual(expected);
	});

	it("takes the claim in a journal for the announcement, and names nobody if nobody had a lease", () => {
		const node = online(MINUTE);
		node.author("bob").publish(ll(PRIME));
		node.author("eve").lease([PRIME]);
		node.carrier.send("PRIME", PRIME);
		node.learn(PRIME);
		expect(statements(node)).toEqual([]);
	});

	it("names 6 keys: the trusted ones among them, and last those whose leases it does not respect", () => {
		const node = online(MINUTE);
		const greedy = node.trusted("greedy");
		greedy.lease([...times(20, (index) => 200_000 + 8 * index), PRIME]);

		const names = times(5, (index) => `key ${index}`);
		for (const author of [...names.map((name) => node.author(name)), node.trusted("late")]) author.lease([PRIME]);
		node.carrier.send("PRIME", PRIME);
		node.learn(PRIME);
		expect(statements(node)).toEqual([says(...names.slice(0, 4), "late", "greedy")]);
	});

	it.for([false, true])("names them even if it was restarted during its check (crash: %s)", (isCrash) => {
		const node = online(MINUTE);
		node.trusted("bob").lease([PRIME]);
		node.author("bob").publish(ll(PRIME));

		// Claims of untrusted keys do not displace it.
		const others = times(16, (index) => 200_000 + 8 * index);
		node.author("eve").lease(others);
		for (const exponent of others) node.author("eve").publish(ll(exponent, PRIME_RESIDUE));
		node.pass(SECOND);
		node.restart({ isCrash });
		node.learn(PRIME);
		expect(statements(node)).toEqual([says("bob")]);

		node.pass(SECOND);
		expect(node.database.state.agenda!.witnessed).toHaveLength(15);
	});

	it.for([
		[PRIME_RESIDUE, []],
		["0000000000000001", [says("bob")]],
		["0000000100000000", [says("bob")]],
	] as const)("that had the residue %s before its restart names these later holders: %j", ([res64, expected]) => {
		const node = online(0);
		node.author("ann").publish(ll(PRIME, res64));
		node.restart();
		stayOnline(node, MINUTE).author("bob").lease([PRIME]);
		node.carrier.send("PRIME", PRIME);
		node.learn(PRIME);
		expect(statements(node)).toEqual(expected);
	});

	it("names the holder of the lowest shared prime too", () => {
		const node = online(MINUTE);
		node.author("bob").lease([4_253]);
		node.carrier.send("PRIME", 4_253);
		node.learn(4_253);
		expect(statements(node)).toEqual([[4_253, "C", keyOf("bob")]]);
	});

	it("goes by its own statement after a restart", () => {
		const node = online(MINUTE);
		node.author("bob").lease([PRIME]);
		node.author("ann").publish(ll(PRIME));
		node.learn(PRIME);
		node.restart();
		expect(winner(node, "ann", "bob")).toBe("bob");
	});
});

it.for([
	[60, "untrusted", "ann"],
	[61, "untrusted", "own"],
	[61, "trusted", "ann"],
] as const)(
	"a node that finds a claimed prime in %i s, whose other holder is %s, names %s",
	([secondsPerTest, trust, name]) => {
		const node = online(MINUTE, { from: PRIME, to: PRIME, secondsPerTest });
		node.search();
		node.progress.set(PRIME, 0.9);
		(trust === "trusted" ? node.trusted("ann") : node.author("ann")).lease([PRIME]);
		node.author("eve").publish(ll(PRIME));
		node.finish(PRIME);
		expect(statements(node)).toEqual([says(name)]);
	},
);

it.for<[string, number, (node: ScriptedNode) => void, number]>([
	["its holder has claimed twice", MINUTE, (node) => times(2, () => node.author("bob").publish(ll(PRIME))), 1],
	["another key has claimed", MINUTE, (node) => node.author("eve").publish(ll(PRIME)), 0],
	["was claimed soon after the start", 10 * SECOND, (node) => node.author("bob").publish(ll(PRIME)), 0],
	[
		"it has tested before its holder's claim",
		MINUTE,
		(node) => {
			node.carrier.send("PRIME", PRIME);
			node.learn(PRIME);
			node.author("bob").publish(ll(PRIME));
		},
		0,
	],
])("a node stores who held a prime that %s only if it needs that after a restart", ([, ms, claim, count]) => {
	const node = online(ms);
	node.author("bob").lease([PRIME]);
	claim(node);
	expect(node.stores("agenda").at(-1)?.change.agenda!.witnessed ?? []).toHaveLength(count);
});

describe("the credit goes", () => {
	it("to the holder that a new node saw, if no trusted key says anything", () => {
		const node = online(10 * SECOND);
		node.trusted("joe");
		node.author("bob").lease([PRIME]);
		expect(winner(node, "ann", "bob")).toBe("bob");
	});

	it("not to a key that leased the prime after this node had tested it", () => {
		const node = online(MINUTE);
		node.learn(PRIME);
		node.author("eve").lease([PRIME]);
		expect(winner(node, "ann", "eve")).toBe("ann");
	});

	it("not by the leases that a node knew before it lost its last partner", () => {
		const node = online(MINUTE);
		node.author("bob").lease([PRIME]);
		node.carrier.close();
		node.connect().send("PRIME", PRIME, { msg_originator: 7_002 });
		expect(winner(node, "ann", "bob")).toBe("ann");
	});

	it("by the other witnesses alone if the node's own journal has forked", () => {
		const node = online(MINUTE);
		node.author("ann").lease([PRIME]);
		node.trusted("joe").publish(says("bob"));
		node.author("own").fork();
		expect(winner(node, "ann", "bob")).toBe("bob");
	});

	it.for([
		[2_999, "ann"],
		[3_000, "bob"],
	] as const)("after %i ms with partners to %s, if that key holds the lease", ([ms, name]) => {
		const node = online(ms);
		node.author("bob").lease([PRIME]);
		expect(winner(node, "ann", "bob")).toBe(name);
	});

	// The keys whose names begin with a capital are trusted.
	it.for<[string, string, Record<string, string[]>]>([
		["the lowest id without witnesses", "ann", { eve: ["bob"] }],
		["the key that a trusted witness names", "bob", { Joe: ["bob"] }],
		["the key that it names first", "bob", { Joe: ["bob", "ann"] }],
		["a trusted key in the last place before an untrusted one", "Bob", { Joe: ["ann", "1", "2", "3", "4", "Bob"] }],
		["an untrusted key with three witnesses against one", "bob", { Joe: ["Ann", "bob"], Kim: ["bob"], Lea: ["bob"] }],
		["a trusted key with one witness against two", "Ann", { Joe: ["Ann"], Kim: ["bob"], Lea: ["bob"] }],
		["a key that names itself", "bob", { bob: ["bob"], ann: ["eve", "ann"] }],
		[
			"the one with an untrusted witness, of two that name themselves",
			"bob",
			{ ann: ["ann"], bob: ["bob"], eve: ["bob"] },
		],
		[
			"a trusted key before one with untrusted witnesses",
			"Bob",
			{ ann: ["ann"], Bob: ["Bob"], eve: ["ann"], fay: ["ann"] },
		],
		["a trusted key that names itself", "Bob", { ann: ["ann"], Bob: ["Bob"] }],
		[
			"the sixth key of a witness before one that names itself",
			"bob",
			{ Ann: ["Ann"], Joe: ["0", "1", "2", "3", "4", "bob"] },
		],
	])("to %s", ([, expected, said]) => {
		const node = new ScriptedNode({ searches: false, secondsPerTest: 100 });
		const names = [...new Set([...Object.keys(said), ...Object.values(said).flat()])];
		for (const name of names) {
			if (/^[A-Z]/.test(name)) node.trusted(name);
		}

		for (const [name, named] of Object.entries(said)) node.author(name).publish(says(...named));
		const claimants = ["ann", "bob"].map((name) => names.find((each) => each.toLowerCase() === name) ?? name);
		expect(winner(node, ...claimants)).toBe(expected);

		node.feed({ type: "reset" });
		node.restart();
		expect(winner(node, ...claimants)).toBe(expected);
	});

	it.for([
		[10 * SECOND, "bob"],
		[MINUTE, "ann"],
	] as const)("against one witness, after %i ms of its own observation, to %s", ([ms, name]) => {
		const node = online(ms);
		node.author("ann").lease([PRIME]);
		node.trusted("joe").publish(says("bob"));
		expect(winner(node, "ann", "bob")).toBe(name);
	});
});

it("repeating the test of a prime for a dispute does not make the node its finder", () => {
	const node = new ScriptedNode(NO_WORK);
	node.pass(0);
	node.connect().send("PRIME", PRIME);
	node.learn(PRIME, PRIME_RESIDUE);

	node.author("bob").publish(ll(PRIME, WRONG));
	node.pass(3 * MINUTE);
	node.finish(PRIME);
	node.pass(10 * SECOND);
	expect(statements(node)).toEqual([]);
	expect(node.core.status().largest.finder).toBe(6001);
});

it("the C record of an own prime is written once, although a dispute repeats its test", () => {
	const node = new ScriptedNode({ from: PRIME, to: PRIME });
	const peer = node.partner();
	node.pass(0);

	node.finish(PRIME);
	node.pass(10 * SECOND);
	node.author("bob").publish(ll(PRIME, WRONG));
	node.pass(3 * MINUTE);
	node.finish(PRIME);
	node.pass(10 * SECOND);

	const announced = peer.got("PRIME").filter(({ data, ttl }) => data === PRIME && ttl > 0);
	expect(announced).toHaveLength(1);
	expect(statements(node)).toHaveLength(1);
});

it("a finder gets its credit back when the witnesses' records arrive after a rival's", () => {
	const node = new ScriptedNode({ from: PRIME, to: PRIME });
	const [rival, witness] = [node.trusted("rival"), node.trusted("witness")];
	node.msUntil(() => node.running.has(PRIME));
	node.finish(PRIME);
	rival.publish(ll(PRIME), [PRIME, "C", rival.key]);
	node.carrier.sendSigned(PRIME, rival.key, { msg_originator: 4_000, ttl: 1 });
	expect(node.core.status().largest.finder).toBe(4_000);

	witness.publish([PRIME, "C", node.key]);
	node.pass(2 * MINUTE);
	expect(node.core.status().largest.finder).toBe(5_000);
});

it.for(["Sleep", "a suspension"])("a node is no witness of a prime right after %s", (cause) => {
	const node = new ScriptedNode(NO_WORK);
	const ann = node.trusted("ann");
	node.pass(2 * MINUTE);
	ann.lease([PRIME]);

	if (cause === "Sleep") {
		node.feed({ type: "sleep" });
		node.now += 8 * SECOND;
		node.feed({ type: "wake-up" });
		node.pass(SECOND);
	} else {
		node.clockLagMs += HOUR;
	}

	node.carrier.send("PRIME", PRIME);
	node.learn(PRIME);
	node.pass(10 * SECOND);
	expect(node.published.filter(([, kind]) => kind === "C")).toEqual([]);
});

it("a rejected key's record about itself does not win the credit", () => {
	const node = new ScriptedNode(NO_WORK);
	const [ann, eve] = [node.author("ann"), node.author("eve")];
	eve.publish([PRIME, "C", eve.key]);
	eve.publish(LIE);
	expect(eve.trust).not.toBe("untrusted");

	node.carrier.sendSigned(PRIME, ann.key, { msg_originator: 7_001 });
	node.learn(PRIME);
	node.carrier.sendSigned(PRIME, eve.key, { msg_originator: 7_002 });
	expect(node.core.status().largest.finder).toBe(7_001);
});

it("refuted PRIMEs do not make a witness forget a finder in a restart", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: (exponent) => (exponent < 100_000 ? 1 : 600) });
	node.partner();

	const bob = node.trusted("bob");
	node.pass(2 * MINUTE);
	bob.lease([PRIME, 200_000, 200_008]);
	bob.publish(ll(PRIME));

	const stranger = node.connect();
	for (const index of times(16, (each) => each)) stranger.send("PRIME", 200_000 + index, { msg_originator: 7 });
	node.pass(SECOND);
	node.restart();
	node.learn(PRIME);
	node.pass(10 * SECOND);
	expect(node.published).toContainEqual([PRIME, "C", bob.key]);
});
