// Counts the physical cores that this process may use. A second thread on the same core (SMT, or Hyper-Threading) does
// not make squarings faster, because one already keeps its vector units busy.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { attempt } from "../common/attempt.ts";
import { logicalCores } from "./resources.ts";

const COMMAND_TIMEOUT_MS = 20_000;

/**
 * The number of physical cores, or of logical ones if the system does not report it. Respects a container's CPU limit.
 */
export function physicalCores(): number {
	const count = attempt(countCores, 0);
	return count >= 1 ? Math.min(count, logicalCores()) : logicalCores();
}

function countCores(): number {
	const ask = (command: string, ...args: string[]): number =>
		Number(
			execFileSync(command, args, { encoding: "utf8", stdio: "pipe", timeout: COMMAND_TIMEOUT_MS, windowsHide: true }),
		);
	if (process.platform === "darwin") return ask("/usr/sbin/sysctl", "-n", "hw.physicalcpu");
	if (process.platform !== "win32") return countLinuxCores((path) => readFileSync(path, "utf8"));
	return ask(
		"powershell",
		"-NoProfile",
		"-Command",
		"(Get-CimInstance Win32_Processor | Measure-Object NumberOfCores -Sum).Sum",
	);
}

/** Counts the usable physical cores on Linux, where the logical cores of one physical core share a list of siblings. */
export function countLinuxCores(read: (path: string) => string): number {
	// The logical cores that this process may run on, as a list such as "0-3,8-11".
	const [, allowed = ""] = /^Cpus_allowed_list:\s*(\S+)/m.exec(read("/proc/self/status")) ?? [];
	const logical = allowed.split(",").flatMap((range) => {
		const [first = 0, last = first] = range.split("-").map(Number);
		return Array.from({ length: last - first + 1 }, (_, i) => first + i);
	});
	// Skip cores that are offline, which have no topology file.
	const siblingsOf = (core: number) =>
		attempt(() => [read(`/sys/devices/system/cpu/cpu${core}/topology/thread_siblings_list`)], []);
	return new Set(logical.flatMap(siblingsOf)).size;
}
