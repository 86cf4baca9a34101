// Tests how a node finds out that a key has signed two batches with the same number.
import { expect, it } from "vitest";
import { batchText } from "../../../src/search/batch.ts";
import { NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { Author, type Peer, times } from "../core/scripted-peers.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";
import { batchOf, JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

const wantBatch = (key: string, seq: number) => [key, seq, /* count */ 1] as const;
/** On the wire, batch 0 stands for the two conflicting batches. */
const wantForkProof = (key: string) => wantBatch(key, 0);
/** Nodes store a record of an unknown kind without interpreting it. */
const anyRecord = (exponent: number) => [exponent, /* kind */ "X"] as const;
const wantsAt = (peer: Peer): unknown[] => peer.got("WANT").flatMap(({ data }) => data);

/** The node has the first batch of a key. A partner has another version of it. */
function twoVersions() {
	const node = new ScriptedNode({ workers: 0 });
	const eve = node.author("eve");
	eve.publish(anyRecord(3));

	const twin = new Author(node, eve.key);
	twin.sign([anyRecord(5)]);

	const peer = node.partner();
	peer.servesBatches = false;
	return { node, eve, twin, peer };
}

it("a head with another hash is requested once, and proves a fork, which the node then serves", () => {
	const { node, eve, twin, peer } = twoVersions();
	peer.have({ heads: [eve.head] });
	expect(wantsAt(peer)).toEqual([]);

	times(2, () => peer.have({ heads: [twin.head] }));
	expect(wantsAt(peer)).toEqual([wantBatch(eve.key, 1)]);

	peer.send("RESULT", twin.batches);
	expect(eve.trust).toBe("forked");

	node.restart();
	eve.sign();

	const late = node.partner({ heads: [eve.head], forks: [eve.key] });
	late.send("WANT", [wantForkProof(keyOf("other")), wantForkProof(eve.key), wantBatch(eve.key, 1)]);
	node.pass(SECOND);
	expect(late.got("RESULT").map(({ data }) => data)).toEqual([[eve.batches[0], twin.batches[0]], [eve.batches[0]]]);
	expect(wantsAt(late)).toEqual([]);
});

it("a batch that does not continue the journal is refused without a penalty, and the one before it is requested", () => {
	const { node, eve, twin, peer } = twoVersions();
	twin.sign();
	peer.have({ heads: [twin.head] });
	node.pass(SECOND);
	peer.send("RESULT", twin.batches.slice(1));
	expect(node.events("page-refused")).toEqual([{ peer: peer.id, key: eve.key, seq: 2 }]);
	expect(wantsAt(peer)).toEqual([wantBatch(eve.key, 2), wantBatch(eve.key, 1)]);
	expect(node.of("fault")).toEqual([]);

	peer.send("RESULT", twin.batches.slice(0, 1));
	expect(eve.status).toMatchObject({ trust: "forked", batches: 1 });
});

it("two batches prove nothing unless they were requested, differ, and are both signed", () => {
	const { node, eve, twin } = twoVersions();
	const [real, other] = [eve.batches[0]!, twin.batches[0]!];
	node.partner().send("RESULT", [real, other]);
	node.partner().send("RESULT", [other]);

	for (const second of [real, { ...other, sig: real.sig }, { ...other, key: keyOf("ann") }, eve.sign()]) {
		const peer = node.partner({ forks: [eve.key] });
		peer.send("RESULT", [real, second]);
		if (second === real) peer.send("RESULT", [real, other]);
	}
	expect(eve.trust).toBe("trusted");
});

it("a fork that two partners prove at once is stored once, and ends the download of that journal", () => {
	const { node, eve, twin, peer } = twoVersions();
	eve.sign();
	peer.have({ heads: [eve.head] });
	node.pass(SECOND);
	node.delayed.add("verify-batches");

	const partners = times(3, () => node.partner({ forks: [eve.key] }));
	const prove = (partner: Peer): object => partner.send("RESULT", [eve.batches[0], twin.batches[0]]);
	partners.slice(1).forEach(prove);
	node.release();
	expect(node.stores("forks")).toHaveLength(1);
	expect(node.events("key-forked")).toHaveLength(1);

	node.clear();
	prove(partners[0]!);
	peer.send("RESULT", eve.batches.slice(1));
	expect(node.of("verify-batches")).toEqual([]);
});

it("a partner is asked for the proofs of at most 64 forks", () => {
	const peer = new ScriptedNode({ workers: 0 }).partner({ forks: times(65, (index) => keyOf(`key ${index}`)) });
	expect(wantsAt(peer)).toEqual(times(64, (index) => wantForkProof(keyOf(`key ${index}`))));
});

it("a request that got no answer is repeated after 2 minutes", () => {
	const node = new ScriptedNode({ workers: 0 });
	const peer = node.partner({ forks: [keyOf("eve")] });
	const counts = [119_999, 1].map((ms) => {
		node.now += ms;
		peer.have({ forks: [keyOf("eve")] });
		return wantsAt(peer).length;
	});
	expect(counts).toEqual([1, 2]);
});

it("a new partner is told of the fork of a journal that it is offered, however many keys have forked since", () => {
	const node = new ScriptedNode(NO_WORK);
	const ann = node.trusted("ann");
	ann.fork();

	for (const name of times(256, (index) => `eve ${index}`)) {
		node.carrier.close();
		node.author(name).fork();
	}

	node.pass(5 * SECOND);
	const haves = node.partner({ sum: 1 }).got("HAVE");
	expect(haves.flatMap(({ data }) => data.heads.map(([key]) => key))).toContain(ann.key);
	expect(haves.some(({ data }) => data.forks.includes(ann.key))).toBe(true);
});

const FORK = { key: "eve", batches: [batchOf("eve", 1), { ...batchOf("eve", 1), time: 1 }] } as const;
const FORK_BYTES = 2 * batchText(FORK.batches[0]).length;

it("requested batches of a key are not mistaken for the proof of its fork, and none follow that proof", () => {
	const node = new JournalsUnderTest();
	const partner = node.connect(1);
	node.announce(partner, ["eve"], 3, ["eve"]);
	node.sleep(50);

	node.deliver(partner, [batchOf("eve", 1), batchOf("eve", 2)]);
	node.deliver(partner, FORK.batches);
	node.deliver(partner, [batchOf("eve", 3)]);
	node.announce(partner, ["eve"], 4);
	expect(messagesIn(node.sleep(1_000), "WANT")).toEqual([]);
	expect(node.journals.table.find("eve")).toMatchObject({ seq: 2, bytes: 2 * node.batchBytes + FORK_BYTES });
});

it("after a restart, the proof of a fork counts once towards the quota", () => {
	const bytes = [[], [{ key: "eve", seq: 1, hash: "hash", bytes: 5_000 }]].map(
		(journals) => new JournalsUnderTest({ journals, forks: [FORK] }).journals.table.find("eve")?.bytes,
	);
	expect(bytes).toEqual([FORK_BYTES, 5_000]);
});

it("a batch that is missing from the database proves no fork, and is not served", () => {
	const node = new JournalsUnderTest({ journals: [{ key: "eve", seq: 1, hash: "other", bytes: 1 }] });
	const partner = node.connect(1);
	node.announce(partner, ["eve"]);

	node.deliver(partner, [batchOf("eve", 1)]);
	node.run(() => node.journals.server.onWant(0, partner, [wantBatch("eve", 1)]));
	expect(messagesIn(node.outputs, "WANT")).toMatchObject([{ data: [wantBatch("eve", 1)] }]);
	expect(node.outputsOfType("forked")).toEqual([]);
	expect(messagesIn(node.outputs, "RESULT")).toEqual([]);
});

it("a request for the proof of a fork is dropped if that is deleted while the request waits", () => {
	const node = new JournalsUnderTest({ forks: [FORK] });
	const [partner, { server, forks }] = [node.connect(1), node.journals];
	times(2, () => server.onWant(0, partner, [wantForkProof("eve")]));
	forks.delete("eve");
	server.onDrained(0, partner.link);
	expect(messagesIn(node.outputs, "RESULT")).toMatchObject([{ data: FORK.batches }]);
});
