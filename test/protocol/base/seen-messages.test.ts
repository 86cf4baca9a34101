import * as fc from "fast-check";
import { expect, it } from "vitest";
import { MAX_ORIGINATORS, MAX_SEEN_PER_ORIGINATOR } from "../../../src/protocol/base/limits.ts";
import { SeenMessages } from "../../../src/protocol/base/seen-messages.ts";

const step = fc.record({
	originator: fc.nat(3),
	id: fc.nat(2 * MAX_SEEN_PER_ORIGINATOR),
	forgets: fc.integer({ min: 0, max: 99 }).map((n) => n === 0),
});

it("recognizes recent messages per originator", async () => {
	await fc.assert(
		fc.property(fc.array(step, { minLength: 1_000, maxLength: 2_000 }), (steps) => {
			const seen = new SeenMessages();
			const latest = new Map<number, number[]>();
			for (const { originator, id, forgets } of steps) {
				if (forgets) seen.forget(originator);
				const ids = forgets ? [] : (latest.get(originator) ?? []);
				const isNew = !ids.includes(id);
				expect(seen.has(originator, id)).toBe(!isNew);
				expect(seen.remember(originator, id)).toBe(isNew);
				latest.set(originator, isNew ? [...ids, id].slice(-MAX_SEEN_PER_ORIGINATOR) : ids);
			}
		}),
		{ numRuns: 20 },
	);
});

it("isolates a flooding originator", () => {
	const seen = new SeenMessages();
	seen.remember(1, 1);
	for (let id = 0; id < 100_000; id++) seen.remember(2, id);
	expect(seen.has(1, 1)).toBe(true);
	expect(seen.has(2, 99_999)).toBe(true);
	expect(seen.has(2, 0)).toBe(false);
});

it("evicts the oldest originators", () => {
	const seen = new SeenMessages();
	for (let originator = 0; originator <= MAX_ORIGINATORS; originator++) seen.remember(originator, 1);
	expect(seen.has(0, 1)).toBe(false);
	expect(seen.has(1, 1)).toBe(true);
	expect(seen.has(MAX_ORIGINATORS, 1)).toBe(true);
});

it("remembers 256 messages per originator", () => {
	const seen = new SeenMessages();
	for (let id = 0; id <= 256; id++) seen.remember(1, id);
	expect(seen.has(1, 0)).toBe(false);
	expect(seen.has(1, 1)).toBe(true);
});
