// Tests whom a node dials after it has lost peers, and which links it gives up when they return.
import { describe, expect, it } from "vitest";
import { addressOfKey } from "../../../src/common/address.ts";
import { AddressBook } from "../../../src/protocol/links/address-book.ts";
import { diagnose, SELF } from "../../../src/protocol/links/diagnosis.ts";
import { idOfKey } from "../../../src/protocol/links/key-proof.ts";
import { HOUR, MINUTE, type Options, ScriptedNode, SECOND } from "../../search/core/scripted-node.ts";
import { times } from "../../search/core/scripted-peers.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";

const hostOf = (id: number) => `198.51.100.${id}`;
const at = (id: number) => `${hostOf(id)}:${id}`;
const lost = (id: number, more = {}) => ({ address: at(id), id, isLost: true, ...more });

describe("a node", () => {
	const start = (options: Options) => new ScriptedNode({ search: "alone", searches: false, ...options });
	const answer = (node: ScriptedNode, id: number, answersPings = true) =>
		node.open({ direction: "dialled", address: at(id), host: hostOf(id), id, answersPings });

	it.for(["answers", "dials in"])(
		"drops its oldest substitute 3 s after the configured peer %s, and declines its return",
		(how) => {
			const node = start({ links: 1, peers: [at(1)], restoredPeers: [lost(2), lost(3)] });
			const substitutes = [answer(node, 2)];
			node.pass(SECOND);
			substitutes.push(answer(node, 3));
			node.pass(5 * SECOND);
			node.clear();
			node.feed({ type: "dial-failed", address: at(1), reason: "timeout" });
			node.msUntil(() => node.of("dial").length > 0);

			if (how === "answers") {
				answer(node, 1);
			} else {
				node.feed({ type: "dial-failed", address: at(1), reason: "timeout" });
				node.connect({ host: hostOf(1), id: 1 });
			}

			node.expectFrom(node.now + 3 * SECOND, () => !substitutes[0]!.isOpen);
			expect(substitutes[1]!.isOpen).toBe(how === "dials in");

			const probes = [2, 9].map((id) => node.open({ id }));
			for (const probe of probes) probe.send("PING", null, { msg_peers: [] });
			expect(probes.map(({ isOpen }) => isOpen)).toEqual([false, true]);
			expect(probes[0]!.got("PONG")).toMatchObject([{ msg_redundant: true }]);
		},
	);

	it("keeps extra links if it has no configured peer", () => {
		const node = start({ links: 1, restoredPeers: [lost(2), lost(3)] });
		const peers = [answer(node, 2), answer(node, 3)];
		node.pass(10 * SECOND);
		expect(peers.map(({ isOpen }) => isOpen)).toEqual([true, true]);
	});

	it("insists on a link that it needs", () => {
		const node = start({ restoredPeers: [lost(2)] });
		const peer = answer(node, 2, false);
		expect(peer.got("PING")[0]).not.toHaveProperty("msg_peers");
		peer.send("PONG", null, { msg_redundant: true });
		expect(peer.isOpen).toBe(true);
	});
});

/** An address book in virtual time. */
class Dialler {
	readonly book: AddressBook;
	readonly linked = new Set<number | null>();
	now = 0;

	constructor(links: number, configured: string[], restored: object[] = []) {
		this.book = new AddressBook({ links, join: "club", dhtLinks: { min: 1, max: 3 } }, { random: () => 0.5 });
		for (const address of configured) this.book.tcp.addConfigured(0, address);
		this.book.restore(0, restored);
	}

	due(afterMs = 0): string[] {
		this.now += afterMs;
		return this.book.takeDueAddresses(this.now, (id) => this.linked.has(id), this.linked.size);
	}

	/** Returns the address whose link this one replaces. */
	answer(id: number, address = at(id)): string | null {
		this.linked.add(id);
		return this.book.tcp.onAnswered(address, id);
	}

	fail(address: string, reason = "ECONNREFUSED"): void {
		this.book.onLost(this.now, address, diagnose(address, reason));
	}

	hear(id: number, wasLinked = false, address = at(id)): void {
		this.book.tcp.addLearned(this.now, address, { id, wasLinked, learnedFrom: "public" });
	}

