import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { START_JITTER_MS } from "../../../src/protocol/base/limits.ts";
import { Routines, TIMING } from "../../../src/protocol/base/routines.ts";

/** The routines in the order in which they run. */
const NAMES = ["evict", "ping", "generate", "catchUp"] as const;

describe("the routines", () => {
	it("start within 2 s", async () => {
		await fc.assert(
			fc.property(fc.double({ min: 0, max: 0.999_999, noNaN: true }), (random) => {
				const routines = new Routines(TIMING, () => random);
				expect(routines.nextAt).toBe(Number.POSITIVE_INFINITY);
				routines.start(1_000);
				expect(routines.nextAt).toBeLessThan(1_000 + START_JITTER_MS);
				expect(routines.due(1_000 + START_JITTER_MS)).toEqual([...NAMES]);
			}),
		);
	});

	it("search immediately if there is no pause", () => {
		const routines = new Routines({ ...TIMING, generateEveryMs: 0 }, () => 0.5);
		routines.start(1_000);
		expect(routines.due(1_000)).toEqual(["generate"]);
	});

	it("run once per period, even when late", async () => {
		await fc.assert(
			fc.property(fc.array(fc.double({ min: 0, max: 70_000, noNaN: true }), { maxLength: 50 }), (delays) => {
				const routines = new Routines(TIMING, () => 0.25);
				routines.start(1.79e12);

				let now = 1.79e12;
				for (const delayMs of delays) {
					now += delayMs;
					routines.due(now);
					expect(routines.due(now)).toEqual([]);
					expect(routines.nextAt).toBeGreaterThan(now);
					expect(routines.nextAt - now).toBeLessThanOrEqual(TIMING.evictEveryMs);
				}
			}),
		);

		const regular = new Routines(TIMING, () => 0);
		regular.start(0);
		expect(regular.due(300)).toContainEqual("evict");
		expect(regular.due(999)).toEqual([]);
		expect(regular.due(7_500)).toContainEqual("evict");
		expect(regular.due(7_999)).toEqual([]);
		expect(regular.due(8_000)).toEqual(["evict"]);
	});
});
