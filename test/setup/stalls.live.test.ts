// The stalls with which GIMPS_STALLS=1 imitates a busy machine.
import { existsSync, readFileSync } from "node:fs";
import { expect, onTestFinished, vi } from "vitest";
import { cgroupOf } from "../helpers/cgroups.ts";
import { setup } from "../helpers/stalls.ts";
import { test } from "../helpers/test-with-bed.ts";
import { until } from "../helpers/until.ts";

test("freeze processes for a while, and leave none frozen at the end", async ({ bed, skip }) => {
	skip(process.getuid?.() !== 0 || cgroupOf(process.pid) === undefined, "needs root and cgroup2");
	skip(process.env["GIMPS_STALLS"] === "1", "GIMPS_STALLS is already set");
	expect(setup()).toBeUndefined();

	const cats = Array.from({ length: 10 }, () => bed.run([], { program: ["cat"], hasStdin: true }));
	const home = cgroupOf(process.pid);
	const stalled = () => cats.find(({ pid }) => cgroupOf(pid) !== home);
	vi.stubEnv("GIMPS_STALLS", "1");
	onTestFinished(() => {
		vi.unstubAllEnvs();
	});

	const end = setup()!;
	let group = "";
	try {
		const first = await until("a process is stalled", stalled);
		first.child.stdin!.write("awake");
		await until("it runs again", () => first.stdout === "awake");
		group = await until("another stall", () => cats.map(({ pid }) => cgroupOf(pid)).find((each) => each !== home));
		expect(readFileSync(`${group}/cgroup.freeze`, "utf8")).toBe("1\n");
	} finally {
		end();
	}

	expect(stalled()).toBeUndefined();
	expect(existsSync(group)).toBe(false);
});