	/** Fails every dial for this long, and returns the dials as [second, address]. */
	failFor(seconds: number, reason?: string): [number, string][] {
		return times(seconds, (second) =>
			this.due(second === 0 ? 0 : SECOND).map(
				(address): [number, string] => (this.fail(address, reason), [second, address]),
			),
		).flat();
	}
}

/** Has the one link that it wants, so that it dials the lost peers only one at a time. */
function satisfied(restored: object[]): Dialler {
	const dialler = new Dialler(1, [at(1)]);
	dialler.due();
	dialler.answer(1);
	dialler.book.restore(0, restored);
	return dialler;
}

describe("with enough links", () => {
	const named = (id: number) => lost(id, { contact: "none" });

	it("probes every 10 s, every other time a peer that has answered before", () => {
		const dialler = satisfied([lost(2, { contact: "indirect" }), named(3), lost(4)]);
		expect(dialler.failFor(31)).toEqual([
			[0, at(4)],
			[10, at(2)],
			[20, at(4)],
			[30, at(3)],
		]);
	});

	it.for([
		["timeout", {}, 10],
		["EHOSTUNREACH", {}, 10],
		["ECONNREFUSED", {}, 30],
		["timeout", { contact: "none" }, 30],
	] as const)("probes a long-absent peer after %s %j again in %i s", ([reason, more, seconds]) => {
		expect(satisfied([lost(2, { lastSeenAt: -HOUR, ...more })]).failFor(31, reason)[1]).toEqual([seconds, at(2)]);
	});

	it.for<[string, object[], number[]]>([
		["a former peer", [lost(2), lost(3), named(4)], [3, 4]],
		["a node that was only named", [named(2), named(4), lost(3, { contact: "indirect" })], [3]],
	])("when %s answers a probe, goes on immediately with the others that matter", ([, restored, expected]) => {
		const dialler = satisfied(restored);
		expect(dialler.due()).toEqual([at(2)]);

		dialler.book.onRedundant(0, at(2), 2);
		dialler.book.onLost(0, at(2));

		const dials = dialler.failFor(25);
		expect(dials[0]).toEqual([0, at(3)]);
		expect(new Set(dials.map(([, address]) => address))).toEqual(new Set(expected.map(at)));
	});

	it.for<[string, object, boolean]>([
		["a former peer", lost(2), true],
		["a node that was only named", named(2), false],
	])("whether it still probes %s that gossip has named again", ([, peer, isProbed]) => {
		const dialler = satisfied([peer]);
		dialler.hear(2);
		expect(dialler.due()).toEqual(isProbed ? [at(2)] : []);
	});

	it("does not probe a spare node, even after it was connected", () => {
		const dialler = satisfied([{ address: at(2), id: 2 }]);
		dialler.linked.add(2);
		dialler.due();
		dialler.linked.delete(2);
		expect(dialler.failFor(15)).toEqual([]);
	});

	it("does not probe a peer that has just dialled in", () => {
		const dialler = satisfied([lost(2), lost(3)]);
		dialler.due(500);
		dialler.due(9_900);
		dialler.linked.add(3);
		expect(dialler.due(100)).toEqual([]);
	});

	it("leaves a full peer alone, until it has no other", () => {
		const dialler = new Dialler(1, [at(1), at(2)]);
		dialler.due();
		dialler.answer(1);
		dialler.fail(at(2), "the peer is full");
		expect(dialler.failFor(20)).toEqual([]);
		expect([1, 2].map((id) => (dialler.hear(id), dialler.book.hasPartedFrom(id)))).toEqual([false, true]);

		dialler.linked.clear();
		expect(dialler.failFor(4)).toEqual([[3, at(2)]]);
	});
});

