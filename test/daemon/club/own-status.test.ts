// What a member says about itself, and how often.
import { afterEach, expect, it, vi } from "vitest";
import { OwnStatus, type OwnStatusDependencies } from "../../../src/daemon/club/own-status.ts";
import type { NodeConfig } from "../../../src/options/options.ts";
import type { MemberStatus } from "../../../src/search/member-status.ts";

const DAY_MS = 86_400_000;

afterEach(() => {
	vi.useRealTimers();
});

function start(workers = 1) {
	vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
	let now = 0;
	const published: MemberStatus[] = [];
	const node = {
		now: () => now,
		core: { isLeaving: false, status: () => ({ pauseEndsAt: null }) },
		database: { summaries: new Map() },
		recent: { latest: () => undefined },
		tests: { runningCount: workers },
		proofs: { isChecking: false },
		isPaused: () => false,
		feed: ({ status }: { status: MemberStatus }) => published.push(status),
	};
	new OwnStatus({ search: "shared", name: "Ann", workers } as NodeConfig, node as OwnStatusDependencies).start("ann");
	published.length = 0;

	/** Returns the loads that the member publishes within this time. */
	const loadsIn = (ms: number) => {
		vi.advanceTimersByTime(500);
		now += ms;
		vi.advanceTimersByTime(500);
		return published.splice(0).map(({ load }) => load);
	};
	return { ...node, loadsIn };
}

it.for([0, 1])("a member with %i workers repeats its status daily", (workers) => {
	const { loadsIn } = start(workers);
	expect([0.9, 0.2, 0.9, 0.2].map((days) => loadsIn(days * DAY_MS).length)).toEqual([0, 1, 0, 1]);
});

it("a member is idle only after a while without a test or a verification", () => {
	const { tests, proofs, loadsIn } = start();
	tests.runningCount = 0;
	expect([loadsIn(10_000), loadsIn(10_000)]).toEqual([[], ["idle"]]);
	proofs.isChecking = true;
	expect([loadsIn(0), loadsIn(20_000), loadsIn(DAY_MS / 20)]).toEqual([["busy"], ["checking"], ["checking"]]);
});

it("frequent gaps between tests do not fill the journal", () => {
	const { tests, loadsIn } = start();
	const loads = Array.from({ length: 80 }, (_, index) => {
		tests.runningCount = index % 2;
		return loadsIn(20_000);
	});
	expect(loads.flat()).toHaveLength(16);
});
