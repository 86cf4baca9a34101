// The intervals that depend on time, so that a graphics card is neither kept waiting nor left unchecked.
import { afterEach, expect, it, vi } from "vitest";
import { now } from "../../../src/engine/host/machine.ts";
import { inSteps, STEP_MS } from "../../../src/engine/host/steps.ts";
import { SaveTimer } from "../../../src/engine/saves/save-timer.ts";
import { LucasLehmer } from "../../../src/engine/sequence/lucas-lehmer.ts";
import { ProbablePrime } from "../../../src/engine/sequence/prp.ts";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { setClock } from "../host/clock.ts";

let clockMs = 0;
function startClock(): void {
	clockMs = 1_000 * process.uptime();
	setClock(() => clockMs);
	now();
}
afterEach(() => void vi.restoreAllMocks());

it.each([
	["a core", 30, 2],
	["a card", 0.125, 480],
])("a step on %s fills its time", (_, msPerSquaring, squarings) => {
	startClock();
	const range = { exponent: 136_279_841, from: 5, to: 3_000 };
	const steps = [...inSteps(range, (_done, count) => (clockMs += count * msPerSquaring))];

	expect(squarings * msPerSquaring).toBe(STEP_MS);
	expect(Math.max(...steps.map(({ count }) => count))).toBeOneOf([squarings - 1, squarings]);
	expect(steps.at(-1).done).toBe(3_000);
});

it.for([
	["a core", 1, [1, 2, 3, 4]],
	["a card", 0.125, [1, 3.4, 4]],
] as const)("%s runs the Gerbicz check after these millions", { tags: "long" }, async ([, ms, expected]) => {
	startClock();
	const sequence = new ProbablePrime({ squarer: new BigIntSquarer(31), iterations: 4_000_000 });
	const checks: number[] = [];
	while (!sequence.finished) {
		clockMs += ms * sequence.advance(1_000);
		now();
		if (sequence.checkDue && (await sequence.check(async () => {}))) {
			checks.push(Math.round(sequence.iteration / 1e5) / 10);
		}
	}
	expect(checks).toEqual(expected);
});

it.each([
	["the processor", undefined, false],
	["a card", { unchecked: 127, checked: 127 }, true],
])("a Lucas-Lehmer test that takes no time on %s ends with the Jacobi check, or not", (_, cardLimits, isChecked) => {
	startClock();
	const sequence = new LucasLehmer({ squarer: Object.assign(new BigIntSquarer(127), { cardLimits }), iterations: 125 });
	sequence.advance(125);
	expect(sequence.checkDue).toBe(isChecked);
});

it("a card saves in time, although its proof has used up the budget for writes", () => {
	startClock();
	const limits = { saveIntervalMs: 25_000, saveBytesPerDay: 1.5e8 };
	const timers = [undefined, 1_500_000].map((max) => new SaveTimer(136_279_841, { ...limits, maxSaveIntervalMs: max }));
	for (const timer of timers) timer.recordSave(now());

	// A longer jump of the clock would count as a suspension.
	for (let seconds = 0; seconds <= 1_500; seconds++, now()) clockMs += 1_000;
	expect(timers.map(({ isDue }) => isDue)).toEqual([false, true]);
});
