// Prevents two hosts from using the same folder on a shared disk. Many such disks grant locks on each host separately,
// so the system's lock (data-folder.ts) is not enough. This is a lease with a heartbeat:
//
// - The holder creates the file lock.lease, and rewrites it every few seconds.
// - Another host that wants the folder watches the file. If it changes, that host is refused. If it stays the same for
//   leaseMs, that host replaces it. Each host measures time only on its own monotonic clock, so the clocks need not
//   agree.
// - The old holder may only have been suspended. It reads the file before each write (platform/write-fence.ts), and so
//   finds out in time.
// - A holder that cannot read the file writes nothing, and keeps polling: the disk may come back.
import { randomUUID } from "node:crypto";
import { closeSync, existsSync, fstatSync, openSync, readFileSync, statSync, writeSync } from "node:fs";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import { sanitize } from "../common/printable-name.ts";
import { isMissingFile, isSystemError } from "../platform/file-error.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { isSameMachine, type Machine, thisMachine } from "../platform/machine.ts";
import { processExists } from "../platform/process-exists.ts";
import { renameSync, rmSync, writeFileSync } from "../platform/retrying-files.ts";
import {
	addFence,
	type Fence,
	readTenure,
	removeFence,
	removeFenceIfLost,
	type Tenure,
} from "../platform/write-fence.ts";
import { StorageError } from "./types.ts";

export const HEARTBEAT_MS = 5_000;
/** The default durations. All processes that share a folder must use the same ones. */
export const LEASE_TIMING = {
	heartbeatMs: HEARTBEAT_MS,
	/** After this long without a heartbeat (two missed ones), the process that holds the lease has probably ended. */
	silenceMs: 2.5 * HEARTBEAT_MS,
	/**
	 * A process loses the lease after this long without a heartbeat. That is long enough for a busy host, but shorter
	 * than a scheduler takes to requeue a job.
	 */
	leaseMs: 30_000,
	/** The holder gives up after this long if the disk is reachable, but the folder or its lease file was deleted. */
	deletionMs: 20_000,
};
/**
 * How long a host waits after replacing the lease file before it checks that the file is still its own. If several
 * hosts replaced it concurrently, only the last one wins (Fischer's algorithm). The wait also lets the previous holder
 * finish a write.
 */
const SETTLE_MS = 2_000;
/**
 * How long to wait for an unreachable folder to come back before giving up its lease: long enough for a file server to
 * restart.
 */
const OUTAGE_MS = 600_000;
const STAYED_AWAY = `has been out of reach for ${OUTAGE_MS / 60_000} minutes: mount its disk, and start again`;
const WATCH_INTERVAL_MS = 250;
/**
 * The fixed length of the lease file. A heartbeat overwrites the file in place, which needs no free space if its length
 * stays the same.
 */
const FILE_LENGTH = 512;

/** Where a process runs, and how it sees the folder. */
interface Place extends Machine {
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
	readonly timing?: Readonly<typeof LEASE_TIMING> | undefined;
	/** The folder in which writes stop if the lease is lost. Default: the leased folder. */
	readonly protects?: string | undefined;
	/** Set if this process has used the folder before. It then waits for a missing folder instead of creating it. */
	readonly isRestart?: boolean;
	/** Aborts the wait for another process's lease, which then rejects with the signal's reason. */
	readonly signal?: AbortSignal | undefined;
	/** Called once if the lease holder's heartbeat has stopped. `seconds` is the time until this process takes over. */
	readonly onWait?: ((holder: string, seconds: number) => void) | undefined;
	/**
	 * Called once when a requeued Slurm job starts waiting for another running process to release the folder. Without
	 * this callback, the job is refused.
	 */
	readonly onBusy?: ((reason: string) => void) | undefined;
	/** Called when the folder goes out of reach, with the seconds until it counts as lost. */
	readonly onAway?: ((seconds: number) => void) | undefined;
	/** Called when the folder is reachable again. If its disk was remounted, open files must be reopened. */
	readonly onBack?: ((isRemounted: boolean) => void) | undefined;
	/** Called once if the lease is lost. From then on, the write fence refuses writes to the folder. */
	readonly onLost?: ((error: StorageError) => void) | undefined;
}

export interface Lease {
	/** Whether the folder was taken over from an unresponsive process, which may only be suspended. */
	readonly isTakenOver: boolean;
	/** Ends the heartbeat, and removes the lease file unless it belongs to somebody else by now. */
	readonly release: () => void;
}

const leaseFileIn = (folder: string): string => join(resolve(folder), "lock.lease");

