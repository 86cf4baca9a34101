// Tests what a node keeps when a failure, a lost file or a liar comes together with a restart.
import { expect, it } from "vitest";
import type { SavedTest } from "../../../src/search/shared/events.ts";
import { DAY, HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { LIE, ll, OPEN, openFrom, PRIME_RESIDUE, prp, WRONG } from "../core/scripted-peers.ts";
import { prpResidueOf } from "../../simulation/residues.ts";

const MONTH_SECONDS = (30 * DAY) / SECOND;

function restartWithSaves(
	node: ScriptedNode,
	saves: SavedTest[],
	options: Parameters<ScriptedNode["restart"]>[0] = {},
) {
	node.restart({ ...options, loadsLate: true });
	node.feed({ type: "files-found", saves, downloads: [] });
	node.load();
	node.pass(0);
}

it("a test that always fails leaves its worker to others, also on a machine that is off at night", () => {
	const node = new ScriptedNode({ secondsPerTest: MONTH_SECONDS });
	node.pass(0);

	const [broken] = node.tests as [number];
	node.progress.set(broken, 0.1);
	node.jump(3 * DAY);

	// Ten days of 12 hours each. The engine fails every 5 minutes, at the same point.
	for (let day = 0; day < 10; day++) {
		for (let step = 0; step < 144 && node.tests.includes(broken); step++) {
			node.fail(broken);
			node.jump(5 * MINUTE);
		}
		if (!node.tests.includes(broken)) break;
		node.restart({ afterMs: 12 * HOUR });
		node.pass(0);
	}
	expect(node.tests).not.toContain(broken);
});

it("a long check outside a new range is dropped if its files are deleted", () => {
	const node = new ScriptedNode({
		...NO_WORK,
		doubleCheck: 1,
		secondsPerTest: (p) => (p < 10_000 ? 1 : MONTH_SECONDS),
	});
	node.pass(0);
	node.trusted("ann").publish(ll(OPEN[0]!));
	node.pass(SECOND);
	expect(node.tests).toEqual([OPEN[0]]);

	node.progress.set(OPEN[0]!, 0.3);
	node.jump(9 * DAY);
	node.progress.clear();
	restartWithSaves(node, [], { from: 400_000, to: null, doubleCheck: 0 });
	expect(node.tests).not.toContain(OPEN[0]);
});

it("a test whose save is lost gives way to a key that is really further", () => {
	const node = new ScriptedNode({ secondsPerTest: (p) => (p < 10_000 ? 1 : MONTH_SECONDS) });
	node.pass(0);

	const [exponent] = node.tests as [number];
	const ann = node.trusted("ann");
	node.progress.set(exponent, 0.9);

	node.jump(27 * DAY);
	node.progress.clear();
	restartWithSaves(node, []);
	node.pass(MINUTE);
	ann.publish([exponent, "A", 600_000]);
	node.pass(5 * SECOND);

	const claimed = node.shared.reservations.find((each) => each.key === node.key && each.exponent === exponent)?.done;
	expect({ claimed: claimed ?? 0, isRunning: node.tests.includes(exponent) }).toEqual({ claimed: 0, isRunning: false });
});

it("a prime that a node computes while it finds its own mistake is not lost", () => {
	const prime = 216_091;
	const node = new ScriptedNode({ from: prime, to: prime });
	node.pass(0);
	const ann = node.trusted("ann");

	node.finish(prime, { res64: WRONG });
	node.pass(10 * SECOND);
	ann.publish(ll(prime, "00000001DEADBEEF"));
	node.pass(5 * SECOND);
	node.finish(prime, { res64: PRIME_RESIDUE });
	expect(node.core.needsNewKey).toBe(true);

	node.restart();
	node.pass(5 * MINUTE);
	node.finish(prime);
	expect(node.events("prime-found")).toMatchObject([{ exponent: prime }]);
});

it("a restart does not make a node a witness for a key that leased the prime after its claim", () => {
	const prime = 756_839;
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: (p) => (p < 10_000 ? 1 : 3_600) });
	node.partner();
	node.pass(61 * SECOND);

	const [finder, thief] = [node.author("finder"), node.author("thief")];
	finder.lease([prime]);
	finder.publish(ll(prime, PRIME_RESIDUE));
	node.restart();
	node.partner();

	node.pass(61 * SECOND);
	thief.lease([prime]);
	thief.publish(ll(prime, PRIME_RESIDUE));
	node.learn(prime, PRIME_RESIDUE);
	node.pass(5 * SECOND);
	expect(node.published.filter(([, kind]) => kind === "C").flat()).not.toContain(thief.key);
});

it("a key loses trust with its only confirmer, also if that is rejected during a run with --workers 0", () => {
	const node = new ScriptedNode(NO_WORK);
	node.pass(0);

	const [ann, bob] = [node.trusted("ann"), node.author("bob")];
	const results = OPEN.slice(0, 3).map((exponent) => ll(exponent, WRONG));
	ann.publish(...results);
	bob.publish(...results);
	expect(bob.trust).toBe("trusted");

	node.restart({ workers: 0 });
	ann.publish(LIE);
	node.restart({ workers: 1 });
	expect(ann.trust).toBe("rejected");
	expect(bob.trust).toBe("untrusted");
	expect(node.core.isSettled(OPEN[0]!)).toBe(false);
});

