// Another key's word may save a node from starting a test, and no more. Only what the node has
// verified rejects a key, ends a check or stops a long test.
import { describe, expect, it } from "vitest";
import { PROOF_PIECE_BYTES } from "../../../src/search/limits.ts";
import { base64Length } from "../../../src/search/payloads.ts";
import { DAY, HOUR, MINUTE, type Options, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import {
	checked,
	factor,
	FACTORABLE,
	ll,
	OPEN,
	openFrom,
	proof,
	proofHash,
	prp,
	times,
	WRONG,
} from "../core/scripted-peers.ts";
import { liesPerCaughtKey } from "../../simulation/false-results.ts";
import { prpResidueOf } from "../../simulation/residues.ts";

const [A, B] = OPEN as [number, number];

function testing(done: number, options: Options = {}): ScriptedNode {
	const node = new ScriptedNode({ from: A, to: A, secondsPerTest: 1_000, ...options });
	node.pass(0);
	node.progress.set(node.tests[0]!, done);
	return node;
}

function restart(node: ScriptedNode, options: Parameters<ScriptedNode["restart"]>[0] = {}): void {
	node.restart({ ...options, searches: true });
	node.pass(2 * SECOND);
}

describe("a long test", () => {
	it.for([1, 2, 16])("goes on, with its save, whatever %i trusted keys say, also after a crash", (count) => {
		const node = testing(0.99);
		for (const author of times(count, (index) => node.trusted(`key ${index}`))) {
			author.publish([A, "A", 999_999]);
			author.publish(checked(A, WRONG));
		}

		expect(node.tests).toEqual([A]);
		expect(node.of("cancel")).toEqual([]);

		restart(node, { isCrash: true });
		expect(node.tests).toEqual([A]);
		expect(node.core.isSuperseded(A)).toBe(false);
	});

	it("ends with a proof, which the node checks although another key has done so", () => {
		const node = testing(0.5);
		node.carrier.serveProofs([A]);
		node.trusted("bob").publish(checked(A));
		node.trusted("ann").publish(prp(A), proof(A));
		node.msUntil(() => node.of("check-proof").length > 0);
		expect(node.tests).toEqual([A]);

		node.feed({ type: "proof-checked", exponent: A, verdict: { type: "holds", res64: prpResidueOf(A) } });
		expect(node.tests).toEqual([]);
		expect(node.events("test-given-up")).toEqual([{ exponent: A, done: 0.5, why: "settled" }]);
	});

	it.for(["a residue", "further claims"])("that was left to a key continues if only %s follow", (what) => {
		const node = testing(0.4);
		const eve = node.trusted("eve");
		eve.publish([A, "A", 900_000]);
		node.pass(2 * SECOND);
		restart(node, { afterMs: 3_900 * SECOND });
		expect(node.tests).toEqual([]);

		if (what === "a residue") eve.publish(prp(A, WRONG));
		else node.jump(100 * SECOND);
		eve.publish([A, "A", 990_000]);
		node.pass(2 * SECOND);
		expect(node.tests).toEqual([A]);
	});

	it("of a slow machine is left alone by one that is 200 times as fast", () => {
		const [exponent] = openFrom(160_000_000, 1) as [number];
		const node = new ScriptedNode({ from: exponent, to: exponent, secondsPerTest: 86_400, searches: false });
		for (let days = 0; days < 200; days += 50) {
			node.author("slow").publish([exponent, "A", 5_000 * days]);
			node.search();
			node.jump(50 * DAY);
		}
		expect(node.of("test")).toEqual([]);
	});
});

describe("a double check", () => {
	it.for([false, true])("is not ended by a key that says it has checked the proof (running: %s)", (searches) => {
		const node = new ScriptedNode({ from: A - 1, to: A - 1, doubleCheck: 1, secondsPerTest: 1_000, searches });
		node.trusted("ann").publish(prp(A));
		node.trusted("bob").publish(checked(A));
		expect(node.of("cancel")).toEqual([]);

		restart(node, { isCrash: true });
		expect(node.tests).toEqual([A]);
	});

	it.for([false, true])("follows every 20 tests even if no draw succeeds (restarts: %s)", (restarts) => {
		const node = new ScriptedNode({ doubleCheck: 0.05 });
		const foreign = openFrom(400_000, 50);
		node.trusted("ann").publish(...foreign.map((exponent) => ll(exponent)));
		const tested = times(63, (index) => {
			if (restarts && index % 10 === 9) restart(node);
			node.pass(SECOND);
			return node.finish();
		});
		// The node had three results before.
		expect(tested.flatMap((exponent, index) => (foreign.includes(exponent) ? index : []))).toEqual([17, 38, 59]);
	});

	it.for([1, 2, 100])("catches one of %i colluding keys for about 20 false results", { tags: "long" }, (keys) => {
		expect(liesPerCaughtKey({ keys, lies: 400, seed: 1 })).toBeLessThan(25);
	});
});

describe("a range that others have settled", () => {
	function settled(res64?: string, { offersProofs = false } = {}): ScriptedNode {
		const exponents = OPEN.filter((exponent) => exponent <= FACTORABLE[3]!);
		const node = new ScriptedNode({ to: exponents.at(-1), doubleCheck: 0.05, secondsPerTest: 1_000, searches: false });

		const offers = offersProofs ? exponents.map((exponent) => proof(exponent)) : [];
		node.random = () => 0.999;
		node.trusted("ann").publish(...exponents.map((exponent) => prp(exponent, res64)), ...offers);
		node.trusted("bob").publish(...exponents.map((exponent) => checked(exponent, res64)));
		node.search();
		return node;
	}

	it("is settled only after one check, which a restart neither skips nor repeats", () => {
		const node = settled();
		node.pass(2 * MINUTE);
		expect(node.events("range-settled")).toEqual([]);
		expect(node.core.isDone).toBe(false);
		expect(node.shared.testedHere).toBe(0);

		restart(node, { isCrash: true });
		expect(node.events("range-settled")).toEqual([]);

		node.finish();
		expect(node.events("range-settled")).toHaveLength(1);

		restart(node);
		expect(node.tests).toEqual([]);
		expect(node.events("range-settled")).toHaveLength(1);
		expect(node.shared.testedHere).toBe(1);
	});

	it.for([false, true])("is open again if the results were invented (missing proofs: %s)", (offersProofs) => {
		const node = settled(WRONG, { offersProofs });
		const exponent = FACTORABLE[3]!;
		for (let runs = 0; runs < 2; runs++) {
			node.msUntil(() => node.running.has(exponent), 5 * MINUTE);
			node.finish(exponent);
		}

		expect(node.author("ann").trust).toBe("rejected");
		expect(node.author("bob").trust).toBe("rejected");
		expect(node.events("range-settled")).toEqual([]);
		expect(node.shared.frontier).toEqual(A);
	});

	it("gets another check if a factor ends the first", () => {
		const node = settled();
		node.author("ann").publish(factor(node.tests[0]!));
		expect(node.of("test")).toHaveLength(2);
		expect(node.events("range-settled")).toEqual([]);
	});

	it("keeps the peers waiting, by a lease, until the last check is published", () => {
		const node = settled();
		const leasedBlocks = (): number => node.carrier.got("LEASE").at(-1).data[0]!.cells.length;
		expect(leasedBlocks()).toBe(1);
		node.finish();
		expect(leasedBlocks()).toBe(0);
	});
});

describe("a node whose range is done", () => {
	it("first finishes a test that it has begun outside the range", () => {
		const node = testing(0.1);
		restart(node, { from: A + 1, to: B - 1 });
		expect(node.msUntil(() => node.core.isDone, 2 * MINUTE)).toBe(Infinity);
		node.finish(A);
		expect(node.msUntil(() => node.core.isDone)).toBeLessThan(Infinity);
	});

	it("stays while a partner downloads a proof, but not for more than 6 hours", { tags: "long" }, () => {
		const node = testing(0);
		const partner = node.partner();
		const start = node.now;
		node.finish(A);

		do {
			node.clear();
			partner.send("PIECE", { hash: proofHash(A), at: 0 });
			node.feed({
				type: "piece-read",
				id: node.of("read-piece")[0]!.id,
				bytes: "A".repeat(base64Length(PROOF_PIECE_BYTES)),
			});
			node.jump(9 * SECOND);
		} while (!node.core.isDone && node.now < start + DAY);
		expect(node.now - start).toBe(6 * HOUR);
	});
});
