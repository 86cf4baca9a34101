// Imitates a very busy machine without using its processors. With GIMPS_STALLS=1, this global setup stalls each process
// of the run at random moments, vitest's workers included. So a test that waits for the wrong event, or that assumes who
// wins a race, fails far more often.
//
// A stall is a stay in a frozen control group. Unlike SIGSTOP and SIGCONT, that is invisible to shells, and cannot wake
// a process that its test has suspended.
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../src/common/attempt.ts";
import { cgroupOf, removeCgroup } from "./cgroups.ts";
import { descendants } from "./process-tree.ts";

const TICK_MS = 50;
const STALLS_PER_SECOND = 2;
/** The lengths have a Pareto distribution, with a mean of 150 ms: one stall in 33 lasts a second or more. */
const STALL_MS = { shortest: 30, longest: 1_500 };

/** Returns the function that ends the stalls. */
export function setup(): (() => void) | undefined {
	if (process.env["GIMPS_STALLS"] !== "1") return undefined;
	const home = attempt(() => cgroupOf(process.pid), undefined);
	const frozen = home && attempt(() => mkdtempSync(join(home, "gimps-stalls-")), undefined);
	if (!home || !frozen) throw new Error("GIMPS_STALLS cannot create a control group: run it as root on Linux");
	writeFileSync(join(frozen, "cgroup.freeze"), "1");
	const stalledUntil = new Map<number, number>();

	const thaw = (now: number): void => {
		// The group's own list includes any child that was started just as its parent froze.
		for (const pid of readFileSync(join(frozen, "cgroup.procs"), "utf8").split("\n").filter(Boolean).map(Number)) {
			if (now < (stalledUntil.get(pid) ?? 0)) continue;
			stalledUntil.delete(pid);
			move(pid, home);
		}
	};
	const timer = setInterval(() => {
		thaw(performance.now());
		for (const pid of descendants(process.pid)) {
			// The processes of a container must stay in their own groups.
			if (Math.random() > (STALLS_PER_SECOND * TICK_MS) / 1_000 || attempt(() => cgroupOf(pid), "") !== home) continue;
			stalledUntil.set(pid, performance.now() + Math.min(STALL_MS.longest, STALL_MS.shortest / Math.random()));
			move(pid, frozen);
		}
	}, TICK_MS);

	const end = (): void => {
		process.off("exit", end).off("SIGINT", ignore).off("SIGTERM", ignore);
		clearInterval(timer);
		// A process that is exiting cannot be moved, and keeps the group busy for a moment.
		do thaw(Infinity);
		while (!attempt(() => removeCgroup(frozen), false));
	};
	// Ctrl-C arrives twice, since npm forwards it. Vitest exits on the first; the second must not kill it before end().
	process.once("exit", end).on("SIGINT", ignore).on("SIGTERM", ignore);
	return end;
}

function ignore(): void {}

/** Does nothing if the process has ended. */
function move(pid: number, cgroup: string): void {
	attempt(() => writeFileSync(join(cgroup, "cgroup.procs"), String(pid)), undefined);
}
