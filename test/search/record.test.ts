// Tests how the search reads the records of a journal.
import { describe, expect, it } from "vitest";
import { reservationIn, turnIn } from "../../src/search/notices.ts";
import { proofIn } from "../../src/search/payloads.ts";
import { claimsPrime, findersIn, resultsIn, toWire, type JournalRecord } from "../../src/search/record.ts";

const KEY = "k".repeat(43);

describe("a record", () => {
	it.for<[JournalRecord, object, boolean]>([
		[[7, "F", "3"], { kind: "factor", factor: "3" }, false],
		[[7, "F", "3", 100], { kind: "factor", factor: "3", b1: 100 }, false],
		[[7, "L", "0".repeat(16), 5], { kind: "LL", res64: "0".repeat(16), shift: 5 }, true],
		[[7, "L", `${"0".repeat(15)}1`, 5], { kind: "LL", res64: `${"0".repeat(15)}1`, shift: 5 }, false],
		[[7, "R", "0".repeat(16), 5], { kind: "PRP", res64: "0".repeat(16), shift: 5 }, false],
		[[7, "V", `${"0".repeat(15)}1`], { kind: "PRP", res64: `${"0".repeat(15)}1`, shift: 0, isByProof: true }, true],
	])("%j is read and written unchanged", ([wire, fields, isPrime]) => {
		expect(resultsIn(wire)).toStrictEqual([{ exponent: 7, ...fields }]);
		expect(toWire(resultsIn(wire)[0]!)).toEqual(wire);
		expect(claimsPrime(resultsIn(wire)[0]!)).toEqual(isPrime);
	});

	it.for<[JournalRecord, boolean]>([
		[[17, "P", 1, 7, KEY], true],
		[[17, "P", 1, 6, KEY], false],
		[[17, "P", 12, 39 + 128, KEY], true],
		[[17, "P", 12, 39 + 129, KEY], false],
		[[17, "P", 0, 50, KEY], false],
		[[17, "P", 13, 50, KEY], false],
		[[17, "P", 1.5, 50, KEY], false],
		[[17, "P", 1, "50", KEY], false],
		[[17, "P", 1, 50, "hash"], false],
		[[17, "Q", 1, 50, KEY], false],
	])("%j describes a proof: %s", ([wire, isProof]) => expect(proofIn(wire) !== undefined).toBe(isProof));

	it("names finders only if it is of the kind C and has nothing but keys", () => {
		expect(findersIn([7, "C", KEY])).toEqual({ exponent: 7, keys: [KEY] });
		expect(findersIn([7, "C"])).toBeNull();
		expect(findersIn([7, "C", KEY, 1])).toBeNull();
		expect(findersIn([7, "D", KEY])).toBeNull();
	});

	it("is a reservation only if it is of the kind A", () => {
		expect(reservationIn([7, "A", 0])).toEqual({ exponent: 7, done: 0 });
		expect(reservationIn([7, "T", 0])).toBeUndefined();
	});

	it("announces a check only if it is of the kind T and has whole seconds", () => {
		expect(turnIn([7, "T", 5])).toEqual({ exponent: 7, seconds: 5 });
		expect(turnIn([7, "T", "5"])).toBeUndefined();
		expect(turnIn([7, "A", 5])).toBeUndefined();
	});

	it.for([
		["0 1 6 1", 2],
		["1 1 5 1", 0],
		["0 1 0 1", 1],
		["0 1 1.5 1", 1],
		["0 1 7 1", 1],
		["0 1 6", 1],
		["0 1 6 01", 1],
		[`0 ${"1".repeat(100)} 6 ${"1".repeat(101)}`, 1],
	] as const)("with the list %s has %i factors", ([text, count]) => {
		expect(resultsIn([11, "K", 23, text])).toHaveLength(count);
	});
});
