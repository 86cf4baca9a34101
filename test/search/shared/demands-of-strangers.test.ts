/** @module-tag long */
// Tests what keys that are not trusted can do to a node with well-formed records and leases.
import { expect, it } from "vitest";
import { PROOF_PIECE_BYTES } from "../../../src/search/limits.ts";
import { base64Length } from "../../../src/search/payloads.ts";
import type { JournalRecord } from "../../../src/search/record.ts";
import { DAY, HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import {
	factor,
	FACTORABLE,
	LIE,
	ll,
	OPEN,
	openFrom,
	PRIME_RESIDUE,
	proof,
	prp,
	times,
	WRONG,
} from "../core/scripted-peers.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";
import { factorOf } from "../../simulation/small-factors.ts";

const A = OPEN[0]!;
const OTHER_WRONG = "00000000BADC0FFE";
const offer = (exponent: number, res64?: string, power = 5): JournalRecord[] => [
	prp(exponent, res64),
	proof(exponent, power),
];

/** Lets each test take 20 s. Returns the share of the tests that were the node's own work. */
function ownShare(node: ScriptedNode, tests: number, beforeEach: (index: number) => void): number {
	let own = 0;
	for (let index = 0; index < tests; index++) {
		beforeEach(index);
		node.pass(20 * SECOND);
		own += Number(!node.core.isCheck(node.tests[0]!));
		node.finish();
	}
	return own / tests;
}

it("a check that exposes a stranger's false copy of a known result is followed by a pause", () => {
	const node = new ScriptedNode({ from: 400_000, secondsPerTest: (exponent) => (exponent < 10_000 ? 0.01 : 20) });
	node.trusted("ann").publish(...OPEN.map((exponent) => ll(exponent)));
	const share = ownShare(node, 60, (index) =>
		node
			.author(`new ${index}`)
			.publish(...OPEN.slice(3 * index, 3 * index + 3).map((p) => ll(p, WRONG)), ll(9_689, WRONG)),
	);
	expect(share).toBeGreaterThanOrEqual(0.75);
});

it("the search keeps about three quarters of its speed if new keys cause all kinds of check at once", () => {
	const node = new ScriptedNode({ from: 400_000, secondsPerTest: 20 });
	const exponents = openFrom(100_000, 400);
	const share = ownShare(node, 160, (index) => {
		if (index % 4 > 0) return;
		const [a, b, ...others] = exponents.splice(0, 8) as [number, number];
		node.author(`one ${index}`).publish(ll(a, WRONG), ll(b, PRIME_RESIDUE));
		node.author(`two ${index}`).publish(ll(a, OTHER_WRONG));
		node.author(`three ${index}`).publish(...others.map((exponent) => ll(exponent, WRONG)));
	});
	expect(share).toBeCloseTo(0.75, 1);
});

it("a trusted finder keeps the credit after the leases of 4,400 new keys", () => {
	const count = 4_400;
	const p = 86_243;
	const node = new ScriptedNode(NO_WORK);
	const [finder, thief] = [node.trusted("finder"), node.author("thief")];
	const [honest, flooders] = [node.carrier, times(8, () => node.partner())];

	node.pass(2 * MINUTE);
	thief.lease([p], 3_600);
	finder.lease([p]);

	for (let sent = 0; sent < count; sent += 50) {
		const leases = times(50, (index) => node.author(`new ${sent + index}`).signLease([], 3_000));
		flooders[(sent / 50) % 8]!.send("LEASE", leases);
		node.pass(400);
	}

	honest.sendSigned(p, finder.key, { ttl: 2 });
	node.learn(p, PRIME_RESIDUE);
	finder.publish(ll(p, PRIME_RESIDUE), [p, "C", finder.key]);
	flooders[0]!.sendSigned(p, thief.key);
	node.pass(MINUTE);
	expect.soft(node.published.find(([, kind]) => kind === "C")).toContain(finder.key);
	expect(node.core.status().largest).toEqual({ exponent: p, finder: honest.id });
});

it.each([0, 23])(
	"a stranger's reservation that is dated %i hours ahead times out after 5 minutes and 25 tests",
	(hours) => {
		const node = new ScriptedNode({ from: A, to: A, secondsPerTest: 120, searches: false });
		const eve = node.author("eve");
		eve.sign([[A, "A", 0]], { time: (node.now + hours * HOUR) / SECOND });

		eve.deliver();
		node.search();
		node.jump(56 * MINUTE);
		node.pass(2 * SECOND);
		expect(node.tests).toEqual([A]);
	},
);

it.each([false, true])(
	"a double check exposes a trusted liar (a stranger has two residues of the other kind: %s)",
	(has) => {
		const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1 });
		const liar = node.trusted("liar");
		if (has) node.author("stranger").publish(prp(A, WRONG), prp(A, OTHER_WRONG));
		liar.publish(ll(A, WRONG));
		while (node.msUntil(() => node.tests.length > 0, 10 * MINUTE) < Infinity) node.finish();
		expect(liar.trust).toBe("rejected");
	},
);

