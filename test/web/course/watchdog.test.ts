// The watchdog that decides when a worker is stuck.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Watchdog } from "../../../src/web/course/exercise/watchdog.ts";

beforeEach(() => {
	vi.useFakeTimers();
});
afterEach(() => {
	vi.useRealTimers();
});

test("a silent worker is noticed, but not one that was suspended together with its page", () => {
	const onTimeout = vi.fn();
	const watchdog = new Watchdog(onTimeout);
	watchdog.restart(6_000);

	// A phone was locked for a minute: the clock advanced, but the timers were suspended.
	vi.setSystemTime(Date.now() + 60_000);
	vi.advanceTimersByTime(6_000);
	expect(onTimeout).not.toHaveBeenCalled();

	vi.advanceTimersByTime(6_000);
	expect(onTimeout).toHaveBeenCalledOnce();
});