/**
 * Acquires the folder's lease. The caller must hold the system's lock on the folder. Rejects with StorageError if a
 * process on another host uses the folder, or with the system's error.
 */
export async function takeLease(folder: string, options: LeaseOptions): Promise<Lease> {
	const { silenceMs, leaseMs } = options.timing ?? LEASE_TIMING;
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

		let latest = await watchLease(folder, text, silenceMs, options.signal);
		if (latest === text) {
			const remainingMs = leaseMs - silenceMs;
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

/** Lets this process reuse a folder after losing its lease, or releasing it during a disk outage. */
export function forgetLostLease(folder: string): void {
	removeFenceIfLost(leaseFileIn(folder));
}

/** Whether a previously locked folder is reachable. The folder itself proves nothing: it may be an empty mount point. */
export function isFolderThere(folder: string): boolean {
	return existsSync(join(folder, "lock.sqlite"));
}

/** Waits up to OUTAGE_MS for a previously locked folder to reappear, then rejects with StorageError. */
export async function untilFolderIsBack(folder: string, { onAway, onBack, signal }: LeaseOptions): Promise<void> {
	if (isFolderThere(folder)) return;
	onAway?.(OUTAGE_MS / 1_000);
	for (let waitedMs = 0; !isFolderThere(folder); waitedMs += WATCH_INTERVAL_MS) {
		if (waitedMs >= OUTAGE_MS) throw new StorageError("lost", `the data folder ${folder} ${STAYED_AWAY}`);
		await sleep(WATCH_INTERVAL_MS);
		signal?.throwIfAborted();
	}
	onBack?.(false);
}

/** The holder of the lease, if it is on another host or in another container. It may have crashed. */
export function remoteHolder(folder: string): Holder | undefined {
	return attempt(() => {
		const holder = parse(readLease(folder));
		if (holder === undefined) return undefined;
		const here = placeOf(folder);
		const hasOtherName = isOnOtherHost(holder, here) && holder.folderInode === here.folderInode;
		return hasOtherName || isBeyondLock(holder, here) ? holder : undefined;
	}, undefined);
}

/**
 * Watches the folder's lease. Resolves with false at the next heartbeat, or with true if the holder has probably ended.
 */
export async function isSilent(folder: string, { signal, timing = LEASE_TIMING }: LeaseOptions = {}): Promise<boolean> {
	const text = attempt(() => readLease(folder), undefined);
	if (text === undefined) return false;
	return (await watchLease(folder, text, timing.silenceMs, signal).catch(() => undefined)) === text;
}

/**
 * Whether the process named in the lease file could still be running, even though the operating system's lock on the
 * folder is free on this host. If not, the lease was left by a crash or power cut on this host, or was copied with the
 * folder.
 */
function isBeyondLock(holder: Holder, here: Place): boolean {
	const isLocalDisk = holder.isLocalDisk && here.isLocalDisk;
	const isSameMount = holder.boot === here.boot && holder.device === here.device;
	if (!isLocalDisk && !isSameMount) return true;
	const isCopy = holder.folderInode !== here.folderInode;

	// Host names don't matter on a local disk: all containers that use it share one kernel, and so obey the same lock.
	const isOtherHost = !isLocalDisk && isOnOtherHost(holder, here);
	return !isCopy && (isOtherHost || holder.lockInode !== here.lockInode);
}

/** Whether the holder has another host name, and not just an earlier name of this machine. */
function isOnOtherHost(holder: Holder, here: Place): boolean {
	return holder.host !== here.host && !isSameMachine(holder, here, processExists(holder.pid));
}

function placeOf(folder: string): Place {
	const { dev, ino } = statSync(folder, { bigint: true });
	return {
		...thisMachine(folder),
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

/**
 * Starts the lease's heartbeat, and installs a guard (write fence) that blocks writes to the folder if the lease is
 * lost. Returns a function that releases the lease.
 */
function hold(folder: string, self: Holder, options: LeaseOptions): () => void {
	const { protects = folder, timing = LEASE_TIMING, onAway, onBack, onLost } = options;
	const fence: Fence = { folder: resolve(protects), leaseFile: leaseFileIn(folder), token: self.token };
	const opened = openFolder(folder);
	let { device } = self;
	let tenure: Tenure = "held";
	let beats = 0;
	/** The heartbeats missed while the folder is unreachable. Unlike elapsed time, this excludes time spent suspended. */
	let missedBeats = 0;

	const lose = (cause: string): void => {
		tenure = "taken";
		clearInterval(timer);
		onLost?.(new StorageError("lost", `the data folder ${folder} ${cause}`));
	};
	const patienceMs = (): number => (opened.showsDeletion() ? timing.deletionMs : OUTAGE_MS);
	const look = (): Tenure => {
		const before = tenure;
		if (before !== "taken") tenure = readTenure(fence);
		if (tenure === before) return tenure;

		missedBeats = 0;
		if (tenure === "out-of-reach") {
			onAway?.(patienceMs() / 1_000);
		} else if (tenure === "held") {
			reportReturn();
		} else {
			const successor = attempt(() => parse(readLease(folder)), undefined);
			lose(`was taken over by ${describe(successor)}, which saw no sign of life from this one`);
		}

		return tenure;
	};
	const currentDevice = (): string => attempt(() => String(statSync(folder, { bigint: true }).dev), device);
	const reportReturn = (): void => {
		const before = device;
		device = currentDevice();
		onBack?.(device !== before);
	};
	const beat = (): void => {
		if (look() === "held") {
			// The disk may have been remounted since the last check.
			if (currentDevice() !== device) reportReturn();
			// Ignore a failed heartbeat. If it keeps failing, another host may take the folder over, which the check before
			// each write detects. The heartbeat has the present host name, so that a renamed machine recognizes its lease.
			const latest = { ...self, host: hostname(), device, beats: ++beats, time: Date.now() };
			attempt(() => renew(fence.leaseFile, latest), undefined);
		} else if (tenure === "out-of-reach" && missedBeats++ * timing.heartbeatMs >= patienceMs()) {
			lose(opened.showsDeletion() ? "or its lock.lease was deleted" : STAYED_AWAY);
		}
	};
	const timer = setInterval(beat, timing.heartbeatMs).unref();
	addFence(fence, look);
	return () => {
		clearInterval(timer);
		const isHeld = look() === "held";
		attempt(() => rmSync(fence.leaseFile, { force: true }), undefined);
		opened.close();

		// Unblock writes only if this process still held the lease. If the folder was lost or is unreachable, pending work
		// must not write to it.
		tenure = "taken";
		if (isHeld) removeFence(fence.leaseFile);
	};
}

/** Holds the folder open to distinguish deletion from an outage. Not every OS can open a directory. */
function openFolder(folder: string): { readonly showsDeletion: () => boolean; readonly close: () => void } {
	const descriptor = attempt(() => openSync(folder, "r"), undefined);
	if (descriptor === undefined) return { showsDeletion: () => false, close: () => {} };
	const showsDeletion = (): boolean => {
		const { nlink, dev, ino } = fstatSync(descriptor);
		if (nlink === 0) return true;
		const atPath = statSync(folder);
		return atPath.dev === dev && atPath.ino === ino && readLease(folder) === undefined;
	};
	return {
		showsDeletion: () => attempt(showsDeletion, false),
		close: () => attempt(() => closeSync(descriptor), undefined),
	};
}

/**
 * Writes a heartbeat. It reads and writes through one descriptor, so it cannot overwrite a lease that has just replaced
 * ours.
 */
function renew(file: string, self: Holder): void {
	const descriptor = openSync(file, "r+");
	try {
		if (readFileSync(descriptor, "utf8").includes(self.token)) writeSync(descriptor, encode(self), 0);
	} finally {
		// NFS sends a change to its server when the file is closed.
		closeSync(descriptor);
	}
}

/** Creates the lease file. Returns false if it already exists. */
function create(file: string, self: Holder): boolean {
	try {
		writeFileSync(file, encode(self), { flag: "wx" });
		return true;
	} catch (error) {
		if (!isSystemError(error)) throw error;
		if (error.code === "EEXIST") return false;
		// Remove the empty lease file that a full disk leaves behind, or the next start would wait for it to expire.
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

/**
 * The text of the lease file; undefined if there is none. Opening the file makes NFS ask its server, which stat() would
 * not.
 */
function readLease(folder: string): string | undefined {
	return attempt(() => readTextSync(leaseFileIn(folder)), undefined, isMissingFile);
}

function encode(holder: Holder): string {
	return `${JSON.stringify(holder).padEnd(FILE_LENGTH - 1)}\n`;
}

/** The holder named in a lease file; undefined if the file is damaged or still being created. */
function parse(text = ""): Holder | undefined {
	const holder: Holder = Object(attempt(() => JSON.parse(text), undefined));
	return typeof holder.host === "string" && Number.isFinite(holder.time) ? holder : undefined;
}

function describe(holder: Holder | undefined): string {
	return holder === undefined ? "a process on another host" : sanitize(`process ${holder.pid} on ${holder.host}`);
}