it.each([1, 10])("offers without a file by %i strangers in turn delay a double check only once", (count) => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: DAY / SECOND, doubleCheck: 1 });
	const liar = node.trusted("liar");
	for (let day = 0; day < 60; day++) {
		if (day % 6 === 0 && day / 6 < count) node.author(`new ${day}`).publish(...offer(A, WRONG));
		if (day === 0) liar.publish(ll(A, WRONG));
		node.jump(DAY);
		node.partner();
		node.pass(30 * SECOND);
	}

	expect(node.tests).toEqual([A]);
});

it.each([0, 256])("a restart keeps a waiting double check beside %i disputes of strangers with offers", (count) => {
	const node = new ScriptedNode({ from: 400_000, secondsPerTest: 32_000, doubleCheck: 1 });
	node.pass(SECOND);
	node.trusted("ann").publish(ll(A));

	const disputed = OPEN.slice(1, 1 + count);
	for (const half of [disputed.slice(0, 128), disputed.slice(128)]) {
		node.author("eve").publish([3, "X"], ...half.flatMap((exponent) => offer(exponent, WRONG)));
		node.author("mal").publish([3, "X"], ...half.map((exponent) => prp(exponent, OTHER_WRONG)));
	}

	node.pass(20 * SECOND);
	node.restart();
	node.pass(20 * SECOND);

	const tested = times(3, () => (node.pass(SECOND), node.finish()));
	expect(tested).toContain(A);
});

it("false proofs of new keys are checked with pauses", { tags: "quick" }, () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 100 });
	const exponents = OPEN.slice(0, 20);
	const source = node.partner();
	source.serveProofs(exponents, 1);
	for (const exponent of exponents) node.author(`new ${exponent}`).publish(...offer(exponent, WRONG, 1));

	// Each check takes half a test, and is followed by a pause.
	let checks = 0;
	for (let seconds = 0; seconds < 500; seconds += 50) {
		node.pass(50 * SECOND);
		const started = node.of("check-proof");
		node.clear();
		for (const { exponent } of started) node.feed({ type: "proof-checked", exponent, verdict: { type: "false" } });
		checks += started.length;
	}
	expect(checks).toBeLessThanOrEqual(4);
});

it("pieces of strangers' files do not displace a larger interrupted download", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 100 });
	const source = node.partner();
	source.listen = ({ msg_type, data }) => {
		if (msg_type !== "PIECE") return;
		const available = data.hash === keyOf(`file ${A}`) ? 2 * PROOF_PIECE_BYTES : 1;
		source.send("PIECE", { ...data, bytes: data.at < available ? "A".repeat(base64Length(PROOF_PIECE_BYTES)) : "" });
	};
	node.trusted("ann").publish(...offer(A));
	node.pass(7 * SECOND);
	expect(node.of("store-piece")).toHaveLength(2);

	node.author("eve").publish(...OPEN.slice(1, 5).flatMap((exponent) => offer(exponent, WRONG)));
	node.pass(20 * SECOND);
	expect(node.of("drop-proof").map(({ hash }) => hash)).not.toContain(keyOf(`file ${A}`));
});

it("a restart does not load the false factors that were ignored when they arrived", () => {
	const node = new ScriptedNode(NO_WORK);
	const list = `0 1${" 1 1".repeat(7_900)}`;
	for (let index = 0; index < 10; index++) {
		node.author(`new ${index}`).publish([1_000_001 + 16_000 * index, "K", 280_000_000, list]);
	}

	const count = (): number =>
		times(10, (index) => node.author(`new ${index}`).status?.records ?? 0).reduce((a, b) => a + b);
	const before = count();
	node.restart();
	expect(count()).toBe(before);
});

