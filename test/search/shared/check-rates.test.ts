/** @module-tag long */
// Tests which results of other keys a node tests again, how often, and in which order.
import { describe, expect, it } from "vitest";
import { DAY, HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { factor, LIE, ll, OPEN, openFrom, PRIME_RESIDUE, prp, times, WRONG } from "../core/scripted-peers.ts";

const [A, B, C, D, E] = OPEN as [number, number, number, number, number];
const results = (from: number, count: number) => OPEN.slice(from, from + count).map((exponent) => ll(exponent));
const primes = (...exponents: number[]) => exponents.map((exponent) => ll(exponent, PRIME_RESIDUE));

describe("a result of a trusted key", () => {
	it.for([
		[1, 0.199, true],
		[1, 0.2, false],
		[4, 0.049, true],
		[4, 0.05, false],
	] as const)(
		"among %i working keys, with a share of 0.2 and a lot of %f, is checked: %s",
		([keys, lot, isChecked]) => {
			const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 0.2 });
			const [ann] = times(keys, (index) => node.trusted(`key ${index}`));
			node.pass(SECOND);
			node.random = () => lot;
			ann!.publish(prp(A));
			expect([...node.running.values()]).toEqual(isChecked ? [{ type: "test", exponent: A, kind: "PRP" }] : []);
		},
	);

	it("is checked more often once the node knows, after a minute, that few keys are working", () => {
		const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 0.9 });
		const start = node.now;
		const [ann] = times(3, (index) => node.trusted(`key ${index}`));
		for (const author of [ann!, node.author("eve")]) author.lease([400_000], 600);

		while (node.now < start + 50 * SECOND) node.jump(8 * SECOND);
		ann!.publish(ll(A));
		node.pass(5 * SECOND);
		ann!.publish(ll(B));
		expect(node.tests).toEqual([B]);
	});

	it("is not checked if it is a factor, or is of no use", () => {
		const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1 });
		const ann = node.trusted("ann");
		ann.publish(factor(A), ll(A), ll(300_001));
		expect(node.tests).toEqual([]);
	});

	it("is checked after a crash too", () => {
		const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1, searches: false });
		node.trusted("ann").publish(ll(A), ...primes(B));
		node.restart({ isCrash: true, workers: 3 });
		node.search();
		expect(node.tests).toEqual([B, A]);
	});

	it.for([
		[60, 600_000, true],
		[61, 600_000, false],
		[61, 599_900, true],
	] as const)("with a test of %i s at %i, twice the frontier, is checked: %s", ([secondsPerTest, from, isChecked]) => {
		const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1, secondsPerTest });
		node.trusted("ann").publish(ll(openFrom(from, 1)[0]!));
		expect(node.tests).toHaveLength(Number(isChecked));
	});
});

