// Tests how leases spread: to whom a node sends them, when, and how many it verifies.
import { describe, expect, it } from "vitest";
import type { SignedLease } from "../../../src/search/payloads.ts";
import { ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { LIE, OPEN, type Peer, prp, times } from "../core/scripted-peers.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";

const leasesAt = (peer: Peer): SignedLease[] => peer.got("LEASE").flatMap(({ data }) => data);
const verified = (node: ScriptedNode): number => node.of("verify-leases").flatMap(({ leases }) => leases).length;

it("a node sends its own lease to 6 partners at once, and to no peer outside of the search", () => {
	const node = new ScriptedNode();
	const [plain, partners] = [node.connect(), times(8, () => node.partner())];
	node.pass(0);
	expect(partners.filter((partner) => leasesAt(partner).length > 0)).toHaveLength(6);
	expect(leasesAt(plain)).toEqual([]);
});

describe("the lease of another key", () => {
	it("is forwarded after 0.4 s, at most once a second, and only once", () => {
		const node = new ScriptedNode({ workers: 0 });
		const [sender, receiver] = [node.partner(), node.partner()];
		const [first, second] = ["ann", "bob"].map((name) => node.author(name).signLease([OPEN[0]!]));

		// The timers of the search are at least 250 ms apart.
		node.pass(1_350);
		sender.send("LEASE", [first]);
		expect(node.msUntil(() => leasesAt(receiver).length > 0)).toBe(400);

		sender.send("LEASE", [first, second]);
		expect(node.msUntil(() => leasesAt(receiver).length > 1)).toBe(1_000);

		node.pass(3 * SECOND);
		expect(leasesAt(receiver)).toEqual([first, second]);
		expect(leasesAt(sender)).toEqual([]);
		expect(verified(node)).toBe(2);
	});

	it("is forwarded to a partner that has sent an older one, but not to one that has sent the same", () => {
		const node = new ScriptedNode({ workers: 0 });
		const partners = times(3, () => node.partner());
		const [older, newer] = times(2, () => node.author("ann").signLease([OPEN[0]!]));
		for (const [index, lease] of [newer, newer, older].entries()) partners[index]!.send("LEASE", [lease]);
		node.pass(SECOND);
		expect(partners.map(leasesAt)).toEqual([[], [], [newer]]);
	});

	it("does not replace a newer one whose signature was checked first", () => {
		const node = new ScriptedNode({ workers: 0 });
		const [, receiver] = [node.partner(), node.partner()];

		node.delayed.add("verify-leases");
		for (const exponent of [300_000, 300_008]) node.author("ann").lease([exponent]);
		node.release({ isReversed: true });
		node.pass(SECOND);
		expect(leasesAt(receiver)).toMatchObject([{ number: 2 }]);
		expect(node.shared.leases).toMatchObject([{ blocks: [300_008] }]);
	});

	it("with a wrong signature is a violation of its sender, and has no other effect", () => {
		const node = new ScriptedNode({ workers: 0 });
		node.carrier.send("LEASE", [{ ...node.author("ann").signLease([OPEN[0]!]), seconds: 61 }]);
		expect(node.of("fault")).toMatchObject([{ fault: { code: "bad-signature" } }]);
		expect(node.shared.leases).toMatchObject([]);
	});

	it("ends when its key is rejected; later ones, and those of the node's own key, are not even verified", () => {
		const node = new ScriptedNode({ workers: 0 });
		const eve = node.author("eve");
		eve.lease([OPEN[0]!]);
		node.delayed.add("verify-leases");

		eve.lease([OPEN[1]!]);
		eve.publish(LIE);
		node.release();
		for (const author of [eve, node.author("own")]) author.lease([OPEN[2]!]);
		expect(node.shared.leases).toEqual([]);
		expect(verified(node)).toBe(2);
	});

	it("ends after its seconds, and cannot be replayed", () => {
		const node = new ScriptedNode({ workers: 0 });
		const lease = node.author("ann").signLease([300_007], 90);
		node.carrier.send("LEASE", [lease]);
		expect(node.shared.leases).toMatchObject([{ key: lease.key, blocks: [300_000], until: node.now + 90 * SECOND }]);

		node.expectFrom(node.now + 90 * SECOND, () => node.shared.leases.length === 0);
		node.carrier.send("LEASE", [lease]);
		expect(node.shared.leases).toEqual([]);
	});
});

describe("a new partner", () => {
	it.for([
		[64, 64, 64],
		[65, 65, 1],
		[68, 51, 1],
		[68, 50, 68],
	] as const)("of a node with %i leases that knows %i is sent %i, once", ([count, known, sent]) => {
		const node = new ScriptedNode();
		node.pass(0);
		for (let index = 1; index < count; index++) node.author(`key ${index}`).lease([400_000 + 8 * index]);

		const partner = node.partner({ leases: known });
		partner.have();
		expect(leasesAt(partner)).toHaveLength(sent);
		expect(partner.got("LEASE").map(({ data }) => data.length)).toEqual(sent > 64 ? [64, sent - 64] : [sent]);
		expect(leasesAt(partner)[0]!.key).toBe(node.key);
	});

	it("is told how many leases the node knows, once that has had partners for 10 s without a gap", () => {
		const node = new ScriptedNode({ workers: 0 });
		const reported = (): unknown => node.partner().got("HAVE")[0]!.data.leases;
		node.pass(20 * SECOND);
		node.author("ann").lease([OPEN[0]!]);
		node.pass(10 * SECOND - 1);
		expect(reported()).toBe(0);

		node.pass(1);
		expect(reported()).toBe(1);

		node.jump(0);
		node.jump(10 * SECOND);
		expect(reported()).toBe(1);

		node.jump(10 * SECOND + 1);
		expect(reported()).toBe(0);
	});
});

it.for([
	[10_000, 1],
	[10_001, 0],
] as const)("after a suspension of %i ms a node reports that it knows %i leases", ([ms, count]) => {
	const node = new ScriptedNode({ workers: 0 });
	node.jump(0);
	node.author("ann").lease([OPEN[0]!]);
	node.jump(10 * SECOND);
	node.clockLagMs += ms;
	expect(node.partner().got("HAVE")[0]!.data.leases).toBe(count);
});

describe("signature checks", () => {
	/** Sends new leases of one key, and returns how many the node wants verified. None is valid. */
	function flood(node: ScriptedNode, peer: Peer, count: number, key = keyOf("flood")): number {
		const lease = { key, number: 1, cells: [], seconds: 60, sig: "s".repeat(86) };
		node.clear();
		node.delayed.add("verify-leases");
		for (let left = count; left > 0; left -= 64) {
			peer.send(
				"LEASE",
				times(Math.min(64, left), () => lease),
			);
		}
		return verified(node);
	}

	function answer(node: ScriptedNode): void {
		for (const { id, leases } of node.of("verify-leases")) {
			node.feed({ type: "leases-verified", id, answers: leases.map(() => true) });
		}
	}

	it("are limited to 1,000 at a time, and on one link to a burst of 1,024 and 30 a second", () => {
		const node = new ScriptedNode({ workers: 0 });
		const peer = node.partner();
		expect(flood(node, peer, 1_001)).toBe(1_000);

		answer(node);
		expect(flood(node, peer, 64, keyOf("second"))).toBe(24);

		node.now += SECOND;
		expect(flood(node, peer, 64, keyOf("third"))).toBe(30);
	});

	it("of untrusted keys are limited to a burst of 2,048 and 150 a second", () => {
		const node = new ScriptedNode({ searches: false });
		const { key } = node.trusted("ann");
		const counts = times(3, (index) => {
			const count = flood(node, node.partner(), 700, keyOf(`flood ${index}`));
			answer(node);
			return count;
		});
		expect([...counts, flood(node, node.partner(), 1, key)]).toEqual([700, 700, 648, 1]);

		node.now += SECOND;
		expect(flood(node, node.partner(), 192)).toBe(150);
	});
});

it("two copies of a lease that are verified at the same time count once", () => {
	const node = new ScriptedNode({ workers: 0 });
	const [first, second] = [node.partner(), node.partner()];
	const lease = node.author("ann").signLease([OPEN[0]!]);

	node.delayed.add("verify-leases");
	for (const peer of [first, second]) peer.send("LEASE", [lease]);
	node.release();
	node.pass(SECOND);
	expect(leasesAt(first)).toEqual([]);
});

it("a node that runs a long check does not send new partners its expired lease", () => {
	const node = new ScriptedNode({ secondsPerTest: 120, doubleCheck: 1 });
	const ann = node.trusted("ann");
	node.pass(SECOND);
	ann.publish(prp(OPEN[100]!));
	node.finish();
	expect(node.tests).toEqual([OPEN[100]]);

	node.pass(100 * SECOND);
	expect(node.blocks).toEqual([]);

	const leases = node.partner().got("LEASE");
	expect(leases.flatMap(({ data }) => data.flatMap(({ cells }) => cells))).toEqual([]);
});
