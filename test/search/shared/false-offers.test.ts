// Residues and offers of proofs cost an untrusted key nothing, so they must not stop a node's work.
import { expect, it } from "vitest";
import type { JournalRecord } from "../../../src/search/record.ts";
import { HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { OPEN, openFrom, proof, prp, WRONG } from "../core/scripted-peers.ts";

function offer(exponent: number, res64?: string): JournalRecord[] {
	return [prp(exponent, res64), proof(exponent)];
}

it("a residue postpones a test only once, even on a machine that is off every night", () => {
	const node = new ScriptedNode({ from: OPEN[0], to: OPEN[0], secondsPerTest: 3_600, searches: false });
	node.author("eve").publish(...offer(OPEN[0], WRONG));

	const testsAfter = (afterMs: number): number[] => {
		node.restart({ afterMs, searches: true });
		node.jump(HOUR);
		return node.tests;
	};
	expect(testsAfter(6 * HOUR)).toEqual([]);
	expect(testsAfter(6 * HOUR)).toEqual([]);
	expect(testsAfter(6 * HOUR)).toEqual([OPEN[0]]);
});

it("offers without a file do not hold up the check of a trusted key's prime", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: (exponent) => (exponent < 100_000 ? 1 : 32_000) });
	node.partner().serveProofs([216_091]);

	const ann = node.trusted("ann");
	node.author("eve").publish(...openFrom(6_000, 50).flatMap((exponent) => offer(exponent)));
	node.pass(10 * SECOND);
	ann.publish(...offer(216_091));
	node.pass(MINUTE);
	expect(node.of("check-proof")).toMatchObject([{ exponent: 216_091 }]);
});

it("the proof of an exponent that is not prime is ignored", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 100 });
	node.partner().serveProofs([300_002]);
	node.author("eve").publish(...offer(300_002, WRONG));
	node.pass(20 * SECOND);
	expect(node.of("check-proof")).toEqual([]);
});

it("an untrusted key's file that the engine cannot read causes no test", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 100 });
	node.partner().serveProofs([OPEN[0]]);
	node.author("eve").publish(...offer(OPEN[0], WRONG));
	node.pass(20 * SECOND);
	expect(node.of("check-proof")).toHaveLength(1);

	node.feed({ type: "proof-checked", exponent: OPEN[0], verdict: { type: "failed" } });
	node.pass(20 * SECOND);
	expect(node.tests).toEqual([]);
});

it("the work of a tick grows only linearly with the number of offers", () => {
	let estimates = 0;
	const secondsPerTest = (exponent: number): number => (estimates++, (exponent / 100_000) ** 2);
	const node = new ScriptedNode({ from: 10_000_000, to: 10_000_000, secondsPerTest });
	const eve = node.author("eve");
	for (const from of [5_000, 10_000_000]) eve.sign(openFrom(from, 100).flatMap((exponent) => offer(exponent)));

	eve.deliver();
	node.pass(10 * SECOND);
	estimates = 0;
	node.pass(SECOND);
	expect(estimates).toBeLessThan(10 * 200);
});
