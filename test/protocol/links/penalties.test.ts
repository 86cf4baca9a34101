import { describe, expect, it } from "vitest";
import { PenaltyScores } from "../../../src/protocol/links/penalties.ts";
import { PENALTY_HALF_LIFE_MS, MAX_OFFENDERS } from "../../../src/protocol/limits.ts";

describe("penalty points", () => {
	it("reset after reaching 100", () => {
		const scores = new PenaltyScores();
		for (let count = 0; count < 4; count++) expect(scores.add(0, "a", "not-json")).toBe(false);
		expect(scores.points(0, "b")).toBe(0);
		expect(scores.add(0, "a", "not-json")).toBe(true);
		expect(scores.points(0, "a")).toBe(0);
	});

	it("decay with a fixed half-life", () => {
		const scores = new PenaltyScores();
		scores.add(0, "a", "line-too-long");
		expect(scores.points(PENALTY_HALF_LIFE_MS, "a")).toBe(25);
		expect(scores.points(2 * PENALTY_HALF_LIFE_MS, "a")).toBe(12.5);
		// One small violation per minute never reaches the limit.
		for (let minute = 1; minute < 1_000; minute++) {
			expect(scores.add(minute * 60_000, "c", "relayed-false-claim")).toBe(false);
		}
	});

	it("are kept for recent hosts only", () => {
		const scores = new PenaltyScores();
		for (let host = 0; host <= MAX_OFFENDERS; host++) scores.add(0, `host ${host}`, "not-json");

		const remembered = Array.from({ length: MAX_OFFENDERS + 1 }, (_, host) => scores.points(0, `host ${host}`)).filter(
			(points) => points > 0,
		);
		expect(remembered).toHaveLength(MAX_OFFENDERS);
		expect(scores.points(0, "host 0")).toBe(0);
		expect(scores.points(0, `host ${MAX_OFFENDERS}`)).toBe(20);
	});
});