describe("with too few links", () => {
	it("--links 1 dials a second peer only after a loss", () => {
		const dialler = new Dialler(1, []);
		for (const id of [1, 2, 3]) dialler.hear(id);
		expect(dialler.due()).toEqual([at(1)]);
		dialler.fail(at(1));
		expect(dialler.due(SECOND)).toEqual([at(2), at(3)]);
	});

	it("--links 0 does not probe while it has a peer", () => {
		const dialler = new Dialler(0, []);
		for (const id of [1, 2]) dialler.hear(id, true);
		dialler.linked.add(1);
		expect(dialler.failFor(15)).toEqual([]);
	});

	it("gossip shortens the pause of a learned address to 30 s", () => {
		const dialler = new Dialler(8, [], [lost(2)]);
		dialler.due();
		dialler.book.onLost(0, at(2), { cause: "not-a-node", hint: "" });
		dialler.hear(2);
		expect(dialler.failFor(31)).toEqual([[30, at(2)]]);
	});

	it("does not dial all nodes at once that an earlier run only heard of", () => {
		expect(
			new Dialler(
				8,
				[],
				[2, 3, 4].map((id) => lost(id, { contact: "none" })),
			).due(),
		).toEqual([at(2)]);
	});

	it("dials of configured peers do not use up the limit for unknown addresses", () => {
		const dialler = new Dialler(
			30,
			times(20, (index) => at(index + 1)),
		);
		dialler.hear(21);
		expect(dialler.due()).toHaveLength(21);
	});
});

describe("a configured address", () => {
	it.for([false, true])(
		"is dialled again after 10 minutes if its id may be wrong (its node has moved: %s)",
		(hasMoved) => {
			const dialler = new Dialler(8, [at(1)]);
			dialler.due();
			if (hasMoved) dialler.answer(1);
			else dialler.hear(1);
			dialler.fail(at(1));
			dialler.hear(1, false, at(9));
			expect(dialler.due()).toEqual(hasMoved ? [] : [at(9)]);

			dialler.answer(1, at(9));
			expect([dialler.due(10 * MINUTE - SECOND), dialler.due(SECOND)]).toEqual([[], [at(1)]]);
		},
	);

	it.for([
		["pool.example:1", [1, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 600]],
		["localhost:1", [600, 600]],
		[at(1), [600, 600]],
	] as const)("%s that leads to this node is retried after %j s", ([address, pauses]) => {
		const dialler = new Dialler(8, []);
		dialler.now = HOUR;
		dialler.book.tcp.addConfigured(HOUR, address);
		dialler.due();

		for (const seconds of pauses) {
			dialler.book.onLost(dialler.now, address, SELF);
			dialler.book.tcp.onOwnIdMet(dialler.now, address);
			expect([dialler.due(seconds * SECOND - 1), dialler.due(1)]).toEqual([[], [address]]);
		}
	});
});

it("a full list forgets the peer that has been absent longest, and does not count configured ones", () => {
	const peers = times(256, (id) => ({ address: `lab:${id + 1}`, id, lastSeenAt: id === 100 ? -HOUR : -MINUTE }));
	const dialler = new Dialler(8, [], peers.slice(1));
	dialler.book.tcp.addConfigured(0, at(1));

	const forgotten = () => {
		const kept = new Set(dialler.book.addressesToStore(0).map(({ address }) => address));
		return peers.slice(1).filter(({ address }) => !kept.has(address));
	};

	dialler.hear(2);
	expect(forgotten()).toEqual([]);

	dialler.answer(2);
	dialler.hear(3);
	expect(forgotten()).toEqual([peers[100]]);
});

describe("in the DHT", () => {
	const inLan = (name: string) => ({
		address: addressOfKey(keyOf(name)),
		id: idOfKey(keyOf(name)),
		isLost: true,
		dht: { join: "club", udpAddress: "192.168.0.2:1" },
	});
	const [ann, bob] = [inLan("ann"), inLan("bob")];

	function linkedToBob(restored: object[]): Dialler {
		const dialler = new Dialler(8, [], restored);
		dialler.book.dht.onLinked(0, bob.address);
		return dialler;
	}

	it("probes a lost peer of the LAN every 30 s", () => {
		expect(linkedToBob([ann]).failFor(31)).toEqual([
			[0, ann.address],
			[30, ann.address],
		]);
	});

	it("runs at most three probes at once", () => {
		const dialler = linkedToBob(["a", "b", "c", "d"].map(inLan));
		expect(times(4, () => dialler.due(10 * SECOND).length)).toEqual([1, 1, 1, 0]);
	});

	it("offers to do without the link only if it has enough", () => {
		const diallers = [linkedToBob([ann]), new Dialler(8, [], [ann])];
		for (const dialler of diallers) expect(dialler.due()).toEqual([ann.address]);
		expect(diallers.map(({ book }) => book.isExtraDial(ann.address))).toEqual([true, false]);
	});

	it.for(["declined", "dropped"])("stops probing a peer whose link was %s", (how) => {
		const dialler = linkedToBob([ann]);
		dialler.due();
		if (how === "dropped") dialler.book.onDropped(ann.address);
		else dialler.book.onRedundant(0, ann.address, ann.id);
		dialler.book.onLost(0, ann.address);
		expect(dialler.failFor(40)).toEqual([]);
		expect([ann, bob].map(({ id }) => dialler.book.hasPartedFrom(id))).toEqual([how === "dropped", false]);
	});

	it("remembers at most 64 lost peers", () => {
		const { book } = new Dialler(
			8,
			[],
			times(70, (index) => inLan(`peer ${index}`)),
		);
		expect(book.addressesToStore(0)).toHaveLength(64);
		book.dht.onLinked(0, ann.address, ann.dht.udpAddress);
		book.onLost(0, ann.address);
		expect(book.addressesToStore(0)).toHaveLength(64);
	});
});

