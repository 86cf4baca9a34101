// Lets a compute process give way to the user's programs. Linux desktops first divide the processor equally among
// sessions, such as terminals ("autogroups", see sched(7)), so the nice value of a process counts only within its
// session. A compute process therefore gets a session of its own, and sets the nice value of that too. The session of
// the user's shell is never changed.
import { readFileSync, writeFileSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { attempt } from "../common/attempt.ts";
import { isSystemError } from "./file-error.ts";
import { processStat } from "./process-stat.ts";

export const NORMAL_PRIORITY = 0;
export const LOWEST_PRIORITY: number = constants.priority.PRIORITY_LOW;

/**
 * The delay before retrying a change of session (autogroup) priority. Linux allows unprivileged users only one change
 * per this interval, across the whole machine.
 */
const AUTOGROUP_RETRY_MS = 100;
const PARENT_POLL_INTERVAL_MS = 250;

/** Timers for retrying a change of session priority, by process id. */
const retries = new Map<number, NodeJS.Timeout>();

/** Whether a child process that will set this priority must be started with `detached`. */
export function needsOwnSession(nice: number): boolean {
	return nice > 0 && attempt(() => readFileSync("/proc/sys/kernel/sched_autogroup_enabled", "utf8"), "") === "1\n";
}

/**
 * Sets the priority of this process or a child, from 0 (normal) to 19 (lowest). A refusal is ignored: usually only root
 * may raise a process's priority, although any user may raise a session's priority back to normal.
 */
export function trySetPriority(nice: number, pid: number = process.pid): void {
	attempt(() => setPriority(pid, nice), undefined);
	setSessionPriority(nice, pid);
}

/**
 * Pauses this process whenever its parent is suspended. This is needed only if it runs in a separate Unix session,
 * which the terminal's Ctrl-Z does not reach.
 */
export function suspendWithParent(): void {
	if (!hasOwnSession(process.pid)) return;
	const neverNotified = new Int32Array(new SharedArrayBuffer(4));
	setInterval(() => {
		while (processStat(process.ppid)?.isStopped === true) {
			Atomics.wait(neverNotified, 0, 0, PARENT_POLL_INTERVAL_MS);
		}
	}, PARENT_POLL_INTERVAL_MS).unref();
}

function hasOwnSession(pid: number): boolean {
	return processStat(pid)?.session === pid;
}

function setSessionPriority(nice: number, pid: number): void {
	clearTimeout(retries.get(pid));
	retries.delete(pid);
	const file = `/proc/${pid}/autogroup`;
	try {
		if (!readFileSync(file, "utf8").endsWith(` ${nice}\n`) && hasOwnSession(pid)) writeFileSync(file, String(nice));
	} catch (error) {
		if (!isSystemError(error) || error.code !== "EAGAIN") return;
		retries.set(pid, setTimeout(setSessionPriority, AUTOGROUP_RETRY_MS, nice, pid).unref());
	}
}