describe("an untrusted key", () => {
	it("has 3 results checked after the time of 4 tests, and the next key 10 s and 3 tests later", () => {
		const node = new ScriptedNode({ ...NO_WORK, workers: 9 });
		node.author("ann").publish(...results(0, 4));

		const start = node.now;
		node.author("bob").publish(...results(4, 3));
		node.expectFrom(start + 40 * SECOND, () => node.tests.length > 0);
		expect(times(3, () => node.finish())).toEqual([A, B, C]);
		expect(node.author("ann").trust).toBe("trusted");
		expect(node.tests).toEqual([]);

		node.expectFrom(start + 80 * SECOND, () => node.tests.length > 0);
		expect(node.tests).toEqual(OPEN.slice(4, 7));
	});

	it("that is closest to trust comes first, and has only the missing checks done", () => {
		const node = new ScriptedNode({ ...NO_WORK, workers: 9 });
		node.author("ann").publish(...results(0, 3));
		node.learn(OPEN[20]!);
		node.author("bob").publish(...results(10, 2), ll(OPEN[20]!));
		node.jump(MINUTE);
		expect(node.tests).toEqual(OPEN.slice(10, 12));
	});

	it("with too few results is looked at again after 5 s", () => {
		const node = new ScriptedNode(NO_WORK);
		node.author("ann").publish(...results(0, 2));
		node.jump(MINUTE);

		const start = node.now;
		node.author("ann").publish(...results(2, 1));
		node.expectFrom(start + 5 * SECOND, () => node.tests.length > 0);
	});

	it("has its later results checked as likely as its first six", () => {
		const chosen = (lot: number): number[] => {
			const node = new ScriptedNode({ ...NO_WORK, workers: 9 });
			node.random = () => lot;
			node.author("ann").publish(...results(0, 10));
			node.jump(MINUTE);
			return node.tests;
		};
		expect(chosen(0)).toEqual([OPEN[9], B, C]);
		expect(chosen(0.29)).toEqual([A, B, OPEN[9]]);
		expect(chosen(0.9)).toEqual([A, B, C]);
	});

	it("whose checks bring no result is tried with the rest of its sample of 6", () => {
		const node = new ScriptedNode({ ...NO_WORK, workers: 12 });
		node.random = () => 0.99;
		node.author("ann").publish(...results(0, 12));
		times(4, () => node.jump(MINUTE));
		expect(node.tests).toEqual(OPEN.slice(0, 6));
	});

	it("does not share a round with another key while its checks wait for a worker", () => {
		const node = new ScriptedNode({ ...NO_WORK, workers: 1 });
		node.author("ann").publish(...results(0, 3));
		node.author("bob").publish(...results(3, 3));

		node.jump(MINUTE);
		node.jump(MINUTE);
		node.author("bob").publish(LIE);
		node.finish(A, { res64: WRONG });
		expect(node.tests).toEqual([B]);
	});

	it.for(["trusted", "rejected"])("is checked no further once it is %s", (trust) => {
		const node = new ScriptedNode(NO_WORK);
		node.author("ann").publish(...results(0, 6));
		node.jump(MINUTE);
		if (trust === "trusted") node.trusted("ann");
		else node.author("ann").publish(LIE);
		node.finish(A);
		node.jump(MINUTE);
		expect(node.tests).toEqual([]);
	});

	it.for([
		[60, 1],
		[61, 0],
	] as const)("with tests of %i s has %i checks running", ([secondsPerTest, count]) => {
		const node = new ScriptedNode({ ...NO_WORK, secondsPerTest });
		node.author("ann").publish(...results(0, 3));
		node.jump(10 * MINUTE);
		expect(node.tests).toHaveLength(count);
	});

	it.for([
		[0.499, 1],
		[0.5, 0],
	] as const)("is checked by 2 of 4 nodes that trust each other: a lot of %f starts %i checks", ([lot, count]) => {
		const node = new ScriptedNode(NO_WORK);
		times(3, (index) => node.trusted(`key ${index}`));
		node.author("ann").publish(...results(0, 3));
		node.random = () => lot;
		node.jump(MINUTE);
		expect(node.tests).toHaveLength(count);
	});
});

describe("a claimed prime", () => {
	it("of a trusted key is tested at once, taking the keys in turn, unless the test is long", () => {
		const node = new ScriptedNode({
			...NO_WORK,
			workers: 9,
			searches: false,
			secondsPerTest: (p) => (p === E ? 61 : 60),
		});
		node.trusted("ann").publish(...primes(A, B, C, E));
		node.trusted("bob").publish(...primes(D));
		node.search();
		expect(node.tests).toEqual([A, D, B, C]);
	});

	it("of an untrusted key is tested once in the time of 12 tests", () => {
		const node = new ScriptedNode({ ...NO_WORK, workers: 9 });
		node.author("ann").publish(...primes(A, B));
		node.expectFrom(node.now + 120 * SECOND, () => node.running.has(B));
	});

	it.for([false, true])("is one of at most 64 of its key (restart: %s)", (restarts) => {
		const node = new ScriptedNode({ ...NO_WORK, workers: 200, searches: false });
		node.trusted("ann").publish(...primes(...OPEN.slice(0, 63)));
		node.trusted("bob").publish(...primes(...OPEN.slice(100, 165)));
		if (restarts) node.restart();
		node.search();
		expect(node.tests).toHaveLength(63 + 64);
	});

	it("comes before a dispute, a double check and the node's own work", () => {
		const node = new ScriptedNode({ from: E, to: E, doubleCheck: 1, searches: false, workers: 9 });
		const ann = node.trusted("ann");
		ann.publish(ll(A), ll(B), ...primes(C));
		node.trusted("bob").publish(ll(B, WRONG));

		node.random = () => 0;
		ann.publish(ll(D));
		node.pass(SECOND);
		node.search();
		expect(node.tests.slice(0, 2)).toEqual([C, B]);
		expect(node.tests.slice(-2)).toEqual([D, E]);
	});
});

