// Tests that a prime is reported and credited to its finder, despite thieves and interruptions.
import { describe, expect, it } from "vitest";
import { idOfKey } from "../../../src/protocol/links/key-proof.ts";
import { MAX_PENDING_SIGNATURES } from "../../../src/protocol/limits.ts";
import { base64Length } from "../../../src/search/payloads.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";
import { DAY, MINUTE, NO_WORK, ScriptedNode, SECOND } from "./scripted-node.ts";
import { LIE, ll, openFrom, PRIME_RESIDUE, prp, times, WRONG } from "./scripted-peers.ts";

/**
 * Too large for a quick test, and above the range in which the list of known primes is complete.
 */
const [UNLISTED] = openFrom(100_000_000, 1) as [number];
const PRP_PRIME_RESIDUE = "0000000000000001";

for (const isClaimed of [false, true]) {
	it(`the finder keeps the credit although a stranger leased the exponent${isClaimed ? " and claimed it in advance" : ""}`, () => {
		const node = new ScriptedNode({ from: UNLISTED, to: UNLISTED, secondsPerTest: 100_000 });
		const peer = node.partner();
		const thief = node.author("thief");
		node.pass(2 * MINUTE);
		node.progress.set(UNLISTED, 0.9);
		thief.lease([UNLISTED]);

		if (isClaimed) peer.sendSigned(UNLISTED, thief.key);
		node.pass(2 * MINUTE);
		node.finish(UNLISTED, { res64: PRIME_RESIDUE });
		node.pass(MINUTE);
		expect.soft(node.published.filter(([, kind]) => kind === "C")).toEqual([[UNLISTED, "C", node.key]]);
		expect(node.core.status().largest).toEqual({ exponent: UNLISTED, finder: 5000 });
	});
}

for (const restarts of [false, true]) {
	it(`a witness credits the finder despite a flood of false PRIMEs and a late lease (restart: ${restarts})`, () => {
		const p = 86_243;
		const node = new ScriptedNode(NO_WORK);
		const finder = node.trusted("finder");
		const [honest, liar] = [node.carrier, node.partner()];
		node.pass(2 * MINUTE);
		finder.lease([p]);
		node.pass(10 * SECOND);
		honest.sendSigned(p, finder.key, { ttl: 2 });
		// As duplicates of one message they are neither rate-limited nor penalised.
		liar.send("PRIME", 2, { msg_id: 0 });
		times(4_096, (index) => liar.send("PRIME", 10_000 + index, { msg_id: 0 }));
		node.learn(p, PRIME_RESIDUE);
		finder.publish(ll(p, PRIME_RESIDUE), [p, "C", finder.key]);
		node.pass(2 * MINUTE);
		expect(node.core.status().largest).toEqual({ exponent: p, finder: honest.id });

		if (restarts) node.restart();
		const liarAgain = node.partner();
		node.pass(2 * MINUTE);
		const thief = node.author("thief");
		thief.lease([p]);
		liarAgain.sendSigned(p, thief.key);
		node.pass(MINUTE);
		expect(node.core.status().largest).toEqual({ exponent: p, finder: honest.id });
	});
}

it("a node that is reset while it tests a peer's claim does not announce the prime as its own", () => {
	const p = 86_243;
	const node = new ScriptedNode(NO_WORK);
	node.partner().sendSigned(p, keyOf("finder"), { ttl: 2 });
	expect(node.of("check")).toMatchObject([{ exponent: p }]);

	node.feed({ type: "reset" });
	const other = node.partner();
	node.learn(p, PRIME_RESIDUE);
	expect.soft(node.events("prime-found")).toEqual([]);
	expect(other.got("PRIME").filter(({ data, msg_originator }) => data === p && msg_originator === 5000)).toEqual([]);
});

