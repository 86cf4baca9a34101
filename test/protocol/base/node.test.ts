// Tests that the base protocol, when it runs on its own, ignores inputs that come too late.
import { expect, it } from "vitest";
import { BASE_RULES } from "../../../src/protocol/base/events.ts";
import { BaseNode } from "../../../src/protocol/base/node.ts";
import { TIMING } from "../../../src/protocol/base/routines.ts";

function searching(): BaseNode {
	const options = { id: 1, firstMessageId: 0, primeTtl: 2, timing: TIMING, searches: true, assumedAlive: [] };
	const node = new BaseNode(options, { random: () => 0, refutes: () => false, rules: BASE_RULES });
	for (const type of ["start", "timer"] as const) node.handle(0, { type });
	return node;
}

it("ignores wake-ups while awake and timers while asleep", () => {
	const node = searching();
	expect(node.handle(0, { type: "wake-up" })).toEqual([]);
	node.handle(0, { type: "sleep" });
	expect(node.handle(60_000, { type: "timer" })).toEqual([]);
});

it("ignores a stale search result", () => {
	const node = searching();
	node.handle(0, { type: "overtaken", exponent: 5 });
	expect([3, 5].flatMap((exponent) => node.handle(0, { type: "found", exponent }))).toEqual([]);
	node.handle(0, { type: "found", exponent: 7 });
	expect(node.primes.largest.exponent).toBe(7);
});
