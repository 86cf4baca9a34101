// A node's own search and its checks of other keys do not displace each other.
import { expect, test } from "vitest";
import { ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { ll, OPEN, times } from "../core/scripted-peers.ts";

test("every fifth test is the node's own, however many double checks are waiting", () => {
	const node = new ScriptedNode({ from: 600_000, doubleCheck: 1 });
	node.trusted("fast").publish(...OPEN.slice(0, 12).map((exponent) => ll(exponent)));
	node.pass(SECOND);
	const areOwn = times(10, () => node.finish() >= 600_000);
	expect(areOwn.filter(Boolean)).toHaveLength(2);
});

test("a claimed prime is still tested if the node's own test of it is cancelled meanwhile", () => {
	const node = new ScriptedNode({ from: 216_091, to: 216_091, workers: 2 });
	node.pass(SECOND);

	const finder = node.author("finder");
	finder.publish(ll(216_091));
	node.pass(SECOND);
	node.trusted("finder");
	expect(node.tests).toEqual([216_091]);
});

test("a prime that the node finds together with its own mistake is shown under its next key", () => {
	const node = new ScriptedNode({ from: 216_091, to: 216_091 });
	node.pass(SECOND);
	node.finish(216_091, { res64: "2222222222222222" });
	node.trusted("finder").publish(ll(216_091));
	node.pass(SECOND);
	node.finish(216_091);
	expect(node.core.needsNewKey).toBe(true);

	node.restart();
	expect(node.core.status().largest.exponent).toBe(216_091);
});