for (const then of ["wake-up", "restart", "reset"] as const) {
	it(`a prime whose proof is checked during Sleep is accepted after a ${then}`, () => {
		const node = new ScriptedNode({ from: UNLISTED, to: UNLISTED, secondsPerTest: 100, searches: false });
		const bytes = 2 * Math.ceil(UNLISTED / 8) + 100;
		const source = node.partner();
		source.listen = ({ msg_type, data }) => {
			if (msg_type !== "PIECE") return;
			const piece = { ...data, bytes: "A".repeat(base64Length(Math.min(24_576, bytes - data.at))) };
			const message = { msg_type, msg_id: 0, msg_forwarder: source.id, msg_originator: source.id, ttl: 0, data: piece };
			node.feed({ type: "received", link: source.link, received: { kind: "message", message } });
		};
		const finder = node.author("finder");
		source.sendSigned(UNLISTED, finder.key, { ttl: 2 });
		finder.publish(prp(UNLISTED, PRP_PRIME_RESIDUE), [UNLISTED, "P", 1, bytes, keyOf("proof")]);
		expect(node.msUntil(() => node.of("check-proof").length > 0, 5 * MINUTE)).toBeLessThan(Infinity);
		node.clear();

		node.feed({ type: "sleep" });
		source.close();
		node.feed({ type: "proof-checked", exponent: UNLISTED, verdict: { type: "holds", res64: PRP_PRIME_RESIDUE } });
		if (then === "restart") node.restart({ afterMs: DAY });
		else node.feed({ type: then });
		node.partner().sendSigned(UNLISTED, finder.key, { msg_originator: source.id });
		node.pass(5 * MINUTE);
		expect(node.published).toContainEqual([UNLISTED, "V", PRP_PRIME_RESIDUE]);
		const { largest, unverified } = node.core.status();
		expect({ largest, unverified }).toEqual({ largest: { exponent: UNLISTED, finder: source.id }, unverified: [] });
	});
}

it("a node that is reset twice while it tests a claim starts no other, and does not announce it as its own", () => {
	const p = 86_243;
	const node = new ScriptedNode(NO_WORK);
	node.partner().sendSigned(p, keyOf("finder"), { ttl: 2 });
	node.feed({ type: "reset" });
	node.connect().send("PRIME", 44_497);
	expect(node.of("check")).toMatchObject([{ exponent: p }]);

	node.feed({ type: "reset" });
	node.learn(p, PRIME_RESIDUE);
	expect(node.events("prime-found")).toEqual([]);
});

it("signed PRIMEs are still verified after Sleep and a reset during a flood", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 100 });
	const flooder = node.partner();
	node.delayed.add("verify");
	times(MAX_PENDING_SIGNATURES, () => flooder.sendSigned(2, keyOf("flooder")));
	node.feed({ type: "sleep" });
	node.release();
	node.feed({ type: "reset" });
	node.pass(60 * SECOND);

	const finder = node.partner();
	finder.proveKey();
	finder.sendSigned(756_839, keyOf(`peer ${finder.id}`), { ttl: 2 });
	expect(node.core.status().largest).toEqual({ exponent: 756_839, finder: finder.id });
});

it("a node announces a prime that it finds by a double check of a wrong residue", () => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1 });
	const peer = node.partner();
	node.trusted("faulty").publish(ll(216_091, WRONG));
	node.finish(216_091);
	expect(node.events("prime-found")).toMatchObject([{ exponent: 216_091 }]);
	expect(peer.got("PRIME").at(-1)).toMatchObject({ data: 216_091, msg_originator: 5000, ttl: 2 });
});

it.for([
	["unsigned", 86_243, 10, false],
	["signed", 86_243, 10, true],
	["signed", 1_257_787, 10, false],
	["unsigned", 1_257_787, 100, true],
] as const)(
	"below the %s prime %i, a find of %i s is logged, and announced: %s",
	([how, larger, seconds, isAnnounced]) => {
		const secondsPerTest = (exponent: number): number => (exponent > 1_000_000 ? 100 : seconds);
		const node = new ScriptedNode({ from: 44_497, to: 44_497, secondsPerTest });
		const peer = node.partner();
		if (how === "signed") peer.sendSigned(larger, keyOf("finder"), { ttl: 2 });
		else peer.send("PRIME", larger, { ttl: 2 });

		if (node.of("check").length > 0) node.learn(larger);
		node.pass(SECOND);
		node.finish(44_497);
		expect(node.core.status().largest.exponent).toEqual(larger);
		expect(node.events("prime-found")).toMatchObject([{ exponent: 44_497 }]);
		expect(peer.got("PRIME").some(({ data }) => data === 44_497)).toBe(isAnnounced);
	},
);

it("a node announces its find below a prime that it knows only from a journal", () => {
	const node = new ScriptedNode({ from: 44_497, to: 44_497, workers: 2 });
	const peer = node.partner();

	node.pass(SECOND);
	node.trusted("ann").publish(ll(86_243));
	node.finish(86_243);
	node.finish(44_497);
	expect(node.core.status().largest.exponent).toBe(86_243);
	expect(peer.got("PRIME").at(-1)?.data).toBe(44_497);
});

