import { expect, it } from "vitest";
import { RemainingTime } from "../../src/common/remaining-time.ts";

it("counts down if the estimates agree, ignores a single wrong one, and follows a lasting change within minutes", () => {
	const remaining = new RemainingTime();
	expect(remaining.update(0, 600)).toBe(600);
	expect(remaining.update(60, 540)).toBeCloseTo(540);
	expect(remaining.update(64, 9_900)).toBeLessThan(1_200);

	for (let now = 65; now < 365; now++) remaining.update(now, 9_900 - now);
	expect(remaining.update(365, 9_535)).toBeGreaterThan(9_000);
	expect(remaining.update(100_000, 0)).toBeCloseTo(0);
});

it.each([1, 30])("never reaches 0 while there is work left, even if the work slows down; read every %i s", (every) => {
	const remaining = new RemainingTime();
	remaining.update(0, 18);
	// From now on the work takes four times as long.
	for (let now = every; now < 60; now += every) expect(remaining.update(now, 72 - now)).toBeGreaterThan((72 - now) / 4);
});
