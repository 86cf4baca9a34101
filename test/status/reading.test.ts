// The states of older and newer nodes, and of other programs.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { overviewOf } from "../../src/status/describe/overview.ts";
import { NODE_FIELDS } from "../../src/status/node-state.ts";
import { readState } from "../../src/status/reading.ts";

it.each([
	["PRP", "PRP"],
	[undefined, "LL"],
	[7, "LL"],
	["bogus", "unknown"],
])("reads the stage %s as %s, and keeps the rest of the test", (given, stage) => {
	const { search } = readState({ search: { testing: [{ exponent: 521, stage: given, new_field: 1 }] } });
	expect(search.testing).toMatchObject([{ exponent: 521, stage }]);
});

it("corrects all times for the node's clock, and no other numbers", () => {
	const state = readState(
		{ started: 5, msg_id: 5, peers: { 2: 5, 3: "x" }, club: { ends: 5 }, links: [{ peer: 2, since: 5 }] },
		100,
	);
	expect(state).toMatchObject({ started: 105, reset: null, msg_id: 5, club: { ends: 105 } });
	expect(state.peers).toEqual(new Map([[2, 105]]));
	expect(state.ways.get(2)?.since).toBe(105);
});

it("cuts long lists and texts", () => {
	const state = readState({ name: "x".repeat(1e5), discoveries: Array.from({ length: 1e5 }, () => ({})) });
	expect(state.name).toHaveLength(4_096);
	expect(state.discoveries).toHaveLength(1_024);
});

it("shows a state with any values", async () => {
	const states = fc.dictionary(fc.constantFrom(...Object.keys(NODE_FIELDS)), fc.jsonValue());
	await fc.assert(
		fc.property(fc.oneof(states, fc.jsonValue()), (raw) => overviewOf(readState(raw), 0).headline !== ""),
	);
});
