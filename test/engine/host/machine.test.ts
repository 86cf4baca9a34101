import { afterEach, expect, it, vi } from "vitest";
import { now } from "../../../src/engine/host/machine.ts";

afterEach(() => vi.restoreAllMocks());

/**
 * Fakes the uptime. The returned function advances it by some seconds, and returns the engine's
 * time in seconds.
 */
function fakeUptime(seconds: number): (passed: number) => number {
	const uptime = vi.spyOn(process, "uptime");
	return (passed) => {
		uptime.mockReturnValue((seconds += passed));
		return now() / 1_000;
	};
}

it("the engine's clock stands still while the machine sleeps, or the process is stopped", () => {
	const after = fakeUptime(1_000);
	// Many short gaps make now() forget any long ones that earlier tests left.
	for (let i = 0; i < 2_000; i++) after(0.06);
	const before = after(0.06);
	expect(after(8 * 3_600) - before).toBeCloseTo(0);

	for (let i = 0; i < 2_000; i++) after(0.06);
	expect(after(300) - before).toBeCloseTo(120);
	expect(after(0.06) - before).toBeCloseTo(120.06);
});

it("the engine's clock keeps running if busy programs let the process run only now and then", () => {
	const after = fakeUptime(1_000_000);
	for (let i = 0; i < 2_000; i++) after(0.06);
	after(20);
	const before = after(0.001);

	for (let i = 0; i < 30; i++) {
		after(20 + i / 10);
		for (let j = 0; j < 6; j++) after(0.001);
	}
	expect(after(0) - before).toBeGreaterThan(30 * 20);
});
