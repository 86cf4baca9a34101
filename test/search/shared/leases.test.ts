// Compares the holders of each block with a simple model.
import { array, assert, integer, property, record, uniqueArray } from "fast-check";
import { describe, expect, it } from "vitest";
import { Leases } from "../../../src/search/shared/leases.ts";

const BLOCKS = 8;
const lease = record({
	key: integer({ min: 1, max: 4 }),
	number: integer({ min: 1, max: 20 }),
	cells: uniqueArray(integer({ min: 0, max: BLOCKS - 1 })),
	seconds: integer({ min: 1, max: 5 }),
	elapsedMs: integer({ min: 0, max: 3_000 }),
});

describe("leases", () => {
	it("hold the blocks of the latest lease of each key until it ends", async () => {
		await assert(
			property(array(lease, { maxLength: 40 }), (received) => {
				const leases = new Leases(() => 1);
				const latest = new Map<number, { number: number; cells: number[]; until: number }>();
				let now = 0;
				for (const { key, number, cells, seconds, elapsedMs } of received) {
					now += elapsedMs;
					leases.expire(now);
					const isNew = number > (latest.get(key)?.number ?? 0);
					expect(leases.add(now, key, { key: "", number, cells, seconds, sig: "" })).toBe(isNew);
					if (isNew) latest.set(key, { number, cells, until: now + seconds * 1_000 });
					const live = [...latest].filter(([, { until }]) => until > now);
					for (let block = 0; block < BLOCKS; block++) {
						const holders = live.filter((each) => each[1].cells.includes(block)).map(([holder]) => holder);
						expect(new Set(leases.holders(block))).toEqual(new Set(holders));
					}
					const working = live.filter((each) => each[1].cells.length > 0).map(([worker]) => worker);
					expect(leases.active).toEqual(new Set(working));
				}
			}),
		);
	});
});
