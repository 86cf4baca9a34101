import { describe, expect, it } from "vitest";
import { packFactors, resultsIn } from "../../src/search/record.ts";
import { isEncodedRecord } from "../../src/protocol/messages/shared.ts";
import { MAX_BATCH_BYTES, recordsOf } from "../../src/search/batch.ts";

const FACTORS = [
	{ exponent: 11, factor: "23" },
	{ exponent: 23, factor: "47" },
	{ exponent: 67, factor: "193707721" },
	{ exponent: 101, factor: "7432339208719" },
	{ exponent: 1277, factor: String(2n * 1277n * 10n ** 95n + 1n) },
];

describe("a list of factors in one record", () => {
	it("ends at the largest exponent, because a stored exponent has only 32 bits", () => {
		const large = 9_689 + 9 * 2 ** 32;
		expect(resultsIn([11, "K", large, `0 1 ${(large - 11) / 2} 1`]).map(({ exponent }) => exponent)).toEqual([11]);
	});

	it("is read back unchanged, and marks the factors as imported", () => {
		expect(packFactors([])).toEqual([]);
		const record = packFactors(FACTORS)[0]!;
		expect(isEncodedRecord(JSON.parse(JSON.stringify(record)))).toBe(true);
		const read = recordsOf({ records: [record, [127, "L", "0000000000000000", 5]] });
		expect(read).toEqual([
			...FACTORS.map((factor) => ({ kind: "factor", ...factor, isListed: true })),
			{ kind: "LL", exponent: 127, res64: "0000000000000000", shift: 5 },
		]);
	});

	it("is read up to the first malformed number", () => {
		const first = { kind: "factor", exponent: 11, factor: "23", isListed: true };
		for (const text of [
			"0 1 0 4",
			"0 1 -3 1",
			"0 1 6 x",
			"0 1 6",
			"0 1 6 0",
			"0 1 900 1",
			"0 1 1e3 1",
			`0 1 6 ${"9".repeat(200)}`,
			"0 1  ",
		]) {
			expect(resultsIn([11, "K", 1277, text]), text).toEqual([first]);
		}
		expect(resultsIn([11, "K", 1277, ""])).toEqual([]);
		for (const bad of [
			[11, "K", 7, "0 1"],
			[11, "K", 23],
			[11, "K", 23, 5],
			[11, "K", "23", "0 1"],
		]) {
			expect(isEncodedRecord(bad)).toBe(false);
		}
	});

	it("is split if it is too long for a batch", () => {
		const factors = Array.from({ length: 5_000 }, (_, i) => ({
			exponent: 140_000_001 + 40 * i,
			factor: String(2n * 1277n * 10n ** 95n + 1n),
		}));
		const lists = packFactors(factors);
		expect(lists.length).toBeGreaterThan(10);
		expect(Math.max(...lists.map((list) => JSON.stringify([list]).length))).toBeLessThan(MAX_BATCH_BYTES - 400);
		expect(recordsOf({ records: lists }).map(({ exponent }) => exponent)).toEqual(
			factors.map(({ exponent }) => exponent),
		);
	});
});
