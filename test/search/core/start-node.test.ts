// Tests startNode(), with which a browser tab starts its shared search.
import { expect, it } from "vitest";
import { restoreCore } from "../../../src/daemon/restore.ts";
import { startNode } from "../../../src/search/core/create-core.ts";
import type { RestoredCore } from "../../../src/search/core/events.ts";
import { TIMING } from "../../../src/protocol/base/routines.ts";
import type { PackedRecords } from "../../../src/search/knowledge/table.ts";
import { hashOf, keyOf, signature } from "../../simulation/simulated-crypto.ts";
import { isFactor, refutes } from "../../simulation/small-factors.ts";
import { ScriptedNode } from "./scripted-node.ts";
import { OPEN } from "./scripted-peers.ts";

const key = keyOf("own");

/**
 * Runs a node whose range is one exponent. Returns its tests, and the records that it has signed.
 */
function run(restored?: RestoredCore, records?: PackedRecords) {
	const tests: number[] = [];
	const signed: unknown[] = [];
	const { driver } = startNode(
		{
			id: 5000,
			peers: [],
			advertise: null,
			primeTtl: 2,
			firstMessageId: 0,
			searches: true,
			search: "shared",
			timing: TIMING,
			searchOptions: { key, from: OPEN[0]!, to: OPEN[0]!, workers: 1, testsAtOnce: 1, doubleCheck: 0 },
		},
		{
			random: () => 0,
			challenge: () => "",
			sign: (text) => signature(key, text),
			hash: hashOf,
			refutes,
			isFactor,
			secondsPerTest: () => 10,
			secondsPerCheck: () => 1,
			shareDone: () => 0,
			clock: { now: () => 0, setTimer: () => {}, after: () => {} },
			connections: {} as never,
			observer: {
				performed: (output) => {
					if (output.type === "test") tests.push(output.exponent);
					if (output.type === "store") {
						signed.push(...(output.change.batches ?? []).flatMap(({ batch }) => batch.records));
					}
				},
				write: () => {},
			},
		},
		restored,
		records,
	);
	driver.feed({ type: "timer" });

	for (const exponent of tests) {
		driver.feed({ type: "tested", exponent, outcome: { kind: "LL", res64: "A".repeat(16), shift: 1 } });
	}

	driver.feed({ type: "stop" });
	return { tests, signed };
}

it("a node without earlier runs searches its range, and publishes its results", () => {
	expect(run().signed).toEqual([[OPEN[0], "L", "A".repeat(16), 1]]);
});

it("a node does not repeat the tests of its earlier runs", () => {
	const earlier = new ScriptedNode({ searches: false });
	earlier.learn(OPEN[0]!);
	earlier.restart();
	const [records] = earlier.database.records();
	expect(run(restoreCore(earlier.database.state, key), records)).toEqual({ tests: [], signed: [] });
});
