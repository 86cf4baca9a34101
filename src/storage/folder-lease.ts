// Keeps two hosts out of one folder on a shared disk. Many such disks grant locks on each host
// separately, so the system's lock (data-folder.ts) is not enough. This is a lease with a heartbeat:
//
// - The holder creates the file lock.lease, and rewrites it every few seconds.
// - Another host that wants the folder watches the file. If it changes, that host is refused. If it
//   stays the same for LEASE_MS, that host replaces it. Each host measures time only on its own
//   monotonic clock, so the clocks need not agree.
// - The old holder may only have been suspended. It reads the file before each write
//   (platform/write-fence.ts), and so finds out in time.
import { randomUUID } from "node:crypto";
import { closeSync, openSync, readFileSync, statSync, writeSync } from "node:fs";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import { sanitize } from "../common/printable-name.ts";
import { isSystemError } from "../platform/file-error.ts";
import { isOnLocalDisk } from "../platform/local-disk.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { renameSync, rmSync, writeFileSync } from "../platform/retrying-files.ts";
import { addFence, type Fence, hasToken, removeFence } from "../platform/write-fence.ts";
import { StorageError } from "./types.ts";

export const HEARTBEAT_MS = 5_000;
/** A holder that has missed two heartbeats has probably ended. */
const SILENCE_MS = 2.5 * HEARTBEAT_MS;
/** Long enough for a busy host, and shorter than a scheduler takes to requeue a job. */
const LEASE_MS = 30_000;
/**
 * After replacing a lease, a host waits this long and reads it again. Of several that replaced it at
 * once only the last one stays (Fischer's algorithm), and a write of the old holder can end meanwhile.
 */
const SETTLE_MS = 2_000;
const WATCH_INTERVAL_MS = 250;
/** A heartbeat overwrites the file in place, which needs no free space if its length stays the same. */
const FILE_LENGTH = 512;

/** Where a process runs, and how it sees the folder. */
interface Place {
	readonly host: string;
	/** Identifies the running kernel. Empty except on Linux. */
	readonly boot: string;
	readonly isLocalDisk: boolean;
	readonly device: string;
	readonly folderInode: string;
	readonly lockInode: string;
}

export interface Holder extends Place {
	readonly pid: number;
	readonly token: string;
	readonly beats: number;
	/** Unix milliseconds of the last heartbeat, on the holder's clock. */
	readonly time: number;
}

export interface LeaseOptions {
	/** The folder in which writes stop if the lease is lost. Default: the leased folder. */
	readonly protects?: string | undefined;
	/** Ends the wait for a silent holder, with the signal's reason. */
	readonly signal?: AbortSignal | undefined;
	/** Called once if the holder is silent, with the seconds until its folder is taken over. */
	readonly onWait?: ((holder: string, seconds: number) => void) | undefined;
	/** Called once. From then on, every write to the folder fails. */
	readonly onLost?: ((error: StorageError) => void) | undefined;
}

export interface Lease {
	/** Whether the folder was taken from a holder that may still wake up. */
	readonly isTakenOver: boolean;
	/** Ends the heartbeat, and removes the file unless it belongs to somebody else by now. */
	readonly release: () => void;
}

const leaseFileIn = (folder: string): string => join(resolve(folder), "lock.lease");

/**
 * The caller must hold the system's lock on the folder. Rejects with StorageError if a process on
 * another host uses the folder, or with the system's error.
 */
export async function takeLease(folder: string, options: LeaseOptions): Promise<Lease> {
	const file = leaseFileIn(folder);
	removeFence(file);
	const self: Holder = { ...placeOf(folder), pid: process.pid, token: randomUUID(), beats: 0, time: Date.now() };
	for (;;) {
		if (create(file, self)) return { isTakenOver: false, release: hold(folder, self, options) };
		const text = readLease(folder);
		if (text === undefined) continue;
		const holder = parse(text);
		if (holder !== undefined && !isBeyondLock(holder, self)) {
			rmSync(file, { force: true });
			continue;
		}
		let latest = await watchLease(folder, text, SILENCE_MS, options.signal);
		if (latest === text) {
			const remainingMs = LEASE_MS - SILENCE_MS;
			options.onWait?.(describe(holder), Math.round((remainingMs + SETTLE_MS) / 1_000));
			latest = await watchLease(folder, text, remainingMs, options.signal);
		}
		if (latest === text) {
			replace(file, self);
			await sleep(SETTLE_MS);
			latest = readLease(folder);
			if (latest === encode(self)) return { isTakenOver: true, release: hold(folder, self, options) };
		}
		if (latest !== undefined) {
			throw new StorageError("in-use", `the data folder ${folder} is in use by ${describe(parse(latest))}`);
		}
	}
}

/** The holder of the lease, if the system's lock cannot tell whether it still runs. It may have crashed. */
export function remoteHolder(folder: string): Holder | undefined {
	return attempt(() => {
		const holder = parse(readLease(folder));
		return holder !== undefined && isBeyondLock(holder, placeOf(folder)) ? holder : undefined;
	}, undefined);
}

