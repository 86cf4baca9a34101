/** @module-tag long */
// A member restores a backup of its folder, after its peer has received later results.
import { describe, expect, it } from "vitest";
import { recordsOf } from "../../src/search/batch.ts";
import { proofsOf } from "../../src/search/payloads.ts";
import { SharedNetwork } from "./shared-network.ts";
import { keyOf } from "./simulated-crypto.ts";
import type { SimulatedDaemon } from "./simulated-daemon.ts";

const FIRST = { from: 30_000, to: 30_200 };
const SECOND = { from: 30_201, to: 31_000 };
const THIRD = { from: 40_000, to: 40_200 };

/** The exponents of the results in the journal of the owner's present key, as the holder has it. */
function published(holder: SimulatedDaemon, owner: SimulatedDaemon): number[] {
	const records = holder.database.batchesOf(owner.key).flatMap(recordsOf);
	return records.map(({ exponent }) => exponent).sort((a, b) => a - b);
}

/** The member has searched two ranges, and is back at the end of the first. The peers have no workers. */
function afterRestore() {
	const network = new SharedNetwork({ seed: 1, nodes: 3, ...FIRST, secondsPerTest: 4, isProving: () => true });
	const [hub, stalePeer, member] = network.daemons as [SimulatedDaemon, SimulatedDaemon, SimulatedDaemon];
	for (const daemon of [hub, stalePeer]) daemon.options = { ...daemon.options, workers: 0 };
	member.options = { ...member.options, peers: [hub, stalePeer].map(({ port }) => `127.0.0.1:${port}`) };

	const tested: number[] = [];
	member.onTested = (exponent) => tested.push(exponent);

	const search = (range: typeof FIRST): void => {
		member.options = { ...member.options, ...range };
		member.up();
		network.runUntilResolved(600_000, [member]);
		network.run(10_000);
	};

	hub.up();
	stalePeer.up();
	search(FIRST);
	stalePeer.stop();
	member.stop();

	const restore = member.backUp();
	search(SECOND);
	member.stop();

	const datedResults = (): string[] =>
		hub.database
			.batchesOf(member.key)
			.flatMap((batch) => recordsOf(batch).map(({ exponent }) => `${exponent} at ${batch.time}`));

	const shown = datedResults();
	restore();

	const expectNothingLost = (): void => {
		network.run(90_000);
		expect(published(hub, member)).toEqual(tested.toSorted((a, b) => a - b));
		expect(tested.filter((exponent) => !hub.core.isSettled(exponent))).toEqual([]);
		expect(datedResults()).toEqual(expect.arrayContaining(shown));

		const batches = hub.database.batchesOf(member.key);
		const residues = batches.flatMap(recordsOf).filter(({ kind }) => kind === "PRP");
		expect(batches.flatMap(proofsOf)).toHaveLength(residues.length);
	};
	return { network, hub, stalePeer, member, firstKey: member.key, search, expectNothingLost };
}

describe("a restored backup loses no result", () => {
	it("and keeps its key if a peer answers after some seconds", () => {
		const { hub, member, firstKey, search, expectNothingLost } = afterRestore();
		hub.stall(8_000);
		search(THIRD);
		expectNothingLost();
		expect(member.key).toBe(firstKey);
	});

	it("if the peers are off, and publishes none twice after a restart", () => {
		const { hub, member, firstKey, search, expectNothingLost } = afterRestore();
		hub.stop();
		search(THIRD);
		hub.up();
		expectNothingLost();
		expect(member.key).not.toBe(firstKey);

		member.stop();
		member.up();
		expectNothingLost();
	});

	it("if the peer that answers lacks the later batches too", () => {
		const { hub, stalePeer, member, search, expectNothingLost } = afterRestore();
		hub.stop();
		stalePeer.up();
		search(THIRD);
		hub.up();
		expectNothingLost();
		expect(published(stalePeer, member)).toEqual(published(hub, member));
	});

	it("if the power fails while it publishes them again", () => {
		const { network, hub, member, search, expectNothingLost } = afterRestore();
		hub.stop();
		search(THIRD);
		hub.up();

		let parts = 0;
		member.onOutput = (output) => {
			if (output.type === "event" && output.event === "results-republished" && ++parts === 2) member.down(false);
		};
		network.run(90_000);
		expect(member.isUp).toBe(false);

		member.up();
		expectNothingLost();
	});

	it("if a peer announces the later batches, but delivers them only much later", () => {
		const { hub, member, search, expectNothingLost } = afterRestore();
		hub.withholds = "RESULT";
		search(THIRD);
		expect(published(member, member).at(-1)).toBeGreaterThan(THIRD.from);

		hub.stop();
		hub.withholds = null;
		hub.up();
		expectNothingLost();
	});
});

it("a node that has left its key to a clone still counts the results of that key", () => {
	const { member, firstKey } = afterRestore();
	const exponents = published(member, member);
	Object.assign(member, { key: keyOf("next"), formerKeys: [firstKey] });
	member.up();
	expect(new Set(exponents.map((exponent) => member.core.isSettled(exponent)))).toEqual(new Set([true]));
});
