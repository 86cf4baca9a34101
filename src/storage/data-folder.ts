// Creates the data folder and locks it, so that only one process uses it at a time. On one host the lock is SQLite's
// lock on an empty database. The operating system releases it when the process ends, even after a crash, and a second
// attempt in the same process fails too. Other hosts are kept out by a lease (folder-lease.ts).
import { accessSync, constants, existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import {
	forgetLostLease,
	isSilent,
	type Lease,
	type LeaseOptions,
	remoteHolder,
	takeLease,
	untilFolderIsBack,
} from "./folder-lease.ts";
import { StorageError } from "./types.ts";
import { explainSqlite, isBusy, isSqliteError, lacksLocks, openSqlite } from "./sqlite.ts";
import { atExit } from "../platform/at-exit.ts";
import { explainFileError, isSystemError } from "../platform/file-error.ts";
import { ensureFolder, rmSync, writeFileSync } from "../platform/retrying-files.ts";
import { privateMode } from "../platform/private-mode.ts";
import { isRequeuedJob } from "../platform/slurm.ts";
import { readTextSync } from "../platform/locked-files.ts";

/**
 * How long to wait for the folder's lock. Another process's isLocked() takes the lock briefly, and that must not keep a
 * node from starting.
 */
const LOCK_WAIT_MS = 250;
/** How long isLocked() waits for the lock, which another call of isLocked() may hold for an instant. */
const PROBE_WAIT_MS = 10;
const BUSY_RETRY_MS = 2_000;

/** Creates the folder and its parents if they are missing, closed to other users. Throws StorageError if it cannot be used. */
export function makeFolder(folder: string, description = "the data folder"): void {
	try {
		ensureFolder(folder, privateMode(folder));
		accessSync(folder, constants.W_OK | constants.X_OK);
	} catch (error) {
		throw new StorageError("unusable", `cannot use ${description}: ${explainFileError(error, folder, true)}`);
	}
}

export type FolderLock = Lease;

/**
 * Creates the folder if it is missing, and locks it until release() is called or the process ends. Takes up to 45 s if
 * a process on another host has left it locked. Rejects with StorageError if another process uses it.
 */
export async function lockFolder(folder: string, options: LeaseOptions = {}): Promise<FolderLock> {
	const { onBusy, signal } = options;
	forgetLostLease(folder);
	if (options.isRestart === true) await untilFolderIsBack(folder, options);
	else makeFolder(folder);

	for (let isFirstTry = true; ; isFirstTry = false) {
		try {
			if (remoteHolder(folder) !== undefined) await removeLockOfHungHost(folder, options);
			return await lockOnce(folder, options);
		} catch (error) {
			// If the folder is in use, a requeued Slurm job waits instead of failing. Its previous run may still be exiting,
			// and Slurm would not restart a failed job.
			const isInUse = error instanceof StorageError && error.code === "in-use";
			if (!isInUse || onBusy === undefined || !isRequeuedJob()) throw error;
			if (isFirstTry) onBusy(error.message);
		}
		await sleep(BUSY_RETRY_MS);
		signal?.throwIfAborted();
	}
}

/**
 * Deletes the lock file if the host that holds it has hung, since a file server may keep the lock until that host
 * reboots. The lease file (folder-lease.ts) still ensures that only one host gets the folder.
 */
async function removeLockOfHungHost(folder: string, options: LeaseOptions): Promise<void> {
	const isHung = isLocked(folder) === true && (await isSilent(folder, options));
	options.signal?.throwIfAborted();
	if (isHung) attempt(() => rmSync(join(folder, "lock.sqlite")), undefined);
}

async function lockOnce(folder: string, options: LeaseOptions): Promise<FolderLock> {
	const pidFile = join(folder, "lock.pid");
	let database: DatabaseSync | undefined;
	let lease: Lease | undefined;
	try {
		database = openSqlite(join(folder, "lock.sqlite"));
		takeLock(database, LOCK_WAIT_MS);
		lease = await takeLease(folder, options);
		// The pid file only tells other processes who holds the lock. It is not the lock itself, and it remains after a
		// crash.
		writeFileSync(pidFile, `${process.pid} ${hostname()}\n`);
	} catch (error) {
		lease?.release();
		if (database?.isOpen) database.close();
		throw explainLockError(error, folder);
	}

	// If another host has taken the folder over, rmSync() refuses to write there, so the new holder's pid file is
	// preserved.
	const removePidFile = (): void => attempt(() => rmSync(pidFile, { force: true }), undefined);

	// On a sudden exit, keep the folder's lease, since compute processes may still be saving. This callback also keeps
	// `database` from being garbage-collected, which would release the lock.
	const cancelAtExit = atExit(() => {
		removePidFile();
		database.close();
	});
	const release = (): void => {
		cancelAtExit();
		if (!database.isOpen) return;
		removePidFile();
		lease.release();
		database.close();
	};
	return { isTakenOver: lease.isTakenOver, release };
}

function explainLockError(error: unknown, folder: string): unknown {
	if (isBusy(error) && !lacksLocks(folder)) {
		const holder = describeHolder(join(folder, "lock.pid"));
		return new StorageError("in-use", `the data folder ${folder} is in use by process ${holder}`);
	}
	if (!isSqliteError(error) && !isSystemError(error)) return error;
	const reason = isSqliteError(error) ? explainSqlite(error, join(folder, "lock.sqlite")) : explainFileError(error);
	return new StorageError("unusable", `cannot lock the data folder: ${reason}`);
}

/**
 * Whether a process holds the lock. Checking the pid would be unreliable: it may be reused after a crash, and it means
 * nothing outside its container. Undefined if the lock cannot be tested, as in the folder of another user.
 */
export function isLocked(folder: string): boolean | undefined {
	if (!existsSync(join(folder, "lock.pid"))) return false;

	try {
		accessSync(join(folder, "lock.sqlite"), constants.W_OK);
		using database = openSqlite(join(folder, "lock.sqlite"));
		takeLock(database, PROBE_WAIT_MS);
		return false;
	} catch (error) {
		return isBusy(error) ? true : undefined;
	}
}

/** The id of the process that took the lock last; 0 if it has released it. */
export function lockHolder(folder: string): number {
	return attempt(() => Number.parseInt(readTextSync(join(folder, "lock.pid"))), 0) || 0;
}

function takeLock(database: DatabaseSync, waitMs: number): void {
	// Nothing is ever written to this database, so it needs no journal file.
	database.exec(`PRAGMA busy_timeout = ${waitMs}; PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE`);
}

/** The process id, with the host name if that differs from ours, as in another container. */
function describeHolder(path: string): string {
	const text = attempt(() => readTextSync(path), "(unknown)");
	const [pid = "(unknown)", host] = text.trim().split(" ");
	return host === undefined || host === hostname() ? pid : `${pid} on ${host}`;
}