it("after 4 double checks in a row a node runs one test of its own, if it has any", { tags: "quick" }, () => {
	const node = new ScriptedNode({ from: OPEN[50]!, to: OPEN[50]!, doubleCheck: 1, searches: false });
	node.trusted("ann").publish(...results(0, 10));
	node.search();
	expect(times(11, () => node.finish())).toEqual([...OPEN.slice(0, 4), OPEN[50], ...OPEN.slice(4, 10)]);
});

it.for([
	["exposes a false result", OPEN.slice(0, 3).map((exponent) => ll(exponent, WRONG))],
	["lies far above the search", openFrom(600_000, 3).map((exponent) => ll(exponent))],
] as const)("after a check of an untrusted key that %s, the next key waits for 36 tests", ([, records]) => {
	const node = new ScriptedNode({ ...NO_WORK, workers: 3 });
	node.author("eve").publish(...records);
	node.jump(MINUTE);
	times(3, () => node.finish());

	const end = node.now + 360 * SECOND;
	node.author("eve").publish(LIE);
	node.author("ann").publish(...results(10, 3));
	node.expectFrom(end, () => node.running.has(OPEN[10]!));
});

it.for(["after", "before"])("results published %s a key is trusted are double-checked", (when) => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1 });
	node.pass(0);

	const lies = OPEN.slice(0, 200).map((exponent) => ll(exponent, WRONG));
	if (when === "before") node.author("ann").publish(...lies);

	const ann = node.trusted("ann");
	if (when === "after") ann.publish(...lies);
	expect(node.core.isSettled(OPEN[0]!)).toBe(true);

	node.pass(10 * MINUTE);
	expect(node.tests).toHaveLength(1);
});

it.for([true, false])("a key that has lost its confirmer is checked (restart: %s)", (restarts) => {
	const node = new ScriptedNode(NO_WORK);
	node.pass(0);

	const [ann, bob] = [node.trusted("ann"), node.author("bob")];
	bob.publish(...OPEN.slice(0, 50).map((exponent) => ll(exponent)));
	ann.publish(...OPEN.slice(0, 3).map((exponent) => ll(exponent)));
	expect(bob.trust).toBe("trusted");

	ann.publish(LIE);
	expect(bob.trust).toBe("untrusted");

	if (restarts) node.restart();
	node.pass(10 * MINUTE);
	expect(node.tests).toHaveLength(1);
});

it("a prime in a journal is tested once its test takes less than a minute", { tags: "quick" }, () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 70 });
	node.trusted("ann").publish(ll(216_091));
	node.restart({ secondsPerTest: 20 });
	node.pass(10 * MINUTE);
	expect(node.tests).toEqual([216_091]);
});

it(
	"a double check has the kind of the trusted key's test, whatever an untrusted key has published",
	{ tags: "quick" },
	() => {
		const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1 });
		const eve = node.trusted("eve");
		node.author("mal").publish(ll(A, WRONG));
		eve.publish(prp(A, WRONG));
		expect(node.running.get(A)?.kind).toBe("PRP");
	},
);

