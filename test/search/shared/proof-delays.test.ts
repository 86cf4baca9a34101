// Tests that outages, restarts, long tests and other keys do not keep a proof from being checked.
import { expect, it } from "vitest";
import { base64Length } from "../../../src/search/payloads.ts";
import type { JournalRecord } from "../../../src/search/record.ts";
import { DAY, HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { checked, LIE, OPEN, type Peer, prp, times, WRONG } from "../core/scripted-peers.ts";
import { keyOf } from "../../simulation/simulated-crypto.ts";

const A = OPEN[0]!;
const HASH = keyOf("proof");
const SLOW = { secondsPerTest: 32_000 };
const BYTES = 6 * Math.ceil(A / 8) + 100;
const proof = (hash = HASH): JournalRecord => [A, "P", 5, BYTES, hash];

/** A partner that serves the proof up to this byte. */
function source(node: ScriptedNode, upTo = BYTES): Peer {
	const peer = node.partner();
	peer.listen = ({ msg_type, data }) => {
		if (msg_type === "PIECE" && data.hash !== HASH) {
			peer.send("PIECE", { ...data, bytes: "" });
		} else if (msg_type === "PIECE" && data.at < upTo) {
			peer.send("PIECE", { ...data, bytes: "A".repeat(base64Length(Math.min(24_576, BYTES - data.at))) });
		}
	};
	return peer;
}

it("a proof does not count as lost because the node had no partner for two minutes", () => {
	const node = new ScriptedNode({ ...NO_WORK, ...SLOW });
	const peer = source(node, 100_000);
	const ann = node.author("ann");
	ann.sign([prp(A), proof()], { time: (node.now - 4 * DAY) / SECOND });
	ann.deliver();
	node.pass(7 * SECOND);
	expect(node.of("store-piece")).toHaveLength(5);

	peer.close();
	node.pass(2 * MINUTE);
	source(node);
	node.pass(10 * MINUTE);
	expect({ dropped: node.of("drop-proof").length, checks: node.of("check-proof").length }).toEqual({
		dropped: 0,
		checks: 1,
	});
});

it("the download of a proof that decides a dispute continues after a restart", () => {
	const node = new ScriptedNode({ ...NO_WORK, ...SLOW });
	source(node, 100_000);
	node.trusted("ann").publish(prp(A), proof());
	node.trusted("bob").publish(checked(A));
	node.trusted("cat").publish(prp(A, WRONG));
	node.pass(3 * SECOND);
	expect(node.of("store-piece")).toHaveLength(5);

	node.restart({ loadsLate: true });
	node.feed({ type: "files-found", saves: [], downloads: [{ hash: HASH, bytes: 5 * 24_576 }] });
	node.load();

	const peer = source(node);
	node.pass(10 * SECOND);
	expect(peer.got("PIECE")[0]!.data.at).toBe(5 * 24_576);
});

it("files that are no longer wanted do not displace an interrupted download at a restart", () => {
	const node = new ScriptedNode({ ...NO_WORK, ...SLOW });
	node.author("ann").publish(prp(A), proof());
	node.restart({ loadsLate: true });

	const downloads = [HASH, ...times(4, (index) => keyOf(`old ${index}`))].map((hash) => ({ hash, bytes: 24_576 }));
	node.feed({ type: "files-found", saves: [], downloads });
	node.load();
	expect(node.of("drop-proof").map(({ hash }) => hash)).not.toContain(HASH);
});

it("a dispute that a proof can decide does not wait for the end of a long test", () => {
	const node = new ScriptedNode({ from: 400_000, ...SLOW });
	source(node);
	node.pass(SECOND);
	expect(node.tests).toHaveLength(1);

	node.trusted("ann").publish(prp(A), proof());
	node.trusted("bob").publish(checked(A));
	node.trusted("cat").publish(prp(A, WRONG));
	node.pass(10 * MINUTE);
	expect(node.of("check-proof")).toHaveLength(1);
});

it("a stranger's dispute does not cancel a double check that waits for a proof", () => {
	const node = new ScriptedNode({ ...NO_WORK, ...SLOW, doubleCheck: 1 });
	node.trusted("ann").publish(prp(A, WRONG), proof());
	node.pass(MINUTE);

	const stranger = node.author("stranger");
	stranger.publish(prp(A));
	node.pass(3 * SECOND);
	stranger.publish(LIE);

	for (let hours = 0; hours < 120; hours += 6) {
		node.jump(6 * HOUR);
		node.pass(15 * SECOND);
	}
	expect(node.tests).toEqual([A]);
});

it("the proof of a prime is checked although a key has confirmed an older proof of that exponent", () => {
	const node = new ScriptedNode({ from: 400_000, ...SLOW });
	const peer = source(node);
	node.author("stranger").publish(prp(A, WRONG), proof(keyOf("missing")));
	node.trusted("ann").publish(checked(A, WRONG));
	node.author("finder").publish(prp(A, "0000000000000001"), proof());
	node.pass(10 * MINUTE);
	expect(peer.got("PIECE").map(({ data }) => data.hash)).toContain(HASH);
});

it("the double check of a newcomer's proof that a trusted key has checked uses that proof", () => {
	const node = new ScriptedNode({ ...NO_WORK, ...SLOW, doubleCheck: 1 });
	const ann = node.trusted("ann");
	source(node);
	node.author("newcomer").publish(prp(A), proof());
	ann.publish(checked(A));
	node.pass(10 * MINUTE);
	expect({ tests: node.tests, proofs: node.of("check-proof").length }).toEqual({ tests: [], proofs: 1 });
});

it("a dispute that has timed out is decided by a newcomer's proof that can be fetched", () => {
	const node = new ScriptedNode({ ...NO_WORK, ...SLOW });
	const ann = node.trusted("ann");
	node.author("newcomer").publish(prp(A), proof());
	ann.publish(checked(A));

	// The reservation of the responsible key keeps this node waiting until the timeout.
	const bob = node.trusted("bob");
	node.author("wrong").publish(prp(A, WRONG));
	bob.publish([A, "A", 0]);
	node.pass(MINUTE);
	node.jump(2 * DAY);
	source(node);
	node.pass(10 * MINUTE);
	expect({ tests: node.tests, proofs: node.of("check-proof").length }).toEqual({ tests: [], proofs: 1 });
});
