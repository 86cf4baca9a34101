// Lets a compute process give way to the user's programs. Linux desktops first divide the processor
// equally among sessions, such as terminals ("autogroups", see sched(7)), so the nice value of a
// process counts only within its session. A compute process therefore gets a session of its own, and
// sets the nice value of that too. The session of the user's shell is never changed.
import { readFileSync, writeFileSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { attempt } from "../common/attempt.ts";
import { isSystemError } from "./file-error.ts";
import { processStat } from "./process-stat.ts";

export const LOWEST_PRIORITY: number = constants.priority.PRIORITY_LOW;

/** Ordinary users may change only one autogroup of the whole machine in this time. */
const AUTOGROUP_RETRY_MS = 100;
const PARENT_POLL_INTERVAL_MS = 250;

/** The nice value that was last requested for this process. */
let wantedNice = 0;

/** Whether a child process that will set this priority must be started with `detached`. */
export function needsOwnSession(nice: number): boolean {
	return nice > 0 && attempt(() => readFileSync("/proc/sys/kernel/sched_autogroup_enabled", "utf8"), "") === "1\n";
}

/**
 * Sets the priority, from 0 (normal) to 19 (lowest). A refusal is ignored: usually only root may
 * raise the priority of a process, although everybody may raise that of a session to normal.
 */
export function trySetPriority(nice: number): void {
	attempt(() => setPriority(nice), undefined);
	if (nice === wantedNice) return;
	wantedNice = nice;
	if (hasOwnSession()) setSessionPriority();
}

/**
 * Ctrl-Z reaches only the session of the terminal. After this call, a process in its own session
 * also stands still whenever its parent does.
 */
export function suspendWithParent(): void {
	if (!hasOwnSession()) return;
	const neverNotified = new Int32Array(new SharedArrayBuffer(4));
	setInterval(() => {
		while (processStat(process.ppid)?.isStopped === true) {
			Atomics.wait(neverNotified, 0, 0, PARENT_POLL_INTERVAL_MS);
		}
	}, PARENT_POLL_INTERVAL_MS).unref();
}

function hasOwnSession(): boolean {
	return processStat("self")?.session === process.pid;
}

function setSessionPriority(): void {
	try {
		writeFileSync("/proc/self/autogroup", String(wantedNice));
	} catch (error) {
		if (isSystemError(error) && error.code === "EAGAIN") setTimeout(setSessionPriority, AUTOGROUP_RETRY_MS).unref();
	}
}