/** Resolves with false at the next heartbeat, or with true if the holder has probably ended. */
export async function isSilent(folder: string, signal?: AbortSignal): Promise<boolean> {
	const text = attempt(() => readLease(folder), undefined);
	if (text === undefined) return false;
	return (await watchLease(folder, text, SILENCE_MS, signal).catch(() => undefined)) === text;
}

/**
 * Whether the holder could be running although the system's lock is free here. If not, its lease was
 * left by a crash or a power cut of this host, or came with a copy of the folder.
 */
function isBeyondLock(holder: Place, here: Place): boolean {
	const isLocalDisk = holder.isLocalDisk && here.isLocalDisk;
	const isSameMount = holder.boot === here.boot && holder.device === here.device;
	if (!isLocalDisk && !isSameMount) return true;
	const isCopy = holder.folderInode !== here.folderInode;
	return !isCopy && (holder.host !== here.host || holder.lockInode !== here.lockInode);
}

function placeOf(folder: string): Place {
	const { dev, ino } = statSync(folder, { bigint: true });
	return {
		host: hostname(),
		boot: attempt(() => readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim(), ""),
		isLocalDisk: isOnLocalDisk(folder),
		device: String(dev),
		folderInode: String(ino),
		lockInode: String(statSync(join(folder, "lock.sqlite"), { bigint: true, throwIfNoEntry: false })?.ino),
	};
}

/** Returns the text of the lease as soon as it differs from `text`, or after `forMs`. */
async function watchLease(folder: string, text: string, forMs: number, signal?: AbortSignal) {
	const deadline = performance.now() + forMs;
	let latest: string | undefined = text;
	while (latest === text && performance.now() < deadline) {
		await sleep(WATCH_INTERVAL_MS);
		signal?.throwIfAborted();
		latest = readLease(folder);
	}
	return latest;
}

/** Starts the heartbeat and the fence. Returns the function that releases the lease. */
function hold(folder: string, self: Holder, { protects = folder, onLost }: LeaseOptions): () => void {
	const fence: Fence = { folder: resolve(protects), leaseFile: leaseFileIn(folder), token: self.token };
	let isLost = false;
	const lose = (): void => {
		if (isLost) return;
		isLost = true;
		clearInterval(timer);
		const successor = attempt(() => parse(readLease(folder)), undefined);
		const cause =
			successor === undefined
				? "was used by another host while this process was suspended, or its lock.lease was deleted"
				: `was taken over by ${describe(successor)}, which saw no sign of life from this one`;
		onLost?.(new StorageError("lost", `the data folder ${folder} ${cause}; nothing more was written to it`));
	};
	let beats = 0;
	const beat = (): void => {
		// If the disk fails, another host may take the folder, which the fence then notices.
		if (attempt(() => renew(fence.leaseFile, { ...self, beats: ++beats, time: Date.now() }), false)) return;
		if (!attempt(() => hasToken(fence), true)) lose();
	};
	const timer = setInterval(beat, HEARTBEAT_MS).unref();
	addFence(fence, lose);
	return () => {
		clearInterval(timer);
		attempt(() => rmSync(fence.leaseFile, { force: true }), undefined);
		// Work that was under way may still try to write, so a lost folder keeps its fence.
		if (!isLost) removeFence(fence.leaseFile);
	};
}

/** Reads and writes through one descriptor, and so cannot overwrite a lease that has just replaced ours. */
function renew(file: string, self: Holder): boolean {
	const descriptor = openSync(file, "r+");
	try {
		if (!readFileSync(descriptor, "utf8").includes(self.token)) return false;
		writeSync(descriptor, encode(self), 0);
		return true;
	} finally {
		// NFS sends a change to its server when the file is closed.
		closeSync(descriptor);
	}
}

/** False if the file exists. */
function create(file: string, self: Holder): boolean {
	try {
		writeFileSync(file, encode(self), { flag: "wx" });
		return true;
	} catch (error) {
		if (!isSystemError(error)) throw error;
		if (error.code === "EEXIST") return false;
		// On a full disk the file is there, but empty, and would make the next start wait.
		if ("syscall" in error && error.syscall === "write") rmSync(file, { force: true });
		throw error;
	}
}

function replace(file: string, self: Holder): void {
	const temporary = `${file}.${self.token}`;
	try {
		writeFileSync(temporary, encode(self));
		renameSync(temporary, file);
	} finally {
		rmSync(temporary, { force: true });
	}
}

/** Undefined if there is none. Opening the file makes NFS ask its server, which stat() would not. */
function readLease(folder: string): string | undefined {
	try {
		return readTextSync(leaseFileIn(folder));
	} catch (error) {
		if (isSystemError(error) && error.code === "ENOENT") return undefined;
		throw error;
	}
}

function encode(holder: Holder): string {
	return `${JSON.stringify(holder).padEnd(FILE_LENGTH - 1)}\n`;
}

/** Undefined if the file is damaged, or is being created. */
function parse(text = ""): Holder | undefined {
	const holder: Holder = Object(attempt(() => JSON.parse(text), undefined));
	return typeof holder.host === "string" && Number.isFinite(holder.time) ? holder : undefined;
}

function describe(holder: Holder | undefined): string {
	return holder === undefined ? "a process on another host" : sanitize(`process ${holder.pid} on ${holder.host}`);
}