it.each([1, 10])("offers without a file by %i strangers in turn delay a dispute only once", (count) => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: (exponent) => (exponent < 10_000 ? 1 : DAY / SECOND) });
	const [ann, bob, cy] = [node.trusted("ann"), node.trusted("bob"), node.trusted("cy")];
	ann.publish(ll(A, WRONG));
	bob.publish(ll(A, WRONG));

	for (let day = 0; day < 60; day++) {
		if (day % 6 === 0 && day / 6 < count) node.author(`new ${day}`).publish(...offer(A, WRONG));
		if (day === 0) cy.publish(ll(A));
		node.jump(DAY);
		node.partner();
		node.pass(30 * SECOND);
	}
	expect(node.tests).toEqual([A]);
});

it("a quick false proof does not end the pause after a slow one", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: (exponent) => (exponent === A ? 100 : 1) });
	const source = node.partner();
	source.serveProofs(OPEN, 1);
	for (const exponent of OPEN.slice(0, 2)) node.author(`new ${exponent}`).publish(...offer(exponent, WRONG, 1));
	node.pass(MINUTE);
	expect(node.of("check-proof")).toHaveLength(2);

	for (const exponent of OPEN.slice(0, 2)) node.feed({ type: "proof-checked", exponent, verdict: { type: "false" } });
	node.clear();
	node.author("eve").publish(...offer(OPEN[2]!, WRONG, 1));
	node.pass(20 * SECOND);
	expect(node.of("check-proof")).toEqual([]);
});

it("new keys that copy two known residues leave the search three quarters of its speed", () => {
	const node = new ScriptedNode({ from: 400_000, secondsPerTest: (exponent) => (exponent < 10_000 ? 0.01 : 20) });
	node.trusted("ann").publish(...OPEN.map((exponent) => ll(exponent)));

	let own = 0;
	for (let index = 0; index < 60; index++) {
		node.author(`new ${index}`).publish(ll(OPEN[index]!), ll(5_009));
		node.pass(20 * SECOND);
		own += Number(!node.core.isCheck(node.tests[0]!));
		node.finish();
	}
	expect(own / 60).toBeGreaterThanOrEqual(0.75);
});

it("a node fetches the journal of a newcomer while 17 links announce journals that do not exist", () => {
	const node = new ScriptedNode(NO_WORK);
	const honest = node.partner();
	const flooders = times(17, () => Object.assign(node.partner(), { servesBatches: false }));
	const author = node.author("newcomer");
	author.sign();

	let count = 0;
	for (let second = 0; second < 360; second++) {
		for (const peer of flooders) peer.have({ heads: times(2, () => [String(count++).padStart(43, "k"), 8, "abcdef"]) });
		if (second >= 60 && second % 30 === 0) honest.have({ heads: [author.head] });
		node.pass(SECOND);
	}
	expect(node.events("page-taken").length).toBe(1);
});

it("a node finishes a range although new keys publish a true factor and are then rejected", () => {
	const p = FACTORABLE[0]!;
	const node = new ScriptedNode({ from: p, to: p, secondsPerTest: 50 });
	for (let round = 0; round < 20 && node.msUntil(() => node.tests.includes(p)) < Infinity; round++) {
		node.pass(45 * SECOND);
		node.author(`key ${round}`).publish(factor(p));
		node.author(`key ${round}`).publish(LIE);
	}
	expect(node.of("test").length).toBeLessThanOrEqual(3);
});

it("a node keeps three quarters of a worker although new keys end their checks with a factor", () => {
	const node = new ScriptedNode({ from: 900_000, secondsPerTest: 50 });
	const baits = openFrom(800_000, 1_000).filter((exponent) => factorOf(exponent) !== null);
	for (let index = 0; index < 45; index += 3) {
		node.author(`key ${index}`).publish(...baits.slice(index, index + 3).map((bait) => ll(bait, WRONG)));
	}

	let ownTests = 0;
	for (let turn = 0; turn < 40; turn++) {
		node.pass(SECOND);
		const [exponent] = node.tests as [number];
		node.pass(48 * SECOND);
		if (baits.includes(exponent)) node.author("factors").publish(factor(exponent));
		else ownTests++;
		if (node.tests.includes(exponent)) node.finish(exponent);
	}
	expect(ownTests).toBeGreaterThanOrEqual(30);
});