it("a factor that is too long for a record does not keep a node's other results from its peers", () => {
	const node = new ScriptedNode({});
	node.pass(0);
	node.finish(undefined, { kind: "factor", factor: "1".repeat(101) });

	const exponent = node.finish();
	node.pass(10 * SECOND);
	expect(node.published).toMatchObject([[exponent, "L", expect.any(String), 1]]);
});

describe.for([false, true])("a prime is announced (a larger one is known: %s)", (knowsLarger) => {
	const PRIME = 86_243;
	function start(options: object): ScriptedNode {
		const node = new ScriptedNode(options);
		if (!knowsLarger) return node;
		node.carrier.sendSigned(110_503, keyOf("neighbour"));
		node.learn(110_503);
		return node;
	}

	it("if its only claimant was rejected", () => {
		const node = start(NO_WORK);
		node.author("eve").publish(ll(PRIME));
		node.msUntil(() => node.tests.includes(PRIME));
		node.author("eve").publish(LIE);
		node.finish(PRIME);
		expect(node.carrier.got("PRIME").map(({ data }) => data)).toContain(PRIME);
	});

	it("if the node finds it by correcting its own residue", () => {
		const node = start({ from: PRIME, to: PRIME });
		const ann = node.trusted("ann");
		node.pass(0);
		node.finish(PRIME, { res64: WRONG });
		ann.publish(ll(PRIME, "00000000CAFEBABE"));
		node.msUntil(() => node.tests.includes(PRIME), 5 * MINUTE);
		node.finish(PRIME);
		node.restart();

		const peer = node.partner();
		node.msUntil(() => node.tests.includes(PRIME), 5 * MINUTE);
		node.finish(PRIME);
		expect(peer.got("PRIME").map(({ data }) => data)).toContain(PRIME);
	});
});

it("a reset during the second run does not announce the prime again", () => {
	const node = new ScriptedNode({ from: 86_243, to: 86_243, secondsPerTest: 96 });
	node.pass(0);
	node.finish(86_243, { kind: "PRP", isUnconfirmed: true });
	node.feed({ type: "reset" });
	node.msUntil(() => node.tests.includes(86_243));
	node.finish(86_243, { kind: "LL" });
	expect(node.events("prime-found")).toHaveLength(1);
});

it("a node that fetches its journal back does not announce its old finds below the largest prime again", () => {
	const node = new ScriptedNode(NO_WORK);
	node.carrier.sendSigned(110_503, keyOf("neighbour"));
	node.clear();
	node.author("own").publish(ll(9_689), [9_689, "C", node.key], ll(110_503), [110_503, "C", keyOf("neighbour")]);
	expect(node.core.status().largest.exponent).toBe(110_503);
	expect.soft(node.events("prime-found")).toEqual([]);
	expect(node.carrier.got("PRIME")).toEqual([]);
});

it("a node that fetches its journal back keeps a prime that it found against another key's residue", () => {
	const [unlisted] = openFrom(100_000_000, 1) as [number];
	const options = { from: unlisted, to: unlisted, secondsPerTest: 1e6 };
	const before = new ScriptedNode(options);
	before.pass(2 * SECOND);
	before.author("stranger").publish(ll(unlisted, WRONG));
	before.finish(unlisted, { res64: PRIME_RESIDUE });
	before.pass(MINUTE);
	expect(before.core.status().largest.exponent).toBe(unlisted);

	const after = new ScriptedNode({ ...options, searches: false });
	const batches = before.stores("batches").flatMap(({ change }) => change.batches!.map(({ batch }) => batch));
	after.author("own").batches.push(...batches.filter(({ key }) => key === before.key));
	after.author("own").deliver();
	after.pass(MINUTE);
	expect(after.shared.frontier).toBeNull();
	expect(after.core.status().largest.exponent).toBe(unlisted);
});

it("a node that has only verified a peer's prime does not name itself as the finder after a restart", () => {
	const node = new ScriptedNode(NO_WORK);
	node.author("own").fork();
	node.connect().send("PRIME", 86_243);
	node.learn(86_243);
	node.restart();
	node.pass(MINUTE);
	expect(node.published.filter(([, kind]) => kind === "C")).toEqual([]);
});

