// Lists the node-ID folders in a data directory, and checks whether a process, on this host or another, is using such a
// folder.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { processExists } from "../platform/process-exists.ts";
import { isLocked, lockHolder } from "./data-folder.ts";
import { remoteHolder } from "./folder-lease.ts";

export function nodeFoldersIn(dataDir: string): string[] {
	return attempt(() => readdirSync(dataDir), [])
		.filter((name) => /^node-\d+$/.test(name))
		.map((name) => join(dataDir, name));
}

/**
 * Whether a process is using the folder. Also true if a process on another host has crashed, since only waiting for its
 * heartbeat would reveal that.
 */
export function isInUse(folder: string): boolean {
	if (remoteHolder(folder) !== undefined) return true;
	return isLocked(folder) ?? processExists(lockHolder(folder));
}
