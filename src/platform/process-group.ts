// Ends a child process together with the processes that it has started.
import { type ChildProcess, spawnSync } from "node:child_process";
import { attempt } from "../common/attempt.ts";

/**
 * Signals the process group of a detached child, even if its leader has exited. On Windows it kills the process tree
 * instead. Returns false if no process is left.
 */
export function signalGroup({ pid, exitCode, signalCode }: ChildProcess, signal: NodeJS.Signals): boolean {
	if (pid === undefined) return false;
	if (process.platform !== "win32") return attempt(() => process.kill(-pid, signal), false);
	return (
		exitCode === null && signalCode === null && spawnSync("taskkill", ["/pid", String(pid), "/T", "/F"]).status === 0
	);
}