it("a prime that contradicts another key is stored before its result, and that together with the witness record", () => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1 });
	node.trusted("ann").publish(ll(216_091, WRONG));
	node.pass(2 * SECOND);
	node.clear();
	node.finish(216_091);

	const [prime, batch] = [node.of("record")[0]!, node.stores("batches")[0]!];
	expect(node.outputs.indexOf(prime)).toBeLessThan(node.outputs.indexOf(batch));
	expect(node.published.slice(-2).map(([, kind]) => kind)).toEqual(["L", "C"]);
});

it("a node that fetches its journal back does not take the credit for a prime that it had only checked", () => {
	const node = new ScriptedNode(NO_WORK);
	const finder = node.author("finder");
	node.author("own").publish(ll(110_503), [110_503, "C", finder.key]);
	finder.publish(ll(110_503), [110_503, "C", finder.key]);
	node.pass(MINUTE);
	expect(node.core.status().largest).toEqual({ exponent: 110_503, finder: idOfKey(finder.key) });
});

it("a node that decides the dispute about a trusted key's prime does not announce it as its find", () => {
	const p = 110_503;
	const node = new ScriptedNode({ from: p, to: p, secondsPerTest: 100, searches: false });
	const [ann, bob] = [node.trusted("ann"), node.trusted("bob")];
	ann.publish(ll(p), [p, "C", ann.key]);
	bob.publish(ll(p, WRONG));

	node.search();
	node.pass(100 * SECOND);
	node.finish(p);
	node.pass(10 * SECOND);
	expect.soft(node.published).not.toContainEqual([p, "C", node.key]);
	expect(node.events("prime-found")).toEqual([]);
});

it("a fetched journal brings back a largest prime that has no statement", () => {
	const node = new ScriptedNode(NO_WORK);
	const finder = node.author("finder");
	node.author("own").publish(ll(110_503));
	finder.publish(ll(110_503), [110_503, "C", finder.key]);
	node.pass(10 * MINUTE);
	expect(node.core.status().largest.exponent).toBe(110_503);
});

it.for([false, true])("a thief with a lower id does not get an earlier prime (it names itself: %s)", (namesItself) => {
	const primes = [9_689, 9_941, 11_213, 19_937, 21_701, 23_209];
	const node = new ScriptedNode(NO_WORK);
	const [finder, thief] = [node.trusted("finder"), node.author("thief")];
	for (const p of primes) {
		node.carrier.sendSigned(p, finder.key, { msg_originator: 7_000 });
		node.learn(p);
		finder.publish(ll(p), [p, "C", finder.key]);
	}

	node.pass(MINUTE);
	if (namesItself) thief.publish(ll(9_689), [9_689, "C", thief.key]);
	node.carrier.sendSigned(9_689, thief.key, { msg_originator: 77 });
	node.pass(MINUTE);
	expect(node.events("finder-settled")).toEqual([]);
	expect(node.core.finderOf({ exponent: 9_689, testers: [thief.key, finder.key] })?.id).toBe(7_000);
});

it.for([false, true])("an earlier prime goes to the first lease holder only if it claims the find: %s", (claims) => {
	const node = new ScriptedNode(NO_WORK);
	const [finder, holder, witness] = [node.trusted("finder"), node.trusted("holder"), node.trusted("witness")];
	for (const p of [9_689, 9_941]) {
		node.carrier.sendSigned(p, finder.key, { msg_originator: 7_000 });
		node.learn(p);
		finder.publish(ll(p), [p, "C", finder.key]);
	}

	witness.publish([9_689, "C", holder.key, finder.key]);
	holder.publish(ll(9_689));
	if (claims) holder.publish([9_689, "C", holder.key]);
	node.pass(MINUTE);

	const credited = node.core.finderOf({ exponent: 9_689, testers: [finder.key, holder.key] });
	expect(credited?.key).toBe(claims ? holder.key : finder.key);
});

it.for([false, true])(
	"without a PRIME, a claimant outranks the lease holder only if it is trusted: %s",
	(isTrusted) => {
		const node = new ScriptedNode(NO_WORK);
		const [holder, witness] = [node.trusted("holder"), node.trusted("witness")];
		const claimant = isTrusted ? node.trusted("claimant") : node.author("claimant");
		claimant.publish(ll(9_689), [9_689, "C", claimant.key]);
		witness.publish([9_689, "C", holder.key, claimant.key]);
		holder.publish(ll(9_689));
		node.pass(MINUTE);

		const credited = node.core.finderOf({ exponent: 9_689, testers: [claimant.key, holder.key] });
		expect(credited?.key).toBe(isTrusted ? claimant.key : holder.key);
	},
);
