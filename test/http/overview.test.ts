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
	["about 1 Jan 2027, 13:00", overview({}, { testing: [{ ...TEST, to_go: 3_600 }] })],
	["about 1 Apr 2027, at 8 h a day", overview({ hunt: { hours_per_day: 8 } })],
	["unknown", overview({}, { testing: [{ ...TEST, step: "waiting" }] })],
	["unknown while paused", overview({ hunt: { paused: "until 22:00" } })],
	["about 31 Jan 2027 (a first guess)", overview({}, { testing: [{ ...TEST, stage: "TF" }] })],
	["not measured yet", overview({}, { testing: [{ ...TEST, step: "tuning" }] })],
	["unknown", overview({}, {}, null)],
	["unknown", overview({}, { testing: [{ ...TEST, to_go: 1e300 }] })],
])("gives a finishing date only for a test that advances: %s", (text, { tests }) => {
	expect(tests.rows[0]!.cells[2]).toBe(text);
});

it("calls a member connected only while it is, and tells namesakes apart", () => {
	const connected = { members: [{ ...BOB, is_connected: true }] };
	expect(overview(connected).members.rows).toEqual([{ cells: ["Bob", "1", "2", "3", "connected"], tone: "good" }]);
	expect(overview(connected, {}, null).members.rows[0]!.cells[4]).toBe("1 Jan 2027, 11:00");
	expect(overview({ members: [BOB], started: NOW }).members.rows[0]!.cells[4]).toBe("1 Jan 2027, 11:00 or later");
	const { rows } = overview({
		members: [BOB, { ...BOB, key: "cccccccc", state: "wrong", last_contact: null }],
	}).members;
	expect(rows.map(({ cells }) => [cells[0], cells[4]])).toEqual([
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
	// The reservation of M7 is that of a test that was just dropped.
	const begun = [{ exponent: TEST.exponent }, { exponent: 13, done: 0.5, is_check: true }];
	const { tests, reserved } = overview({ members: [BOB], hunt: { begun } }, { reservations });
	expect(tests.rows.map(({ cells }) => cells.slice(0, 2))).toEqual([
		["M160000391", "PRP 25.00 %"],
		["M13 (check)", "waiting at 50.00 %"],
	]);
	expect(reserved.rows).toEqual([{ cells: ["M11", "Bob", "50.00 %"] }]);
	const linked = readState({ links: [{ peer: 2, key: "b".repeat(43) }], search: { reservations } });
	expect(otherReservations(linked, []).map(({ isConnected }) => isConnected)).toEqual([false, false, true]);
});

it("announces no prime on the word of others", () => {
	expect(overview({ biggest_prime: TEST.exponent }, { settled: { primes: 1 } }).primes).toEqual([]);
	expect(overview({ hunt: { primes: [9_689, TEST.exponent] } }).primes).toEqual([
		{ exponent: TEST.exponent, text: expect.stringContaining("48,164,918 digits") },
	]);
});

it("shows the saved progress of a test that a pause has kept from starting", () => {
	const hunt = { paused: "until 22:00", begun: [{ exponent: TEST.exponent, done: 0.75 }] };
	const { tests } = overview({ hunt }, { testing: [{ ...TEST, step: "tuning", done: 0 }] });
	expect(tests.rows).toEqual([{ cells: ["M160000391", "waiting at 75.00 %", "unknown"], share: 0.75, tone: "idle" }]);
});

it("tells checks from first tests", () => {
	const { tests } = overview(
		{},
		{ testing: [TEST, { ...TEST, exponent: 7, purpose: "check" }], proof_checks: [{ ...TEST, exponent: 11 }] },
	);
	expect(tests.rows.map(({ cells }) => cells.slice(0, 2).join(" "))).toEqual([
		"M160000391 PRP 25.00 %",
		"M7 (check) PRP 25.00 %",
		"M11 checking a proof 25.00 %",
	]);
});

it("is green only while the node computes without a warning", () => {
	const states = [
		overview(),
		overview({ hunt: { paused: "until 22:00" } }),
		overview({}, { testing: [] }),
		overview({ hunt: { warnings: ["No peer"] } }),
		overview({}, {}, null),
	];
	expect(states.map(({ tone }) => tone)).toEqual(["good", "idle", "idle", "bad", "bad"]);
});

it("mentions disputes, the word of others and lists only if there are any", () => {
	expect(overview()).toMatchObject({ range: "Exponents from 2 upwards", counts: { length: 3 }, notes: [] });
	const settled = { factored: 1_000, tested: 2, double_checked: 3, primes: 0, disputed: 4 };
	const { range, counts, notes } = overview({}, { to: 9_000, settled, on_others_word: 2, listed: { factors: 6 } });
	expect(range).toBe("Exponents from 2 to 9,000");
	expect(counts.map(({ count, label }) => `${count} ${label}`)).toEqual([
		"1,000 factored",
		"5 tested",
		"0 prime",
		"4 disputed",
	]);
	expect(notes.join(" ")).toMatch(/^For 2 of these.*Imported lists: 6 exponents with a factor/);
});

it("lists a factor with its value, and no residue as a factor", () => {
	const results = ["factor", "composite"].map((outcome) => ({ exponent: 11, outcome, value: "23", timestamp: NOW }));
	expect(overview({ hunt: { results } }).results.rows.map(({ cells }) => cells[1])).toEqual(["factor 23", "composite"]);
	expect(overview({}, { settled: { factored: 3 } }).results.rows).toEqual([]);
});
