// When a member publishes a status that has not changed.
import { afterEach, expect, it, vi } from "vitest";
import { OwnStatus, type OwnStatusDependencies } from "../../../src/daemon/club/own-status.ts";
import type { NodeConfig } from "../../../src/options/options.ts";
import { unixSeconds } from "../../../src/peer/system-clock.ts";

const DAY_MS = 86_400_000;

afterEach(() => void vi.useRealTimers());

it.for([
	[0, [7.5, 15]],
	[1, []],
] as const)("a member with %i workers repeats its status on the days %j", ([workers, expected]) => {
	vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
	let day = 0;
	const published: number[] = [];
	const summaries = new Map<string, object>();
	const dependencies = {
		now: () => day * DAY_MS,
		core: { isLeaving: false },
		database: { summaries },
		recent: { latest: () => undefined },
		isPaused: () => false,
		feed: () => published.push(day),
	} as unknown as OwnStatusDependencies;
	const status = new OwnStatus({ search: "shared", name: "Ann", workers } as NodeConfig, dependencies);
	summaries.set("ann", { status: status.current, time: unixSeconds(0) });
	status.start("ann");
	for (day of [6, 7.5, 8, 14, 15]) vi.advanceTimersByTime(1_000);
	status.stop();
	expect(published).toEqual(expected);
});
