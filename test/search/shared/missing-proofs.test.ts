/** @module-tag long */
// Tests that keys cannot avoid or hold up checks with offers of proofs, and that honest proofs get
// through in spite of them.
import { expect, it } from "vitest";
import { MAX_CONCURRENT_PROOFS, PROOF_PIECE_BYTES } from "../../../src/search/limits.ts";
import type { JournalRecord } from "../../../src/search/record.ts";
import { DAY, HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import {
	type Author,
	checked,
	LIE,
	OPEN,
	openFrom,
	type Peer,
	proof,
	proofBytes,
	proofHash,
	prp,
	times,
	WRONG,
} from "../core/scripted-peers.ts";
import { prpResidueOf } from "../../simulation/residues.ts";

const PRIME = 216_091;
const offer = (exponent: number, res64?: string): JournalRecord[] => [prp(exponent, res64), proof(exponent)];
const testsOf = (seconds: number) => (exponent: number) => (exponent < 100_000 ? 1 : seconds);

/** A partner that has the files for these exponents, and says so if it lacks one. */
function serve(node: ScriptedNode, exponents: readonly number[], maxPieces = Infinity): Peer {
	const source = node.partner();
	const byHash = new Map(exponents.map((exponent) => [proofHash(exponent), exponent]));
	source.listen = ({ msg_type, data }) => {
		if (msg_type !== "PIECE" || maxPieces-- <= 0) return;
		const exponent = byHash.get(data.hash);
		source.sendPiece(data, exponent === undefined ? 0 : proofBytes(exponent));
	};
	return source;
}

function offerAll(author: Author, exponents: readonly number[]): void {
	for (let start = 0; start < exponents.length; start += 250) {
		author.sign(exponents.slice(start, start + 250).flatMap((exponent) => offer(exponent, WRONG)));
	}
	author.deliver();
}

it("a trusted key cannot avoid a double check by offering its missing proof again", () => {
	const node = new ScriptedNode({ from: 400_000, doubleCheck: 1, secondsPerTest: testsOf(600) });
	serve(node, []);

	const ann = node.trusted("ann");
	ann.publish(...offer(PRIME, WRONG));

	for (let test = 0; test < 40 && !node.tests.includes(PRIME); test++) {
		node.pass(10 * MINUTE);
		ann.publish(proof(PRIME));
		node.finish();
	}
	expect(node.tests).toContain(PRIME);
});

it.for([false, true])(
	"new keys that replace each other's offers cannot delay a double check (restarts: %s)",
	(restarts) => {
		const node = new ScriptedNode({ from: 400_000, doubleCheck: 1, secondsPerTest: testsOf(600) });
		serve(node, []);
		node.trusted("ann").publish(prp(PRIME, WRONG));

		for (let test = 0; test < 40 && !node.tests.includes(PRIME); test++) {
			if (test % 5 === 0) {
				node.author(`eve ${test}`).publish(...offer(PRIME, WRONG));
				node.author(`eve ${test - 5}`).publish(LIE);
			}
			node.pass(10 * MINUTE);
			if (restarts) node.restart();
			node.pass(SECOND);
			node.finish();
		}
		expect(node.tests).toContain(PRIME);
	},
);

it("the check of a proof counts although further offers have arrived meanwhile", { tags: "quick" }, () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: testsOf(32_000) });
	serve(node, [OPEN[0]!]);

	const ann = node.author("ann");
	ann.publish(...offer(OPEN[0]!));
	node.pass(10 * SECOND);
	expect(node.of("check-proof")).toHaveLength(1);

	offerAll(ann, openFrom(310_000, 1_024));
	node.feed({ type: "proof-checked", exponent: OPEN[0]!, verdict: { type: "holds", res64: prpResidueOf(OPEN[0]!) } });
	expect(node.events("proof-verified")).toHaveLength(1);
});

it("an untrusted key cannot make the engine check any number of proofs at once", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: testsOf(32_000) });
	const exponents = openFrom(300_000, 1_030);
	serve(node, exponents);

	const eve = node.author("eve");
	offerAll(eve, exponents.slice(0, 1_024));

	for (const exponent of exponents.slice(1_024)) {
		node.pass(10 * SECOND);
		eve.publish(...offer(exponent, WRONG));
	}
	expect(node.of("check-proof").length).toBeLessThanOrEqual(MAX_CONCURRENT_PROOFS);
});

it("one key's offers without a file do not hold up the check of a newcomer's prime", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: testsOf(32_000) });
	serve(node, [PRIME]);
	node.partner();
	offerAll(node.author("eve"), OPEN.slice(0, 100));
	node.author("ann").publish(...offer(PRIME));
	node.pass(10 * MINUTE);
	expect(node.of("check-proof")).toMatchObject([{ exponent: PRIME }]);
});

