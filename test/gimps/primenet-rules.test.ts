import { describe, expect, it } from "vitest";
import * as rules from "../../src/gimps/primenet-rules.ts";

const [A, B] = ["A".repeat(32), "B".repeat(32)];
const REQUESTS = ["uc", "po", "ga", "cert", "ra", "ap", "ar", "au", undefined];
const ALL_BUT_CERTIFICATES = "uc po ga ra ap ar au unseen";

describe("an answer of GIMPS's server", () => {
	// These are all the codes of primenet.h, and one that it does not have.
	it.each<[code: number, isFinal: boolean, requests: Record<string, string>]>([
		[0, false, { fetched: "ga cert" }],
		[3, false, {}],
		[4, false, { warn: ALL_BUT_CERTIFICATES }],
		[5, false, { warn: ALL_BUT_CERTIFICATES }],
		[7, false, { warn: ALL_BUT_CERTIFICATES }],
		[9, false, { warn: ALL_BUT_CERTIFICATES }],
		[11, false, {}],
		[13, false, {}],
		[21, false, { warn: ALL_BUT_CERTIFICATES }],
		[30, false, {}],
		[31, false, { warn: ALL_BUT_CERTIFICATES }],
		[32, false, {}],
		[33, false, { warn: ALL_BUT_CERTIFICATES }],
		[34, false, {}],
		[40, true, {}],
		[43, true, { drop: "ap au", warn: "unseen" }],
		[44, true, {}],
		[45, true, {}],
		[46, true, { warn: ALL_BUT_CERTIFICATES }],
		[47, true, { drop: "ap au", warn: "unseen" }],
		[48, true, {}],
		[99, false, { warn: ALL_BUT_CERTIFICATES }],
	])("with the code %i is final: %s, and leads to %j", (code, isFinal, expected) => {
		const byType = Map.groupBy(REQUESTS, (request) => rules.reactionTo({ request, code, id: A, exponent: 89 }).type);
		byType.delete("none");
		const names = [...byType].map(([type, requests]) => [type, requests.map((each) => each ?? "unseen").join(" ")]);
		expect(Object.fromEntries(names)).toEqual(expected);
		expect(rules.isFinal(code)).toBe(isFinal);
	});
});

describe("an assignment that cannot be done", () => {
	const lines = (...ids: string[]) => ids.map((id) => ({ line: `ECM2=${id}`, id }));
	const started = (): rules.Intake => {
		const intake = new rules.Intake();
		intake.onUnusable(0, []);
		return intake;
	};

	it.each<[string, (intake: rules.Intake) => void, boolean]>([
		["nothing else has happened", () => {}, true],
		["another one has begun", (intake) => intake.onProgress(107), true],
		["it has begun", (intake) => intake.onProgress(89), false],
		["it has a result", (intake) => intake.onResult(89), false],
		["the server has ended it", (intake) => intake.onDropped(0, A), false],
	])("is given back only if we fetched it, and %s: %#", (_, event, isGivenBack) => {
		const intake = started();
		intake.onFetched(0, { id: A, exponent: 89 });
		expect(intake.takeGiveBacks()).toEqual([]);

		event(intake);
		intake.onUnusable(0, lines(A, B));
		expect(intake.takeGiveBacks()).toEqual(isGivenBack ? [{ id: A, exponent: 89 }] : []);
	});

	it("is offered to the server three times at most", () => {
		const intake = started();
		intake.onFetched(0, { id: A, exponent: 89 });
		intake.onUnusable(0, lines(A));
		expect([1, 2, 3, 4].map(() => intake.takeGiveBacks().length)).toEqual([1, 1, 1, 0]);
	});

	it("leads to growing pauses and a warning if it keeps coming, until there is a result", () => {
		const intake = started();
		const pauses = Array.from({ length: 12 }, (_, i) => {
			intake.onFetched(0, { id: String(i), exponent: 89 });
			if (i % 2 === 0) intake.onUnusable(0, lines(String(i)));
			else intake.onDropped(0, String(i));
			expect(intake.warning(0) !== undefined).toBe(i >= 2);
			return intake.pauseMs(0) / 1_000;
		});
		expect(pauses).toEqual([0, 0, 15, 30, 60, 120, 240, 480, 960, 1_920, 3_600, 3_600]);
		intake.onResult(89);
		expect([intake.pauseMs(0), intake.warning(0)]).toEqual([0, undefined]);
	});

	it("causes no pause if old ones expire together, or fail one after the other", () => {
		const intake = started();
		const ids = ["1", "2", "3", "4"];
		intake.onStart(ids);
		for (const id of ids) expect(intake.onUnusable(0, lines(id))).toBe(true);

		for (const id of ids) intake.onFetched(0, { id: `new ${id}`, exponent: 89 });
		for (const id of ids) {
			for (const each of [id, `new ${id}`]) intake.onDropped(3_600_000, each);
		}
		expect([intake.warning(0), intake.pauseMs(3_600_000)]).toEqual([undefined, 0]);
	});

	it("causes no pause if it was there at the start, has no id, or is rare", () => {
		const intake = new rules.Intake();
		for (const _ of [1, 2, 3]) expect(intake.onUnusable(0, lines(A, B))).toBe(false);
		for (const line of ["a", "b", "c"]) expect(intake.onUnusable(0, [{ line, id: undefined }])).toBe(true);
		for (const days of [2, 4, 6]) {
			intake.onUnusable(days * 86_400_000, lines(String(days)));
			expect(intake.pauseMs(days * 86_400_000)).toBe(0);
		}
	});
});

describe("certificates", () => {
	/** A machine that takes this long for a squaring at an exponent of 100 million. */
	const machine = (ms: number) => (exponent: number) => (exponent * ms * exponent) / 1e11;

	it.each([
		[5, 400_000_000],
		[50, 210_000_000],
		[1_000, 40_000_000],
		[Number.POSITIVE_INFINITY, 0],
	])("are requested at %d ms a squaring up to the exponent %i", (ms, limit) => {
		expect(rules.certificateLimit(machine(ms), 400_000_000)).toBe(limit);
	});

	it("are refused if they take more than three days", () => {
		expect(rules.whyTooLong({ exponent: 1e8, squarings: 5e6 }, machine(50))).toBeUndefined();
		expect(rules.whyTooLong({ exponent: 1e8, squarings: 7e6 }, machine(50))).toContain("4 days");
	});
});

it("warns of the preferences that yield first Lucas-Lehmer tests", () => {
	const preferences = ["", "4", "100", "101", "102", "104", "150", "153"];
	expect(preferences.filter((each) => rules.warningAboutPreference(each))).toEqual(["100", "102", "104"]);
});
