// Recognizes this machine after its host name has changed, as it does on a laptop that moves between networks. Only
// Linux gives evidence for that. /etc/machine-id is not used, because cloned machines in a lab often share it.
import { readFileSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";
import { attempt } from "../common/attempt.ts";
import { isOnLocalDisk } from "./local-disk.ts";

/** Linux gives this fixed number to the UTS namespace of processes outside containers. */
const INITIAL_UTS_NAMESPACE = "uts:[4026531838]";

/** A machine, as a process that uses a folder sees it. */
export interface Machine {
	readonly host: string;
	/** Identifies the running kernel. Empty except on Linux. */
	readonly boot: string;
	/** The UTS namespace, which holds the host name. Empty except on Linux. */
	readonly uts: string;
	/** Whether the folder is on one of the machine's own disks. */
	readonly isLocalDisk: boolean;
}

export function thisMachine(folder: string): Machine {
	return {
		host: hostname(),
		boot: attempt(() => readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim(), ""),
		uts: attempt(() => readlinkSync("/proc/self/ns/uts"), ""),
		isLocalDisk: isOnLocalDisk(folder),
	};
}

/**
 * Whether two records certainly describe one machine, whatever their host names. A container counts as a machine of its
 * own. Linux reuses the number of its namespace, so that is evidence only while the recorded process `isRunning`.
 */
export function isSameMachine(recorded: Machine, here: Machine, isRunning = false): boolean {
	if (here.boot === "" || here.uts === "" || recorded.uts !== here.uts) return false;
	if (here.uts !== INITIAL_UTS_NAMESPACE) return isRunning && recorded.boot === here.boot;
	return recorded.boot === here.boot || (recorded.isLocalDisk && here.isLocalDisk);
}
