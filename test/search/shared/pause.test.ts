// Tests the rule that a node that is not computing holds no lease, and what such a node keeps.
import { expect, it } from "vitest";
import { keyOf } from "../../simulation/simulated-crypto.ts";
import { DAY, HOUR, MINUTE, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { ll, OPEN, type Peer, proof, proofBytes, prp } from "../core/scripted-peers.ts";

const [A, B] = OPEN as [number, number];
const leasedBy = (peer: Peer): unknown => peer.got("LEASE").at(-1)?.data[0].cells;
const reservedBy = (node: ScriptedNode) => node.core.sharedStatus(node.now)!.reservations.map((each) => each.exponent);

function inLongTest(options = {}) {
	const node = new ScriptedNode({ from: A, to: A, secondsPerTest: 10 * (DAY / SECOND), ...options });
	const peer = node.partner();
	node.pass(SECOND);
	node.progress.set(A, 0.25);
	expect(leasedBy(peer)).toHaveLength(1);

	return { node, peer };
}

it.for([
	[
		{ type: "pause", isPaused: true },
		{ type: "pause", isPaused: false },
	],
	[{ type: "sleep" }, { type: "wake-up" }],
] as const)("%o releases the lease, but keeps a long test and its reservation", ([stop, resume]) => {
	const { node, peer } = inLongTest();
	node.feed(stop);
	expect(leasedBy(peer)).toEqual([]);

	node.pass(5 * SECOND);
	expect([node.tests, leasedBy(peer), node.core.status().searchedAbove]).toEqual([[], [], null]);
	expect(reservedBy(node)).toEqual([A]);

	node.feed(resume);
	node.pass(3 * SECOND);
	expect(node.events("test-continued")).toEqual([{ exponent: A, done: 0.25 }]);
	expect(leasedBy(peer)).toHaveLength(1);
});

it("a node releases its lease when it stops, and after its last test before it leaves", () => {
	const stopping = inLongTest();
	stopping.node.feed({ type: "stop" });
	expect(leasedBy(stopping.peer)).toEqual([]);

	const { node, peer } = inLongTest({ to: null, secondsPerTest: 600 });
	node.feed({ type: "leave", isLeaving: true });
	expect(node.core.exitObstacle).toEqual({ type: "tests" });
	expect(leasedBy(peer)).toHaveLength(1);

	node.finish();
	expect(leasedBy(peer)).toEqual([]);
	expect(node.core.exitObstacle).toEqual({ type: "journals" });
});

it("a node that is paused as it starts releases the lease of its last run, even to a late partner", () => {
	const { node } = inLongTest();
	node.restart({ isCrash: true, loadsLate: true });
	node.feed({ type: "pause", isPaused: true });
	node.load();
	node.jump(2 * HOUR);
	expect(leasedBy(node.partner())).toEqual([]);
	expect([node.tests, reservedBy(node)]).toEqual([[], [A]]);
});

it("a paused node renews its reservation for weeks, and does not leave without its test", () => {
	const { node } = inLongTest();
	node.feed({ type: "pause", isPaused: true });
	node.feed({ type: "leave", isLeaving: true });
	for (let day = 0; day < 100; day++) node.jump(DAY);
	expect(reservedBy(node)).toEqual([A]);
	expect(node.core.exitObstacle).toEqual({ type: "tests" });
});

it("a paused node fetches a slow proof, but does not ask others to wait for its check", () => {
	const node = new ScriptedNode({ from: A, to: B, secondsPerTest: DAY / SECOND, relayedProofBytes: 1e9 });
	const room = { member: 1e9, stranger: 1e9 };
	node.feed({ type: "proofs-stored", stored: { hashes: new Set(), room } });
	node.feed({ type: "pause", isPaused: true });
	node.carrier.serveProofs([B]);
	node.delayed.add("check-proof");
	node.author("ann").publish(prp(B), proof(B));
	node.pass(MINUTE);

	const turns = () => node.published.filter(([, kind]) => kind === "T");
	expect(node.carrier.got("PIECE")).not.toEqual([]);
	expect(turns()).toEqual([]);
	expect(node.of("check-proof")).toMatchObject([{ isHashOnly: true }]);

	node.feed({ type: "proof-kept", exponent: B, outcome: "kept" });
	node.feed({ type: "pause", isPaused: false });
	node.pass(MINUTE);
	expect(turns()).toHaveLength(1);

	// A check that a pause interrupts is extended once.
	node.feed({ type: "pause", isPaused: true });
	for (let step = 0; step < 300; step++) node.jump(10 * MINUTE);
	expect(turns().slice(1)).toEqual([[B, "T", DAY / SECOND]]);
});

it("a restart does not renew the wait for a peer that never checks a slow proof", () => {
	const { node } = inLongTest();
	node.finish(A, { kind: "PRP", proof: { power: 5, bytes: proofBytes(A), hash: keyOf("proof") } });
	node.pass(2 * MINUTE);
	expect(node.core.exitObstacle).toEqual({ type: "proof-requests" });

	const isDoneAfterRestart = (afterMs: number): boolean => {
		node.restart({ afterMs });
		node.partner();
		node.pass(2 * MINUTE);
		return node.core.isDone;
	};
	expect([isDoneAfterRestart(4 * HOUR), isDoneAfterRestart(DAY)]).toEqual([false, true]);
});

it("names the nodes whose leases keep it from exiting", () => {
	const node = new ScriptedNode({ from: A, to: A });
	node.pass(0);

	const ann = node.author("ann");
	ann.lease([B], 600);
	expect(node.core.exitObstacle).toBeNull();

	node.finish(A);
	expect(node.core.exitObstacle).toEqual({ type: "leases", keys: [ann.key] });
});

it("a solo search rests during a pause, and continues right after it", () => {
	const node = new ScriptedNode({ search: "alone", from: A, generateEveryMs: 10 * SECOND });
	node.pass(15 * SECOND);
	expect(node.tests).toEqual([A]);

	node.feed({ type: "pause", isPaused: true });
	expect(node.tests).toEqual([]);

	node.feed({ type: "pause", isPaused: false });
	expect(node.tests).toEqual([A]);
});

it("a solo search does not begin during a pause", () => {
	const node = new ScriptedNode({ search: "alone", from: A, generateEveryMs: 10 * SECOND });
	node.feed({ type: "pause", isPaused: true });
	node.pass(MINUTE);
	expect(node.tests).toEqual([]);
});

it("a paused node does not leave without its check of another node's result", () => {
	const node = new ScriptedNode({ secondsPerTest: 600, searches: false, doubleCheck: 1 });
	node.trusted("ann").publish(ll(A));
	node.search();
	expect(node.tests).toEqual([A]);

	node.progress.set(A, 0.5);
	node.feed({ type: "pause", isPaused: true });
	node.feed({ type: "leave", isLeaving: true });
	node.pass(2 * MINUTE);
	expect(node.core.exitObstacle).toEqual({ type: "tests" });
});

it("a paused node does not exit without its test when another node finishes the range", () => {
	const { node } = inLongTest();
	const ann = node.trusted("ann");
	node.progress.set(A, 0.9);

	node.pass(MINUTE);
	node.feed({ type: "pause", isPaused: true });
	ann.publish(ll(A));
	node.pass(2 * MINUTE);
	expect(node.events("range-settled")).toHaveLength(1);
	expect(node.core.exitObstacle).toEqual({ type: "tests" });
});
