// The overall progress of a test, with a fake clock: the completed share never decreases, and the
// remaining time does not jump between stages.
import { afterEach, expect, it, vi } from "vitest";
import type { OverallProgress, Stage } from "../../../src/engine/engine.ts";
import { ProgressEstimate } from "../../../src/engine/task/progress-estimate.ts";
import { setClock } from "../host/clock.ts";

const FACTORING_STAGES = [
	["TF", 100],
	["P-1", 50],
	["P-1 stage 2", 50],
] as const;

afterEach(() => vi.restoreAllMocks());

/**
 * Runs through the stages, each for the given seconds, with an update each second. Returns the
 * reports and the total time.
 */
function simulate(
	stages: readonly (readonly [Stage, number])[],
	expected: typeof stages = [...FACTORING_STAGES, ["LL", 800]],
) {
	let now = 0;
	setClock(() => now);

	const reports: (OverallProgress & { readonly now: number })[] = [];
	const overall = new ProgressEstimate(5_000_011, expected, (one) => reports.push({ ...one, now: now / 1_000 }));
	for (const [stage, seconds] of stages) {
		for (let second = 0; second < seconds; second++) {
			overall.update(stage, second / seconds);
			now += 1_000;
		}
	}

	return { reports, seconds: now / 1_000 };
}

it("names each stage, goes from 0 to 1 without decreasing, and reports the true time if the expected one was right", () => {
	const { reports, seconds } = simulate([
		["TF", 100],
		["P-1", 50],
		["P-1 stage 2", 50],
		["LL", 800],
	]);
	expect([...new Set(reports.map(({ stage }) => stage))]).toEqual(["TF", "P-1", "P-1 stage 2", "LL"]);
	for (const [index, { done, secondsToGo, now }] of reports.entries()) {
		expect(done).toBeCloseTo(index / 1_000, 9);
		expect(secondsToGo).toBeCloseTo(seconds - now, 3);
	}
});

it("follows the measured speed smoothly if each stage takes a different time than expected", () => {
	const { reports, seconds } = simulate([
		["TF", 250],
		["P-1", 20],
		["P-1 stage 2", 90],
		["LL", 1_200],
	]);
	for (const [index, { done, secondsToGo, now }] of reports.entries()) {
		const before = reports[index - 1];
		if (before === undefined) continue;
		expect(done).toBeGreaterThanOrEqual(before.done);
		// From one report to the next, the remaining time changes by only a small share of the total.
		expect(Math.abs(secondsToGo - before.secondsToGo)).toBeLessThan(0.05 * seconds);
		// Once a quarter of the test itself is done its speed is known.
		if (now > 660) expect(Math.abs(secondsToGo - (seconds - now))).toBeLessThan(0.1 * (seconds - now) + 2);
	}
});

it("begins where an earlier process stopped, and counts a prime's second run as work to be done", () => {
	const { reports } = simulate(
		[
			["LL", 10],
			["confirmation", 10],
		],
		[["LL", 10]],
	);
	expect(reports[10]).toMatchObject({ stage: "confirmation", done: 0.5 });
	expect(reports.at(-1)?.done).toBeCloseTo(0.95);

	const late: OverallProgress[] = [];
	const overall = new ProgressEstimate(5_000_011, [...FACTORING_STAGES, ["PRP", 800]], (one) => late.push(one));
	overall.update("PRP", 0.8);
	expect(late).toMatchObject([{ exponent: 5_000_011, stage: "PRP", done: 0.84 }]);
	expect(late[0]?.secondsToGo).toBeCloseTo(160);
});

it("reports the same share after a restart, and a remaining time based on the speed so far", () => {
	const reports: OverallProgress[] = [];
	const overall = new ProgressEstimate(5_000_011, [...FACTORING_STAGES, ["LL", 800]], (one) => reports.push(one));
	// Four times as slow as expected, and a quarter is left.
	overall.resume("LL", 0.75, 2_400);
	overall.update("LL", 0.75);
	expect(reports).toMatchObject([{ done: 0.8 }]);
	expect(reports[0]?.secondsToGo).toBeCloseTo(800);
});

it("corrects a wrong estimate for a test of a month within ten minutes", () => {
	const month = 30 * 86_400;
	let now = 0;
	setClock(() => now);

	const reports: OverallProgress[] = [];
	const overall = new ProgressEstimate(160_000_103, [["PRP", 10 * month]], (one) => reports.push(one));
	for (; now <= 600_000; now += 1_000) overall.update("PRP", now / 1_000 / month);
	expect(reports.at(-1)?.secondsToGo).toBeCloseTo(month - 600, 0);
});

it("names a step between stages, while the overall share stands still", () => {
	const reports: OverallProgress[] = [];
	const overall = new ProgressEstimate(5_000_011, [...FACTORING_STAGES, ["PRP", 800]], (one) => reports.push(one));
	overall.update("P-1 stage 2", 1);
	overall.updateStep({ exponent: 5_000_011, kind: "gcd", done: 0.25, secondsToGo: 30 });
	expect(reports[1]).toMatchObject({ stage: "P-1 stage 2", step: "gcd", stageDone: 0.25, done: 0.2, secondsToGo: 830 });
});