it("the proof of a prime does not wait for the turns of another offer of its exponent", { tags: "quick" }, () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: testsOf(32_000) });
	serve(node, [PRIME]);

	// One of them is responsible for the dispute.
	for (const index of times(8, (each) => each)) node.trusted(`worker ${index}`).lease([OPEN[index]!], 3_600);
	node.author("eve").publish(prp(PRIME, WRONG), [PRIME, "P", 5, proofBytes(PRIME), proofHash(0)]);
	node.author("mallory").publish(checked(PRIME, WRONG));
	node.author("ann").publish(...offer(PRIME));
	node.pass(10 * MINUTE);
	expect(node.of("check-proof")).toMatchObject([{ exponent: PRIME }]);
});

it("a proof whose download advances with each attempt does not count as lost", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: testsOf(600) });
	serve(node, []);

	const ann = node.author("ann");
	ann.sign(offer(OPEN[0]!), { time: Math.floor((node.now - DAY) / 1_000) });
	ann.deliver();

	for (let attempt = 0; attempt < 6; attempt++) {
		const source = serve(node, [OPEN[0]!], 2);
		node.pass(10 * SECOND);
		source.close();
		node.pass(2 * SECOND);
	}
	expect(node.of("check-proof")).toHaveLength(1);
});

it("a key whose files never arrive in full cannot make the node sign a batch every few seconds", () => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: testsOf(32_000) });
	const source = node.partner();
	const asked: string[] = [];
	source.listen = ({ msg_type, data }) => {
		if (msg_type === "PIECE" && data.at === 0) {
			source.sendPiece(data, Infinity);
			asked.push(data.hash);
		}
	};
	offerAll(node.author("eve"), OPEN.slice(0, 100));

	for (let second = 0; second < 600; second++) {
		node.pass(SECOND);
		if (second % 2 === 0) {
			for (const hash of asked.splice(0)) source.send("PIECE", { hash, at: PROOF_PIECE_BYTES, bytes: "" });
		}
	}
	expect(node.events("page-written").length).toBeLessThan(20);
});

it.for([false, true])(
	"a trusted key's missing proof does not hold up a newcomer's prime (other offer: %s)",
	(isOffered) => {
		const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: testsOf(32_000) });
		const source = node.partner();
		let hasFile = false;
		source.listen = ({ msg_type, data }) => {
			if (msg_type === "PIECE") {
				source.sendPiece(data, hasFile && data.hash === proofHash(PRIME) ? proofBytes(PRIME) : 0);
			}
		};
		node.trusted("bob").publish(prp(PRIME, WRONG), [PRIME, "P", 5, proofBytes(PRIME), proofHash(0)]);
		node.author("ann").publish(prp(PRIME), proof(PRIME));

		node.pass(MINUTE);
		if (isOffered) node.author("eve").publish(prp(PRIME, WRONG), [PRIME, "P", 5, proofBytes(PRIME), proofHash(1)]);
		node.author("eve").publish(LIE);
		hasFile = true;
		node.pass(HOUR);
		expect(node.of("check-proof")).toMatchObject([{ exponent: PRIME }]);
	},
);

it("a quick offer does not start the long check of another proof far ahead of the search", () => {
	const [far] = openFrom(700_000, 1) as [number];
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: testsOf(200_000) });
	node.partner().serveProofs([far]);
	node.author("eve").publish(prp(far, WRONG), proof(far, 5));
	node.pass(MINUTE);
	expect(node.of("check-proof")).toEqual([]);

	node.author("mallory").publish(prp(far, "00000000DEADBEE1"), [far, "P", 12, proofBytes(far, 12), proofHash(0)]);
	node.pass(MINUTE);
	expect(node.of("check-proof")).toEqual([]);
});

it("five minutes without a network do not cost a node the proof that would decide its dispute", () => {
	const [A] = OPEN as [number];
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: (p) => (p < 10_000 ? 1 : 9 * 3_600) });
	const [ann, bob] = [node.trusted("ann"), node.trusted("bob")];
	ann.sign([prp(A), proof(A)], { time: Math.floor((node.now - 7 * DAY) / SECOND) });
	node.pass(0);
	for (let step = 0; step < 400; step++) node.jump(10 * SECOND);

	ann.deliver();
	bob.publish(prp(A, WRONG));
	node.carrier.close();
	node.pass(5 * MINUTE);
	node.partner().serveProofs([A]);
	node.pass(10 * MINUTE);
	expect({ checks: node.of("check-proof").length, tests: node.tests }).toEqual({ checks: 1, tests: [] });
});
