/** @module-tag long */
// A fleet has more keys than the limits against strangers allow.
import { expect, it } from "vitest";
import { blockOf } from "../../../src/search/blocks.ts";
import { MAX_JOURNALS } from "../../../src/search/limits.ts";
import { reservationToWire } from "../../../src/search/notices.ts";
import type { JournalRecord } from "../../../src/search/record.ts";
import { MINUTE, type Options, ScriptedNode } from "../core/scripted-node.ts";
import { openFrom, prp } from "../core/scripted-peers.ts";

const HUNT = { from: 160_000_000, to: 162_000_000, secondsPerTest: 3e6 };
const KEYS = 1.05 * MAX_JOURNALS;
const EXPONENTS = openFrom(HUNT.from, KEYS);

/** A node that has fetched one journal for each of these records. */
function nodeWith(records: readonly JournalRecord[], options: Options): ScriptedNode {
	const node = new ScriptedNode({ ...HUNT, ...options });
	const heads = records.map((record, index) => {
		const job = node.author(`job ${index}`);
		job.sign([record]);
		return job.head;
	});
	while (heads.length > 0) {
		node.carrier.have({ heads: heads.splice(0, 250) });
		node.pass(MINUTE / 30);
	}
	expect(node.events("page-taken")).toHaveLength(records.length);
	return node;
}

function knownResults(node: ScriptedNode): number {
	return EXPONENTS.filter((exponent) => node.core.exponentStatus(node.now, exponent)!.results.length > 0).length;
}

const RESULTS = EXPONENTS.map((exponent) => prp(exponent));

it.for([
	["a member of a private network", { isPrivate: true }],
	["a node without workers", { workers: 0 }],
] as const)("%s keeps the results of more than 10,000 keys, also with other options", ([, options]) => {
	const node = nodeWith(RESULTS, options);
	expect(knownResults(node)).toEqual(KEYS);
	expect(node.events("results-dropped")).toEqual([]);
	node.restart({ isPrivate: false, workers: 1 });
	expect(knownResults(node)).toBe(KEYS);
});

it("a node that has no room for more keys reports every result that it deletes", () => {
	const node = nodeWith(RESULTS, {});
	const reports = node.events("results-dropped") as { results: number }[];
	const dropped = reports.reduce((sum, { results }) => sum + results, 0);
	expect(dropped).toBeGreaterThan(0);
	expect(knownResults(node) + dropped).toBe(KEYS);
});

it("a member respects the reservations of more members than it would of untrusted strangers", () => {
	const range = { to: HUNT.from + 200_000, isPrivate: true };
	const blocks = Map.groupBy(
		EXPONENTS.filter((exponent) => exponent <= range.to),
		(exponent) => blockOf(exponent).start,
	);
	expect(blocks.size).toBeGreaterThan(1_024);

	const reservations = [...blocks.values()].map(([exponent]) => reservationToWire(exponent!, 0.1));
	const node = nodeWith(reservations, { ...range, workers: 0 });
	node.restart({ workers: 1 });
	node.pass(MINUTE);
	expect(node.tests).toEqual([]);
});