it("a node accepts the lease of a trusted key that a partner forwards among those of new keys", () => {
	const node = new ScriptedNode(NO_WORK);
	const trusted = node.trusted("trusted");
	let count = 0;
	const junk = () => times(50, () => node.author(`key ${count++}`).signLease([OPEN[1]!]));
	for (let second = 0; second < 20; second++) {
		node.pass(SECOND);
		node.carrier.send("LEASE", junk());
		node.carrier.send("LEASE", second < 19 ? junk() : [...junk(), trusted.signLease([OPEN[0]!])]);
	}

	expect(node.shared.leases.some(({ key }) => key === trusted.key)).toBe(true);
});

it("false copies leave the search three quarters of its speed although their keys give up during the check", () => {
	const node = new ScriptedNode({ from: 400_000, secondsPerTest: (exponent) => (exponent < 10_000 ? 0.01 : 50) });
	node.trusted("ann").publish(...OPEN.map((exponent) => ll(exponent)));

	for (let index = 0; index < 40; index++) {
		node.author(`new ${index}`).publish(ll(OPEN[index]!, WRONG), ll(5_009), ll(5_023));
	}

	let own = 0;
	for (let turn = 0; turn < 40; turn++) {
		node.pass(50 * SECOND);
		const index = OPEN.indexOf(node.tests[0]!);
		if (index < 0) own++;
		else node.author(`new ${index}`).publish(LIE);
		node.finish();
	}
	expect(own / 40).toBeGreaterThanOrEqual(0.75);
});

it("a node finishes a range although new keys copy three residues, publish a true factor and are then rejected", () => {
	const p = FACTORABLE[0]!;
	const node = new ScriptedNode({ from: p, to: p, secondsPerTest: 50 });
	for (let round = 0; round < 20 && node.msUntil(() => node.tests.includes(p)) < Infinity; round++) {
		node.pass(45 * SECOND);
		node.trusted(`key ${round}`).publish(factor(p));
		node.author(`key ${round}`).publish(LIE);
	}
	expect(node.of("test").length).toBeLessThanOrEqual(3);
});

it("a key without results does not stay new by leasing a low block too", () => {
	const node = new ScriptedNode({
		secondsPerTest: (exponent) => (exponent < 100_000 ? 1 : 30),
		to: OPEN[14]!,
		searches: false,
	});
	const ann = node.trusted("ann");
	for (let renewal = 0; renewal < 12; renewal++) {
		node.pass(90 * SECOND);
		ann.lease([5_009]);
		ann.lease([5_009, ...OPEN.slice(0, 15)], 120);
	}

	node.search();
	expect(node.tests).toHaveLength(1);
});

it("new keys with true residues below the range leave the search three quarters of its speed", () => {
	const node = new ScriptedNode({ from: 400_000, secondsPerTest: 20 });
	for (let index = 0; index < 60; index += 3) {
		node.author(`new ${index}`).publish(...OPEN.slice(index, index + 3).map((p) => ll(p)));
	}

	let own = 0;
	for (let turn = 0; turn < 60; turn++) {
		node.pass(20 * SECOND);
		own += Number(node.finish() >= 400_000);
	}
	expect(own / 60).toBeGreaterThanOrEqual(0.75);
});

it("a factor of a key that is rejected at once does not let new keys postpone an exponent again", () => {
	const p = FACTORABLE[0]!;
	const node = new ScriptedNode({ from: p, to: p, secondsPerTest: 50, searches: false });
	for (let round = 0; round < 6; round++) {
		const [reset, postponer] = [node.author(`reset ${round}`), node.author(`postponer ${round}`)];
		reset.sign([factor(p), LIE]);
		postponer.sign([ll(p, WRONG), ll(10_000), ll(10_002)]);
		node.carrier.have({ heads: [reset.head, postponer.head] });
		node.pass(SECOND);
		node.search();
		node.pass(5 * MINUTE);
	}

	expect(node.tests).toEqual([p]);
});

it("a node runs its own test after four double checks, even if a stranger provokes tiny checks between them", () => {
	const node = new ScriptedNode({ from: 400_000, doubleCheck: 1, secondsPerTest: (p) => (p < 10_000 ? 0.01 : 20) });
	node.pass(SECOND);
	node.trusted("ann").publish(...OPEN.slice(0, 40).map((p) => ll(p)));
	node.finish();

	const tested = openFrom(6_000, 20).map((bait) => {
		node.author(`new ${bait}`).publish(ll(bait, PRIME_RESIDUE));
		node.pass(20 * SECOND);
		const exponent = node.finish();
		while (node.tests[0]! < 10_000) node.finish();
		return exponent;
	});
	expect(tested.filter((exponent) => exponent >= 400_000).length).toBeGreaterThanOrEqual(3);
});
