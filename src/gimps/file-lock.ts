// Lock files, as GIMPS's programs use them for files that several of them change: only the process that has created
// FILE.lck may change FILE.
import { existsSync, linkSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import { readFileSync, rmSync, writeFileSync } from "../platform/retrying-files.ts";

/** How long to wait for a lock before logging the wait. Most locks are held for milliseconds. */
const REPORT_AFTER_MS = 2_000;
/**
 * The age at which a lock was probably left by a killed program. AutoPrimeNet may legitimately hold one for minutes
 * while it talks to GIMPS's server.
 */
const ADVISE_AFTER_MS = 600_000;
/** The pause between attempts grows, because a lock that a crash has left behind can stay for days. */
const POLL = { firstMs: 50, factor: 1.1, maxMs: 1_000 };
/**
 * The name written into our lock files. Only one gimps-node works in a folder at a time, so an existing lock with this
 * name was left by a killed process.
 */
const OWNER = "gimps-node";
/** Errors of file systems without hard links. Windows reports EISDIR on a memory stick. */
const NO_HARD_LINKS: ReadonlySet<string> = new Set(["EPERM", "ENOTSUP", "ENOSYS", "EISDIR"]);

export interface FileLockOptions {
	readonly signal?: AbortSignal | undefined;
	readonly log: (line: string) => void;
}

/**
 * Runs the action while holding the lock of a file. If aborted while waiting for it, rejects with the signal's reason.
 */
export async function withFileLock<T>(
	path: string,
	{ signal, log }: FileLockOptions,
	action: () => T | Promise<T>,
): Promise<T> {
	const lock = `${path}.lck`;
	const started = performance.now();
	const notices = [
		{ afterMs: REPORT_AFTER_MS, text: `waiting for another program to delete ${lock}` },
		{ afterMs: ADVISE_AFTER_MS, text: `${lock} is still there: delete it if no program is using ${path}` },
	];
	for (let pauseMs = POLL.firstMs; !tryLock(lock); pauseMs = Math.min(POLL.factor * pauseMs, POLL.maxMs)) {
		if (notices[0] !== undefined && performance.now() - started > notices[0].afterMs) log(notices.shift()!.text);
		await sleep(pauseMs, undefined, { signal }).catch(() => signal?.throwIfAborted());
	}

	try {
		return await action();
	} finally {
		rmSync(lock, { force: true });
	}
}

/**
 * Deletes the lock files that a killed AutoPrimeNet left behind. Each lock file names the gimps-node command that
 * launched AutoPrimeNet, and only those that name `command` are deleted. That command must not be running AutoPrimeNet
 * in this folder now. `includesUnmarked` also deletes the empty lock files of a standalone AutoPrimeNet.
 */
export function removeAutoPrimeNetLocks(
	folder: string,
	command: "work" | "export",
	log: FileLockOptions["log"],
	{ includesUnmarked = false } = {},
): void {
	const removeIfStale = (lock: string): void => {
		const owner = readFileSync(lock).toString("latin1");
		if (owner !== `AutoPrimeNet for ${command}` && !(includesUnmarked && owner === "")) return;
		rmSync(lock);
		log(`deleted ${lock}, left behind by an earlier run`);
	};
	for (const lock of locksIn(folder)) attempt(() => removeIfStale(lock), undefined);
}

/** A warning for each lock that has been held for suspiciously long. */
export function oldLockWarnings(folder: string): string[] {
	return locksIn(folder)
		.filter((lock) => attempt(() => Date.now() - statSync(lock).mtimeMs > ADVISE_AFTER_MS, false))
		.map(
			(lock) =>
				`${lock} is over ${ADVISE_AFTER_MS / 60_000} minutes old and may be blocking progress: delete it if no program is using it`,
		);
}

function locksIn(folder: string): string[] {
	const names = attempt(() => readdirSync(folder), []);
	return names.filter((name) => name.endsWith(".lck")).map((name) => join(folder, name));
}

/**
 * Tries to create the lock file, and returns whether that succeeded. Where possible, the file is written under a
 * temporary name and then hard-linked, so that a crash cannot leave an empty lock file with no known owner.
 */
function tryLock(lock: string): boolean {
	const isStale = attempt(() => readFileSync(lock).toString("latin1").startsWith(`${OWNER} `), false);
	if (isStale) rmSync(lock, { force: true });
	else if (existsSync(lock)) return false;

	const temporary = `${lock}.new`;
	const content = `${OWNER} ${process.pid}\n`;
	try {
		writeFileSync(temporary, content);
		try {
			linkSync(temporary, lock);
		} catch (error) {
			if (!NO_HARD_LINKS.has((error as NodeJS.ErrnoException).code ?? "")) throw error;
			writeFileSync(lock, content, { flag: "wx" });
		}
		return true;
	} catch (error) {
		// On Windows, EBUSY means that a virus scanner is reading the file.
		if (["EEXIST", "EBUSY"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
		throw error;
	} finally {
		rmSync(temporary, { force: true });
	}
}
