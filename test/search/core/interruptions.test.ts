// One real core whose links close, or that restarts, at an awkward moment.
import { expect, test } from "vitest";
import { TIMING } from "../../../src/protocol/base/routines.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";
import { NO_WORK, ScriptedNode, SECOND } from "./scripted-node.ts";
import { PRIME_RESIDUE, times } from "./scripted-peers.ts";

test("a prime that was looked up and then tested is still tested after a restart", () => {
	const node = new ScriptedNode({ search: "alone", from: 756_839, secondsPerTest: 100, generateEveryMs: 10_000 });
	node.connect().send("PRIME", 756_839);
	node.pass(3 * SECOND);
	node.finish(756_839, { res64: PRIME_RESIDUE });
	node.pass(15 * SECOND);

	const before = node.tests;
	node.restart();
	node.pass(15 * SECOND);
	expect(node.tests).toEqual(before);
});

test("a signed PRIME counts although its link closes during the verification", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 100 });
	const finder = node.partner();
	finder.proveKey();

	node.delayed.add("verify");
	finder.sendSigned(756_839, keyOf(`peer ${finder.id}`), { ttl: 2 });
	finder.close();
	node.release();
	expect(node.of("record").at(-1)).toMatchObject({ exponent: 756_839, finder: finder.id });
});

for (const how of ["leaves", "sleep"]) {
	test(`a node that recovers its journal signs nothing while it has no peer: ${how}`, () => {
		const node = new ScriptedNode({ loadsLate: true });
		const old = node.author("own");
		times(20, () => old.sign());
		node.database.lose();
		node.restart({ isCrash: true, loadsLate: false });

		const peer = Object.assign(node.partner(), { servesBatches: false });
		peer.have({ heads: [old.head] });
		node.pass(SECOND);
		node.finish();

		if (how === "sleep") node.feed({ type: "sleep" });
		peer.close();
		node.pass(20 * SECOND);
		node.feed({ type: "wake-up" });
		node.pass(2 * SECOND);
		expect(node.events("page-written")).toEqual([]);
	});
}

test("a node that is restarted during the second run of its prime is not done", () => {
	const node = new ScriptedNode({ from: 216_091, to: 216_091, secondsPerTest: 1_000, generateEveryMs: 10_000 });
	node.pass(20 * SECOND);
	node.finish(216_091, { kind: "PRP", isUnconfirmed: true });
	node.pass(20 * SECOND);
	node.restart();
	expect(node.core.isDone).toBe(false);
});

test("a suspension evicts nobody if the routine evict runs rarely", () => {
	const node = new ScriptedNode({ ...NO_WORK, timing: { ...TIMING, evictEveryMs: 30 * SECOND } });
	node.connect();
	node.pass(12 * SECOND);
	node.jump(20 * SECOND);
	expect(node.events("peer-evicted")).toEqual([]);
});