it("only results that are not confirmed yet are checked to trust a key", () => {
	const node = new ScriptedNode(NO_WORK);
	const [ann, bob] = [node.trusted("ann"), node.author("bob")];
	bob.publish(ll(A), ll(B), ll(C));
	ann.publish(ll(A), ll(B));

	const tested = [];
	while (node.msUntil(() => node.tests.length > 0, 2 * MINUTE) < Infinity) tested.push(node.finish());
	expect(bob.trust).toBe("trusted");
	expect(tested).toEqual([C]);
});

/** Returns the exponents that the node tests in so many seconds, if each test ends at once. */
function finishAll(node: ScriptedNode, count: number): number[] {
	const tested: number[] = [];
	for (let round = 0; round < count; round++) {
		node.pass(SECOND);
		if (node.tests.length > 0) tested.push(node.finish());
	}
	return tested;
}

it.for([0, DAY])("a node ends a postponement in time although the clock is set back by %i ms", (backMs) => {
	const node = new ScriptedNode({ searches: false });
	node.author("stranger").publish(ll(A));
	node.clockLagMs -= backMs;
	node.pass(10 * MINUTE);
	node.search();
	expect(finishAll(node, 60)).toContain(A);
});

it.for([0, 2])("a node draws checks from a new key's earlier results while %i checks far ahead wait", (count) => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1, secondsPerTest: (p) => (p > 1e6 ? 1e5 : 10) });
	node.random = () => 0;

	const hunter = node.trusted("hunter");
	for (const exponent of openFrom(100_000_000, count)) hunter.publish(prp(exponent));
	node.author("liar").publish(ll(A, WRONG), ll(5_009), ll(5_023), ll(5_059));
	expect(finishAll(node, 60)).toContain(A);
});

it.for([5, 30, 90])(
	"a node double-checks a residue that two trusted keys share, if a test takes %i s",
	(secondsPerTest) => {
		const node = new ScriptedNode({ from: 800_000, to: 800_000, doubleCheck: 1, secondsPerTest });
		node.random = () => 0;

		const [busy, exponent] = openFrom(800_000, 2) as [number, number];
		const [liar, accomplice] = [node.trusted("liar"), node.trusted("accomplice")];
		liar.publish(ll(busy));
		liar.publish(ll(exponent, WRONG));
		accomplice.publish(ll(exponent, WRONG));
		expect(finishAll(node, 5)).toContain(exponent);
	},
);

it.for([0, 256])("a node remembers a double check in a restart while %i checks far ahead wait", (count) => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1, secondsPerTest: (p) => (p > 1e6 ? 1e5 : 10) });
	node.random = () => 0;

	const hunter = node.trusted("hunter");
	hunter.publish(...openFrom(1_000_001, count).map((exponent) => prp(exponent)), ll(OPEN[1]!));
	hunter.publish(ll(A, WRONG));
	node.restart();
	expect(finishAll(node, 5)).toContain(A);
});

it("a newcomer repeats only a few results of a journal's history, not 1 in 20", () => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1 / 20 });
	let draws = 0;
	node.random = () => (++draws * 0.618_034) % 1;

	const history = openFrom(10_000, 2_000);
	const ann = node.author("ann");
	for (let at = 0; at < history.length; at += 50) ann.sign(history.slice(at, at + 50).map((each) => ll(each)));
	node.jump(DAY);
	for (const exponent of history.slice(0, 3)) node.learn(exponent);
	ann.deliver();
	node.pass(10 * SECOND);
	expect(ann.status).toMatchObject({ trust: "trusted", records: 2_000 });

	while (node.tests.length > 0) node.finish();
	expect(node.core.status().checksDone).toBeLessThan(10);
});

it("the check of an untrusted key has the kind of that key's test", () => {
	const node = new ScriptedNode(NO_WORK);
	const exponents = OPEN.slice(0, 6);
	node.trusted("ann").publish(...exponents.map((each) => ll(each)));

	const newcomer = node.author("newcomer");
	newcomer.publish(...exponents.map((each) => prp(each)));

	for (let step = 0; step < 60; step++) {
		node.pass(10 * SECOND);
		if (node.tests.length > 0) node.finish();
	}

	expect(newcomer.trust).toBe("trusted");
	expect(node.core.status().checksDone).toBe(3);
});