it("a run with --workers 0 does not give up a nearly finished test for a stranger's residue", () => {
	const node = new ScriptedNode({ secondsPerTest: MONTH_SECONDS });
	node.pass(0);

	const [exponent] = node.tests as [number];
	node.progress.set(exponent, 0.9);
	node.jump(27 * DAY);
	node.author("stranger").publish(ll(exponent, WRONG));
	expect(node.tests).toEqual([exponent]);

	restartWithSaves(node, [{ exponent, done: 0.9 }], { workers: 0 });
	node.pass(MINUTE);
	restartWithSaves(node, [{ exponent, done: 0.9 }], { workers: 1 });
	expect(node.tests).toEqual([exponent]);
});

it("a dispute that ended without a test does not hold up the next one", () => {
	const node = new ScriptedNode({ from: OPEN[100]!, secondsPerTest: MONTH_SECONDS });
	node.pass(0);
	node.author("ann").publish(ll(OPEN[0]!), ll(OPEN[1]!));
	node.author("liar").publish(ll(OPEN[0]!, WRONG));

	node.pass(2 * SECOND);
	node.author("liar").publish(LIE);
	node.author("bob").publish(ll(OPEN[1]!, WRONG));
	node.jump(30 * DAY);
	node.finish();
	expect(node.tests).toEqual([OPEN[1]]);
});

it("a double check whose result is lost in a crash is repeated", () => {
	const node = new ScriptedNode({ from: OPEN[100]!, doubleCheck: 1, secondsPerTest: 2 });
	node.pass(0);

	const ann = node.trusted("ann");
	node.pass(6 * SECOND);
	ann.publish(ll(OPEN[0]!, WRONG));
	node.finish();
	node.finish(OPEN[0]);
	expect(node.events("disputed")).toEqual([{ exponent: OPEN[0] }]);

	node.pass(2 * SECOND);
	node.restart({ isCrash: true });

	const tested: number[] = [];
	for (let count = 0; count < 20; count++) {
		node.pass(10 * SECOND);
		tested.push(node.finish());
	}
	expect(tested).toContain(OPEN[0]);
});

it("a wrong residue that the node fetches back, and a copy of it, do not outweigh an honest key", () => {
	const [exponent] = OPEN as [number];
	const node = new ScriptedNode({ ...NO_WORK, searches: false });
	node.database.lose();
	node.restart({ isCrash: true });

	const [copier, honest, own] = [node.trusted("copier"), node.author("honest"), node.author("own")];
	for (const author of [copier, own]) author.sign([ll(exponent, WRONG)]);
	node.carrier.have({ heads: [copier.head, own.head] });
	node.pass(MINUTE);
	honest.publish(ll(exponent));
	expect(node.events("journal-recovered")).toEqual([{ seq: 1 }]);
	expect(honest.trust).toBe("untrusted");
});

it("a recovering node signs nothing if its only peer left before it could answer", () => {
	const node = new ScriptedNode(NO_WORK);
	node.database.lose();
	node.restart({ isCrash: true });
	node.learn(OPEN[0]!);
	node.partner({ sum: 12_345 }).close();
	node.pass(30 * SECOND);
	expect(node.events("page-written")).toEqual([]);
});

it("a test that always fails at its start leaves its worker to other blocks", () => {
	const node = new ScriptedNode({ from: 1_000_000, secondsPerTest: 300 });
	node.pass(SECOND);

	const [broken] = node.tests;
	let finished = 0;
	for (let step = 0; step < 60; step++) {
		node.jump(5 * MINUTE);
		if (node.tests[0] === broken) node.fail();
		else if (node.tests.length > 0 && node.finish()) finished++;
	}
	expect(finished).toBeGreaterThan(20);
});

it("two failing exponents do not keep the rest of their block from being tested", () => {
	const broken = openFrom(8_192, 2);
	const node = new ScriptedNode({ from: 8_192, to: 8_703, secondsPerTest: 0.01 });
	let finished = 0;
	for (let step = 0; step < 100; step++) {
		node.pass(SECOND);
		if (broken.includes(node.tests[0]!)) node.fail();
		else if (node.tests.length > 0 && node.finish()) finished++;
	}
	expect(finished).toBeGreaterThan(0);
});

it("a prime with a proof that a node computes while it finds its own mistake is announced", () => {
	const node = new ScriptedNode({ from: 216_091, to: 216_091, secondsPerTest: 96 });
	node.pass(0);
	const ann = node.trusted("ann");

	node.finish(216_091, { kind: "PRP", res64: WRONG });
	node.pass(10 * SECOND);
	ann.publish(prp(216_091, "00000000BADC0FFE"));
	node.pass(5 * SECOND);
	node.finish(216_091, { kind: "PRP", res64: prpResidueOf(216_091), isUnconfirmed: true });
	expect(node.core.needsNewKey).toBe(true);

	node.restart();
	while (node.msUntil(() => node.tests.length > 0, 10 * MINUTE) < Infinity) node.finish();
	expect(node.events("prime-found")).toMatchObject([{ exponent: 216_091 }]);
});
