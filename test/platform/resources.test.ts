import { expect, it, onTestFinished, vi } from "vitest";
import { logicalCores, memoryBytes } from "../../src/platform/resources.ts";

const machine = (groups: string, files: Readonly<Record<string, string>>) => (path: string) =>
	path === "/proc/self/cgroup" ? groups : (files[path.replace("/sys/fs/cgroup/", "")] ?? "");

it.each([
	["a parent", "0::/slurm/job/step\n", { "slurm/job/memory.max": "5000\n", "slurm/job/step/memory.max": "max\n" }],
	["a slice that is throttled", "0::/a/b\n", { "a/memory.high": "5000\n", "a/b/memory.max": "9000\n" }],
	["a parent in version 1", "4:memory:/a/b\n0::/\n", { "memory/a/memory.limit_in_bytes": "5000\n" }],
	["a container", "4:memory:/docker/123\n", { "memory/memory.limit_in_bytes": "5000\n" }],
])("the memory is limited by the cgroup of %s", (_, groups, files) => {
	expect(memoryBytes(machine(groups, files))).toBe(5_000);
});

it("the cores are limited by the quota of a parent", () => {
	expect(logicalCores(machine("0::/a/b\n", { "a/cpu.max": "50000 100000\n", "a/b/cpu.max": "max 100000\n" }))).toBe(1);
});

it("cgroups without limits change nothing", () => {
	const files = { "a/memory.max": "max\n", "cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n" };
	const [unlimited, none] = [machine("1:cpu:/\n0::/a\n", files), machine("", {})];
	expect(memoryBytes(unlimited)).toEqual(memoryBytes(none));
	expect(logicalCores(unlimited)).toEqual(logicalCores(none));
});

it.each([
	{ SLURM_CPUS_ON_NODE: "1", SLURM_MEM_PER_NODE: "300" },
	{ SLURM_CPUS_ON_NODE: "8", SLURM_CPUS_PER_TASK: "1", SLURM_MEM_PER_CPU: "300" },
])("a job of Slurm gets what it was allotted, also without cgroups: %j", (variables) => {
	onTestFinished(() => {
		vi.unstubAllEnvs();
	});
	for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
	expect(logicalCores(machine("", {}))).toBe(1);
	expect(memoryBytes(machine("", {}))).toEqual(300 * 2 ** 20);
});
