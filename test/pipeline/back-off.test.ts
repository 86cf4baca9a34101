import { expect, it } from "vitest";
import { BackOff } from "../../src/pipeline/back-off.ts";

it("a failing device is tried after seconds, twice a minute for most of an hour, and then more rarely", () => {
	const backOff = new BackOff();
	const pauses = new Map<number, number>();
	for (let now = 0; now < 10 * 86_400_000; now += pauses.get(now)!) {
		pauses.set(now, backOff.onDeviceFailure(now, "").ms);
	}

	const inFirstHour = [...pauses].filter(([at]) => at < 3_600_000).map(([, ms]) => ms);
	expect(inFirstHour.slice(0, 5)).toEqual([2_000, 4_000, 8_000, 16_000, 30_000]);
	expect(Math.max(...inFirstHour)).toBeLessThan(60_000);
	expect([...pauses.values()].at(-1)).toBe(3_600_000);

	backOff.onRunEnded(3_600_000);
	expect(backOff.onDeviceFailure(11 * 86_400_000, "").ms).toBe(2_000);
});

it("a device that passes each trial and then fails again pauses ever longer", () => {
	const backOff = new BackOff();
	const pauses = Array.from({ length: 12 }, () => backOff.onDeviceFailure(0, "", true).ms / 1_000);
	expect(pauses).toEqual([2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024, 2_048, 3_600]);
});

it("one failing test waits alone, and a second one pauses the device", () => {
	const backOff = new BackOff();
	for (const ms of [2_000, 4_000, 8_000, 16_000]) {
		expect(backOff.onTestFailure(0, 11, "", true)).toEqual({ test: expect.objectContaining({ ms }) });
	}

	expect(backOff.mustWait(15_999, 11)).toBe(true);
	expect(backOff.mustWait(16_000, 11)).toBe(false);
	expect(backOff.mustWait(0, 13)).toBe(false);
	expect(backOff.onTestFailure(0, 13, "", true).device).toMatchObject({ failures: 5 });

	backOff.onResume();
	expect(backOff.mustWait(0, 11)).toBe(false);

	backOff.onResult(17);
	expect(backOff.onTestFailure(0, 13, "", true).device).toBeUndefined();
});
