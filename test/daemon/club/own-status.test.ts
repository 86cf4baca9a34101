// What a member says about itself, and how often.
import { afterEach, expect, it, vi } from "vitest";
import { OwnStatus, type OwnStatusDependencies } from "../../../src/daemon/club/own-status.ts";
import { LinkTimes } from "../../../src/daemon/peers/link-times.ts";
import { unixSeconds } from "../../../src/peer/system-clock.ts";
import type { NodeConfig } from "../../../src/options/options.ts";
import type { MemberStatus } from "../../../src/search/member-status.ts";

const DAY_MS = 86_400_000;

afterEach(() => {
	vi.useRealTimers();
});

function start(workers = 1, { networkKey = "key", ...overrides } = {}) {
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
		...overrides,
	};
	const linkTimes = new LinkTimes(null);
	const config = { search: "shared", name: "Ann", workers, "network-key": networkKey } as NodeConfig;
	new OwnStatus(config, node as OwnStatusDependencies, linkTimes).start("ann");
	published.length = 0;

	/** Returns the loads that the member publishes within this time. */
	const loadsIn = (ms: number) => {
		vi.advanceTimersByTime(500);
		now += ms;
		vi.advanceTimersByTime(500);
		return published.splice(0).map(({ load }) => load);
	};
	return { ...node, loadsIn, linkTo: (...keys: string[]) => linkTimes.update(unixSeconds(now), keys) };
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

it.for([
	["a relay that keeps another link", 0, [["bob"]], 1],
	["a relay whose link returns", 0, [["bob"], ["bob", "cleo"]], 0],
	["a relay without any link", 0, [[]], 0],
	["a worker, which has a lease", 1, [["bob"]], 0],
] as const)("after losing a link, %s repeats its status as needed", ([, workers, changes, repeats]) => {
	const { linkTo, loadsIn } = start(workers);
	linkTo("bob", "cleo");
	for (const keys of changes) linkTo(...keys);

	expect([20, 20, 600].map((seconds) => loadsIn(1_000 * seconds).length)).toEqual([0, repeats, 0]);
});

it.for([
	["a paused worker", 1, { isPaused: () => true }, 1],
	["a finished worker", 1, { recent: { latest: () => ({}) } }, 1],
	["a leaving relay", 0, { core: { isLeaving: true } }, 0],
	["a relay outside a club", 0, { networkKey: null }, 0],
] as const)("after losing one of two links, %s repeats its status as needed", ([, workers, state, repeats]) => {
	const { linkTo, loadsIn } = start(workers, state);
	linkTo("bob", "cleo");
	linkTo("bob");

	expect(loadsIn(40_000)).toHaveLength(repeats);
});

it("frequently lost links do not fill the journal", () => {
	const { linkTo, loadsIn } = start(0);
	const loads = Array.from({ length: 40 }, (_, index) => {
		linkTo("bob", `visitor ${index}`);
		return loadsIn(40_000);
	});
	expect(loads.flat()).toHaveLength(8);
});
