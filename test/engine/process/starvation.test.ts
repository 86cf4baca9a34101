// When a compute process counts as starved, given the times of its main thread.
import { expect, it, onTestFinished, vi } from "vitest";
import { cpuLimit } from "../../../src/platform/resources.ts";
import { CpuWindow, watchStarvation } from "../../../src/engine/process/starvation.ts";

type Sample = readonly [elapsedMs: number, activeMs: number, cpuMs: number];

const repeat = (count: number, sample: Sample): Sample[] => Array.from({ length: count }, () => sample);
const WORKING: Sample = [1_000, 1_000, 1_000];
const STARVED: Sample = [1_000, 1_000, 10];
const WAITING: Sample = [1_000, 20, 1];
const SUSPENDED: Sample = [3_600_000, 3_600_000, 0];

/** The verdict after each sample. */
function verdicts(samples: readonly Sample[], wantedShare = 1): boolean[] {
	let times = { elapsedMs: 0, activeMs: 0, cpuMs: 0 };
	const window = new CpuWindow(60_000, wantedShare, times);
	return samples.map(([elapsed, active, cpu]) => {
		times = { elapsedMs: times.elapsedMs + elapsed, activeMs: times.activeMs + active, cpuMs: times.cpuMs + cpu };
		window.add(times);
		return window.isStarved;
	});
}

it("begins after a minute, and ends soon after the CPU is free again", () => {
	const all = verdicts([...repeat(600, STARVED), ...repeat(20, WORKING)]);
	expect([all.indexOf(true), all.lastIndexOf(true)]).toEqual([59, 604]);
});

it("is noticed even if the process rarely gets to take a sample", () => {
	expect(verdicts(repeat(6, [15_000, 15_000, 5])).at(-1)).toBe(true);
});

it.for<[string, Sample[], number]>([
	["an eighth of a core", repeat(120, [1_000, 1_000, 125]), 1],
	["--throttle 1", repeat(120, STARVED), 0.01],
	["a wait for disk space", repeat(120, WAITING), 1],
	["a suspension", [WORKING, SUSPENDED, ...repeat(60, WORKING), SUSPENDED], 1],
	["a suspension during a wait", [...repeat(60, WAITING), SUSPENDED], 1],
	["steps that take minutes", repeat(9, [200_000, 200_000, 200_000]), 1],
])("%s is not starvation", ([, samples, wantedShare]) => {
	expect(verdicts(samples, wantedShare)).not.toContain(true);
});

it.for([
	[1, [true]],
	[12, []],
] as const)(
	"a twelfth of a core, with %i searching nodes per core, is reported as starved: %j",
	([perCore, reports]) => {
		vi.useFakeTimers({ toFake: ["setInterval", "Date"], now: 0 });
		onTestFinished(() => {
			vi.useRealTimers().restoreAllMocks();
		});
		vi.spyOn(performance, "now").mockImplementation(() => Date.now());
		vi.spyOn(process, "threadCpuUsage").mockImplementation(() => ({ user: (1_000 * Date.now()) / 12, system: 0 }));

		const changes: boolean[] = [];
		const settings = { throttle: 100, workers: 1, threads: 1, engines: perCore * cpuLimit() };
		watchStarvation(settings as never, (isStarved) => changes.push(isStarved));
		vi.advanceTimersByTime(120_000);
		expect(changes).toEqual(reports);
	},
);
