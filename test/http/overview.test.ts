// Each statement of the hunter's overview, in a state in which it holds and in those in which it
// would be false.
import { expect, it } from "vitest";
import { overviewOf } from "../../src/http/overview.ts";
import { otherReservations, readState } from "../../src/http/reading.ts";

const NOW = new Date(2027, 0, 1, 12).getTime() / 1_000;
const TEST = { exponent: 160_000_391, stage: "PRP", done: 0.25, to_go: 30 * 86_400 };
const BOB = { key: "bbbbbbbb", name: "Bob", tests: 1, factors: 2, checks: 3, last_contact: NOW - 3_600 };

function overview(fields: object = {}, search: object = {}, now: number | null = NOW) {
	const usual = { workers: 1, frontier: 160_000_003, testing: [TEST] };
	return overviewOf(readState({ name: "Ada", key: "a".repeat(43), search: { ...usual, ...search }, ...fields }), now);
}

it.each([
	["is hunting", overview()],
	["is asleep", overview({ awake: false })],
	["is paused (blender is running)", overview({ hunt: { paused: "blender is running" } })],
	["leaves after its begun tests", overview({ hunt: { is_leaving: true } })],
	["does not search, but passes on results", overview({}, { workers: 0 })],
	["has no test running", overview({}, { testing: [] })],
	["has nothing left to test in its range", overview({}, { testing: [], frontier: null })],
	["does not answer; this is its last report", overview({}, {}, null)],
])("says that the node %s", (text, { headline }) => {
	expect(headline).toBe(`Ada ${text}`);
});

it.each([
	["about 31 Jan 2027", overview()],
	["paused", overview({ hunt: { paused: "until 22:00" } })],
	["not measured yet", overview({}, { testing: [{ ...TEST, step: "tuning" }] })],
	["unknown", overview({}, {}, null)],
	["unknown", overview({}, { testing: [{ ...TEST, to_go: 1e300 }] })],
])("gives a finishing date only for a test that advances: %s", (text, { tests }) => {
	expect(tests.rows[0]![2]).toBe(text);
});

it("calls a member connected only while it is, and tells namesakes apart", () => {
	const connected = { members: [{ ...BOB, is_connected: true }] };
	expect(overview(connected).members.rows).toEqual([["Bob", "1", "2", "3", "connected"]]);
	expect(overview(connected, {}, null).members.rows[0]![4]).toBe("1 Jan 2027, 11:00");
	const { rows } = overview({
		members: [BOB, { ...BOB, key: "cccccccc", state: "wrong", last_contact: null }],
	}).members;
	expect(rows.map((row) => [row[0], row[4]])).toEqual([
		["Bob (bbbbbbbb)", "1 Jan 2027, 11:00"],
		["Bob (cccccccc) (rejected)", "unknown"],
	]);
});

it("lists each reservation once, under its holder", () => {
	const reservations = [
		{ exponent: TEST.exponent, key: "aaaaaaaa" },
		{ exponent: 7, key: "aaaaaaaa" },
		{ exponent: 11, key: BOB.key, done: 0.5 },
	];
	const { tests, reserved } = overview({ members: [BOB] }, { reservations });
	expect(tests.rows.map((row) => row.slice(0, 2))).toEqual([
		["M160000391", "PRP 25.00 %"],
		["M7", "waiting"],
	]);
	expect(reserved.rows).toEqual([["M11", "Bob", "50.00 %"]]);
	const linked = readState({ links: [{ peer: 2, key: "b".repeat(43) }], search: { reservations } });
	expect(otherReservations(linked, []).map(({ isConnected }) => isConnected)).toEqual([false, false, true]);
});

it("announces no prime on the word of others", () => {
	expect(overview({ biggest_prime: TEST.exponent }, { settled: { primes: 1 } }).primes).toEqual([]);
	expect(overview({ hunt: { primes: [TEST.exponent] } }).primes).toEqual([expect.stringContaining("2^160000391 - 1")]);
});