describe("a new node with its two links", () => {
	function linked(): Dialler {
		const dialler = new Dialler(2, []);
		for (const id of [1, 2]) dialler.hear(id);
		dialler.due();
		for (const id of [1, 2]) dialler.answer(id);
		return dialler;
	}

	it.for([
		[45_000, [at(4)]],
		[45_001, []],
	] as const)("rotates %i ms after its first rotation: %j", ([afterMs, dials]) => {
		const dialler = linked();
		dialler.hear(3);
		expect(dialler.due()).toEqual([at(3)]);
		expect(dialler.book.isExtraDial(at(3)), "a rotation cannot be declined").toBe(false);

		dialler.book.tcp.onOwnIdMet(0, at(3));
		dialler.hear(4);
		expect(dialler.due(afterMs)).toEqual(dials);
	});

	it("does not rotate to a lost peer, or to another address of a peer", () => {
		const dialler = linked();
		dialler.book.restore(0, [lost(3), lost(4)]);
		expect(dialler.due(), "only the probe").toEqual([at(3)]);

		dialler.linked.clear();
		dialler.hear(1, false, at(9));
		expect(dialler.due()).toEqual([]);
	});

	it("does not lose count of a link when its peer advertises the address", () => {
		const dialler = linked();
		dialler.hear(1, true);
		dialler.hear(3);
		dialler.due();
		expect(dialler.answer(3)).toBe(at(1));
	});
});

it("replaces and drops no link while it has too few", () => {
	const dialler = new Dialler(4, [at(1)]);
	for (const id of [2, 3, 4, 5]) dialler.hear(id);
	dialler.due();
	expect([1, 2, 3].map((id) => dialler.answer(id))).toEqual([null, null, null]);
	expect(dialler.book.surplus(MINUTE)).toEqual([]);
});

it("its own address among the configured ones does not keep substitutes connected", () => {
	const dialler = new Dialler(1, [at(1), at(9)], [lost(2)]);
	dialler.due();
	for (const id of [2, 1]) dialler.answer(id);
	dialler.book.onLost(0, at(9), SELF);
	expect(dialler.book.surplus(MINUTE)).toEqual([at(2)]);
});

it("a slow DNS failure does not count as a link that lasted", () => {
	const dialler = new Dialler(8, ["lab:1"]);
	dialler.due();
	dialler.now += 32 * SECOND;
	dialler.fail("lab:1", "EAI_AGAIN");
	expect(dialler.failFor(3)).toEqual([[2, "lab:1"]]);
});

it("a long-absent peer is redialled promptly if it is configured", () => {
	const dialler = new Dialler(8, [at(1)], [lost(1, { lastSeenAt: -HOUR })]);
	expect(dialler.failFor(2)).toHaveLength(2);
});

it("ignores the outcome of a dial whose address it has forgotten", () => {
	const { book } = new Dialler(8, []);
	for (const address of [at(1), addressOfKey(keyOf("ann"))]) {
		book.onRedundant(0, address, 1);
		book.onDropped(address);
		book.onLost(0, address);
	}
	expect(book.status(0, () => false)).toEqual([]);
});
