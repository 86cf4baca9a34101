// Tests whom a node trusts, and what it concludes from the results of other keys.
import { describe, expect, it } from "vitest";
import { packFactors } from "../../../src/search/record.ts";
import { OWN, Trust } from "../../../src/search/shared/checks/trust.ts";
import { DAY, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { checked, factor, FACTORABLE, LIE, ll, OPEN, PRIME_RESIDUE, times, WRONG } from "../core/scripted-peers.ts";
import { factorOf } from "../../simulation/small-factors.ts";

const [A, B, C, D, E, F] = OPEN as [number, number, number, number, number, number];

describe("a key", () => {
	it("becomes trusted with its third confirmed result, and then all its results count", () => {
		const node = new ScriptedNode({ searches: false });
		const [ann, bob] = [node.trusted("ann"), node.author("bob")];
		bob.publish(ll(B), ll(C), ll(D), ll(A));
		ann.publish(ll(B), ll(C));
		expect(bob.status).toEqual({
			key: bob.key,
			confirmedExponents: [B, C],
			trust: "untrusted",
			batches: 1,
			records: 4,
			confirmed: 2,
		});
		expect(node.core.isSettled(A)).toBe(false);

		node.clear();
		ann.publish(ll(D));
		expect(bob.status).toMatchObject({ trust: "trusted", confirmed: 0 });
		expect(node.events("key-known")).toEqual([{ key: bob.key }]);
		expect(node.core.isSettled(A)).toBe(true);
	});

	it("is not confirmed by untrusted keys", () => {
		const node = new ScriptedNode({ searches: false });
		const authors = ["ann", "bob"].map((name) => node.author(name));
		for (const author of authors) author.publish(ll(A), ll(B), ll(C));
		expect(authors.map(({ status }) => status)).toMatchObject(times(2, () => ({ trust: "untrusted", confirmed: 0 })));
	});

	it("passes its trust on to the keys that it has confirmed, which lose it when it is rejected", () => {
		const node = new ScriptedNode({ searches: false });
		const [ann, bob, eve] = [node.trusted("ann"), node.author("bob"), node.author("eve")];
		const dan = node.trusted("dan");

		eve.publish(ll(D), ll(E), ll(F));
		bob.publish(...OPEN.slice(0, 6).map((exponent) => ll(exponent)));
		ann.publish(ll(A), ll(B), ll(C));
		expect(bob.trust).toBe("trusted");
		expect(eve.trust).toBe("trusted");
		expect(node.core.isSettled(F)).toBe(true);

		node.pass(SECOND);
		ann.publish(LIE);

		const trust = () => ({ ann: ann.trust, bob: bob.trust, eve: eve.trust, dan: dan.trust });
		expect(trust()).toEqual({ ann: "rejected", bob: "untrusted", eve: "untrusted", dan: "trusted" });
		expect(node.core.isSettled(F)).toBe(false);

		node.restart({ isCrash: true });
		expect(trust()).toEqual({ ann: "rejected", bob: "untrusted", eve: "untrusted", dan: "trusted" });
		expect(node.core.isSettled(F)).toBe(false);
	});

	it("settles an exponent with a true factor while it is untrusted, until it is rejected", () => {
		const node = new ScriptedNode({ searches: false });
		const [ann, exponent] = [node.author("ann"), FACTORABLE[1]!];
		ann.publish(factor(exponent));
		expect(node.core.isSettled(exponent)).toBe(true);

		ann.publish(LIE, factor(FACTORABLE[2]!), LIE);
		expect(node.events("factor-refused")).toEqual([{ key: ann.key, exponent: LIE[0] }]);
		expect(node.events("key-wrong")).toEqual([{ key: ann.key, fault: "false-factor", exponent: LIE[0] }]);
		expect(ann.status!.records).toBe(1);
		expect(node.core.isSettled(exponent)).toBe(false);

		node.restart({ isCrash: true });
		expect(ann.trust).toBe("rejected");
		expect(node.core.isSettled(exponent)).toBe(false);
	});

	it("is rejected if it has called a number prime that has a factor", () => {
		const node = new ScriptedNode({ searches: false });
		const [ann, exponent] = [node.trusted("ann"), FACTORABLE[1]!];
		ann.publish(ll(exponent, PRIME_RESIDUE));
		node.author("bob").publish(factor(exponent));
		expect(node.events("key-wrong")).toEqual([{ key: ann.key, fault: "false-residue", exponent }]);
	});

	it.for([false, true])(
		"is rejected if it contradicts a long test that this node has reproduced (restart: %s)",
		(restarts) => {
			const node = new ScriptedNode({ searches: false, secondsPerTest: 1_000 });
			node.author("ann").publish(ll(A));
			node.learn(A);
			if (restarts) node.restart();
			node.author("eve").publish(ll(A, WRONG));
			expect(node.author("eve").trust).toBe("rejected");
		},
	);

	it("is rejected for a fork, also after a restart", () => {
		const node = new ScriptedNode({ searches: false });
		const ann = node.trusted("ann");
		ann.publish(ll(A));
		ann.fork();
		expect(node.events("key-forked")).toEqual([{ key: ann.key }]);
		expect(node.events("key-wrong")).toEqual([{ key: ann.key, fault: "two-histories", exponent: null }]);
		expect(ann.trust).toBe("forked");
		expect(node.core.isSettled(A)).toBe(false);

		node.restart({ isCrash: true });
		expect(ann.trust).toBe("forked");
		expect(node.core.isSettled(A)).toBe(false);
	});

	it("is trusted at once by a node without workers, until it is rejected", () => {
		const node = new ScriptedNode({ workers: 0 });
		const [ann, eve] = [node.author("ann"), node.author("eve")];
		ann.publish(ll(A));
		eve.publish(ll(B));

		node.restart();
		eve.publish(LIE);
		node.pass(SECOND);
		expect(ann.trust).toBe("trusted");
		expect(node.core.isSettled(A)).toBe(true);
		expect(node.core.isSettled(B)).toBe(false);

		node.restart();
		expect(ann.trust).toBe("trusted");
		expect(eve.trust).toBe("rejected");
		expect(node.core.isSettled(B)).toBe(false);

		node.restart({ workers: 1 });
		expect(ann.trust).toBe("untrusted");
		expect(eve.trust).toBe("rejected");
		expect(node.core.isSettled(A)).toBe(false);
	});

	it.for([
		["within a second", (node: ScriptedNode) => node.pass(SECOND)],
		["when the node stops", (node: ScriptedNode) => node.feed({ type: "stop" })],
	] as const)("is stored as trusted %s, and only once", ([, act]) => {
		const node = new ScriptedNode({ searches: false });
		const ann = node.trusted("ann");
		act(node);
		expect(node.stores("standing").map(({ change }) => change.standing)).toEqual([{ known: [ann.key], wrong: [] }]);

		node.pass(2 * SECOND);
		expect(node.stores("standing")).toHaveLength(1);

		node.restart({ loadsLate: true });
		expect(ann.trust).toBe("trusted");

		node.load();
		node.pass(2 * SECOND);
		expect(node.stores("standing")).toEqual([]);
	});

	it("that was confirmed just before a crash is trusted after it, without a second report", () => {
		const node = new ScriptedNode({ searches: false });
		const ann = node.trusted("ann");
		ann.publish(ll(A));
		node.restart({ isCrash: true });
		expect(ann.trust).toBe("trusted");
		expect(node.core.isSettled(A)).toBe(true);
		expect(node.events("key-known")).toEqual([]);
	});

	it("earns credit for the link that delivers its batches only if it is trusted", () => {
		const node = new ScriptedNode({ searches: false });
		const useful = (): object[] => node.of("link-quality").filter(({ quality }) => quality.kind === "useful");
		node.author("eve").publish(ll(A));
		expect(useful()).toEqual([]);

		node.trusted("ann");
		expect(useful()).toMatchObject([{ link: node.carrier.link }]);
	});
});

it("a fetched batch is reported with its results, and the squarings of its tests", () => {
	const node = new ScriptedNode({ searches: false });
	const ann = node.author("ann");
	ann.publish(ll(B), ll(C), checked(D), factor(A), [E, "X"]);
	const { time: written } = ann.batches[0]!;
	expect(node.events("page-taken")).toEqual([
		{ key: ann.key, seq: 1, written, records: 4, tests: 3, squarings: B + C },
	]);
});

it("residues below the exponent 4,096 are ignored, also after a restart, but factors are not", () => {
	const node = new ScriptedNode({ from: 2, workers: 1, searches: false });
	const ann = node.author("ann");
	ann.publish(ll(4_093), ll(4_096), [11, "F", "23"]);
	expect(ann.status!.records).toBe(2);

	node.restart();
	expect(ann.status!.records).toBe(2);
});

describe("the result of an untrusted key", () => {
	// The tests are too long to be repeated for the sake of trust.
	const options = { from: A, secondsPerTest: 100, searches: false };

	it("postpones the test by 15 s plus the time of 15 tests if nothing else is left", () => {
		const node = new ScriptedNode({ ...options, to: A, secondsPerTest: 60 });
		node.author("ann").publish(ll(A), ll(B), ll(C));
		const publishedAt = node.now;

		// With so many trusted keys, the node leaves the checks to others.
		for (const other of times(4, (index) => node.trusted(`other ${index}`))) other.lease([D], 3_600);
		node.random = () => 0.9;
		node.pass(SECOND);
		node.search();
		node.expectFrom(publishedAt + 15 * SECOND + 15 * MINUTE, () => node.tests.length > 0);
	});

	it("does not postpone the last test if the key has too few results to become trusted", () => {
		const node = new ScriptedNode({ ...options, to: B, secondsPerTest: 60 });
		node.author("ann").publish(ll(A), ll(B));
		node.search();
		expect(node.tests).toHaveLength(1);
	});

	it("does not postpone the last test if that is long, and no proof can confirm the result", () => {
		const node = new ScriptedNode({ ...options, to: A });
		node.author("ann").publish(ll(A));
		node.search();
		expect(node.tests).toEqual([A]);
	});

	it("takes the exponent out of the node's own work, unless its test is running", () => {
		const node = new ScriptedNode({ from: 300_149, to: 300_151 });
		node.pass(0);
		node.author("ann").publish(ll(300_149), ll(300_151), ll(A));
		expect(node.tests).toEqual([300_149]);
		expect(node.blocks).toEqual([300_144]);

		node.finish();
		expect(node.tests).toEqual([]);
	});

	it("still postpones the test after a restart", () => {
		const node = new ScriptedNode({ ...options, to: B, secondsPerTest: 60 });
		node.author("ann").publish(ll(A), ll(C), ll(D));
		node.restart({ workers: 2 });
		node.search();
		expect(node.tests).toEqual([B]);
	});

	it("postpones nothing once the key is rejected", () => {
		const node = new ScriptedNode({ ...options, to: A, secondsPerTest: 60 });
		node.author("ann").publish(ll(A), ll(B), ll(C), LIE);
		node.search();
		expect(node.tests).toEqual([A]);
	});

	it("is checked after a restart too", () => {
		const node = new ScriptedNode(NO_WORK);
		node.author("ann").publish(factor(A), ll(300_001), ll(B), ll(C), ll(D));
		node.restart({ workers: 8 });
		node.pass(MINUTE);
		expect(node.tests.toSorted((a, b) => a - b)).toEqual([B, C, D]);
	});
});

describe("the number of trusted keys", () => {
	/** Keys from 1 up that have copied three results of this node. */
	function copiers(count: number): Trust {
		const trust = new Trust();
		for (let key = 1; key <= count; key++) {
			for (const exponent of [A, B, C]) trust.addAgreement(key, OWN, exponent);
		}
		return trust;
	}

	it("is 16, plus 32 for each exponent that this node has checked", () => {
		const trust = copiers(100);
		expect(trust.trustedKeys).toHaveLength(16);
		expect(trust.confirmed(100)).toBe(2);
		expect(trust.addAgreement(OWN, 100, D)).toHaveLength(32);
		expect(trust.isTrusted(100)).toBe(true);
		expect(trust.confirmed(100)).toBe(3);
		expect(trust.addAgreement(OWN, 99, D)).toEqual([]);
		expect(trust.addAgreements(OWN, [99], E)).toHaveLength(32);
	});

	it("is at most 7,500 with the node's own, and includes no rejected key, even if none is checked", () => {
		const trust = new Trust();
		trust.reject(1);
		for (const key of [1, 2, 3]) trust.trustUnchecked(key);
		trust.reject(2);
		expect(trust.trustedKeys).toEqual([3]);
		expect(times(7_500, (index) => trust.trustUnchecked(4 + index)).indexOf(false)).toBe(7_498);
	});

	it("does not shrink further when a key is rejected, and the keys that wait stay untrusted", () => {
		const trust = copiers(18);
		expect(trust.reject(1)).toEqual([1]);
		expect(trust.reject(1)).toEqual([]);
		expect(trust.reject(17)).toEqual([]);
		expect(trust.reject(OWN)).toEqual([]);
		expect(trust.trustedKeys).toHaveLength(15);
		expect(trust.rejectedKeys).toEqual([1, 17]);
	});

	it("owes nothing to a forgotten key whose number another key gets", () => {
		const trust = copiers(18);
		trust.reject(17);
		for (const key of [17, 18]) trust.forget(key);
		expect([17, 18].map((key) => [trust.levelOf(key), trust.confirmed(key)])).toEqual(times(2, () => ["untrusted", 0]));

		trust.addAgreement(18, OWN, D);
		expect(trust.confirmed(18)).toBe(1);

		trust.addAgreement(19, 20, A);
		trust.forget(19);
		trust.trustUnchecked(19);
		expect(trust.confirmed(20)).toBe(0);
	});

	it("does not grow if two keys agree on one exponent again and again", () => {
		const trust = new Trust();
		for (const exponent of [A, A, A, B]) trust.addAgreement(1, OWN, exponent);
		expect(trust.addAgreement(1, OWN, C)).toEqual([1]);
	});
});

describe("a result that many keys share", () => {
	const confirmed = (trust: Trust, count: number): number =>
		times(count, (index) => trust.confirmed(100 + index)).filter(Boolean).length;

	it.for([
		[7, 20],
		[8, 8],
	] as const)("with %i trusted keys before it confirms %i untrusted ones", ([trustedCount, count]) => {
		const trust = new Trust();
		const trusted = times(trustedCount, (index) => index + 1);
		for (const key of trusted) trust.trustUnchecked(key);
		trust.addAgreements(OWN, [...trusted, ...times(20, (index) => 100 + index)], A);
		expect(confirmed(trust, 20)).toBe(count);
	});

	it("of an untrusted key confirms 8 others once it is trusted, and rests on 8 trusted ones", () => {
		const trust = new Trust();
		const trusted = times(9, (index) => index + 1);
		for (const key of trusted) trust.trustUnchecked(key);

		trust.addAgreements(
			50,
			times(20, (index) => 100 + index),
			A,
		);
		trust.addAgreements(51, trusted, B);
		trust.trustUnchecked(50);
		for (const key of trusted.slice(0, 7)) trust.reject(key);
		expect(confirmed(trust, 20)).toBe(8);
		expect(trust.confirmed(51)).toBe(1);

		trust.reject(8);
		expect(trust.confirmed(51)).toBe(0);
	});

	it("counts as checked only if this node has repeated it, even if the keys are rejected", () => {
		const trust = new Trust();
		trust.reject(1);

		for (const [later, earlier, exponent] of [
			[OWN, [1], A],
			[OWN, [], B],
			[2, [1], C],
		] as const) {
			trust.addAgreements(later, earlier, exponent);
		}

		expect(trust.hasChecked(A)).toBe(true);
		expect(trust.hasChecked(B)).toBe(false);
		expect(trust.hasChecked(C)).toBe(false);
	});
});

it("a restart after a suspension does not shorten a postponement", () => {
	const node = new ScriptedNode({ from: A, secondsPerTest: 3_000, workers: 8, searches: false });
	node.clockLagMs = DAY;
	node.author("stranger").publish(...OPEN.slice(0, 100).map((exponent) => ll(exponent)));
	node.pass(2 * SECOND);

	// A new process starts with Unix time.
	node.feed({ type: "stop" });
	node.clockLagMs = 0;
	node.restart({ isCrash: true, afterMs: DAY, searches: true });
	node.pass(5 * SECOND);
	expect(node.tests).toHaveLength(8);
	expect(node.tests.filter((exponent) => exponent < OPEN[100]!)).toEqual([]);
});

it("an idle node does not wait for a key with two results after it has confirmed one of them", () => {
	const node = new ScriptedNode({ from: A, to: OPEN[1]!, secondsPerTest: 50, searches: false });
	node.author("stranger").publish(ll(A), ll(OPEN[1]!));
	node.search();
	node.finish();
	node.pass(2 * SECOND);
	expect(node.tests).toHaveLength(1);
});

it("an untrusted key's results cancel no test if it is rejected by the batch that makes it trusted", () => {
	const node = new ScriptedNode({ from: OPEN[0]!, to: OPEN[0]!, secondsPerTest: 1e5 });
	const own = [5_009, 5_023, 5_059];
	for (const exponent of own) node.learn(exponent);

	node.pass(10 * SECOND);
	node.progress.set(OPEN[0]!, 0.9);
	node.author("x").publish(ll(OPEN[0]!, WRONG), ...own.map((each) => ll(each)), LIE);
	expect(node.of("cancel")).toEqual([]);
	expect(node.events("test-given-up")).toEqual([]);
});

it("imported factors are not reported as tests", () => {
	const node = new ScriptedNode({ searches: false });
	node
		.author("ann")
		.publish(...packFactors(FACTORABLE.slice(0, 2).map((exponent) => ({ exponent, factor: factorOf(exponent)! }))));
	expect(node.events("page-taken")).toMatchObject([{ records: 2, tests: 0 }]);
});

it("a key that waits for room is trusted when a rejection makes room", () => {
	const node = new ScriptedNode(NO_WORK);
	const exponents = OPEN.slice(0, 3);
	for (const exponent of exponents) node.learn(exponent);
	node.pass(10 * SECOND);

	const keys = times(17, (index) => node.author(`key ${index}`));
	for (const key of keys) key.publish(...exponents.map((exponent) => ll(exponent)));
	expect(keys[16]!.trust).toBe("untrusted");

	keys[0]!.publish(LIE);
	expect(keys[16]!.trust).toBe("trusted");
});
