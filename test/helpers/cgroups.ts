// Linux's control groups, version 2.
import { existsSync, readdirSync, readFileSync, rmdirSync } from "node:fs";
import { join } from "node:path";

/** The folder of the group that a process is in, or undefined if no hierarchy is mounted for writing. */
export function cgroupOf(pid: number): string | undefined {
	const mount = /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync("/proc/mounts", "utf8"))?.[1];
	const path = /^0::(.*)/m.exec(readFileSync(`/proc/${pid}/cgroup`, "utf8"))?.[1];
	return mount === undefined || path === undefined ? undefined : join(mount, path);
}

/** Throws while a process is in it. */
export function removeCgroup(folder: string): true {
	if (!existsSync(folder)) return true;
	for (const entry of readdirSync(folder, { withFileTypes: true })) {
		if (entry.isDirectory()) removeCgroup(join(folder, entry.name));
	}
	rmdirSync(folder);
	return true;
}