function publishOld(
	node: ScriptedNode,
	author: ReturnType<ScriptedNode["author"]>,
	records: ReturnType<typeof ll>[],
): void {
	author.sign(records, { time: Math.floor((node.now - HOUR) / SECOND) });
	author.deliver();
}

it("a newcomer queues at most 2 double checks of old results, also of those that were far ahead", () => {
	const node = new ScriptedNode({ from: 5_000, doubleCheck: 1, searches: false, secondsPerTest: 100 });
	const ann = node.trusted("ann");
	const exponents = openFrom(5_100, 1_000);
	for (const exponent of exponents.slice(-20)) publishOld(node, ann, [ll(exponent)]);
	publishOld(
		node,
		ann,
		openFrom(5_000, 500).map((exponent) => ll(exponent)),
	);
	node.search();

	for (let count = 0; count < 40; count++) {
		if (node.msUntil(() => node.tests.length > 0) < Infinity) node.finish();
	}
	expect(node.core.status().checksDone).toBeLessThanOrEqual(4);
});

it("repeating a record in a backdated batch does not draw the double checks away from a false one", () => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1, workers: 2 });
	publishOld(node, node.trusted("eve"), [ll(A, WRONG), ...times(100, () => ll(B))]);
	node.pass(2 * SECOND);
	expect(node.tests.toSorted((a, b) => a - b)).toEqual([A, B]);
});

it("an untrusted key is checked with its own kind of test, whatever other strangers publish", () => {
	const node = new ScriptedNode(NO_WORK);
	const exponents = OPEN.slice(0, 3);
	node.author("ann").publish(...exponents.map((exponent) => prp(exponent)));
	for (const exponent of exponents) node.author(`stranger ${exponent}`).publish(ll(exponent));
	while (node.msUntil(() => node.tests.length > 0, 10 * MINUTE) < Infinity) node.finish();
	expect(node.author("ann").trust).toBe("trusted");
});

it.each([false, true])("a check that confirms a newcomer is followed by no pause (restart: %s)", (restarts) => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 50 });
	const ann = node.author("ann");
	ann.publish(...OPEN.slice(0, 6).map((exponent) => ll(exponent)));
	node.msUntil(() => node.tests.length > 0, 5 * MINUTE);
	if (restarts) node.restart();

	for (let tests = 0; tests < 15; tests++) {
		node.pass(50 * SECOND);
		if (node.tests.length > 0) node.finish();
	}
	expect(ann.trust).toBe("trusted");
});

it("checks that wait in the engine beyond the next round cause no pause", () => {
	const node = new ScriptedNode({ from: 400_000, secondsPerTest: 5, testsAtOnce: 12 });
	let seed = 1;
	node.random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647 / 2;
	node.pass(SECOND);

	const newcomers = times(6, (index) => node.author(`new ${index}`));
	for (const [index, author] of newcomers.entries()) {
		author.publish(...openFrom(500_000 + 1_000 * index, 3).map((exponent) => ll(exponent)));
	}

	for (let tests = 0; tests < 60; tests++) {
		node.pass(5 * SECOND);
		node.finish();
	}
	expect(newcomers.map(({ trust }) => trust)).toEqual(times(6, () => "trusted"));
});

it.for([1, 0])("results from before the trust are double-checked (workers when they arrived: %i)", (workers) => {
	const node = new ScriptedNode({ from: 400_000, doubleCheck: 1 });
	const copied = [5_009, 5_023, 5_059];
	for (const exponent of copied) node.learn(exponent);
	node.restart({ workers });

	const eve = node.author("eve");
	eve.publish(...OPEN.slice(0, 50).map((exponent) => ll(exponent, WRONG)), ...copied.map((exponent) => ll(exponent)));
	node.restart({ workers: 1 });

	for (let test = 0; test < 30; test++) {
		node.pass(10 * SECOND);
		node.finish();
	}
	expect(eve.trust).toBe("rejected");
});
