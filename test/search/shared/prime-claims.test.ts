// A claimed prime is reported immediately, and counts as verified only after this node's own check.
import { describe, expect, it } from "vitest";
import { proofIn } from "../../../src/search/payloads.ts";
import { HOUR, MINUTE, type Options, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { checked, LIE, ll, OPEN, proof, prp, WRONG } from "../core/scripted-peers.ts";

/** Two untested exponents. Ben claims that the first gives a new prime. */
const [NEW, OTHER] = OPEN as [number, number];
const PRIME_RESIDUE = "0000000000000001";

function withClaim(options: Options) {
	const node = new ScriptedNode({ from: NEW, to: OTHER, secondsPerTest: 1_000, searches: false, ...options });
	node.carrier.serveProofs([NEW, OTHER]);
	const ben = node.author("ben");
	ben.publish(prp(NEW, PRIME_RESIDUE), proof(NEW));
	return { node, ben };
}

describe.for([0, 1])("a node with %i workers", (workers) => {
	it("names a new prime and its finder, and confirms it only by checking the proof", () => {
		const { node, ben } = withClaim({ workers });
		for (const name of ["cleo", "dan"]) node.author(name).publish(checked(NEW, PRIME_RESIDUE));
		node.pass(20 * SECOND);

		const claim = { exponent: NEW, testers: [ben.key], isNew: true, isContradicted: false };
		expect(node.core.finderOf(claim)?.key).toBe(ben.key);
		expect(node.core.primeClaims()).toEqual([{ ...claim, isVerifiedHere: false }]);
		expect(node.of("check-proof")).toMatchObject([
			{ isHashOnly: false, exponent: NEW, hash: proofIn(proof(NEW))!.hash },
		]);
		expect(node.events("prime-confirmed")).toEqual([]);

		node.feed({ type: "proof-checked", exponent: NEW, verdict: { type: "holds", res64: PRIME_RESIDUE } });
		expect(node.events("prime-confirmed")).toMatchObject([{ exponent: NEW }]);

		node.restart();
		node.pass(20 * SECOND);
		expect(node.core.primeClaims()).toEqual([{ ...claim, isVerifiedHere: true }]);
		expect(node.of("check-proof")).toEqual([]);
	});

	it("forgets a claim whose proof is false, and rejects its key", () => {
		const { node, ben } = withClaim({ workers });
		node.pass(20 * SECOND);
		node.feed({ type: "proof-checked", exponent: NEW, verdict: { type: "false" } });
		expect(node.core.primeClaims()).toEqual([]);
		expect(ben.trust).toBe("rejected");
		expect(node.events("prime-confirmed")).toEqual([]);
		expect(node.of("drop-proof")).toHaveLength(1);
	});

	it("keeps a claim that others contradict, but not one of a liar", () => {
		const { node, ben } = withClaim({ workers });
		for (const name of ["cleo", "dan"]) node.author(name).publish(ll(NEW, WRONG));
		expect(node.core.primeClaims()).toMatchObject([{ isContradicted: true, isVerifiedHere: false }]);
		ben.publish(LIE);
		expect(node.core.primeClaims()).toEqual([]);
	});
});

it.for([true, false])("a prime far above a node's range is checked only in a club (%s)", (isPrivate) => {
	const { node } = withClaim({ from: 5_000, to: 5_000, secondsPerTest: 10_000, isPrivate });
	node.pass(20 * SECOND);
	expect(node.core.primeClaims()).toHaveLength(1);
	expect(node.of("check-proof").length).toEqual(Number(isPrivate));
});

describe("a node without workers", () => {
	it.for(["prime", "known"])("counts an announced prime as verified only if it has tested it (%s)", (verdict) => {
		const node = new ScriptedNode({ workers: 0, from: 9_000, to: 10_000, searches: false });
		node.carrier.send("PRIME", 9_689);
		const outcome = verdict === "prime" ? { kind: "LL", res64: "0".repeat(16), shift: 1 } : null;
		node.feed({ type: "verdict", exponent: 9_689, verdict, outcome });
		expect(node.core.exponentStatus(node.now, 9_689).isVerifiedHere).toBe(verdict === "prime");
	});

	it("checks a file that an earlier release has stored, even if its finder has gone", () => {
		const { node } = withClaim({ workers: 0 });
		node.restart();

		const stored = { hashes: new Set([proofIn(proof(NEW))!.hash]), room: { member: 0, stranger: 0 } };
		node.feed({ type: "proofs-stored", stored });
		node.pass(2 * MINUTE);
		expect(node.of("check-proof")).toMatchObject([{ exponent: NEW }]);
	});

	it("does not exit before it has checked the proof", () => {
		const { node } = withClaim({ workers: 0, to: NEW });
		node.pass(5 * MINUTE);
		expect(node.core.isDone).toBe(false);
		node.feed({ type: "proof-checked", exponent: NEW, verdict: { type: "holds", res64: PRIME_RESIDUE } });
		expect(node.msUntil(() => node.core.isDone, HOUR)).toBeLessThan(MINUTE);
	});

	it("checks one claim at a time, and pauses after a false one for 11 times as long as that took", () => {
		const { node } = withClaim({ workers: 0 });
		node.author("eve").publish(prp(OTHER, PRIME_RESIDUE), proof(OTHER));
		node.pass(15 * SECOND);

		const [first, ...others] = node.of("check-proof");
		expect(others).toEqual([]);

		node.feed({ type: "proof-checked", exponent: first!.exponent, verdict: { type: "false" } });
		node.pass(60 * SECOND);
		expect(node.of("check-proof")).toHaveLength(1);

		node.pass(70 * SECOND);
		expect(node.of("check-proof")).toHaveLength(2);
	});
});
