// Tests the table that holds the results of all keys in memory.
import { expect, it } from "vitest";
import { type Entry, isByProof, RecordTable, unpacked } from "../../../src/search/knowledge/table.ts";
import { FACTOR, LL, packRecord, PRP } from "../../../src/search/record.ts";

const [P, Q] = [9_689, 9_941];
const entry = (key: number, kind = LL, high = 0, low = 0, shift = 0): Entry => ({ key, kind, high, low, shift });

function tableOf(entries: readonly Entry[]): RecordTable {
	const table = new RecordTable();
	for (const each of entries) table.insert(P, each);
	return table;
}

function orders(entries: readonly Entry[]): Entry[][] {
	if (entries.length === 0) return [[]];
	return entries.flatMap((first, index) => orders(entries.toSpliced(index, 1)).map((rest) => [first, ...rest]));
}

it("the two smallest residues of a key are kept, in whatever order they arrive", () => {
	const entries = [entry(1, LL, 10, 90), entry(1, LL, 20, 30), entry(1, LL, 20, 50), entry(1, LL, 30, 0)];
	for (const order of orders(entries)) {
		expect(unpacked(tableOf(order).of(P)).map(({ res64 }) => res64)).toEqual(["0000000A0000005A", "000000140000001E"]);
	}
});

it("a residue stays marked as proved if its key also publishes it as a test", () => {
	const proved = entry(1, PRP, 7, 7, 0);
	for (const order of orders([proved, entry(1, PRP, 7, 7, 5)])) expect(tableOf(order).of(P)).toEqual([proved]);
	expect(tableOf([entry(1, PRP, 7, 7, 5), entry(1, PRP, 7, 7, 9)]).of(P)).toMatchObject([{ shift: 5 }]);
});

it("results are listed by key, kind and residue, and a factor has no residue", () => {
	for (const order of orders([entry(1, LL, 5), entry(1, PRP, 1), entry(2, FACTOR)])) {
		expect(unpacked(tableOf(order).of(P))).toEqual([
			{ key: 1, kind: "LL", res64: "0000000500000000" },
			{ key: 1, kind: "PRP", res64: "0000000100000000" },
			{ key: 2, kind: "factor", res64: null },
		]);
	}
});

it("a forgotten key leaves nothing to the next key with its number, and the results of others stay", () => {
	const table = tableOf([1, 2, 3, 4].map((key) => entry(key)));
	table.insert(Q, entry(2));
	table.forget([2, 4]);

	table.insert(Q, entry(2, FACTOR));
	expect(unpacked(table.of(P)).map(({ key }) => key)).toEqual([1, 3]);
	expect(table.of(Q)).toEqual([entry(2, FACTOR)]);
	expect([...table.exponentsOf(2)]).toEqual([Q]);
	expect([...table.exponentsOf(4)]).toEqual([]);
	expect(table.size).toBe(3);
	expect(table.countOf(2)).toBe(1);
	expect(table.residueCountOf(2)).toBe(0);
	expect(table.hasSeveral(P)).toBe(true);
	expect(table.hasSeveral(Q)).toBe(false);
});

it("a result takes 32 bytes, and at most half as much is held in reserve", () => {
	const table = new RecordTable();
	for (let exponent = 1; exponent <= 216; exponent++) table.insert(exponent, entry(1));
	expect(table.bytes).toBeLessThanOrEqual(48 * 216);
});

it("a test without a shift does not count as the check of a proof", () => {
	const record = { kind: "PRP", exponent: P, res64: "0123456789ABCDEF", shift: 0 } as const;
	expect(isByProof({ key: 1, ...packRecord(record) })).toBe(false);
	expect(isByProof({ key: 1, ...packRecord({ ...record, isByProof: true }) })).toBe(true);
});
