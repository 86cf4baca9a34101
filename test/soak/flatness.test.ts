// The soak test must ignore noise, and must detect a slow leak behind large regular changes.
import { expect, it } from "vitest";
import { excessOf, trendOf } from "./flatness.ts";

const MAX_GROWTH = 0.05;

function points(value: (at: number) => number): { readonly at: number; readonly value: number }[] {
	return Array.from({ length: 60 }, (_, index) => ({ at: 5 * index, value: value(5 * index) }));
}

it.each([
	["is constant", () => 40, false],
	["goes up and down", (at: number) => 40 + 10 * Math.sin(at / 7), false],
	["is constant except for a few spikes", (at: number) => (at % 50 === 0 ? 400 : 40), false],
	["shrinks", (at: number) => 100 - at / 10, false],
	["grows by a tenth", (at: number) => 100 + at / 29.5, true],
	["grows by a tenth behind a sawtooth of the same height", (at: number) => 100 + at / 29.5 + (at % 35) / 3.5, true],
] as const)("a value that %s", (_, value, isGrowing) => {
	expect(excessOf(trendOf(points(value)), 0) > MAX_GROWTH).toBe(isGrowing);
});

it("a value may grow by the allowed amount", () => {
	const trend = trendOf(points((at) => 1_000 + at));
	expect(excessOf(trend, 0)).toBeGreaterThan(MAX_GROWTH);
	expect(excessOf(trend, 290)).toBeLessThan(MAX_GROWTH);
});
