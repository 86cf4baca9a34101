// What a peer that is not trusted cannot do to one real core (docs/SECURITY.md).
import { expect, test } from "vitest";
import { keyOf } from "../../simulation/simulated-crypto.ts";
import { MINUTE, NO_WORK, ScriptedNode, SECOND } from "./scripted-node.ts";
import { LIE, ll, OPEN, openFrom, PRIME_RESIDUE, times } from "./scripted-peers.ts";

const largest = (node: ScriptedNode) =>
	node
		.of("record")
		.map(({ exponent, finder }) => [exponent, finder])
		.at(-1);

test("a new peer can connect although one host has filled the peer list", () => {
	const node = new ScriptedNode({ search: "alone", workers: 0 });
	const host = "198.51.100.7";
	const links = times(2, () => node.connect({ host }));
	const name = (from: number, count: number) =>
		times(count, (i) => links[i % 2]!.send("PRIME", 2, { msg_originator: 100_000 + from + i }));
	name(0, 894);

	for (let i = 894; i < 1_022; i++) {
		node.connect({ host, id: 100_000 + i }).close();
		if (i % 32 !== 0) continue;
		node.pass(6 * SECOND);
		name(0, i + 1);
	}

	const results = times(2, () => {
		node.pass(6 * SECOND);
		name(0, 1_022);
		return node.connect().isOpen;
	});
	expect(results).toEqual([true, true]);
});

test("a configured peer is dialled, whatever one PRIME says about its address", () => {
	const [a, b] = ["203.0.113.1:5001", "203.0.113.2:5001"];
	const node = new ScriptedNode({ search: "alone", workers: 0, peers: [a, b] });
	node.connect({ direction: "dialled", address: a, host: "203.0.113.1", id: 5001 });
	node.feed({ type: "dial-failed", address: b, reason: "refused" });

	const stranger = node.connect();
	stranger.send("PRIME", 2, { msg_originator: 5001, msg_originator_addr: b });
	stranger.close();
	node.clear();
	node.pass(60 * MINUTE);
	expect(node.of("dial").map(({ address }) => address)).toContain(b);
});

for (const [count, perSecond] of [
	[8, 5],
	[16, 0.1],
] as const) {
	test(`a trusted journal is fetched while ${count} links announce journals that do not exist`, () => {
		const node = new ScriptedNode(NO_WORK);
		const author = node.trusted("honest");
		const honest = node.carrier;
		const flooders = times(count, () => Object.assign(node.partner(), { servesBatches: false }));
		let n = 0;
		const flood = () => {
			for (const peer of flooders) peer.have({ heads: times(256, () => [String(n++).padStart(43, "k"), 8, "abcdef"]) });
		};

		flood();
		node.pass(2 * SECOND);
		author.sign([ll(OPEN[0]!)]);
		node.clear();

		let ms = 0;
		for (; ms < 5_000 && node.events("page-taken").length === 0; ms += 200) {
			if (ms % 30_000 === 0) honest.have({ heads: [author.head] });
			if (ms % (1_000 / perSecond) === 0) flood();
			node.pass(200);
		}
		expect(ms).toBeLessThan(5_000);
	});
}

test("only requested batches are accepted", () => {
	const node = new ScriptedNode(NO_WORK);
	const peer = Object.assign(node.partner(), { servesBatches: false });
	const author = node.author("a");
	author.sign();

	peer.have({ heads: [author.head] });
	node.pass(SECOND);
	times(63, () => author.sign());
	peer.send("RESULT", author.batches);
	expect(node.events("page-taken").length).toBe(1);
});

test("odd fields in records crash nothing", () => {
	const odd = [{ toString: 1, valueOf: 1 }, [[]], null, -1, 1.5, 2 ** 53, "\ud800", true];
	for (const workers of [0, 1]) {
		const node = new ScriptedNode({ workers });
		const author = node.author("a");
		for (const time of [0, 2 ** 53 - 1]) {
			author.sign(
				["A", "T", "P", "C", "X"].flatMap((kind) => odd.map((v) => [OPEN[0], kind, v, v, v] as never)),
				{ time },
			);
			author.sign(
				[
					[OPEN[1]!, "A", 5],
					[OPEN[1]!, "T", 2 ** 53 - 1],
					[3, "K", 2 ** 53 - 1, ""],
				],
				{ time },
			);
			author.deliver();
		}

		node.carrier.send("PRIME", 2 ** 53 - 111);
		node.pass(MINUTE);
		node.restart();
		node.pass(MINUTE);
		expect(node.partner().isOpen).toBe(true);
	}
});

for (const how of ["PRIME", "journal"]) {
	test(`the finder keeps the credit although the exponent was claimed in advance in a ${how}`, () => {
		const [p] = openFrom(100_000_000, 1) as [number];
		const node = new ScriptedNode({ from: p, to: p, secondsPerTest: 100_000 });
		const thief = node.partner();
		thief.proveKey();

		node.pass(2 * MINUTE);
		if (how === "PRIME") thief.send("PRIME", p, { msg_originator: 1 });
		if (how === "journal") node.author("junk").publish(LIE, ll(p, PRIME_RESIDUE));
		node.pass(MINUTE);
		node.finish(p, { res64: PRIME_RESIDUE });
		expect(largest(node)).toEqual([p, 5000]);

		node.pass(MINUTE);
		thief.sendSigned(p, keyOf("thief"), { msg_originator: 1 });
		node.pass(MINUTE);
		expect(largest(node)).toEqual([p, 5000]);
	});
}

test("the credit survives a restart during which a thief announces", () => {
	const [p] = openFrom(100_000_000, 1) as [number];
	const node = new ScriptedNode({ from: p, to: p, secondsPerTest: 100_000 });
	node.partner();
	node.pass(2 * MINUTE);
	node.finish(p, { res64: PRIME_RESIDUE });
	node.pass(MINUTE);
	node.restart({ loadsLate: true });

	const thief = node.partner();
	thief.sendSigned(p, keyOf("thief"), { msg_originator: 1 });
	node.load();
	node.pass(5 * MINUTE);
	expect(node.core.status()).toMatchObject({ largest: { finder: 5000 } });
});

test("a false claim below a tested prime is refuted, with the hint for a peer that sent the prime itself", () => {
	const node = new ScriptedNode(NO_WORK);
	node.connect().send("PRIME", 9_689);
	node.learn(9_689, PRIME_RESIDUE);
	node.connect().send("PRIME", 8_191);
	expect(node.of("fault")).toMatchObject([{ fault: { code: "false-claim", hint: expect.stringContaining("13") } }]);
});

test("a peer cannot make a node dial more than 20 new addresses within any minute", () => {
	const node = new ScriptedNode({ ...NO_WORK, links: 64 });
	const peer = node.connect();
	const name = (port: number) =>
		peer.send("PRIME", 2, { msg_originator: port, msg_originator_addr: `198.51.100.1:${port}` });
	name(1);

	node.pass(MINUTE - 2 * SECOND);
	node.clear();
	times(40, (index) => name(2 + index));
	node.pass(4 * SECOND);
	expect(node.of("dial").length).toBeLessThanOrEqual(20);
});
