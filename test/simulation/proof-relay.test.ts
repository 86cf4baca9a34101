/** @module-tag long */
// A node without workers passes proofs on between members that are never switched on together.
import { describe, expect, it } from "vitest";
import { proofsOf } from "../../src/search/payloads.ts";
import { SharedNetwork } from "./shared-network.ts";
import type { SimulatedDaemon } from "./simulated-daemon.ts";

function club(relayedProofBytes = Infinity) {
	const range = { from: 131_072, to: 131_300 };
	const network = new SharedNetwork({ seed: 1, nodes: 3, ...range, secondsPerTest: 4, isProving: () => true });
	const [prover, hub, checker] = network.daemons as [SimulatedDaemon, SimulatedDaemon, SimulatedDaemon];
	hub.options = { ...hub.options, workers: 0, relayedProofBytes };
	prover.up();
	network.runUntilResolved(600_000, [prover]);

	const proofs = prover.database.batchesOf(prover.key).flatMap(proofsOf);
	expect(proofs.length).toBeGreaterThan(3);

	return { network, prover, hub, checker, proofs };
}

describe("a node without workers", () => {
	it("lets a member check the proofs of one that has left, and vouches for none", () => {
		const { network, prover, hub, checker, proofs } = club();
		hub.up();
		network.run(20_000);
		prover.stop();

		const verified = new Set<number>();
		checker.onOutput = (output) => {
			if (output.type === "event" && output.event === "proof-verified") verified.add(output.facts.exponent);
		};
		checker.options = { ...checker.options, from: 131_400, to: 131_401 };
		checker.up();
		network.run(120_000);
		expect(verified).toEqual(new Set(proofs.map(({ exponent }) => exponent)));
		expect(hub.database.batchesOf(hub.key)).toEqual([]);
	});

	it("refuses a damaged file, and after a restart fetches only what it lacks", () => {
		const { network, prover, hub, proofs } = club();
		const { hash } = proofs[0]!;
		const file = prover.proofFiles.get(hash)!;
		prover.proofFiles.set(hash, file.replace("x", "y"));
		hub.up();
		network.run(20_000);
		expect(hub.proofFiles.has(hash)).toBe(false);

		hub.stop();
		prover.proofFiles.set(hash, file);

		const fetched = new Set<string>();
		hub.onOutput = (output) => {
			if (output.type === "store-piece") fetched.add(output.hash);
		};
		hub.up();
		network.run(20_000);
		expect([...fetched]).toEqual([hash]);
		expect(hub.proofFiles).toEqual(prover.proofFiles);
	});

	it("records that it trusts all keys, which ends when it gets a worker", () => {
		const { network, hub } = club();
		hub.up();
		network.run(5_000);
		hub.stop();
		expect(hub.database.standing).toEqual({ known: [], wrong: [], trustsAllKeys: true });

		hub.options = { ...hub.options, workers: 1 };
		hub.up();
		hub.stop();
		expect(hub.database.standing).toEqual({ known: [], wrong: [] });
	});

	it("fetches only the newest proofs that it has room for", () => {
		const { network, hub, proofs } = club(250_000);
		hub.up();
		network.run(60_000);
		expect(new Set(hub.proofFiles.keys())).toEqual(new Set(proofs.slice(-2).map(({ hash }) => hash)));
	});
});
